import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("A run that keeps what is finished passes no guard unnamed, and can be finished")
struct KeptCorrectionTests {
  private static let gate = "step gate { check `open` }"
  private let world = ChangingWorld()

  private func stopped(_ body: String, hosts: Int = 2) async throws -> Simulation {
    let run = try world.simulate(body, hosts: hosts)
    world.fail("open@local")
    try #require(try await run.drive() == .ended(.failed))
    world.fail()
    return run
  }

  @Test(arguments: [
    #"for x in ["a"] { phase big when rows > 100 { step cap { require `permit` } } }"#,
    "phase big when rows > 100 { step cap { require `permit` } step b { run `b` rollback `-b` } }",
    """
    first of { phase big when rows > 100 { step cap { require `permit` } }
      phase small { step b { run `b` rollback `-b` } } }
    """,
  ])
  func aSkippedGuardIsAskedOrNamed(shape: String) async throws {
    func text(_ amount: Int) -> String {
      """
      input amount = \(amount) step count { output rows: int from `count $amount` }
      \(shape) step a { run `a` rollback `-a` } \(Self.gate)
      step pay { run `pay $amount` rollback `-pay` }
      """
    }
    for amount in [5, 900] { world.answer("count \(amount)", "\(amount)") }
    let run = try await stopped(text(5))
    world.fail("permit@local")
    let review = try await run.correction(text(900), rerun: ["count"])
    if review.isSettled {
      #expect(try await run.resume(review, rerun: ["count"]) == .ended(.failed))
      #expect(world.probes.last == "permit@local")
    } else {
      #expect(review.offer.keeping?.accepted == ["big"])
    }
    #expect(!world.log.contains("pay 900@local"))
  }

  @Test func aRunningActionIsKeptWithItsRequirementAndNamed() async throws {
    func text(_ amount: Int) -> String {
      """
      input amount = \(amount) step count { output rows: int from `count $amount` }
      step copy { require `fits $rows` run `slow copy` rollback `-copy` }
      step pay { run `pay $amount` rollback `-pay` }
      """
    }
    let (world, run) = try await Simulation.killed(
      {
        let world = ChangingWorld()
        for amount in [5, 900] { world.answer("count \(amount)", "\(amount)") }
        return (world, try world.simulate(text(5), hosts: 2))
      },
      after: {
        if case .probeAnswered(_, let answer, _) = $0 { answer.stage == .require } else { false }
      })
    let named = try await run.correction(text(900), accept: ["count", "copy"])
    #expect(try await run.resume(named, accept: ["count", "copy"]) == .ended(.succeeded))
    #expect(world.log == ["slow copy@local", "pay 900@local"])
    #expect(await run.situation.stillChanged.outdated.map(\.step) == ["count", "copy"])
  }

