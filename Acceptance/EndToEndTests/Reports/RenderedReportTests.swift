import Foundation
import Testing

@testable import Harness

@Suite("Reports in GitHub's Markdown renderer")
struct RenderedReportTests {
  @Test func textRendersAsTypedAndEvidenceIsFolded() async throws {
    let place = try Workplace()
    let documentation = ["For <host> &amp; *all*", "- a_b _c_", "1. [x](y)", "# `z`", "==="]
    try place.write(
      "runbooks/work.runbook",
      documentation.map { "/// \($0)\n" }.joined() + """
        runbook work "Fix __init__ ~~now~~ #" {
          step look "</summary>" { output log from `echo one; echo '</details>'` }
        }
        """)
    #expect(try await place.reprise("run", "work").status == 0)
    let html = try await place.shell(
      #""$reprise" report work | cmark-gfm --unsafe -e table -e strikethrough"#
    ).text
    let escaped = documentation.joined(separator: "\n")
      .replacing("&", with: "&amp;").replacing("<", with: "&lt;").replacing(">", with: "&gt;")
    #expect(html.hasPrefix("<h2>Fix __init__ ~~now~~ #</h2>\n<p>\(escaped)</p>"), "\(html)")
    let folded = """
      <details><summary>&lt;/summary&gt; (log), look</summary>
      <pre><code>one
      &lt;/details&gt;
      </code></pre>
      </details>
      """
    #expect(html.contains(folded), "\(html)")
  }
}
