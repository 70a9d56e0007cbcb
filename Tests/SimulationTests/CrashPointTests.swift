import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("A run whose engine dies at each of its events")
struct CrashPointTests {
  static let runbook = """
    step one on db { run `one` no rollback "a test" }
    phase middle {
      step two on db { run `two` check `two-check` within 5s no rollback "a test" }
      parallel {
        step left on db { run `left` no rollback "a test" }
        step right { run `right` no rollback "a test" }
        step last on db after left, right { run `last` no rollback "a test" }
      }
    }
    step three on db { run `three` no rollback "a test" }
    """

  @Test func anUninterruptedRunStartsEachActionOnce() async throws {
    let fleet = SimulatedFleet()
    let simulation = try Simulation(Self.runbook, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started.count == 16)
    #expect(fleet.started.values.allSatisfy { $0 == 1 })
    #expect(fleet.cleanedUp == ["db1", "db2", "db3", "local"])
  }

  /// With this many hosts, answers wait for each other before they are committed.
  @Test(arguments: [5, 34, 63, 92, 121])
  func noActionStartsTwiceAfterACrashAmongManyHosts(_ crash: Int) async throws {
    let fleet = SimulatedFleet { host, _, _ in
      SimulatedFleet.Result(output: "printed", looks: host.hasSuffix("1") ? 2 : 0)
    }
    let simulation = try Simulation(Self.runbook, hosts: 12, fleet: fleet)
    await simulation.journal.crash(at: crash)
    #expect(try await simulation.drive() == .journalFailed(.other("crash")))
    await simulation.journal.crash(at: nil)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started.count == 5 * 12 + 1)
    #expect(fleet.started.values.allSatisfy { $0 == 1 })
  }

  @Test func noActionStartsTwiceAfterACrashAtAnyEvent() async throws {
    let whole = try Simulation(Self.runbook)
    _ = try await whole.drive()
    let length = await whole.journal.facts.count
    #expect(length > 60)
    for crash in 1..<length {
      let fleet = SimulatedFleet { _, script, _ in
        SimulatedFleet.Result(output: "printed by \(script)", looks: script == "three" ? 3 : 0)
      }
      let simulation = try Simulation(Self.runbook, fleet: fleet)
      await simulation.journal.crash(at: crash)
      let first = try await simulation.drive()
      #expect(first == .journalFailed(.other("crash")), "crash at event \(crash)")
      await simulation.journal.crash(at: nil)
      let second = try await simulation.drive()
      #expect(second == .ended(.succeeded), "crash at event \(crash)")
      #expect(fleet.started.count == 16, "crash at event \(crash)")
      #expect(fleet.started.values.allSatisfy { $0 == 1 }, "crash at event \(crash)")
    }
  }

  @Test(arguments: Sample.of(0..<300, 75, for: "crashes"))
  func noActionStartsTwiceUnderRandomCrashesAndBrokenConnections(seed: Int) async throws {
    var choices = Choices(seed: UInt64(seed))
    let fleet = SimulatedFleet(
      seed: UInt64(seed), accidents: SimulatedFleet.Accidents(dropsInHundred: 15)
    ) { _, script, _ in
      SimulatedFleet.Result(output: script, looks: script.count % 3)
    }
    let simulation = try Simulation(Self.runbook, fleet: fleet)
    var end = DriveEnd.stopped(.detached)
    for _ in 0..<40 {
      let known = await simulation.journal.facts.count
      let crashes = choices.chance(3, in: 4)
      await simulation.journal.crash(
        at: crashes ? known + Int.random(in: 1...30, using: &choices) : nil)
      end = try await simulation.drive()
      // A crash may come right after the last event.
      if await simulation.state.outcome == .succeeded { end = .ended(.succeeded) }
      if end == .ended(.succeeded) { break }
    }
    #expect(end == .ended(.succeeded), "seed \(seed)")
    #expect(fleet.started.values.allSatisfy { $0 == 1 }, "seed \(seed)")
    #expect(fleet.started.count == 16, "seed \(seed)")
  }

  /// The host's answer has the size that the output had when the engine asked.
  @Test func allOutputIsKeptOfAnActionThatEndsDuringAStatusRequest() async throws {
    let printed = "first half, second half"
    let fleet = SimulatedFleet(accidents: SimulatedFleet.Accidents(endsDuringLooks: true)) {
      _, _, _ in SimulatedFleet.Result(output: printed, looks: 3)
    }
    let simulation = try Simulation(
      #"step long on db { run `long` check `look` no rollback "a test" }"#, hosts: 1, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.succeeded))
    let key = try #require(await simulation.state.attempts.keys.first)
    let kept = try await simulation.journal.output(of: key, .output, limit: 1000)
    #expect(String(decoding: kept, as: UTF8.self) == printed)
  }

  @Test func aDriverWhoseJournalFailedIsFreed() async throws {
    for crash in 1...8 {
      weak var journal: MemoryJournal?
      do {
        let simulation = try Simulation("step a on db { run `a` rollback `undo` }", hosts: 1)
        journal = simulation.journal
        await simulation.journal.crash(at: crash)
        #expect(try await simulation.drive() == .journalFailed(.other("crash")))
      }
      #expect(await waitUntil(.seconds(10)) { journal == nil }, "crash at event \(crash)")
    }
  }

  @Test func eachAnswerIsJournaledOnceAfterACrashAtAnyEvent() async throws {
    let runbook = "step look on db { check `up` output a from `a` output b from `b` }"
    let whole = try Simulation(runbook, hosts: 1)
    _ = try await whole.drive()
    for crash in await 1..<whole.journal.facts.count {
      let simulation = try Simulation(runbook, hosts: 1)
      await simulation.journal.crash(at: crash)
      _ = try await simulation.drive()
      await simulation.journal.crash(at: nil)
      #expect(try await simulation.drive() == .ended(.succeeded), "crash at event \(crash)")
      let answers = await simulation.state.attempts.values.flatMap(\.answers)
      #expect(answers.map(\.stage) == [.check, .output, .output], "crash at event \(crash)")
    }
  }
}