  @Test(arguments: [true, false])
  func aFinishedRollingIsRepeatedFromItsFirstBatch(drains: Bool) async throws {
    let drain = drains ? "step drain on db { run `drain` rollback at end `-drain` }" : ""
    let run = try await stopped(
      """
      rolling db by 1 { \(drain) step swap on db { run `swap` rollback `-swap` }
        step start on db { run `start` rollback `-start` } }
      \(Self.gate)
      """, hosts: 3)
    world.fail("open@local")
    let round = ["db1", "db2", "db3"].flatMap { host in
      (drains ? ["drain", "swap", "start", "-drain"] : ["swap", "start"]).map { "\($0)@\(host)" }
    }
    for _ in 1...2 {
      #expect(
        try await world.actions { _ = try await run.resume(rerun: ["swap", "start"]) } == round)
    }
  }

  @Test func aBatchThatHasBrokenOffStillComesFirst() async throws {
    let run = try await stopped(
      """
      rolling db by 1 { step stop on db { run `stop` rollback `-stop` }
        step start on db { run `start` rollback `-start` } }
      \(Self.gate)
      """)
    world.fail("start@db2")
    #expect(try await run.resume(rerun: ["stop", "start"]) == .ended(.failed))
    world.fail()
    let actions = try await world.actions { _ = try await run.resume(rerun: ["stop"]) }
    #expect(actions == ["stop@db2", "start@db2", "stop@db1"])
  }

  @Test func aPointOfNoReturnDoesNotProtectWhatBeganAfterIt() async throws {
    func text(_ wanted: Bool) -> String {
      """
      input wanted = \(wanted)
      phase late when wanted { first of {
        phase one { step try { run `try` rollback anytime `-try` } }
        phase two { step other { run `other` rollback anytime `-other` } } } }
      step burn { run `burn` point of no return "it is burnt" } \(Self.gate)
      """
    }
    let run = try await stopped(text(false))
    world.fail("try@local")
    #expect(try await run.resume(run.correction(text(true))) == .ended(.succeeded))
    #expect(world.log == ["burn", "try", "-try", "other"].map { $0 + "@local" })
  }

  @Test func aLoopThatHadNoItemsGetsThoseThatAreReadNow() async throws {
    func text(_ wanted: Bool) -> String {
      """
      input wanted = \(wanted)
      step list when wanted { output items: list = [] from `items` }
      step put { run `put` rollback `-put` }
      for item in items { step make { run `make $item` rollback `-make` } } \(Self.gate)
      """
    }
    world.answer("items", "a")
    let run = try await stopped(text(false))
    #expect(try await run.resume(run.correction(text(true))) == .ended(.succeeded))
    #expect(await run.situation.stillChanged.outdated.map(\.step) == ["put"])
    #expect(world.log == ["put@local", "make a@local"])
  }

  private static func release(_ version: Int) -> String {
    """
    input version = \(version)
    step fetch { run `fetch $version` rollback `-fetch` }
    step room { require `room $version` }
    step fresh { require `fresh` }
    step look { output old from `current` }
    step switch { run `switch` rollback `switch $old` }
    step ready { output port from `port` check `ready` }
    \(gate) step clean { run `remove $old $port` no rollback "it is old" }
    """
  }

  @Test func whatAKeptChangeMayHaveReplacedIsNotLookedAtAgain() async throws {
    world.answer("current@local", inTurn: ["v1", "v2"])
    world.answer("port@local", inTurn: ["80", "81"])
    let run = try await stopped(Self.release(2))
    world.fail("fresh@local")
    let review = try await run.correction(Self.release(3), accept: ["fetch"])
    #expect(review.offer.keeping?.repeated.map(\.step) == ["room", "ready"])
    #expect(try await run.resume(review, accept: ["fetch"]) == .ended(.succeeded))
    #expect(world.probes.contains("room 3@local") && world.log.last == "remove v1 81@local")
  }

  @Test func aGuardThatFailsWhenItIsRepeatedOffersTheRewindBeforeTheOverride() async throws {
    let run = try await stopped(Self.release(2))
    world.fail("room 3@local")
    let review = try await run.correction(Self.release(3), accept: ["fetch"])
    #expect(try await run.resume(review, accept: ["fetch"]) == .ended(.failed))
    let ways = await run.situation.next.alternatives.filter { $0 != .rollback }
    #expect(ways == [.rewindKept, .resumeOverriding([.skippedGuard])])
    #expect(try await run.drive(.init(overriding: [.skippedGuard])) == .ended(.succeeded))
  }

  @Test func aCanaryThatIsRepeatedInPlaceIsCheckedAgain() async throws {
    func text(_ version: Int) -> String {
      """
      input version = \(version)
      step canary { run `canary $version` rollback `-canary` }
      step verify { check `healthy` }
      step rest { run `rest $version` rollback `-rest` } \(Self.gate)
      """
    }
    let run = try await stopped(text(2))
    world.fail("healthy@local")
    let review = try await run.correction(text(3), rerun: ["canary", "rest"])
    #expect(try await run.resume(review, rerun: ["canary", "rest"]) == .ended(.failed))
    #expect(world.log.last == "canary 3@local")
  }

  @Test(arguments: [true, false])
  func aBegunPhaseWhoseConditionIsNowFalseMustBeNamed(hasApprover: Bool) async throws {
    func text(_ amount: Int) -> String {
      """
      input amount = \(amount)
      phase small when amount <= 100 {
        step a { run `a` rollback `-a` } \(Self.gate) step pay { run `pay $amount` rollback `-pay` }
      }
      \(hasApprover ? #"phase big when amount > 100 { step go { confirm "Pay?" by "dba" } }"# : "")
      """
    }
    let run = try await stopped(text(5))
    let review = try await run.correction(text(900))
    #expect(!review.isSettled && review.offer.keeping?.unwanted == ["small"])
    let named = try await run.correction(text(900), accept: ["small"])
    let end = try await run.resume(named, accept: ["small"])
    #expect(end == .ended(hasApprover ? .failed : .succeeded))
    #expect(world.log.contains("pay 900@local") != hasApprover)
  }

  @Test(arguments: [
    "first of { phase a { ROOM LOOK } phase z { step none { output old from `none` } } } SWITCH",
    "step size { output n: int from `count $v` } phase a when n > 0 { LOOK } SWITCH",
    "phase quiet { step stop { run `stop` rollback at end `start` } ROOM LOOK }",
  ])
  func aReadBeforeAChangeKeepsItsValueInAnyBlock(shape: String) async throws {
    func text(_ value: Int) -> String {
      let steps = shape.replacing("ROOM", with: "step room { require `room $v` }")
        .replacing("LOOK", with: #"step look { output old = "" from `current` }"#)
        .replacing("SWITCH", with: "step switch { run `switch` rollback `-switch` }")
      return
        "input v = \(value) \(steps) \(Self.gate) step clean { run `remove $old` rollback `-` }"
    }
    for value in 1...2 { world.answer("count \(value)", "1") }
    world.answer("current@local", inTurn: ["v1", "v2"])
    let run = try await stopped(text(1))
    let rerun = shape.contains("step size") ? ["size"] : []
    let review = try await run.correction(text(2), rerun: rerun)
    #expect(try await run.resume(review, rerun: rerun) == .ended(.succeeded))
    #expect(world.log.last == "remove v1@local")
  }

  @Test(arguments: [true, false])
  func aRolloutThatIsRepeatedInPlaceStopsAtItsFirstUnhealthyBatch(isCorrected: Bool) async throws {
    func text(_ value: Int) -> String {
      """
      input v = \(value)
      rolling db by 1 {
        step drain on db { run `drain` rollback at end `-drain` }
        step put on db { run `put $v` rollback `-put` }
        step health on db { check `healthy` }
      }
      step look { check `look` } \(Self.gate)
      """
    }
    let run = try await stopped(text(1), hosts: 3)
    world.fail("healthy@db1")
    let review = isCorrected ? try await run.correction(text(2), hosts: 3, rerun: ["put"]) : nil
    let actions = try await world.actions { () async throws in
      #expect(try await run.resume(review, rerun: ["put"]) == .ended(.failed))
    }
    #expect(actions == ["drain@db1", "put \(isCorrected ? 2 : 1)@db1"])
  }

  @Test(arguments: ["slow read", "slow read $v"])
  func aReadThatWasUnderwayIsReadAgain(code: String) async throws {
    func text(_ value: Int) -> String {
      """
      input v = \(value) step put { run `put $v` rollback `-put` }
      step read { output seen from `\(code)` } step use { run `use $seen` rollback `-use` }
      """
    }
    let (world, run) = try await Simulation.killed(
      {
        let world = ChangingWorld()
        return (world, try world.simulate(text(1), hosts: 2))
      },
      after: { if case .attemptStarted(let id, _) = $0 { id.step == "read" } else { false } })
    for probe in ["slow read", "slow read 2"] { world.answer(probe, "new") }
    let review = try await run.correction(text(2), rerun: ["put"])
    #expect(try await run.resume(review, rerun: ["put"]) == .ended(.succeeded))
    #expect(world.log == ["put 1@local", "put 2@local", "use new@local"])
    #expect(await run.state.tasks[TaskID("read")]?.attempts.count == 2)
  }

  @Test func aHostThatStaysExcludedByADroppedStepIsNoSuccess() async throws {
    func text(_ wanted: Bool) -> String {
      """
      input wanted = \(wanted) on failure continue
      rolling db by 1 { on failure continue up to 50%
        phase p { on failure rollback
          step burn on db when wanted { run `burn` check `healthy` point of no return "it is burnt" } } }
      rolling db by 1 { step put on db { run `put` rollback `-put` } }
      """
    }
    let (world, run) = try await Simulation.killed(
      {
        let world = ChangingWorld()
        world.fail("healthy@db1")
        return (world, try world.simulate(text(true), hosts: 2))
      },
      after: { if case .attemptStarted(let id, _) = $0 { id.step == "put" } else { false } })
    let review = try await run.correction(text(false), rerun: ["burn@db2"])
    #expect(try await run.resume(review, rerun: ["burn@db2"]) == .ended(.failed))
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log.suffix(2) == ["put@db2", "put@db1"])
  }

  @Test func aHostThatAReplacedAlternativeHasExcludedDoesNotFailTheRun() async throws {
    let run = try world.simulate(
      """
      first of {
        phase one { on failure continue
          step a on db { run `a` rollback anytime `-a` } step b on db { run `b` rollback `-b` } }
        phase two { step c on db { run `c` rollback `-c` } } }
      """, hosts: 1)
    world.fail("a@db1")
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log == ["a@db1", "-a@db1", "c@db1"])
  }

  @Test(arguments: [[], ["reset"]])
  func aSkippedPhaseStartsAfterANewReadUnlessItIsAccepted(accepted: [String]) async throws {
    func text(_ amount: Int) -> String {
      """
      input amount = \(amount) step count { output rows: int from `count $amount` }
      phase reset when rows > 100 { step wipe { run `wipe` rollback `-wipe` } } \(Self.gate)
      """
    }
    for amount in [5, 900] { world.answer("count \(amount)", "\(amount)") }
    let run = try await stopped(text(5))
    let review = try await run.correction(text(900), rerun: ["count"], accept: accepted)
    #expect(try await run.resume(review, rerun: ["count"], accept: accepted) == .ended(.succeeded))
    #expect(world.log == (accepted.isEmpty ? ["wipe@local"] : []))
  }

  @Test func theListOfALoopThatHasMadeChangesIsNotReadAgain() async throws {
    world.answer("items", "a")
    let run = try await stopped(
      """
      step list { output items: list from `items` }
      for item in items { step make { run `make $item` rollback `-make` } } \(Self.gate)
      """)
    await #expect(throws: ResumeProblem.outdatesLoop(rerun: "list")) {
      try await run.resume(rerun: ["list"])
    }
  }

  @Test func aRollbackDrainsAgainWithTheValueThatTheDrainHad() async throws {
    func text(_ pool: String) -> String {
      """
      input pool = "\(pool)"
      phase p {
        step drain { run `drain $pool` rollback at end `-drain $pool` }
        step a { run `a` rollback `-a` }
      }
      \(Self.gate)
      """
    }
    let run = try await stopped(text("blue"))
    let review = try await run.correction(text("green"), accept: ["drain"])
    #expect(try await run.resume(review, accept: ["drain"]) == .ended(.succeeded))
    let actions = try await world.actions { _ = try await run.rollBack() }
    #expect(actions == ["drain blue@local", "-a@local", "-drain blue@local"])
  }

  @Test func anAlternativeThatWasGivenUpIsNamed() async throws {
    func text(_ tag: String) -> String {
      """
      input tag = "\(tag)"
      step pre { run `pre $tag` rollback `-pre` }
      first of { phase one { step fit { check `fits` } step use { run `use` rollback `-use` } }
        phase two { step other { run `other` rollback `-other` } } }
      \(Self.gate)
      """
    }
    let run = try world.simulate(text("a"), hosts: 2)
    world.fail("fits@local", "open@local")
    _ = try await run.drive()
    world.fail()
    #expect(
      try await run.resume(run.correction(text("b"), accept: ["pre"]), accept: ["pre"])
        == .ended(.succeeded))
    #expect(await run.situation.stillChanged.outdated.map(\.step) == ["pre", "one", "two/other"])
  }

  @Test func configuredSecretCommandsAreComparedByTheirText() throws {
    func configured(_ command: String) throws -> TestRunbook {
      var runbook = try TestRunbook(#"secret key from env "KEY" step login { check `login $key` }"#)
      let origin = Origin(file: "reprise.toml", line: 1, column: 1)
      runbook.plan.secrets[0].source = .command(Code(text: command, origin: origin))
      return runbook
    }
    // Both are shown with the same number.
    let (old, new) = (try configured("pass show db1002"), try configured("pass show db2590"))
    let difference = PlanDifference(from: old.plan, old.binding, to: new.plan, new.binding)
    #expect(difference.changed.map(\.step) == ["login"])
    #expect(!"\(difference)".contains("pass show"))
  }
}
