import Foundation
import Glibc
import Testing

@testable import Harness

/// Runs that go on with another process, or in another state.
@Suite struct HandingOnTests {
  private let place: Workplace

  init() throws { place = try Workplace() }

  /// A step that works until `go` is there, or the test is over.
  private func writeLongWork() throws {
    let directory = place.directory
    try place.writeRunbook(
      "work",
      """
        step long {
          run `touch \(directory)/begun; while test -d \(directory) && ! test -e \(directory)/go; do sleep 0.1; done`
          no rollback "a test"
        }
      """)
  }

  private func hasBegun() async -> Bool {
    await waitUntil(.seconds(30)) {
      FileManager.default.fileExists(atPath: place.directory + "/begun")
    }
  }

  @Test(.timeLimit(.minutes(1)))
  func aStoppedStandbyLeavesItsRunToTheNext() async throws {
    try writeLongWork()
    #expect(try await place.reprise("run", "work", "--queue").status == 0)
    let standby = try place.start(["standby"])
    #expect(await hasBegun())
    standby.kill(SIGTERM)
    #expect(try await standby.wait().status == 0)
    let runs = try await place.reprise("runs")
    #expect(runs.text.contains("waits for a standby"), "\(runs.text)")
    try place.write("go", "")
    #expect(try await place.reprise("resume", "work").status == 0)
  }

  /// The first commit of a process that takes a run over refuses what was asked before.
  @Test(.timeLimit(.minutes(1)))
  func aCancelIsAskedForAgainWhereANewOwnerRefusedIt() async throws {
    try writeLongWork()
    let run = try place.start(["run", "work"])
    #expect(await hasBegun())
    let made = try await place.shell(
      """
      sqlite3 -cmd '.timeout 9000' state/reprise.sqlite 'CREATE TRIGGER once AFTER INSERT ON request
        WHEN new.id = 1 BEGIN UPDATE request SET taken = 0 WHERE id = 1; END'
      """)
    #expect(made.status == 0, "\(made.text)")
    let cancelled = try await place.reprise("cancel", "work")
    #expect(cancelled.status == 0, "\(cancelled.errorText)")
    #expect(try await run.wait().status == 1)
  }

  @Test(.timeLimit(.minutes(1)))
  func aRunThatWasCopiedGoesOnThereAloneAndMayComeBack() async throws {
    try place.writeRunbook("work", "  step ask { confirm \"go on?\" }")
    #expect(try await place.reprise("run", "work").status == 75)
    let mistyped = try await place.reprise("copy", "work", "--to", "postgress://ada:secret@db/runs")
    #expect(mistyped.status == 73 && mistyped.errorText.contains("is not a valid address"))
    #expect(!mistyped.errorText.contains("secret"), "\(mistyped.errorText)")
    #expect(try await place.reprise("copy", "work", "--to", "other").status == 0)
    for words in [
      ["approve", "work", "ask"], ["cancel", "work"], ["close", "work"], ["rollback", "work"],
      ["resume", "work"], ["copy", "work", "--to", "third"],
    ] {
      let refused = try await place.start(words).wait()
      #expect(refused.status == 64, "\(words): \(refused.text) \(refused.errorText)")
      // Whole, for whoever reads it from another directory.
      #expect(refused.errorText.contains("continues in \(place.directory)/other"), "\(words)")
    }
    #expect(try await place.reprise("approve", "work", "ask", "--state", "other").status == 0)
    let back = try await place.reprise("copy", "work", "--to", "state", "--state", "other")
    #expect(back.status == 0, "\(back.errorText)")
    #expect(try await place.reprise("resume", "work").status == 0)
  }

  /// Without going on with it first.
  @Test(.timeLimit(.minutes(1)))
  func aRunWhoseCopyIsLostCanBeClosed() async throws {
    try place.writeRunbook("work", "  step ask { confirm \"go on?\" }")
    #expect(try await place.reprise("run", "work").status == 75)
    #expect(try await place.reprise("copy", "work", "--to", "other").status == 0)
    let closed = try await place.reprise("close", "work", "--copy-is-lost")
    #expect(closed.status == 0 && closed.text.contains("is closed"), "\(closed.errorText)")
  }

  @Test(.timeLimit(.minutes(1)))
  func whoWaitsForAnswersSaysHowTheyAreGiven() async throws {
    try place.writeRunbook("work", "  step ask { confirm \"go on?\" }")
    let run = try place.start(["run", "work", "--wait-for-answers"])
    #expect(await waitUntil(.seconds(30)) { run.outputSoFar.contains("--deny") })
    #expect(try await place.reprise("approve", "work", "ask").status == 0)
    let end = try await run.wait()
    #expect(end.status == 0 && end.text.ranges(of: "? ask: go on?").count == 1, "\(end.text)")
  }
}
