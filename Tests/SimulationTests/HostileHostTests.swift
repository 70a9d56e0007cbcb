import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("A simulated host that lies")
struct HostileHostTests {
  @Test func aHostCannotReportOnTheTasksOfOtherHosts() async throws {
    // With its own end db1 says that everybody else has failed.
    let fleet = SimulatedFleet { host, _, _ in
      SimulatedFleet.Result(output: host, looks: host == "db1" ? 0 : 5)
    }
    let transport = LyingTransport(fleet, host: "db1") { report in
      guard case .ended(let own, _, _, _) = report else { return [report] }
      let others = ["1.1", "2.1", "3.1"].filter { $0 != own }
      return [report]
        + others.map { key in
          .ended(
            key: key, ExchangeEnd(verdict: .actionFailed, status: 1), hasOutput: false,
            hasLog: false)
        }
    }
    let runbook = #"step backup on db { run `backup` no rollback "a test" }"#
    #expect(try await drive(runbook, transport) == .ended(.succeeded))
  }

  @Test func anActionThatOutlivesItsTimeoutEndsInDoubt() async throws {
    let fleet = SimulatedFleet { _, _, _ in SimulatedFleet.Result(looks: 1_000_000) }
    let transport = LyingTransport(fleet, host: "db1") { report in
      guard case .status(var statusReport) = report else { return [] }
      statusReport.end = nil
      statusReport.wrapperIsAlive = true
      return [.status(statusReport)]
    }
    let runbook = #"step backup on db { run `backup` no rollback "a test" timeout 5s }"#
    #expect(try await drive(runbook, transport) == .stopped(.inDoubt))
  }

  /// As when a laptop's lid is closed: the hosts have answered, but the engine has not read it yet.
  @Test func noHostIsBlamedForTheTimeInWhichTheEngineSlept() async throws {
    let clock = ManualClock()
    let fleet = SimulatedFleet { _, _, _ in
      clock.advance(by: 600_000)
      return SimulatedFleet.Result(looks: 3)
    }
    let transport = LyingTransport(fleet, host: "db1") { [$0] }
    let runbook = #"step backup on db { run `backup` no rollback "a test" timeout 5s }"#
    #expect(try await drive(runbook, transport, clock) == .ended(.succeeded))
  }

  /// Keys of exchanges outside an attempt begin with `q`.
  @Test(arguments: [true, false])
  func aLostOutputIsAskedForAgainAndNeverTakesItsDefault(answersAgain: Bool) async throws {
    let fleet = SimulatedFleet { _, script, _ in SimulatedFleet.Result(output: script) }
    let transport = LyingTransport(fleet, host: "db1") { report in
      guard case .status(var statusReport) = report else { return [report] }
      if !(answersAgain && statusReport.key.hasPrefix("q")) { statusReport.answers = [] }
      return [.status(statusReport)]
    }
    let runbook = """
      step look on db { run `act` output role = "none" from `leader` no rollback "a test" }
      step wipe on db where role == "none" { run `wipe` no rollback "a test" }
      """
    #expect(try await drive(runbook, transport) == .ended(answersAgain ? .succeeded : .failed))
    #expect(fleet.started == ["act@db1": 1, "act@db2": 1, "act@db3": 1])
  }

  @Test func aLostOutputIsAskedForAgainWhereUnlessHolds() async throws {
    let asked = Mutex<[String]>([])
    let fleet = SimulatedFleet { host, script, _ in
      if script == "leader" { asked.withLock { $0.append(host) } }
      return SimulatedFleet.Result(output: script)
    }
    let transport = LyingTransport(fleet, host: "db1") { report in
      let isFirstAnswer = asked.withLock { $0.count { $0 == "db1" } } == 1
      guard case .status(var statusReport) = report, isFirstAnswer else { return [report] }
      statusReport.answers = []
      return [.status(statusReport)]
    }
    let runbook =
      "step a on db { unless `done` run `act` output role from `leader` rollback `undo` }"
    #expect(try await drive(runbook, transport) == .ended(.succeeded))
    #expect(fleet.started.isEmpty)
    #expect(asked.withLock { $0.sorted() } == ["db1", "db1", "db2", "db3"])
  }

  private func drive(
    _ body: String, _ transport: LyingTransport, _ clock: ManualClock = ManualClock()
  ) async throws -> DriveEnd {
    let runbook = try TestRunbook(body)
    let opening = RunOpening(
      beginning: RunDescription(
        id: "sim", runbook: "test", title: nil, operator: "test", machine: "here"),
      plan: runbook.plan, binding: runbook.binding,
      by: RunOpening.Opener(process: 1, epoch: 1, operator: "test", now: clock.now()))
    let driver = RunDriver(
      opening: opening, journal: MemoryJournal(), transport: transport, clock: clock,
      commands: AsyncStream { $0.finish() })
    return await driver.drive()
  }
}
