import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine

@Suite("Continuing without a host")
struct LostHostTests {
  private static let upgrade = """
    lock "db" on db
    step stop on db { run `stop` rollback `-stop` check `stopped` lasting }
    step install on db { run `slow` rollback `-install` }
    step start on db { run `start` rollback `-start` }
    """

  @Test func theOthersFinishAndWhatIsLeftThereIsNamed() async throws {
    let (world, run) = try await ChangingWorld.losingAHost(Self.upgrade)
    #expect(await run.state.owner.stopReason == .hostUnreachable(["db2"]))
    #expect(await run.state.abandonable == ["db2"])
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.succeeded))
    #expect(world.log.filter { $0.hasPrefix("start") }.sorted() == ["start@db1", "start@db3"])
    let left = try #require(await run.state.hostsLeftBehind.first)
    #expect(left.name == "db2" && left.by == "test" && left.keepsLock)
    #expect(left.changed == [TaskID("stop", host: "db2")])
    #expect(left.unknown == [TaskID("install", host: "db2")])
    #expect(left.notRun == [TaskID("start", host: "db2")])
    #expect(await run.journal.facts.last?.event == .runEnded(.succeeded, without: ["db2"]))
  }

  @Test func aHostThatReturnsIsNotContactedEvenByALaterRollback() async throws {
    let (world, run) = try await ChangingWorld.losingAHost(Self.upgrade)
    run.fleet.setReachable("db2", true)
    let before = await run.journal.facts.count
    _ = try await run.drive(ResumeOptions(without: ["db2"]))
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log.filter { $0.hasPrefix("-") }.count == 6)
    #expect(!world.log.contains { $0.hasPrefix("-") && $0.hasSuffix("db2") })
    for case .hostGreeted(let host, _, _, _) in await run.journal.facts[before...].map(\.event) {
      #expect(host != "db2")
    }
    #expect(await run.state.skippedRollbacks.map(\.name) == ["install@db2", "stop@db2"])
  }

  @Test func aStuckRollbackFinishesWithoutTheHost() async throws {
    let world = ChangingWorld()
    let run = try world.simulate(Self.upgrade)
    _ = try await run.drive()
    run.fleet.setReachable("db2", false)
    #expect(try await run.rollBack() == .stopped(.hostUnreachable(["db2"])))
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.rolledBack))
    #expect(await run.state.hostsLeftBehind.first?.changed.count == 3)
  }

  @Test func aBatchWithNoHostLeftDoesNothingMore() async throws {
    let (world, run) = try await ChangingWorld.losingAHost(
      """
      rolling db by 1 {
        step drain { run `drain $db` rollback at end `enable $db` }
        step install on db { run `slow` no rollback "a test" }
        step verify { run `verify $db` no rollback "a test" }
      }
      """)
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.succeeded))
    #expect(world.log.filter { $0.contains(" db2") } == ["drain db2@local"])
    #expect(world.log.contains("verify db3@local"))
    #expect(await run.state.hostsLeftBehind.first?.notRun == [TaskID("verify", batch: [2])])
  }

  @Test func aRollbackSeesTheBatchThatItsActionSaw() async throws {
    let (world, run) = try await ChangingWorld.losingAHost(
      """
      rolling db by 2 {
        step drain { run `drain $db` rollback `enable $db` }
        step install on db { run `slow` no rollback "a test" }
        step verify { run `verify $db` rollback `forget $db` }
      }
      """)
    _ = try await run.drive(ResumeOptions(without: ["db2"]))
    _ = try await run.rollBack()
    #expect(
      world.log.filter { $0.contains(" db1") } == [
        "drain db1 db2@local", "verify db1@local", "forget db1@local", "enable db1 db2@local",
      ])
  }

  @Test func aStepOnTheLeaderWaitsForAnotherOneInsteadOfBeingSkipped() async throws {
    let world = ChangingWorld()
    world.answer("who", "db2")
    let run = try world.simulate(
      """
      step find { output leader from `who` lasting }
      hosts primary in db from output leader
      step migrate on primary { run `migrate` no rollback "a test" }
      """)
    run.fleet.setReachable("db2", false)
    _ = try await run.drive()
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.failed))
    world.answer("who", "db3")
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log == ["migrate@db3"])
  }

  @Test func whatTheLostHostSaidAboutItselfNoLongerCounts() async throws {
    let world = ChangingWorld()
    world.answer("who@db2", "db2")
    let run = try world.simulate(
      """
      step find on db { output leader from `who` lasting }
      hosts primary single in db from output leader
      step go { confirm "Continue?" }
      step migrate on primary { run `migrate` no rollback "a test" }
      """)
    _ = try await run.drive()
    run.fleet.setReachable("db2", false)
    world.answer("who@db3", "db3")
    let end = try await run.drive(ResumeOptions(without: ["db2"], approving: ["go"]))
    #expect(end == .ended(.succeeded))
    #expect(world.log == ["migrate@db3"])
  }

  @Test(arguments: [("", ""), ("rolling second by 1 {", "}")])
  func aPointOfNoReturnWaitsForAStepThatRanNowhere(open: String, close: String) async throws {
    let world = ChangingWorld()
    let run = try world.simulate(
      """
      hosts second is "db2"
      \(open) step backup on second { run `backup` no rollback "a test" } \(close)
      step wipe { run `wipe` point of no return "a test" }
      """)
    run.fleet.setReachable("db2", false)
    _ = try await run.drive()
    #expect(await run.state.stepsWithNoOtherHost(than: ["db2"]) == ["backup"])
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.failed))
    #expect(world.log == [])
    var options = ResumeOptions()
    options.overrides = [.missedStep]
    #expect(try await run.drive(options) == .ended(.succeeded))
  }

  @Test func anOverrideWaivesTheStepThatTheOfferHasNamed() async throws {
    let world = ChangingWorld()
    let run = try world.simulate(
      """
      hosts second is "db2"
      step backup on second { run `backup` no rollback "a test" }
      step wipe { run `wipe` point of no return "a test" }
      """)
    run.fleet.setReachable("db2", false)
    _ = try await run.drive()
    var options = ResumeOptions(without: ["db2"])
    options.overrides = [.missedStep]
    #expect(await HostlessSteps(run.state).shown(leaving: []) == [])
    #expect(await HostlessSteps(run.state).shown(leaving: ["db2"]) == ["backup"])
    #expect(try await run.drive(options) == .ended(.succeeded))
    #expect(world.log == ["wipe@local"])
  }

  @Test(arguments: ["db1", "db3"], [true, false])
  func aStepMeantOnlyForTheLostHostsBatchHasRunNowhere(lost: String, isAlternative: Bool)
    async throws
  {
    let backup = """
      rolling db by 1 { step s on db where name == "\(lost)" { run `backup` rollback `-backup` } }
      """
    let world = ChangingWorld()
    let run = try world.simulate(
      isAlternative
        ? "first of { phase one { \(backup) } phase two { step s { run `two` rollback `-two` } } }"
        : backup + #" step wipe { run `wipe` point of no return "a test" }"#)
    run.fleet.setReachable(lost, false)
    _ = try await run.drive()
    let end = try await run.drive(ResumeOptions(without: [lost]))
    #expect(end == .ended(isAlternative ? .succeeded : .failed))
    #expect(world.log == (isAlternative ? ["two@local"] : []))
  }

  @Test func aBatchWithoutHostsHoldsNothingBackIfOthersHaveRun() async throws {
    let world = ChangingWorld()
    let run = try world.simulate(
      """
      rolling db by 1 {
        first of {
          phase one { step s on db { run `one` rollback `-one` } }
          phase two { step s on db { run `two` rollback `-two` } }
        }
      }
      step wipe { run `wipe` point of no return "a test" }
      """)
    run.fleet.setReachable("db1", false)
    _ = try await run.drive()
    #expect(try await run.drive(ResumeOptions(without: ["db1"])) == .ended(.succeeded))
    #expect(world.log == ["one@db2", "one@db3", "wipe@local"])
  }

  @Test(arguments: [("", ""), ("rolling second by 1 {", "}")])
  func theNextAlternativeRunsIfOneHasLostItsHost(open: String, close: String) async throws {
    let world = ChangingWorld()
    let run = try world.simulate(
      """
      hosts second is "db2"
      first of {
        phase one { \(open) step s on second { run `one` rollback `-one` } \(close) }
        phase two { step s { run `two` rollback `-two` } }
      }
      """)
    run.fleet.setReachable("db2", false)
    _ = try await run.drive()
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.succeeded))
    #expect(world.log == ["two@local"])
  }

  @Test func aQuestionOnTheLostHostIsStillAsked() async throws {
    let world = ChangingWorld()
    let run = try world.simulate(
      """
      hosts second is "db2"
      step look on db { check `true` }
      step go on second { confirm "Wipe?" }
      step wipe { run `wipe` no rollback "a test" }
      """)
    run.fleet.setReachable("db2", false)
    _ = try await run.drive()
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .stopped(.waitingForPerson))
    #expect(world.log == [])
  }

  @Test func theEngineMayDieAfterTheDecision() async throws {
    for count in stride(from: 1, to: 60, by: 5) {
      let (world, run) = try await ChangingWorld.losingAHost(Self.upgrade)
      await run.journal.crash(at: run.journal.facts.count + count)
      _ = try await run.drive(ResumeOptions(without: ["db2"]))
      await run.journal.crash(at: nil)
      if await run.state.outcome != nil { break }
      #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.succeeded))
      #expect(Set(world.log).count == world.log.count && world.log.contains("start@db3"))
    }
  }
}
