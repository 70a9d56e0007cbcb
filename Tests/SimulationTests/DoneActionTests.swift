import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("Only success counts as done, and a done action is not repeated")
struct DoneActionTests {
  /// A run whose scripts exit with the statuses that the test sets, and otherwise with 0.
  private final class Scene: Sendable {
    private final class Statuses: Sendable {
      let all = Mutex<[String: Int]>([:])
    }

    /// The host loses its power while a script with this status runs.
    static let cutOff = -1

    let simulation: Simulation
    private let statuses = Statuses()

    init(_ body: String, _ first: [String: Int]) throws {
      let statuses = statuses
      statuses.all.withLock { $0 = first }
      simulation = try Simulation(
        body, hosts: 1,
        fleet: SimulatedFleet { _, script, _ in
          statuses.all.withLock { all in
            // Whatever becomes of this action, it makes `there` true.
            if script == "make" { all["there"] = 0 }
            var result = SimulatedFleet.Result(status: max(0, all[script] ?? 0))
            result.isCutShort = all[script] == Self.cutOff
            if result.isCutShort { all[script] = 0 }
            return result
          }
        })
    }

    func mend(_ script: String) { statuses.all.withLock { $0[script] = 0 } }

    func starts(_ script: String) -> Int { simulation.fleet.started[script + "@db1"] ?? 0 }

    func drive(rerun: String? = nil, accept: String? = nil, skip: String? = nil) async throws
      -> DriveEnd
    {
      var options = ResumeOptions()
      options.rerun = rerun.map { [TaskName($0)] } ?? []
      options.accepted = accept.map { [TaskName($0)] } ?? []
      options.skippedRollbacks = skip.map { [TaskName($0)] } ?? []
      return try await simulation.drive(options)
    }

    func adopt(_ body: String) async throws -> DriveEnd {
      let edited = try TestRunbook(body, hosts: 1)
      var options = ResumeOptions()
      options.review = AdoptionReview(
        await simulation.state, plan: edited.plan, binding: edited.binding, sources: [:], rerun: [],
        accepted: [], by: "test")
      return try await simulation.drive(options)
    }

    var offers: [NextCommand] {
      get async { RunSituation(asJournaled: await simulation.state).next.all }
    }
  }

  private static func step(_ clauses: String) -> String {
    """
    step a on db { run `make` \(clauses) \(clauses.contains("rollback ") ? "" : #"no rollback "a test""#) }
    step b on db { run `next` no rollback "a test" }
    """
  }

  // MARK: - What counts as done

