import Foundation
import Testing

@testable import Harness

/// What is typed at a terminal applies only to what the terminal showed.
@Suite("Typed decisions", .serialized)
struct TypedDecisionTests {
  @Test(.timeLimit(.minutes(2)), arguments: ["xterm", "dumb"])
  func aYesBegunBeforeTheQuestionChangedIsDropped(terminalType: String) async throws {
    let place = try Workplace()
    try place.write("leader", "db-1\n")
    try place.writeRunbook(
      "work",
      """
        step find { output replica from `cat "\(place.directory)/leader"` lasting }
        parallel {
          step erase { confirm "Wipe $replica?" }
          step other { confirm "Other?" }
        }
      """)
    let terminal = try TypedTerminal("TERM=\(terminalType) $reprise run work", in: place)
    try await terminal.answer("Wipe db-1?", "y")
    try place.write("leader", "db-2\n")
    #expect(try await place.reprise("approve", "work", "other").status == 0)
    // If the `y` were still there, the line would read `yn`, which is no answer.
    try await terminal.answer("Wipe db-2?", "n\r")
    #expect(try await terminal.wait().status == 75)
    #expect(try await place.reprise("history", "work").text.contains("denied"))
  }

  @Test(.timeLimit(.minutes(2)))
  func theOriginalIsPutBackOnlyInTheRunAsShown() async throws {
    let place = try Workplace()
    let path = place.directory + "/conf"
    try place.write("conf", "old\n")
    try place.writeRunbook("work", "step conf { write \"\(path)\" { content \"new\\n\" } }")
    #expect(try await place.reprise("run", "work").status == 0)
    try place.write("conf", "edited\n")
    let terminal = try TypedTerminal("$reprise rollback work", in: place)
    try await terminal.answer("Decide now?", "")
    try place.write("conf", "edited again\n")
    #expect(try await place.reprise("resume", "work").status == 75)
    try terminal.type("b\r")
    let shown = try await terminal.wait()
    #expect(shown.status == 75 && shown.text.contains("nothing was done"), "\(shown.text)")
    #expect(try String(contentsOfFile: path, encoding: .utf8) == "edited again\n")
  }
}
