import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("Changes and rollbacks that a kill or a reboot has interrupted")
struct InterruptedChangeTests {
  private struct Token: SecretReader {
    func read(_ secret: SecretDeclaration) -> [UInt8] { Array("a long token".utf8) }
  }

  private let world = ChangingWorld()

  /// Kills the engine once an attempt of the step is journaled, before it is sent.
  private func kill(_ run: Simulation, before step: String, _ drive: () async throws -> DriveEnd)
    async throws
  {
    await run.journal.setWatch { _, entries in
      !entries.contains {
        if case .attemptStarted(let id, _) = $0.fact.event { id.step == step } else { false }
      }
    }
    _ = try await drive()
    await run.journal.setWatch(nil)
  }

  private func rerun(_ name: String) -> ResumeOptions {
    var options = ResumeOptions()
    options.rerun = [TaskName(name)]
    return options
  }

  @Test func aHostThatIsAddedDuringARollbackGetsTheStepsThatStay() async throws {
    let body = """
      on failure rollback
      step migrate on db { run `migrate` point of no return "a test" }
      step serve on db { run `serve` check `healthy` rollback `slow stop` }
      """
    let (world, run) = try await Simulation.killed {
      let world = ChangingWorld()
      world.fail("healthy@db1")
      return (world, try world.simulate(body, hosts: 1))
    } after: {
      if case .rollbackStarted = $0 { true } else { false }
    }
    world.fail()
    let review = try await run.review(body, hosts: ["db1", "db2"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.failed))
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log.filter { $0.hasSuffix("@db2") } == ["migrate@db2", "serve@db2"])
  }

  /// A doubt on db2 holds the rollback back.
  @Test func aFailureIsNamedIfItsStepIsSkippedBeforeItsRollbackBegins() async throws {
    func body(_ isWanted: Bool) -> String {
      """
      input wanted = \(isWanted)
      phase set { on failure rollback step tune on db when wanted { run `tune` rollback `reset` } }
      """
    }
    let run = try world.simulate(body(true), hosts: 2)
    let (failed, doubted) = (TaskID("set/tune", host: "db1"), TaskID("set/tune", host: "db2"))
    try await kill(run, before: "set/tune") { try await run.drive() }
    run.fleet.powerCut("db2")
    world.fail("tune@db1")
    _ = try await run.drive()
    #expect(await run.state.doubts.map(\.task) == [doubted])
    let review = try await run.review(body(false), hosts: ["db1", "db2"], rerun: ["tune@db2"])
    var options = rerun("tune@db2")
    options.review = review
    #expect(try await run.drive(options) == .ended(.succeeded))
    #expect(await DroppedTasks.all(in: run.state).contains(failed))
  }

  @Test func aFileIsNotWrittenWhileItsApplyIsUnderway() async throws {
    func body(_ text: String) -> String {
      #"phase set { step conf on db { write "/conf" { content "\#(text)" } } apply `reload` }"#
    }
    let run = try world.simulate(body("a"), hosts: 1)
    try await kill(run, before: "set/apply") { try await run.drive() }
    let review = try await run.review(body("b"), hosts: ["db1"], rerun: ["conf"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.succeeded))
    let state = await run.state
    let order = state.attempts.values.sorted { $0.id.ordinal ?? 0 < $1.id.ordinal ?? 0 }.map(
      \.task.step)
    #expect(order == ["set/conf", "set/apply", "set/conf", "set/apply"])
  }

  /// The leader changes before the `apply` has started, or after it has failed.
  @Test(arguments: ["wait", "reload"])
  func anApplyStaysWhereItsFileWasWritten(failing: String) async throws {
    let leader = Mutex("db1")
    let applied = Mutex<[String]>([])
    let fleet = SimulatedFleet { host, script, _ in
      let now = leader.withLock { $0 }
      let name = script.hasSuffix("reprise_apply") ? "reload" : script
      if name == "reload", now == "db2" { applied.withLock { $0.append(host) } }
      return .init(status: name == failing && now == "db1" ? 1 : 0, output: now)
    }
    let run = try Simulation(
      """
      step find { output leader from `leader` lasting }
      hosts primary in db from output leader
      phase tune { step conf on primary { write "/conf" { content "new" } } step wait { check `wait` } apply `reload` }
      """, hosts: 2, fleet: fleet)
    #expect(try await run.drive() == .ended(.failed))
    leader.withLock { $0 = "db2" }
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(applied.withLock { $0 } == ["db1"])
  }

  @Test func anUncheckedChangeOnTheFormerLeaderIsNamed() async throws {
    world.answer("leader", "db1")
    world.fail("has@db1", "healthy@db1")
    let run = try world.simulate(
      """
      step find { output leader from `leader` lasting }
      hosts primary in db from output leader
      step add on primary { unless `has` run `make` check `healthy` rollback `remove` retry 3 every 1m if interrupted rerun }
      """, hosts: 2)
    let retries = Mutex(0)
    await run.journal.setWatch { [world] _, entries in
      guard
        entries.contains(where: { if case .retryScheduled = $0.fact.event { true } else { false } })
      else { return true }
      world.fail("healthy@db1")
      return retries.withLock {
        $0 += 1
        return $0 < 2
      }
    }
    _ = try await run.drive()
    await run.journal.setWatch(nil)
    world.answer("leader", "db2")
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(await DroppedTasks.all(in: run.state).map(\.name) == ["add@db1"])
  }

  @Test func whatARollbackHasLeftIsNamedIfItsStepIsThenSkipped() async throws {
    func body(wanted: Bool) -> String {
      """
      input wanted = \(wanted)
      step gate on db { run `gate` point of no return "it stays" }
      phase work {
        on failure rollback
        step add on db when wanted { run `make` output id rollback `remove $id` check `healthy` retry 2 every 1m }
      }
      """
    }
    world.fail("make@db1")
    world.answer("make", "c2")
    let run = try world.simulate(body(wanted: true), hosts: 1)
    await run.journal.setWatch { [world] _, entries in
      if entries.contains(where: { if case .retryScheduled = $0.fact.event { true } else { false } }
      ) {
        world.fail("healthy@db1")
      }
      return true
    }
    _ = try await run.drive()
    let review = try await run.review(body(wanted: false), hosts: ["db1"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.succeeded))
    #expect(await Remainder.all(in: run.state).map(\.task.name) == ["work/add@db1"])
    #expect(await DroppedTasks.all(in: run.state).isEmpty)
  }

  @Test func aRetryThatWasDueDoesNotOutliveItsCondition() async throws {
    func body(wanted: Bool) -> String {
      "input wanted = \(wanted) step add on db when wanted { run `make` rollback `remove` retry 2 every 1m }"
    }
    world.fail("make@db1")
    let run = try world.simulate(body(wanted: true), hosts: 1)
    await run.journal.setWatch { _, entries in
      !entries.contains { if case .retryScheduled = $0.fact.event { true } else { false } }
    }
    _ = try await run.drive()
    await run.journal.setWatch(nil)
    let review = try await run.review(body(wanted: false), hosts: ["db1"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.succeeded))
    #expect(world.log == ["make@db1"])
  }

  @Test func aTaskWhoseRollbackWasSkippedBeforeItEndedIsUndoneAfterItsNextAttempt() async throws {
    let run = try world.simulate(
      """
      step gate on db { run `gate` point of no return "it stays" }
      step add on db { run `make` output id rollback `remove $id` }
      """, hosts: 1)
    try await kill(run, before: "add") { try await run.drive() }
    run.fleet.powerCut("db1")
    #expect(try await run.rollBack() == .stopped(.inDoubt))
    #expect(try await run.drive(rerun("add")) == .stopped(.inDoubt))
    var options = ResumeOptions()
    options.skippedRollbacks = [TaskName("add")]
    _ = try await run.drive(options)
    world.answer("make", "c2")
    #expect(try await run.drive() == .ended(.succeeded))
    _ = try await run.rollBack(override: .flag)
    #expect(world.log.last == "remove c2@db1")
  }

  @Test func aCheckDoesNotStandInForAFileActionInDoubtOrItsApply() async throws {
    let run = try world.simulate(
      #"step conf on db { write "/conf" { content "new" } apply `reload` check `healthy` }"#,
      hosts: 1)
    try await kill(run, before: "conf") { try await run.drive() }
    run.fleet.powerCut("db1")
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(
      world.log.map { $0.hasSuffix("reprise_apply@db1") && $0.contains("(reprise_write)") } == [
        true
      ])
  }

  @Test func unlessDoesNotSkipTheChecksOfWhatARollbackHasLeft() async throws {
    let isMade = Mutex(false)
    let fleet = SimulatedFleet { _, script, _ in
      if script == "make" { isMade.withLock { $0 = true } }
      let holds = script == "has" ? isMade.withLock { $0 } : script != "healthy"
      return .init(status: script.hasPrefix("keep") ? Remainder.status : holds ? 0 : 1)
    }
    let run = try Simulation(
      """
      on failure rollback
      step gate on db { run `gate` point of no return "it stays" }
      step add on db { unless `has` run `make` check `healthy` rollback `keep $reprise_partly` }
      """, hosts: 1, fleet: fleet)
    for _ in 1...2 { #expect(try await run.drive() == .ended(.failed)) }
  }

  @Test func anUnlessExpressionDoesNotTurnADoubtIntoAnEmptyOutput() async throws {
    func body(skips: Bool) -> String {
      "input skips = \(skips) step add on db { unless skips run `make` output id check `healthy` rollback `remove $id` }"
    }
    let run = try world.simulate(body(skips: false), hosts: 1)
    try await kill(run, before: "add") { try await run.drive() }
    run.fleet.powerCut("db1")
    #expect(try await run.drive() == .stopped(.inDoubt))
    var options = rerun("add")
    options.review = try await run.review(body(skips: true), hosts: ["db1"], rerun: ["add"])
    #expect(try await run.drive(options) == .stopped(.inDoubt))
    #expect(await run.state.outputs.isEmpty)
  }

  @Test func anActionInDoubtIsNotCheckedOnceItsRollbackHasBegun() async throws {
    world.fail("healthy@db1", "unfirst@db1")
    let run = try world.simulate(
      """
      step first on db { run `first` rollback `unfirst` }
      step conf on db { write "/conf" { content "new" } check `healthy` }
      """, hosts: 1)
    try await kill(run, before: "conf") { try await run.drive() }
    run.fleet.powerCut("db1")
    #expect(try await run.rollBack() == .ended(.rollbackFailed))
    let asked = world.probes.count { $0 == "healthy@db1" }
    world.fail()
    #expect(try await run.drive() == .ended(.rolledBack))
    #expect(world.probes.count { $0 == "healthy@db1" } == asked)
  }

  @Test func aDoubtInTheBatchAfterAnAbandonedOneCanBeDecided() async throws {
    world.fail("out@local")
    let run = try world.simulate(
      "rolling db by 1 { step out { run `out` rollback at end `in` } step look on db { check `true` } }",
      hosts: 2)
    #expect(try await run.drive() == .ended(.failed))
    world.fail()
    try await kill(run, before: "out") { try await run.drive(ResumeOptions(without: ["db1"])) }
    run.fleet.powerCut("local")
    #expect(try await run.drive() == .stopped(.inDoubt))
    #expect(try await run.drive(rerun("out")) == .ended(.succeeded))
    // The first batch stays drained.
    #expect(world.log == ["out@local", "out@local", "in@local"])
  }

  @Test func aRollbackThatAShutdownHasEndedMayHaveRemovedItsBackup() async throws {
    let expectsBackup = Mutex<[Bool]>([])
    let fleet = SimulatedFleet(
      accidents: .init(signalsBeforeReboot: true),
      answer: { call, _ in
        var result = SimulatedFleet.Result()
        guard call.probe == nil, call.script.hasSuffix("reprise_undo_write") else { return result }
        result.isCutShort = expectsBackup.withLock {
          $0.append(call.values["reprise_done"] != "")
          return $0.count == 1
        }
        return result
      })
    let run = try Simulation(
      #"step conf on db { write "/conf" { content "new" } }"#, hosts: 1, fleet: fleet)
    _ = try await run.drive()
    #expect(try await run.rollBack() == .stopped(.inDoubt))
    #expect(try await run.drive(rerun("conf")) == .ended(.rolledBack))
    #expect(expectsBackup.withLock { $0 } == [true, false])
  }

  private func withSecretOutput(default fallback: String = "") throws -> Simulation {
    var run = try world.simulate(
      """
      secret token from env "TOKEN"
      step add on db { run `make` output id\(fallback) from `read $token` rollback `remove $id` }
      """, hosts: 1)
    run.secrets = Token()
    world.answer("read ", "an id")
    return run
  }

  /// Had the second reading failed, the engine would have asked for ever.
  @Test func aSecretOutputIsNotReadAgainWhenAHostIsLeftBehind() async throws {
    var run = try world.simulate(
      """
      secret token from env "TOKEN"
      hosts g dispensable where role == "db"
      step add on any g { run `make` output id from `read $token` rollback `remove $id` }
      step patch on g { run `patch` no rollback "a test" }
      """, hosts: 2)
    run.secrets = Token()
    world.answer("read ", "an id")
    run.fleet.setReachable("db2", false)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.probes == ["read @db1"])
  }

  @Test func aSecretOutputIsReadAgainForARollbackThatHasBegun() async throws {
    let run = try withSecretOutput()
    _ = try await run.drive()
    world.fail("remove @db1")
    #expect(try await run.rollBack() == .ended(.rollbackFailed))
    world.fail()
    #expect(try await run.drive() == .ended(.rolledBack))
  }

  @Test func aFailedAttemptIsNotUndoneWithTheSecretOutputOfALaterOne() async throws {
    let run = try withSecretOutput(default: #" = "none""#)
    world.fail("make@db1")
    _ = try await run.drive()
    world.fail()
    _ = try await run.drive()
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log.count { $0.hasPrefix("remove") } == 1)
    #expect(await Remainder.all(in: run.state).map(\.cause) == [.lacksOutput("id", attempt: 1)])
  }
}
