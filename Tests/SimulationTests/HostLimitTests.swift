import GeneratedRuns
import RunbookLanguage
import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// `--limit`, of a run and of a resume.
@Suite("Runs and resumes on some hosts only")
struct HostLimitTests {
  /// - Parameters:
  ///   - limit: of the run.
  ///   - behave: what scripts do, by `SCRIPT@HOST` and how often it was started before.
  private func simulation(
    _ body: String, limit: [String] = [],
    behave: @escaping @Sendable (String, Int) -> String? = { _, _ in "" }
  ) throws -> Simulation {
    let runbook = try TestRunbook(body)
    var binding = runbook.binding
    if !limit.isEmpty {
      binding = binding.limited(to: try runbook.initialState.hosts(named: limit))
    }
    let fleet = SimulatedFleet { host, script, before in
      let output = behave("\(script)@\(host)", before)
      return SimulatedFleet.Result(status: output == nil ? 1 : 0, output: output ?? "")
    }
    return Simulation(runbook.plan, binding: binding, fleet: fleet)
  }

  @Test func aLimitLeavesOnlyTheNamedHostsInEveryGroup() async throws {
    let simulation = try simulation(
      """
      hosts last optional is "db3"
      step ask { run `ask` output found no rollback "x" }
      hosts leaders in db from output found
      step lead on leaders { run `lead` no rollback "x" }
      step third on last { run `third` no rollback "x" }
      rolling db by 1 { step roll on db { run `roll` no rollback "x" } }
      """, limit: ["db1", "db2"]
    ) { script, _ in script == "ask@local" ? "db2 db3" : "" }
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(
      simulation.fleet.started
        == ["ask@local": 1, "lead@db2": 1, "roll@db1": 1, "roll@db2": 1])
    #expect(await simulation.state.steps[Instance("third")]?.isLeftOut == true)
  }

  /// A list of addresses in a file must not lose hosts.
  @Test func theVariableOfAGroupStillListsAllHosts() async throws {
    let simulation = try simulation(
      """
      step ask { run `ask` output found no rollback "x" }
      hosts leaders in db from output found
      step list { run `echo "$db $db_addresses $leaders"` no rollback "x" }
      rolling db by 1 { step roll on db { run `echo "$db"` no rollback "x" } }
      """, limit: ["db2"]
    ) { script, _ in script == "ask@local" ? "db3" : "" }
    #expect(try await simulation.drive() == .ended(.succeeded))
    let state = await simulation.state
    func values(_ id: TaskID) -> [String: String] {
      state.environmentValues(for: id, environment: 0, attempt: 1)
    }
    let all = simulation.binding.everyone?["db"] ?? []
    #expect(all.count > 2)
    let listed = values(TaskID("list"))
    #expect(listed["db"] == all.map(\.name).joined(separator: " "))
    #expect(listed["db_addresses"] == all.map(\.address).joined(separator: " "))
    #expect(listed["leaders"] == "db3")
    let rolled = try #require(state.tasks.keys.first { $0.step.hasSuffix("roll") })
    #expect(values(rolled)["db"] == "db2")
  }

  @Test func aLimitNamesHostsOrGroups() throws {
    let state = try TestRunbook(
      """
      hosts last is "db3"
      step a on last { check `true` }
      step b on db { check `true` }
      """
    ).initialState
    #expect(try state.hosts(named: ["last", "db1"]) == ["db1", "db3"])
    #expect(throws: HostPattern.Problem.noMatch("db4")) { try state.hosts(named: ["db1", "db4"]) }
  }

  private func only(_ hosts: String...) -> ResumeOptions {
    var options = ResumeOptions()
    options.only = hosts
    return options
  }

  @Test func aLimitedResumePutsTheOtherHostsOff() async throws {
    let simulation = try simulation(
      """
      step a on db { run `a` no rollback "x" }
      step b on db { run `b` no rollback "x" }
      """
    ) { script, before in script.hasPrefix("a") && before == 0 ? nil : "" }
    #expect(try await simulation.drive() == .ended(.failed))
    // A host that is put off need not answer.
    simulation.fleet.setReachable("db3", false)
    #expect(try await simulation.drive(only("db1")) == .stopped(.detached))
    #expect(simulation.fleet.started == ["a@db1": 2, "a@db2": 1, "a@db3": 1])
    #expect(await simulation.state.deferredHosts == ["db2", "db3"])
    simulation.fleet.setReachable("db3", true)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(simulation.fleet.started["a@db1"] == 2 && simulation.fleet.started["a@db3"] == 2)
    #expect(simulation.fleet.started["b@db2"] == 1)
  }

  @Test func hostsOfLaterBatchesAreListedAsPutOff() async throws {
    let simulation = try simulation(
      #"rolling db by 1 { step roll on db { run `roll` no rollback "x" } }"#
    ) { script, before in script == "roll@db1" && before == 0 ? nil : "" }
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(try await simulation.drive(only("db1")) == .stopped(.detached))
    #expect(await simulation.state.deferredHosts == ["db2", "db3"])
  }

  /// A step without hosts works for its whole batch.
  @Test func aLocalStepDoesNotRunForABatchThatIsPutOff() async throws {
    let simulation = try simulation(
      """
      step a on db { run `a` no rollback "x" }
      rolling db by 1 {
        step drain { run `drain` no rollback "x" }
        step roll on db { run `roll` no rollback "x" }
      }
      """
    ) { script, before in script == "a@db1" && before == 0 ? nil : "" }
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(try await simulation.drive(only("db1")) == .stopped(.detached))
    #expect(simulation.fleet.started["drain@local"] == 1)
    #expect(
      simulation.fleet.started["roll@db1"] == 1 && simulation.fleet.started["roll@db2"] == nil)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(simulation.fleet.started["drain@local"] == 3)
  }

  @Test func aRollbackWaitsForAllHosts() async throws {
    let simulation = try simulation(
      """
      on failure rollback
      step a on db { run `a` rollback `undo` }
      step b { run `b` no rollback "x" }
      """
    ) { script, _ in script.hasPrefix("b") ? nil : "" }
    let whole = try await simulation.journalLength()
    var waited = 0
    for event in 4..<whole {
      let fresh = Simulation(
        simulation.plan, binding: simulation.binding,
        fleet: SimulatedFleet { _, script, _ in
          SimulatedFleet.Result(status: script == "b" ? 1 : 0)
        })
      await fresh.journal.crash(at: event)
      _ = try await fresh.drive()
      await fresh.journal.crash(at: nil)
      let undone = fresh.fleet.started.keys.filter { $0.hasPrefix("undo") }.count
      let end = try await fresh.drive(only("db1"))
      if end == .stopped(.detached) {
        waited += 1
        #expect(fresh.fleet.started.keys.filter { $0.hasPrefix("undo") }.count == undone)
        #expect(try await fresh.drive() == .ended(.rolledBack), "killed at event \(event)")
      } else {
        #expect(end == .ended(.rolledBack))
      }
      #expect(fresh.fleet.started.values.allSatisfy { $0 == 1 }, "killed at event \(event)")
    }
    #expect(waited > 5)
  }
}

extension Simulation {
  /// How many events the run has, driven to its end.
  fileprivate func journalLength() async throws -> Int {
    _ = try await drive()
    return await journal.facts.count
  }
}
