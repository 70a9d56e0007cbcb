import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("Rollbacks that need a decision")
struct StuckRollbackTests {
  private func skipping(_ name: String) -> ResumeOptions {
    var options = ResumeOptions()
    options.skippedRollbacks = [TaskName(name)]
    return options
  }

  @Test(arguments: ["", #"lock "cluster" on db "#])
  func aHostThatIsGoneCanBeSkipped(_ lock: String) async throws {
    let simulation = try Simulation(
      lock + "step a { run `a` rollback `undo a` } step b on db { run `b` rollback `undo b` }",
      hosts: 2)
    #expect(try await simulation.drive() == .ended(.succeeded))
    simulation.fleet.setReachable("db2", false)
    #expect(try await simulation.rollBack() == .stopped(.hostUnreachable(["db2"])))
    #expect(try await simulation.drive(skipping("b")) == .ended(.rolledBack))
    #expect(
      simulation.fleet.started.filter { $0.key.hasPrefix("undo") } == [
        "undo b@db1": 1, "undo a@local": 1,
      ])
  }

  @Test(arguments: [
    "phase p { step a { run `a` rollback at end anytime `stuck` } } step b { run `b` rollback anytime `true` }",
    "first of { phase p { step a { run `stuck` rollback anytime `stuck` } } phase q { step b { run `b` rollback anytime `true` } } }",
  ])
  func theRunContinuesAfterASkipInABlock(_ runbook: String) async throws {
    let fleet = SimulatedFleet { _, script, _ in .init(status: script == "stuck" ? 1 : 0) }
    let simulation = try Simulation(runbook, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    let starts = fleet.started["stuck@local"]
    #expect(try await simulation.drive(skipping("a")) == .ended(.succeeded))
    #expect(fleet.started["stuck@local"] == starts && fleet.started["b@local"] == 1)
  }

  @Test(arguments: [(143, true), (143, false), (1, true)])
  func onlyASignalAndARebootTogetherMakeADoubt(_ status: Int, _ reboots: Bool) async throws {
    let fleet = SimulatedFleet { _, script, before in
      .init(status: script == "undo" && before == 0 ? status : 0)
    }
    let simulation = try Simulation(
      "step a on db { run `a` rollback `undo` }", hosts: 1, fleet: fleet)
    _ = try await simulation.drive()
    #expect(try await simulation.rollBack() == .ended(.rollbackFailed))
    if reboots { fleet.powerCut("db1") }
    let isInDoubt = status == 143 && reboots
    #expect(try await simulation.drive() == (isInDoubt ? .stopped(.inDoubt) : .ended(.rolledBack)))
    #expect(fleet.started["undo@db1"] == (isInDoubt ? 1 : 2))
  }

  @Test(arguments: [("check `b`", true), ("run `b` rollback `undo b`", false)])
  func aLostHostIsPassedIfItOnlyHoldsALock(_ body: String, _ isPassed: Bool) async throws {
    let simulation = try Simulation(
      #"lock "cluster" on db step a { run `a` rollback `undo a` } step b on db { \#(body) }"#,
      hosts: 2)
    #expect(try await simulation.drive() == .ended(.succeeded))
    simulation.fleet.setReachable("db2", false)
    #expect(try await simulation.rollBack() == .stopped(.hostUnreachable(["db2"])))
    var options = ResumeOptions()
    options.overrides = [.rollbackLock]
    let end = try await simulation.drive(options)
    #expect(end == (isPassed ? .ended(.rolledBack) : .stopped(.hostUnreachable(["db2"]))))
    #expect(simulation.fleet.started["undo a@local"] == (isPassed ? 1 : nil))
  }
}
