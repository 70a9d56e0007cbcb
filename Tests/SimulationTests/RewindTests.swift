import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("A correction rewinds the run to the first place that differs")
struct RewindTests {
  private static let gate = "step gate { check `open` }"

  private static func release(_ version: String) -> String {
    """
    input version = "\(version)"
    step prepare { run `prepare` rollback `-prepare` }
    rolling db by 1 {
      step drain on db { run `drain` rollback at end `-drain` }
      step stop on db { run `stop` rollback `-stop` }
      step switch on db { run `switch $version` rollback `-switch $version` }
      step start on db { run `start` rollback `-start` }
    }
    \(gate)
    """
  }

  private static let releaseAgain = [
    "drain@db2", "-start@db2", "-switch v2@db2", "-stop@db2", "-drain@db2",
    "drain@db1", "-start@db1", "-switch v2@db1", "switch v3@db1", "start@db1", "-drain@db1",
    "drain@db2", "stop@db2", "switch v3@db2", "start@db2", "-drain@db2",
  ]

  private let world = ChangingWorld()

  /// A run that has failed at `gate`, which would now let it pass.
  private func stopped(_ body: String) async throws -> Simulation {
    let run = try world.simulate(body, hosts: 2)
    world.fail("open@local")
    try #require(try await run.drive() == .ended(.failed))
    world.fail()
    return run
  }

  private func finish(_ run: Simulation, _ review: CorrectionReview) async throws -> [String] {
    try #require(review.isSettled, "\(review.problems)")
    return try await world.actions { () async throws in
      #expect(try await run.resume(review) == .ended(.succeeded))
    }
  }

  @Test func theFirstBatchStaysDrainedWhileItsServiceIsDown() async throws {
    let run = try await stopped(Self.release("v2"))
    let review = try await run.correction(Self.release("v3"), rewinds: true)
    #expect(try await finish(run, review) == Self.releaseAgain)
    #expect(await run.situation.stillChanged.outdated == [])
  }

