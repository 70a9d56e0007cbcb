import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("No database is restored from the backup of another without a decision")
struct MixedRollbackTests {
  private let world = ChangingWorld()

  /// Fails at `stop`, corrects `app` to `shop`, keeps the other finished steps, and runs to the end.
  private func corrected(
    reading word: String = "$name", inBlock: Bool = false, at stop: String = "ready",
    rerun: [String] = []
  ) async throws -> (Simulation, foreseen: [MixedRollback]) {
    let migrate =
      inBlock
      ? "phase p { rollback undo { step migrate { run `restore WORD` } } step m { run `migrate WORD` } }"
      : "step migrate { run `migrate WORD` rollback `restore WORD` }"
    let text = """
      input name = "app" step find { output found from `find $name` }
      step backup { run `backup WORD` no rollback "harmless" } step ready { check `ready` }
      \(migrate) step tidy { run `tidy $name` rollback `-tidy` } step verify { check `verify` }
      """.replacing("WORD", with: word)
    for name in ["app", "shop"] { world.answer("find \(name)", name) }
    return try await corrected(text, at: stop, rerun: rerun)
  }

  private func corrected(_ text: String, at stop: String = "ready", rerun: [String] = [])
    async throws -> (Simulation, foreseen: [MixedRollback])
  {
    let run = try world.simulate(text, hosts: 2)
    world.fail(stop + "@local")
    try #require(try await run.drive() == .ended(.failed))
    world.fail()
    let edit = text.replacing("app", with: "shop")
    let keeping = try #require(try await run.correction(edit, rerun: rerun).offer.keeping)
    let review = try await run.correction(edit, rerun: rerun, accept: keeping.accepted)
    try #require(try await run.resume(review) == .ended(.succeeded))
    return (run, keeping.mixed)
  }

  private func expectADecision(_ run: Simulation) async throws {
    #expect(await RollbackPreview(run.state).entries.contains { $0.verdict == .inDoubt })
    try #require(try await run.rollBack() == .stopped(.inDoubt))
    #expect(!world.log.contains { $0.contains("restore") })
    #expect(try await run.resume(rerun: ["migrate"]) == .ended(.rolledBack))
    #expect(world.log.count { $0.contains("restore") } == 1)
    #expect(await run.situation.stillChanged.mixed.count == 1)
  }

  @Test(arguments: ["$name", "app"], [false, true])
  func afterTheBackupWasKept(word: String, inBlock: Bool) async throws {
    let (run, foreseen) = try await corrected(reading: word, inBlock: inBlock)
    #expect(foreseen.map(\.earlier) == ["backup"])
    try await expectADecision(run)
  }

  @Test(arguments: [("name=app", "${name}"), ("name() { echo app; }", "$(name)")])
  func afterTheShellWasEdited(definition: String, word: String) async throws {
    let (run, foreseen) = try await corrected(
      """
      shell `\(definition)`
      step backup { run `backup \(word)` no rollback "harmless" } step ready { check `ready` }
      step migrate { run `migrate \(word)` rollback `restore \(word)` }
      """, at: definition + "\nready")
    #expect(foreseen.map(\.earlier) == ["backup"])
    try await expectADecision(run)
  }

  @Test func afterABackupInALoopAndThroughAnOutputOfItsOwn() async throws {
    let (run, _) = try await corrected(
      """
      input name = "app" rolling db by 1 { step backup on db { run `backup $name` no rollback "harmless" } }
      step ready { check `ready` }
      step migrate { run `migrate` output file from `file $name` rollback `restore $file` }
      """)
    try await expectADecision(run)
  }

  @Test func aWordThatTheRollbackHasAlwaysHadIsNoReasonToAsk() async throws {
    let (run, foreseen) = try await corrected(
      "step a { run `app` rollback `-a` } step ready { check `ready` } step b { run `b` rollback `shop` }"
    )
    #expect(foreseen.isEmpty)
    #expect(try await run.rollBack() == .ended(.rolledBack))
  }

  @Test func afterABackupOfWhichOnlyScriptsKnow() async throws {
    let (run, foreseen) = try await corrected(
      """
      input name = "app" step backup { run `backup $name` no rollback "harmless" }
      step ready { check `ready` } step migrate on db { run `migrate.sh` rollback `undo.sh` }
      """)
    #expect(foreseen.map(\.earlier) == ["backup"])
    #expect(try await run.rollBack() == .stopped(.inDoubt))
    let doubts = await run.state.openDoubts
    #expect(doubts.map(\.tasks.count) == [2] && doubts.first?.choices.first == .close)
    #expect(!world.log.contains { $0.contains("undo.sh") })
  }

  @Test func afterItsNameWasReadAgain() async throws {
    try await expectADecision(corrected(reading: "$found", rerun: ["find"]).0)
  }

  @Test func afterOnlyTheBackupWasRepeated() async throws {
    try await expectADecision(corrected(at: "verify", rerun: ["backup"]).0)
  }

  @Test(
    arguments: [("backup app", []), ("verify", []), ("ready", ["backup"])] as [(String, [String])])
  func nobodyIsAskedIfBothHadTheSameName(stop: String, rerun: [String]) async throws {
    let (run, foreseen) = try await corrected(at: stop, rerun: rerun)
    #expect(foreseen.isEmpty)
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(await run.situation.stillChanged.mixed.isEmpty)
  }
}
