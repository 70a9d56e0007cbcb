import Foundation
import Testing

@testable import Harness

/// The shell in which a draft's commands run.
@Suite struct DraftShellTests {
  @Test(arguments: ["", "// shell is \"sh\"", "shell is \"sh\"", "shell is \"bash\""])
  func runsCommandsAsTypedAndStopsAtABrokenPipeline(_ site: String) async throws {
    let place = try Workplace()
    try place.write("runbooks/site.runbook", site + "\n")
    try place.write(
      "typed",
      """
      yes | sh -c 'read -r word; echo "$word" > word'
      seq 1000000 | head -n 1 > first
      cp first{,.bak}
      cat missing | gzip > dump.gz
      touch after
      """)
    let made = try await place.reprise("new", "r", "--from", "typed", "--yes")
    try #require(made.status == 0, "\(made.errorText)")
    let checked = try await place.reprise("check", "r")
    #expect(checked.status == 0 && checked.errorText == "", "\(checked.errorText)")
    let declarations = try await place.shell("cat runbooks/*.runbook | grep -c '^ *shell is'")
    #expect(declarations.text == "1\n")

    let ran = try await place.reprise("run", "r")
    #expect(ran.status == 1, "\(ran.text)")
    let files = try await place.shell("cat word first.bak; ls | grep -x -e after -e dump.gz")
    #expect(files.text == "y\n1\ndump.gz\n", "\(ran.text)")
  }
}