  @Test func aKillAtAnyEventChangesNothing() async throws {
    for count in 3...500 {
      let test = Self()
      let run = try await test.stopped(Self.release("v2"))
      let review = try await run.correction(Self.release("v3"), rewinds: true)
      var end: DriveEnd?
      let actions = try await test.world.actions {
        await run.journal.crash(at: run.journal.facts.count + count)
        end = try await run.resume(review)
        await run.journal.crash(at: nil)
        if await run.state.outcome == nil { #expect(try await run.resume() == .ended(.succeeded)) }
      }
      #expect(actions == Self.releaseAgain, "killed after \(count) events")
      if end == .ended(.succeeded) { return #expect(count > 50) }
    }
    Issue.record("the run never ends")
  }

  @Test func nothingIsUndoneUnlessTheOperatorAsks() async throws {
    let run = try await stopped(Self.release("v2"))
    let review = try await run.correction(Self.release("v3"))
    #expect(!review.isSettled && review.rewind == nil)
    #expect(review.offer.keeping?.accepted == ["switch"])
    #expect(review.offer.rewinding?.plan.stretch.starts == [Instance("switch", batch: [1])])
  }

  @Test(arguments: [true, false])
  func keepingNamesWhatRestsOnTheOldVersion(reruns: Bool) async throws {
    let run = try await stopped(Self.release("v2"))
    let (rerun, accept) = reruns ? (["switch"], []) : ([String](), ["switch"])
    let review = try await run.correction(Self.release("v3"), rerun: rerun, accept: accept)
    let actions = try await finish(run, review)
    #expect(actions.allSatisfy { $0.contains("drain") || $0.hasPrefix("switch v3") })
    let named = await run.situation.stillChanged.outdated.map(\.name)
    #expect(Set(named) == ["switch@db1", "start@db1", "stop@db2", "switch@db2", "start@db2"])
  }

  @Test(arguments: [
    ("step a { run `new` rollback `-new` } B", ["-b", "-a", "new", "b"]),
    ("B", ["-b", "-a", "b"]),
    ("B A", ["-b", "-a", "b", "a"]),
    ("A step c { run `c` rollback `-c` } B", ["-b", "c", "b"]),
    (#"for x in ["1", "2"] { A } B"#, ["-b", "-a", "a", "a", "b"]),
    ("input wanted = false phase p when wanted { A } B", ["-b", "-a", "b"]),
    (
      "step a { run `a` timeout 5s rollback `other` } step b { run `c` rollback `-c` }",
      ["-b", "c"]
    ),
  ])
  func aStepIsUndoneAsItWasWritten(edit: String, actions: [String]) async throws {
    func text(_ body: String) -> String {
      body.replacing("A", with: "step a { run `a` rollback `-a` }")
        .replacing("B", with: "step b { run `b` rollback `-b` }") + " " + Self.gate
    }
    let run = try await stopped(text("A B"))
    let review = try await run.correction(text(edit), rewinds: true)
    #expect(try await finish(run, review) == actions.map { $0 + "@local" })
  }

  @Test func aCorrectedListGivesTheLoopOtherItems() async throws {
    func text(_ items: String) -> String {
      "for x in [\(items)] { step a { run `make $x` rollback `drop $x` } } \(Self.gate)"
    }
    let run = try await stopped(text(#""a", "b""#))
    let review = try await run.correction(text(#""c""#), rewinds: true)
    #expect(try await finish(run, review) == ["drop b@local", "drop a@local", "make c@local"])
  }

  @Test(arguments: [
    "step count { output n: int from `count $days` } phase big when n > 100 { CAP }",
    "first of { phase big when days > 100 { CAP } phase small { step fine { check `true` } } }",
    #"for t in ["a", "b"] { phase big when days > 100 { CAP } }"#,
  ])
  func readsAreRepeatedWithoutADecision(shape: String) async throws {
    func text(_ days: Int) -> String {
      let cap =
        "step cap { require `permit` } step backup { run `backup` no rollback \"harmless\" }"
      return """
        input days = \(days) \(shape.replacing("CAP", with: cap)) \(Self.gate)
        step purge { run `purge $days` no rollback "gone" }
        """
    }
    for days in [5, 9000] { world.answer("count \(days)", "\(days)") }
    let run = try await stopped(text(5))
    world.fail("permit@local")
    let review = try await run.correction(text(9000))
    #expect(review.offer.isAutomatic)
    let hasFallback = shape.contains("first of")
    #expect(try await run.resume(review) == .ended(hasFallback ? .succeeded : .failed))
    #expect(world.probes.contains("permit@local") && !world.log.contains("backup@local"))
  }

  @Test func aSkippedGuardMustBeNamedIfTheRunKeepsItsChanges() async throws {
    func text(_ days: Int) -> String {
      """
      input days = \(days)
      first of {
        phase big when days > 100 { step cap { require `permit` } }
        phase small { step a { run `a` rollback `-a` } }
      }
      \(Self.gate)
      """
    }
    let run = try await stopped(text(5))
    let review = try await run.correction(text(9000))
    #expect(!review.isSettled && review.offer.keeping?.accepted == ["big"])
    #expect(try await run.correction(text(9000), accept: ["big"]).isSettled)
  }

  @Test func aLaterApprovalIsForgotten() async throws {
    let run = try world.simulate(
      #"step a { run `a` rollback `-a` } step go { confirm "Go?" } \#(Self.gate)"#)
    world.fail("open@local")
    _ = try await run.drive()
    try #require(try await run.drive(.init(approving: ["go"])) == .ended(.failed))
    #expect(try await run.resume(run.correction(nil, to: "a")) == .stopped(.waitingForPerson))
    #expect(world.log == ["a@local", "-a@local", "a@local"])
  }

  @Test(arguments: [true, false])
  func aStepWithoutRollbackNeedsADecision(reruns: Bool) async throws {
    func text(_ name: String) -> String {
      """
      input name = "\(name)"
      step backup { run `dump $name` no rollback "harmless" }
      step b { run `b` rollback `-b` } \(Self.gate)
      """
    }
    let run = try await stopped(text("app"))
    #expect(try await !run.correction(text("shop")).isSettled)
    #expect(try await !run.correction(text("shop"), rewinds: true).isSettled)
    let review = try await run.correction(
      text("shop"), rewinds: true, rerun: reruns ? ["backup"] : [], accept: reruns ? [] : ["backup"]
    )
    let actions = try await finish(run, review)
    #expect(actions.count == (reruns ? 3 : 2) && actions.first == "-b@local")
    let left = await run.situation.stillChanged
    #expect((reruns ? left.remainders.map(\.task) : left.outdated) == [TaskID("backup")])
  }

  @Test(arguments: ["fine", "fine $v"])
  func aKeptStepThatHasFailedItsCheckRepeatsOnlyThat(check: String) async throws {
    func text(_ value: Int) -> String {
      """
      input v = \(value) step pre { run `pre $v` rollback `-pre` }
      step migrate { run `migrate` check `\(check)` no rollback "a test" }
      """
    }
    let run = try world.simulate(text(2), hosts: 2)
    world.fail("fine@local", "fine 2@local")
    try #require(try await run.drive() == .ended(.failed))
    world.fail()
    let review = try await run.correction(
      text(3), rewinds: true, rerun: ["pre"], accept: ["migrate"])
    #expect(try await finish(run, review) == ["-pre@local", "pre 3@local"])
    #expect(world.probes.last == check.replacing("$v", with: "3") + "@local")
  }

  @Test func aRunThatHasKeptItsWorkCanStillRewind() async throws {
    let run = try await stopped(Self.release("v2"))
    world.fail("open@local")
    let keeping = try await run.correction(Self.release("v3"), accept: ["switch"])
    #expect(try await run.resume(keeping, accept: ["switch"]) == .ended(.failed))
    world.fail()
    let actions = try await finish(run, run.correction(Self.release("v3"), rewinds: true))
    #expect(actions == Self.releaseAgain)
  }

  @Test func aBranchThatWasRolledBackIsPartOfTheRewind() async throws {
    func text(_ value: Int) -> String {
      """
      input v = \(value)
      parallel { step other { run `other $v` rollback `-other` }
        phase p { on failure rollback step a { run `slow a` check `open` rollback `-a` } } }
      """
    }
    let run = try await stopped(text(2))
    let actions = try await finish(run, run.correction(text(3), rewinds: true))
    #expect(Set(actions) == ["-other@local", "other 3@local", "slow a@local"])
  }

  @Test func aPhaseAroundADrainCanBeRenamed() async throws {
    func text(_ name: String) -> String {
      """
      phase \(name) { first of {
        phase one { step drain { run `drain` rollback at end `-drain` } step go { confirm "Go?" } }
        phase two { step other { run `other` rollback `-other` } } } }
      """
    }
    let run = try world.simulate(text("old"), hosts: 2)
    try #require(try await run.drive() == .stopped(.waitingForPerson))
    #expect(try await run.resume(run.correction(text("new"))) == .stopped(.waitingForPerson))
    #expect(try await run.drive(ResumeOptions(approving: ["new/one/go"])) == .ended(.succeeded))
    #expect(world.log == ["drain@local", "-drain@local"])
  }

  @Test func anEditThatCannotBeKeptOffersARewind() async throws {
    let body = #"step drain { run `drain` rollback at end `-drain` } step go { confirm "Go?" }"#
    let run = try world.simulate(body, hosts: 2)
    try #require(try await run.drive() == .stopped(.waitingForPerson))
    let review = try await run.correction("input wanted = true phase p when wanted { \(body) }")
    #expect(review.problems == [.neverUndone("drain")])
    #expect(review.offer.rewinding?.plan.undone == [TaskID("drain")])
  }

  @Test func noRewindCrossesAPointOfNoReturn() async throws {
    let run = try await stopped(
      """
      step a { run `a` rollback `-a` } step b { run `b` point of no return "gone" }
      step c { run `c` rollback `-c` } \(Self.gate)
      """)
    for step in ["a", "b"] {
      #expect(try await run.correction(nil, to: step).refusal == .pointOfNoReturn("b"))
    }
    #expect(try await finish(run, run.correction(nil, to: "c")) == ["-c@local", "c@local"])
  }

  @Test func aRollbackThatFailsInARewindCanBeCorrected() async throws {
    func text(_ action: String, _ rollback: String) -> String {
      "step a { run `\(action)` rollback `\(rollback)` } \(Self.gate)"
    }
    let run = try await stopped(text("a", "typo"))
    world.fail("typo@local")
    let first = try await run.correction(text("b", "typo"), rewinds: true)
    #expect(try await run.resume(first) == .ended(.rollbackFailed))
    #expect(try await finish(run, run.correction(text("b", "undo"))) == ["undo@local", "b@local"])
  }

  @Test func aRollbackThatWasCorrectedWithTheInputIsUsedOnceTheOldOneFails() async throws {
    func text(_ value: Int, _ rollback: String) -> String {
      "input v = \(value) step a { run `a $v` rollback `\(rollback) $v` } \(Self.gate)"
    }
    let run = try await stopped(text(1, "typo"))
    world.fail("typo 1@local")
    let first = try await run.correction(text(2, "-a"), rewinds: true)
    try #require(try await run.resume(first) == .ended(.rollbackFailed))
    #expect(try await finish(run, run.correction(text(2, "-a"))) == ["-a 1@local", "a 2@local"])
  }

  @Test(arguments: ["skipped", "corrected"])
  func aDrainThatFailsInARewindHasAWayOut(way: String) async throws {
    func text(_ value: Int, _ drain: String) -> String {
      """
      input v = \(value)
      phase p {
        step drain { run `\(drain)` rollback at end `-drain` }
        step a { run `a $v` rollback `-a $v` }
      }
      \(Self.gate)
      """
    }
    let run = try await stopped(text(1, "drain"))
    world.fail("drain@local")
    let first = try await run.correction(text(2, "drain"), rewinds: true)
    try #require(try await run.resume(first) == .ended(.rollbackFailed))
    if way == "corrected" {
      let actions = try await finish(run, run.correction(text(2, "other"), rewinds: true))
      #expect(actions.prefix(2) == ["other@local", "-a 1@local"])
      #expect(actions.suffix(2) == ["a 2@local", "-drain@local"])
      return
    }
    world.fail()
    var options = ResumeOptions()
    options.skippedRollbacks = [TaskName("drain")]
    let actions = try await world.actions { () async throws in
      #expect(try await run.drive(options) == .stopped(.rewound))
      #expect(try await run.resume() == .ended(.succeeded))
    }
    #expect(actions == ["-a 1@local", "drain@local", "a 2@local", "-drain@local"])
  }

  @Test func theRollbackOfTheNewActionIsNoSuchCorrection() async throws {
    func text(_ name: String) -> String {
      "step a { run `make \(name)` rollback `drop \(name)` } \(Self.gate)"
    }
    let run = try await stopped(text("a"))
    world.fail("drop a@local")
    _ = try await run.resume(run.correction(text("b"), rewinds: true))
    world.fail()
    #expect(try await finish(run, run.correction(text("b"))) == ["drop a@local", "make b@local"])
  }

  @Test func aChangeThatHasLostItsRollbackToAnEarlierEditIsNamed() async throws {
    func text(_ name: String) -> String {
      "step a { run `make \(name)` rollback `drop \(name)` } \(Self.gate)"
    }
    let run = try await stopped(text("a"))
    world.fail("open@local")
    _ = try await run.resume(run.correction(text("b"), accept: ["a"]))
    world.fail()
    _ = try await finish(run, run.correction(nil, to: "a"))
    #expect(await run.situation.stillChanged.remainders.map(\.task) == [TaskID("a")])
  }

  @Test func aHostMayLoseTheStepThatWasDelegatedToIt() async throws {
    let rest = "step b on db { run `b` rollback `-b` } \(Self.gate)"
    let run = try await stopped(
      #"hosts lb is "db2" step a on lb for db { run `a` rollback `-a` } "# + rest)
    #expect(try await finish(run, run.correction(rest, rewinds: true)).count == 6)
  }

  @Test func anAlternativeThatWasRolledBackIsTriedAgainOnceEdited() async throws {
    func text(_ action: String) -> String {
      """
      first of {
        phase one { step test { check `possible` } step a { run `\(action)` rollback `-a` } }
        phase two { step b { run `b` rollback `-b` } }
      }
      \(Self.gate)
      """
    }
    let run = try world.simulate(text("a"))
    world.fail("possible@local", "open@local")
    _ = try await run.drive()
    world.fail()
    #expect(
      try await finish(run, run.correction(text("c"), hosts: 3, rewinds: true)) == [
        "-b@local", "c@local",
      ])
  }

  @Test func anotherBranchKeepsItsWork() async throws {
    let run = try await stopped(
      """
      parallel { step a { run `a` rollback `-a` } step b { run `b` rollback `-b` } } \(Self.gate)
      """)
    #expect(try await finish(run, run.correction(nil, to: "a")) == ["-a@local", "a@local"])
  }

  @Test func aRewoundRunIsRolledBackOnce() async throws {
    let run = try await stopped(Self.release("v2"))
    _ = try await finish(run, run.correction(Self.release("v3"), rewinds: true))
    let actions = try await world.actions { () async throws in
      #expect(try await run.rollBack() == .ended(.rolledBack))
    }
    let batches = ["db2", "db1"].flatMap { host in
      ["drain", "-start", "-switch v3", "-stop", "-drain"].map { "\($0)@\(host)" }
    }
    #expect(actions == batches + ["-prepare@local"])
  }

  @Test func aRenamedPhaseIsNotDecidedAgain() async throws {
    func text(_ name: String) -> String {
      """
      step f { output v from `role` lasting }
      phase \(name) when v == "x" {
        step s { run `s` rollback `-s` } \(Self.gate) step y { run `y` rollback `-y` }
      }
      """
    }
    world.answer("role", "x")
    let run = try await stopped(text("p"))
    world.answer("role", "other")
    #expect(try await finish(run, run.correction(text("q"))) == ["y@local"])
  }
}
