import Foundation
import Testing

@testable import Harness

@Suite("Rolling back a run with a point of no return", .serialized, .timeLimit(.minutes(3)))
struct IrreversibleTests {
  @Test func aFinishedRunStopsThereAndRunsForwardAgain() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
          step old on all { write "$marks/old" { content "stopped" } }
          step link on all { run `echo link >> "$marks/log"` point of no return "shared files" }
          step new on all { write "$marks/new" { content "started" } }
        """)
      #expect(try await site.reprise("run", "work").status == 0)
      let halted = try await site.reprise("rollback", "work", "--yes")
      #expect(halted.status == 1 && halted.text.contains("shared files"), "\(halted.text)")
      #expect(site.mark("old") != nil && site.mark("new") == nil)
      #expect(try await site.reprise("rollback", "work").text.contains("Nothing was rolled back"))
      #expect(try await site.reprise("resume", "work").status == 0)
      #expect(site.mark("new") != nil && site.mark("log") == "link\n")
      let undone = try await site.reprise("rollback", "work", "--past-point-of-no-return")
      #expect(undone.status == 0, "\(undone.text)")
      #expect(site.mark("old") == nil && site.mark("new") == nil)
      #expect(try await site.reprise("history", "work").text.contains("no return overridden"))
    }
  }

  @Test(arguments: ["resume", "rollback"])
  func aFileOverridesIt(_ command: String) async throws {
    let place = try Workplace()
    let directory = try await place.shell("printf %s \"$PWD\"").text
    try place.writeRunbook(
      "work",
      """
        step make { run `touch \(directory)/made` rollback `rm \(directory)/made` }
        step serving { point of no return "in use" overridden by "\(directory)/undo" }
      """)
    #expect(try await place.reprise("run", "work").status == 0)
    let halted = try await place.reprise("rollback", "work")
    #expect(halted.status == 1 && halted.text.contains("\(directory)/undo"), "\(halted.text)")
    let undone = try await place.shell(
      "test -e made && touch undo && $reprise \(command) work && test ! -e made")
    #expect(undone.status == 0, "\(undone.text)")
  }
}
