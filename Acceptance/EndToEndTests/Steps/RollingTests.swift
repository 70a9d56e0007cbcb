import Foundation
import Testing

@testable import Harness

/// A few hosts at a time, so that a mistake meets only a few.
@Suite("A rolling block that fails")
struct RollingTests {
  @Test(.timeLimit(.minutes(2)))
  func ofSevenHostsByThreeTheThirdBatchIsNeverTouched() async throws {
    try await Site.run(hosts: 7) { site in
      try site.writeRunbook(
        "work",
        """
          rolling all by 3 {
            \(Form.step("a"))
            step b on all {
              run `echo "$all" >> "$marks/b.$host"; test "$host" != h5 || test -e "$marks/mended"`
              no rollback "a test"
            }
            \(Form.step("c"))
          }
          \(Form.step("after"))
        """)
      let failed = try await site.reprise("run", "work")
      #expect(failed.status == 1, "\(failed.text) \(failed.errorText)")
      #expect(failed.text.contains("b on h5"), "\(failed.text)")
      let first = ["h1", "h2", "h3"]
      let second = ["h4", "h5", "h6"]
      var expected: [String: String] = [:]
      for host in first {
        for step in ["a", "c"] { expected["\(step).\(host)"] = "x\n" }
        expected["b.\(host)"] = "h1 h2 h3\n"
      }
      for host in second {
        expected["a.\(host)"] = "x\n"
        expected["b.\(host)"] = "h4 h5 h6\n"
      }
      #expect(site.tree == expected)
      // Not even a state directory was made there.
      let visited = try site.shell("ls -d '\(site.stateHome)'/made/state/reprise/*/h7* || true")
      #expect(visited.contains("No such file"), "\(visited)")

      try site.write("marks/mended", "")
      let resumed = try await site.reprise("resume")
      #expect(resumed.status == 0, "\(resumed.text) \(resumed.errorText)")
      for host in second { expected["c.\(host)"] = "x\n" }
      // Tried again alone: what ended well in its batch is not touched.
      expected["b.h5"] = "h4 h5 h6\nh4 h5 h6\n"
      for step in ["a", "c"] { expected["\(step).h7"] = "x\n" }
      expected["b.h7"] = "h7\n"
      for host in site.hosts { expected["after.\(host)"] = "x\n" }
      expected["mended"] = ""
      #expect(site.tree == expected)
    }
  }
}
