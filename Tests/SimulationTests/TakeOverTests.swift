import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// A run comes to the same end whoever drives it, and however often that changes.
@Suite("Runs that another process takes over")
struct TakeOverTests {
  private struct Seed: SecretReader {
    func read(_ secret: SecretDeclaration) async throws(SecretProblem) -> [UInt8] {
      Array("the-seed".utf8)
    }
  }

  /// Drives the run until `isDue` holds for the committed events; then the engine dies.
  private func kill(
    _ simulation: Simulation, after isDue: @escaping @Sendable ([Event]) -> Bool
  ) async throws {
    await simulation.journal.setWatch { contents, _ in !isDue(contents.facts.map(\.event)) }
    #expect(try await simulation.drive() == .journalFailed(.other("crash")))
    await simulation.journal.setWatch(nil)
  }

  /// `show` prints the token without naming it, as if from a file that `conf` wrote.
  @Test func aSecretOutputIsMaskedWhereverItIsPrinted() async throws {
    let runbook = """
      secret seed from env "SEED"
      step gen { check `true` output tok from `gen $seed` }
      step conf on db { run `conf $tok` no rollback "x" }
      step ask { confirm "go on?" }
      step show on db { run `show` no rollback "x" }
      """
    let fleet = SimulatedFleet { _, script, _ in
      SimulatedFleet.Result(output: script == "true" || script == "conf $tok" ? "" : "the-token")
    }
    var simulation = try Simulation(runbook, fleet: fleet)
    simulation.secrets = Seed()
    #expect(try await simulation.drive() == .stopped(.waitingForPerson))
    var resumeOptions = ResumeOptions()
    resumeOptions.approved = ["ask"]
    #expect(try await simulation.drive(resumeOptions) == .ended(.succeeded))
    let shown = await simulation.state.tasks[TaskID("show", host: "db1")]?.attempts.last
    let output = try await simulation.journal.output(of: try #require(shown), .output, limit: 100)
    #expect(String(decoding: output, as: UTF8.self) == "*********")
  }

  @Test func noBranchGoesOnAfterAnotherOneHasFailed() async throws {
    let runbook = """
      parallel {
        phase a {
          step one on db { run `one` no rollback "x" }
          step two on db { run `two` no rollback "x" }
        }
        step bad { run `bad` no rollback "x" }
      }
      """
    let fleet = SimulatedFleet { _, script, _ in
      // `bad` fails once all hosts have begun, and while they are at work.
      SimulatedFleet.Result(status: script == "bad" ? 1 : 0, looks: script == "one" ? 10 : 3)
    }
    let simulation = try Simulation(runbook, fleet: fleet)
    let count = simulation.binding.hosts.count + 1
    try await kill(simulation) { events in
      events.count { if case .taskEnded = $0 { true } else { false } } == count
    }
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(simulation.fleet.started["one@db1"] == 1 && simulation.fleet.started["two@db1"] == nil)
  }

  @Test(arguments: [("lock \"x\" on db", ""), ("", "check `look` lasting")])
  func underContinueAResumeGoesOnWithoutAnUnreachableHost(_ lock: String, _ check: String)
    async throws
  {
    let simulation = try Simulation(
      """
      \(lock)
      on failure continue
      step before on db { run `before` \(check) no rollback "x" }
      step here { run `here` no rollback "x" }
      step after on db { run `after` no rollback "x" }
      """)
    try await kill(simulation) { events in
      events.contains { if case .attemptStarted(TaskID("here"), _) = $0 { true } else { false } }
    }
    simulation.fleet.setReachable("db2", false)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(
      simulation.fleet.started["after@db1"] == 1 && simulation.fleet.started["after@db2"] == nil)
    simulation.fleet.setReachable("db2", true)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(simulation.fleet.started.values.allSatisfy { $0 == 1 })
  }

  @Test func anEditedRunbookGoesOnWithoutTheHostsThatArePutOff() async throws {
    let body = """
      step a on db { run `a` check `look` lasting no rollback "x" }
      step b on db { run `b` no rollback "x" }
      """
    let fleet = SimulatedFleet { _, script, before in
      SimulatedFleet.Result(status: script == "b" && before == 0 ? 1 : 0)
    }
    let simulation = try Simulation(body, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    simulation.fleet.setReachable("db2", false)
    let edited = try TestRunbook(body + "\nstep c on db { run `c` no rollback \"x\" }")
    var resumeOptions = ResumeOptions()
    resumeOptions.only = ["db1"]
    resumeOptions.review = AdoptionReview(
      await simulation.state, plan: edited.plan, binding: edited.binding, sources: [:], rerun: [],
      accepted: [], by: "test")
    #expect(try await simulation.drive(resumeOptions) == .stopped(.detached))
    #expect(simulation.fleet.started["b@db1"] == 2 && simulation.fleet.started["b@db2"] == 1)
  }
}
