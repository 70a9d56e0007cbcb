import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// No step starts with a value that is missing or masked.
@Suite("Values that steps read")
struct ValueTests {
  private struct OneSecret: SecretReader {
    /// Nil: it can't be read.
    var value: String?

    func read(_ secret: SecretDeclaration) async throws(SecretProblem) -> [UInt8] {
      guard let value else { throw SecretProblem(name: secret.name, reason: "gone", remedy: "") }
      return Array(value.utf8)
    }
  }

  /// The journal could hold the value only with stars in place of the secret.
  @Test(arguments: [true, false]) func anOutputThatContainsASecretFailsItsTask(_ isPrinted: Bool)
    async throws
  {
    let runbook = """
      secret token from env "TOKEN"
      step login { run `login $token` no rollback "a test" }
      step find { run `find` output unit \(isPrinted ? "" : "from `origin`") no rollback "a test" }
      step restart { run `restart $unit` no rollback "a test" }
      """
    let fleet = SimulatedFleet { _, script, _ in
      SimulatedFleet.Result(
        output: script == (isPrinted ? "find" : "origin") ? "postgres.service" : "")
    }
    var simulation = try Simulation(runbook, fleet: fleet)
    simulation.secrets = OneSecret(value: "postgres")
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(fleet.started == ["login $token@local": 1, "find@local": 1])
    let outcome = await simulation.state.tasks[TaskID("find")]?.outcome
    guard case .failed(.output("unit", let problem))? = outcome else {
      Issue.record("\(String(describing: outcome))")
      return
    }
    #expect(problem.contains("contains a secret"))
  }

  /// The engine dies between the intent and the start, and the next one does not have the secret.
  @Test func anActionWithoutItsSecretIsNotStarted() async throws {
    let runbook = """
      secret token from env "TOKEN"
      step act { run `act $token` no rollback "a test" }
      """
    var whole = try Simulation(runbook)
    whole.secrets = OneSecret(value: "the-token")
    #expect(try await whole.drive() == .ended(.succeeded))
    let index = await whole.journal.facts.firstIndex { fact in
      if case .attemptStarted = fact.event { true } else { false }
    }
    let intent = try #require(index)

    let fleet = SimulatedFleet()
    var simulation = try Simulation(runbook, fleet: fleet)
    simulation.secrets = OneSecret(value: "the-token")
    await simulation.journal.crash(at: intent + 1)
    #expect(try await simulation.drive() == .journalFailed(.other("crash")))
    #expect(fleet.started.isEmpty)
    await simulation.journal.crash(at: nil)
    simulation.secrets = OneSecret()
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(fleet.started.isEmpty)
    #expect(
      await simulation.state.tasks[TaskID("act")]?.outcome
        == .failed(.notStarted("the secret token can't be read")))
    simulation.secrets = OneSecret(value: "the-token")
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started == ["act $token@local": 1])
  }

  /// A process takes at most 128 KiB for one variable: if all steps got it, none would start.
  @Test func aVeryLongValueReachesOnlyTheCodeThatReadsIt() async throws {
    let runbook = """
      step list on db { run `list` output files from `origin` no rollback "a test" }
      step other on db { run `other` no rollback "a test" }
      step read on db { run `read $files_by_host` no rollback "a test" }
      """
    let lengths = Mutex<[String: Int]>([:])
    let fleet = SimulatedFleet(answer: { call, _ in
      lengths.withLock { $0[call.script] = call.values["files_by_host"]?.utf8.count }
      return SimulatedFleet.Result(
        output: call.script == "origin" ? String(repeating: "x", count: 50_000) : "")
    })
    #expect(try await Simulation(runbook, fleet: fleet).drive() == .ended(.succeeded))
    #expect(lengths.withLock { $0["other"] } == nil)
    #expect(lengths.withLock { $0["read $files_by_host"] ?? 0 } > 150_000)
  }

  @Test func keepNothingAlsoHoldsWhenAResumeAsksALastingCheckAgain() async throws {
    let simulation = try Simulation(
      """
      step key on db { check `show-key` lasting keep nothing }
      step ask { confirm "Go on?" }
      """, hosts: 1, fleet: SimulatedFleet { _, _, _ in SimulatedFleet.Result(output: "private") })
    for _ in 1...2 { #expect(try await simulation.drive() == .stopped(.waitingForPerson)) }
    let answers = await simulation.journal.facts.flatMap { fact in
      if case .rechecked(_, _, let answers) = fact.event { answers } else { [ProbeAnswer]() }
    }
    #expect(answers.map(\.text) == [[]])
  }
}