  @Test func aCheckThatPassesIsOnlyEvidence() async throws {
    let scene = try Scene(Self.step("check `there`"), ["make": Scene.cutOff])
    for _ in 0..<2 { #expect(try await scene.drive() == .stopped(.inDoubt)) }
    let task = await scene.simulation.state.tasks[TaskID("a", host: "db1")]
    #expect(task?.lastAnswers.map(\.answer) == [.holds])
    #expect(scene.starts("next") == 0)
    #expect(try await scene.drive(rerun: "a") == .ended(.succeeded))
    #expect(scene.starts("make") == 2)
  }

  @Test func anAcceptedActionStillHasToPassItsChecks() async throws {
    let scene = try Scene(Self.step("check `healthy`"), ["make": Scene.cutOff, "healthy": 1])
    #expect(try await scene.drive() == .stopped(.inDoubt))
    #expect(try await scene.drive(accept: "a") == .ended(.failed))
    scene.mend("healthy")
    #expect(try await scene.drive() == .ended(.succeeded))
    #expect(scene.starts("make") == 1)
  }

  @Test func aCheckDoesNotSpareAnActionThatIsSafeToRepeat() async throws {
    let scene = try Scene(Self.step("check `there` if interrupted rerun"), ["make": Scene.cutOff])
    #expect(try await scene.drive() == .ended(.succeeded))
    #expect(scene.starts("make") == 2)
  }

  @Test(arguments: ["", "retry 3"])
  func unlessAloneDoesNotFinishAFailedAction(_ retry: String) async throws {
    let scene = try Scene(Self.step("unless `there` \(retry)"), ["make": 1, "there": 1])
    for _ in 0..<2 { #expect(try await scene.drive() == .ended(.failed)) }
    #expect([scene.starts("make"), scene.starts("next")] == [1, 0])
    #expect(await Set(scene.offers).isSuperset(of: [.finishedByHand(["a"]), .actAgain(["a"])]))
    scene.mend("make")
    #expect(try await scene.drive(rerun: "a") == .ended(.succeeded))
    #expect(scene.starts("make") == 2)
  }

  @Test(arguments: [(1, RunOutcome.succeeded), (137, .failed)])
  func unlessAndACheckFinishAFailureButNotAKill(_ status: Int, _ outcome: RunOutcome) async throws {
    let scene = try Scene(Self.step("unless `there` check `there`"), ["make": status, "there": 1])
    #expect(try await scene.drive() == .ended(.failed))
    #expect(try await scene.drive() == .ended(outcome))
    #expect(scene.starts("make") == 1)
  }

  @Test func unlessDoesNotFinishAnActionThatWasCutOff() async throws {
    let scene = try Scene(
      Self.step("unless `there` check `there` if interrupted rerun"),
      ["make": Scene.cutOff, "there": 1])
    for _ in 0..<2 { #expect(try await scene.drive() == .stopped(.inDoubt)) }
    #expect(await scene.simulation.state.doubts.map(\.doubt) == [.unlessHolds])
    #expect(try await scene.drive(rerun: "a") == .ended(.succeeded))
    #expect(scene.starts("make") == 2)
  }

  // MARK: - What is repeated

  @Test(arguments: ["check `healthy`", "output x from `healthy`", "check `healthy` retry 3"])
  func aResumeRepeatsOnlyWhatFailedAfterTheAction(_ clauses: String) async throws {
    let scene = try Scene(Self.step(clauses), ["healthy": 1])
    for _ in 0..<2 { #expect(try await scene.drive() == .ended(.failed)) }
    scene.mend("healthy")
    #expect(try await scene.drive() == .ended(.succeeded))
    #expect(scene.starts("make") == 1)
  }

  @Test func retryCountsTheTriesOfACheck() async throws {
    let scene = try Scene(Self.step("check `healthy` retry 3"), ["healthy": 1])
    #expect(try await scene.drive() == .ended(.failed))
    let facts = await scene.simulation.journal.facts
    #expect(facts.count { if case .polled = $0.event { true } else { false } } == 2)
  }

  @Test func onlyRerunOrTheStepItselfRepeatsADoneAction() async throws {
    let named = try Scene(Self.step("check `healthy`"), ["healthy": 1])
    #expect(try await named.drive() == .ended(.failed))
    #expect(await named.offers.contains(.actAgain(["a"])))
    #expect(try await named.drive(rerun: "a") == .ended(.failed))
    #expect(try await named.drive() == .ended(.failed))
    #expect(named.starts("make") == 2)
    let declared = try Scene(
      Self.step("check `healthy` retry 3 if interrupted rerun"), ["healthy": 1])
    #expect(try await declared.drive() == .ended(.failed))
    #expect(declared.starts("make") == 3)
  }

  @Test func anActionThatOutlastsItsBlocksRollbackIsNotRepeated() async throws {
    let scene = try Scene(
      #"for item in ["x"] { on failure rollback \#(Self.step("check `healthy`")) }"#, ["healthy": 1]
    )
    #expect(try await scene.drive() == .ended(.failed))
    #expect(try await scene.drive() == .ended(.failed))
    #expect(scene.starts("make") == 1)
    #expect(try await scene.drive(rerun: "a") == .ended(.failed))
    #expect(scene.starts("make") == 2)
  }

  @Test func anEditRunsTheActionAgainOnlyIfItChangesThatAction() async throws {
    let scene = try Scene(Self.step("check `healthy`"), ["healthy": 1])
    #expect(try await scene.drive() == .ended(.failed))
    #expect(try await scene.adopt(Self.step("check `healthy` timeout 1m")) == .ended(.failed))
    #expect(scene.starts("make") == 1)
    #expect(try await scene.adopt(Self.step(#"check `healthy` as "root""#)) == .ended(.failed))
    #expect(scene.starts("make") == 2)
  }

  @Test func aDoneActionDoesNotFollowTheLeaderUnlessItIsRerun() async throws {
    let world = ChangingWorld()
    world.answer("leader", "db1")
    world.fail("healthy@db1")
    let run = try world.simulate(
      """
      step find { output leader from `leader` lasting }
      hosts primary single in db from output leader
      step convert on primary { run `convert` check `healthy` no rollback "a test" }
      """, hosts: 2)
    #expect(try await run.drive() == .ended(.failed))
    world.answer("leader", "db2")
    #expect(try await run.drive() == .ended(.failed))
    #expect(world.log == ["convert@db1"])
    var options = ResumeOptions()
    options.rerun = [TaskName("convert")]
    #expect(try await run.drive(options) == .ended(.succeeded))
    #expect(world.log == ["convert@db1", "convert@db2"])
  }

  // MARK: - Rollbacks

  @Test(arguments: [1, Scene.cutOff])
  func theRollbackOfAnActionThatDidNotSucceedWaitsForAPerson(_ status: Int) async throws {
    let body = "step first on db { run `one` rollback `undo-one` }\n" + Self.step("rollback `drop`")
    let scene = try Scene(body, ["make": status])
    _ = try await scene.drive()
    #expect(try await scene.simulation.rollBack() == .stopped(.inDoubt))
    #expect(try await scene.drive() == .stopped(.inDoubt))
    #expect([scene.starts("drop"), scene.starts("undo-one")] == [0, 0])
    #expect(await scene.offers.first == .skipRollback(["a"]))
    #expect(try await scene.drive(rerun: "a") == .ended(.rolledBack))
    #expect([scene.starts("make"), scene.starts("drop"), scene.starts("undo-one")] == [1, 1, 1])
  }

  @Test(arguments: [
    "unless `there` rollback `drop`", "require `ready` rollback `drop`",
    "if interrupted rerun rollback `drop`", "rollback anytime `drop`",
    "rollback at end anytime `drop`",
  ])
  func aRollbackWithAReasonRunsByItself(_ clauses: String) async throws {
    let scene = try Scene("on failure rollback\n" + Self.step(clauses), ["make": 1, "there": 1])
    #expect(try await scene.drive() == .ended(.rolledBack))
    #expect(scene.starts("drop") == 1)
  }

  @Test func anAcceptedFailureIsNoReason() async throws {
    let scene = try Scene(Self.step("check `there` rollback `drop`"), ["make": 1])
    #expect(try await scene.drive() == .ended(.failed))
    #expect(try await scene.drive(accept: "a") == .ended(.succeeded))
    #expect(try await scene.simulation.rollBack() == .stopped(.inDoubt))
    #expect(try await scene.drive(skip: "a") == .ended(.rolledBack))
    #expect(scene.starts("drop") == 0)
  }

  @Test func aGuardThatWasAddedAfterTheFailureIsNoReason() async throws {
    let scene = try Scene(Self.step("rollback `drop`"), ["make": 1])
    #expect(try await scene.drive() == .ended(.failed))
    #expect(
      try await scene.adopt(Self.step("unless `there` check `there` rollback `drop`"))
        == .ended(.succeeded))
    #expect(try await scene.simulation.rollBack() == .stopped(.inDoubt))
    #expect(scene.starts("drop") == 0)
  }

  @Test func theFailedAttemptBeforeACorrectionIsNotUndoneUnasked() async throws {
    func body(_ name: String) -> String {
      #"input name = "\#(name)" step a on db { run `make $name` rollback `drop $name` }"#
    }
    let scene = try Scene(body("audit"), ["make $name": 1])
    #expect(try await scene.drive() == .ended(.failed))
    scene.mend("make $name")
    #expect(try await scene.adopt(body("audit2")) == .ended(.succeeded))
    #expect(try await scene.simulation.rollBack() == .stopped(.inDoubt))
    #expect(scene.starts("drop $name") == 1)
    #expect(
      await RollbackCode(of: TaskID("a", host: "db1"), in: scene.simulation.state).lines
        == ["drop $name", #"where $name is "audit""#])
  }

  @Test(arguments: [("", DriveEnd.stopped(.inDoubt), 1), ("anytime", .ended(.rolledBack), 2)])
  func aCheckDoesNotSettleARollbackThatWasCutOff(_ word: String, _ end: DriveEnd, _ starts: Int)
    async throws
  {
    let scene = try Scene(
      Self.step("rollback \(word) { run `drop` check `gone` }"), ["drop": Scene.cutOff])
    #expect(try await scene.drive() == .ended(.succeeded))
    #expect(try await scene.simulation.rollBack() == end)
    #expect(scene.starts("drop") == starts)
  }

  @Test func aDoneRollbackIsNotRepeatedBecauseItsCheckHasFailed() async throws {
    let scene = try Scene(Self.step("rollback { run `drop` check `gone` }"), ["gone": 1])
    #expect(try await scene.drive() == .ended(.succeeded))
    #expect(try await scene.simulation.rollBack() == .ended(.rollbackFailed))
    #expect(try await scene.drive() == .ended(.rollbackFailed))
    #expect(scene.starts("drop") == 1)
    #expect(try await scene.drive(rerun: "a") == .ended(.rollbackFailed))
    scene.mend("gone")
    #expect(try await scene.drive() == .ended(.rolledBack))
    #expect(scene.starts("drop") == 2)
  }
}
