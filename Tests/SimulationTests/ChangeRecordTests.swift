import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("A rollback undoes what each attempt did")
struct ChangeRecordTests {
  private let world = ChangingWorld()

  private static func release(_ version: String, rollback: String = "`remove $version`") -> String {
    """
    input version = "\(version)"
    step unpack on db { run `make $version` rollback \(rollback) }
    step verify on db { check `healthy` }
    """
  }

  private func adopt(
    _ body: String, in run: Simulation, rerun: [String] = [], accept: [String] = []
  ) async throws {
    let review = try await run.review(body, hosts: ["db1"], rerun: rerun, accept: accept)
    _ = try await run.drive(ResumeOptions(review: review))
  }

  private func failed(_ body: String) async throws -> Simulation {
    world.fail("healthy@db1")
    let run = try world.simulate(body, hosts: 1)
    #expect(try await run.drive() == .ended(.failed))
    return run
  }

  @Test func correctedCodeGetsTheOldValues() async throws {
    let run = try await failed(Self.release("v3"))
    try await adopt(Self.release("v2", rollback: "`delete $version`"), in: run, accept: ["unpack"])
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log == ["make v3@db1", "delete v3@db1"])
  }

  @Test func eachDistinctChangeIsUndoneOnceAndTheOldestLast() async throws {
    let run = try await failed(Self.release("a"))
    for version in ["b", "a", "c"] {
      try await adopt(Self.release(version), in: run, rerun: ["unpack"])
    }
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log.dropFirst(4) == ["remove c@db1", "remove b@db1", "remove a@db1"])
    #expect(await !run.state.hasLeftChanges)
  }

  @Test(arguments: [1, 3])
  func aStepBetweenTwoChangesIsUndoneBetweenThem(hosts: Int) async throws {
    func body(_ version: String) -> String {
      Self.release(version).replacing(
        "step verify", with: "step link on db { run `link` rollback `unlink` } step verify")
    }
    world.fail("healthy@db1")
    let run = try world.simulate(body("a"), hosts: hosts)
    _ = try await run.drive()
    let review = try await run.review(
      body("b"), hosts: (1...hosts).map { "db\($0)" }, rerun: ["unpack"])
    _ = try await run.drive(ResumeOptions(review: review))
    let state = await run.state
    let forecast = state.undoOrder(state.index.root, Instance(""), isForecast: true)
    #expect(forecast.map(\.[0].step) == ["unpack", "link", "unpack"])
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(
      world.log.dropFirst(3 * hosts).map { $0.prefix { $0 != "@" } }
        == ["remove b", "unlink", "remove a"].flatMap { Array(repeating: $0, count: hosts) })
  }

  @Test func aStepThatHasOnlyRunAgainIsUndoneAfterAllThatFollowedIt() async throws {
    func body(_ version: String) -> String {
      Self.release(version).replacing(
        "step unpack", with: "step stop on db { run `stop $version` rollback `start` } step unpack")
    }
    let run = try await failed(body("a"))
    try await adopt(body("b"), in: run, rerun: ["stop", "unpack"])
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log.dropFirst(4) == ["remove b@db1", "remove a@db1", "start@db1"])
  }

  @Test func aRollbackThatIsAddedLaterUndoesEveryAttempt() async throws {
    func body(_ version: String) -> String {
      Self.release(version).replacing("rollback `remove $version`", with: #"no rollback "not yet""#)
    }
    let run = try await failed(body("a"))
    try await adopt(body("b"), in: run, rerun: ["unpack"])
    try await adopt(Self.release("c"), in: run, accept: ["unpack"])
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log == ["make a@db1", "make b@db1", "remove b@db1", "remove a@db1"])
  }

  @Test func aRollbackThatReadsNoChangedValueRunsOnce() async throws {
    let run = try await failed(Self.release("a", rollback: "`stop`"))
    try await adopt(Self.release("b", rollback: "`stop`"), in: run, rerun: ["unpack"])
    _ = try await run.rollBack()
    #expect(world.log == ["make a@db1", "make b@db1", "stop@db1"])
  }

  @Test func aCheckOfTheWholeWaitsForTheLastChange() async throws {
    let rollback = "{ run `remove $version` check `gone $version` check `empty` }"
    let run = try await failed(Self.release("a", rollback: rollback))
    try await adopt(Self.release("b", rollback: rollback), in: run, rerun: ["unpack"])
    _ = try await run.rollBack()
    #expect(
      world.probes.filter { $0 != "healthy@db1" } == ["gone b@db1", "gone a@db1", "empty@db1"])
  }

  @Test func aCheckWaitsForTheChangeOfAnotherUserWithTheSameValues() async throws {
    let rollback = "{ run `remove $version` check `gone $version` }"
    let run = try await failed(Self.release("a", rollback: rollback))
    for user in ["", " as \"root\""] {
      try await adopt(Self.release("b", rollback: rollback + user), in: run, rerun: ["unpack"])
    }
    _ = try await run.rollBack()
    #expect(world.log.dropFirst(3) == ["remove b@db1", "remove b@db1", "remove a@db1"])
    #expect(world.probes.filter { $0 != "healthy@db1" } == ["gone b@db1", "gone a@db1"])
  }

  @Test func whatAnEarlierPassHasLeftIsNamedAlthoughALaterOneIsSkipped() async throws {
    let fleet = SimulatedFleet(answer: { call, _ in
      let isRollback = call.script.hasPrefix("remove")
      return .init(
        status: isRollback && call.values["version"] == "b"
          ? Remainder.status : call.script.hasPrefix("make") ? 0 : 1)
    })
    let rollback = "`remove $version $reprise_partly`"
    let run = try Simulation(Self.release("a", rollback: rollback), hosts: 1, fleet: fleet)
    _ = try await run.drive()
    try await adopt(Self.release("b", rollback: rollback), in: run, rerun: ["unpack"])
    #expect(try await run.rollBack() == .ended(.rollbackFailed))
    var options = ResumeOptions()
    options.skippedRollbacks = [TaskName("unpack")]
    #expect(try await run.drive(options) == .ended(.rolledBack))
    #expect(await Remainder.all(in: run.state).count == 1)
  }

  @Test func aChangeWhoseRollbackWasSkippedIsStillKnownAfterTheStepHasRunAgain() async throws {
    world.fail("has@db1", "make@db1", "remove@db1")
    let run = try world.simulate(
      """
      step gate on db { run `gate` point of no return "it stays" }
      step add on db { unless `has` run `make` check `has` rollback `remove` }
      """, hosts: 1)
    _ = try await run.drive()
    #expect(try await run.rollBack() == .ended(.rollbackFailed))
    var options = ResumeOptions()
    options.skippedRollbacks = [TaskName("add")]
    _ = try await run.drive(options)
    world.fail()
    #expect(try await run.drive() == .ended(.succeeded))
    _ = try await run.rollBack(override: .flag)
    #expect(world.log == ["gate@db1", "make@db1", "remove@db1", "remove@db1"])
  }

  @Test(arguments: ["reboot", "reconnect"])
  func theRollbackOfAHandoverIsOrdinaryCode(_ action: String) async throws {
    let run = try world.simulate("step a on db { \(action) rollback `tidy` }", hosts: 1)
    _ = try await run.drive()
    #expect(try await run.rollBack() == .ended(.rolledBack))
  }

  @Test func anOutputSurvivesAnEditThatGivesEachHostItsOwn() async throws {
    func body(_ place: String) -> String {
      "step add on \(place) { run `make` output id rollback `remove $id` }"
    }
    world.answer("make", "c1")
    world.fail("remove c1@db1")
    let run = try world.simulate(body("any db"), hosts: 1)
    _ = try await run.drive()
    #expect(try await run.rollBack() == .ended(.rollbackFailed))
    world.fail()
    try await adopt(body("db"), in: run)
    #expect(world.log == ["make@db1", "remove c1@db1", "remove c1@db1"])
  }

  @Test func eachHostOfAnAnyStepIsUndoneWithItsOwnOutput() async throws {
    func body(_ code: String) -> String {
      "step add on any db { run `\(code)` output id rollback `remove $id` } step verify { check `healthy` }"
    }
    world.answer("make@db1", "c1")
    world.answer("remake@db2", "c2")
    world.fail("healthy@local")
    let run = try world.simulate(body("make"), hosts: 2)
    _ = try await run.drive()
    var options = ResumeOptions(
      review: try await run.review(body("remake"), hosts: ["db1", "db2"], rerun: ["add"]))
    options.only = ["db2"]
    _ = try await run.drive(options)
    _ = try await run.rollBack()
    #expect(Set(world.log) == ["make@db1", "remake@db2", "remove c1@db1", "remove c2@db2"])
  }

  @Test func aRollbackThatFailsHalfwayContinuesWithWhatIsLeft() async throws {
    let run = try await failed(Self.release("a"))
    try await adopt(Self.release("b"), in: run, rerun: ["unpack"])
    world.fail("remove a@db1")
    #expect(try await run.rollBack() == .ended(.rollbackFailed))
    world.fail()
    #expect(try await run.drive() == .ended(.rolledBack))
    #expect(world.log.dropFirst(2) == ["remove b@db1", "remove a@db1", "remove a@db1"])
  }

  @Test(arguments: [("output id", "start@db1"), ("output id from `newest`", "newest@db1")])
  func anOutputThatAFailedCheckLeftUnreadIsReadBeforeTheRetry(_ output: String, _ source: String)
    async throws
  {
    world.answer(source, inTurn: ["c1", "c2"])
    let run = try await failed(
      "step start on db { run `start` \(output) check `healthy` rollback `remove $id` retry 2 "
        + "if interrupted rerun }")
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log.dropFirst(2) == ["remove c2@db1", "remove c1@db1"])
  }

  @Test func aFailedActionDoesNotGetTheOutputOfAnAttemptThatFoundItsWorkDone() async throws {
    func body(_ guarded: String) -> String {
      """
      step start on db { unless `\(guarded)` run `start` output id = "none" from `newest` rollback `remove $id` }
      step verify on db { check `healthy` }
      """
    }
    world.answer("newest", "theirs")
    let run = try await failed(body("any"))
    world.fail("ours@db1", "start@db1")
    try await adopt(body("ours"), in: run, rerun: ["start"])
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log == ["start@db1", "remove none@db1"])
  }

  @Test func aFailedActionDoesNotGetTheOutputOfTheHostThatTookOver() async throws {
    world.answer("leader", "db1")
    world.answer("newest", "c2")
    world.fail("start@db1")
    let run = try world.simulate(
      """
      step find { output leader from `leader` lasting }
      hosts primary in db from output leader
      step start on any primary { run `start` output id = "none" from `newest` rollback anytime `remove $id` }
      """, hosts: 2)
    _ = try await run.drive()
    world.answer("leader", "db2")
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log.dropFirst(2).sorted() == ["remove c2@db2", "remove none@db1"])
  }

  @Test(arguments: 1...12)
  func anEditDuringTheRollbackLeavesTheEarlierChangeDue(killedAfter events: Int) async throws {
    let run = try await failed(Self.release("a"))
    try await adopt(Self.release("b"), in: run, rerun: ["unpack"])
    await run.journal.crash(at: run.journal.facts.count + events)
    _ = try await run.rollBack()
    await run.journal.crash(at: nil)
    let review = try await run.review(Self.release("a"), hosts: ["db1"], accept: ["unpack"])
    if await run.state.outcome != .rolledBack {
      _ = try await run.drive(ResumeOptions(review: review.problems.isEmpty ? review : nil))
    }
    if await run.state.outcome != .rolledBack { _ = try await run.rollBack() }
    #expect(world.log.dropFirst(2) == ["remove b@db1", "remove a@db1"])
  }

  @Test func aFailedAttemptWithoutItsOutputIsNamed() async throws {
    world.fail("start@db1")
    world.answer("start", "c2")
    let run = try world.simulate(
      "step start on db { run `start` output id rollback `remove $id` }", hosts: 1)
    _ = try await run.drive()
    world.fail()
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log.dropFirst(2) == ["remove c2@db1"])
    #expect(await Remainder.all(in: run.state).map(\.cause) == [.lacksOutput("id", attempt: 1)])
  }

  @Test func anOutputThatIsReadAgainDoesNotReachAnEarlierChange() async throws {
    func body(_ code: String) -> String {
      """
      step pick on db { output name from `\(code)` }
      step add on db { run `add $name` rollback `remove $name` }
      step verify on db { check `healthy` }
      """
    }
    world.answer("first", "one")
    world.answer("second", "two")
    let run = try await failed(body("first"))
    try await adopt(body("second"), in: run, rerun: ["pick"])
    _ = try await run.rollBack()
    #expect(world.log == ["add one@db1", "remove one@db1"])
  }

  @Test func aDefaultDoesNotUndoWhatAValueHasRestored() async throws {
    world.fail("tune@db1")
    world.answer("tune", "original")
    let run = try world.simulate(
      #"step tune on db { run `tune` output old = "off" rollback `set $old` }"#, hosts: 1)
    _ = try await run.drive()
    world.fail()
    _ = try await run.drive()
    _ = try await run.rollBack()
    #expect(world.log.dropFirst(2) == ["set original@db1"])
    #expect(await run.state.hasLeftChanges)
  }

  @Test(arguments: [("", "healthy@db1"), ("unless `has $version`", "make v3@db1")])
  func anOutputIsNotReadWithTheCorrectedInput(_ unless: String, _ failing: String) async throws {
    func body(_ version: String) -> String {
      """
      input version = "\(version)"
      step unpack on db {
        \(unless) run `make $version` output dir from `where $version` check `healthy` rollback `remove $dir`
      }
      """
    }
    for version in ["v2", "v3"] { world.answer("where \(version)", "rel/\(version)") }
    world.fail(failing, "has v3@db1", "healthy@db1")
    let run = try world.simulate(body("v3"), hosts: 1)
    _ = try await run.drive()
    try await adopt(body("v2"), in: run)
    let end = try await run.rollBack()
    let undone = world.log.filter { $0.hasPrefix("remove") }
    #expect(undone == (unless.isEmpty ? ["remove rel/v2@db1", "remove rel/v3@db1"] : []))
    #expect(end == (unless.isEmpty ? .ended(.rolledBack) : .stopped(.inDoubt)))
  }

  @Test func theFailedUndoOfAFailedAttemptIsNamedAndStopsNothing() async throws {
    let first = "step first on db { run `first` rollback anytime `unfirst` }\n"
    world.fail("make a@db1", "remove a@db1", "healthy@db1")
    let undo = "anytime `remove $version`"
    let run = try world.simulate(first + Self.release("a", rollback: undo), hosts: 1)
    _ = try await run.drive()
    try await adopt(first + Self.release("b", rollback: undo), in: run)
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log.suffix(3) == ["remove b@db1", "remove a@db1", "unfirst@db1"])
    #expect(await Remainder.all(in: run.state).map(\.task.step) == ["unpack"])
  }

  @Test func aStepWithOnlyARollbackHasAChangeForEachTimeItRan() async throws {
    func body(_ name: String) -> String {
      "input name = \"\(name)\" step tidy on db { rollback `remove $name` } step verify on db { check `healthy` }"
    }
    let run = try await failed(body("a"))
    for name in ["b", "c"] { try await adopt(body(name), in: run, rerun: ["tidy"]) }
    _ = try await run.rollBack()
    #expect(world.log == ["remove c@db1", "remove b@db1", "remove a@db1"])
  }

  @Test func theReviewNamesTheValuesThatARollbackKeeps() async throws {
    let run = try await failed(Self.release("a"))
    let review = try await run.review(Self.release("b"), hosts: ["db1"], accept: ["unpack"])
    #expect(review.keptValues == [KeptValues(step: "unpack", names: ["$version"])])
  }

  @Test func aRemovedStepMakesTheRollbackPartial() async throws {
    let run = try await failed(Self.release("a"))
    try await adopt("step verify on db { check `healthy` }", in: run, accept: ["unpack"])
    _ = try await run.rollBack()
    #expect(await run.state.notUndone.map(\.step) == ["unpack"])
  }

  @Test func theReservedStatusIsAFailureForCodeThatDoesNotNameIt() async throws {
    let fleet = SimulatedFleet { _, script, _ in
      .init(status: script == "undo" ? Remainder.status : 0)
    }
    let run = try Simulation("step a on db { run `a` rollback `undo` }", hosts: 1, fleet: fleet)
    _ = try await run.drive()
    #expect(try await run.rollBack() == .ended(.rollbackFailed))
  }
}
