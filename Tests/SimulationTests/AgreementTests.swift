import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("Outputs on which the hosts must agree")
struct AgreementTests {
  private static func body(_ more: String = "") -> String {
    """
    step look on db { output version from `version` agreed \(more) }
    step act when version != "" { run `act $version` rollback `undo` }
    """
  }

  @Test func aDifferenceFailsAllHostsAndAResumeAsksAllAgain() async throws {
    let world = ChangingWorld()
    world.answer("version", "15.4")
    world.answer("version@db1", "15.3")
    let run = try world.simulate(Self.body())
    #expect(try await run.drive() == .ended(.failed))
    let failure = Failure.output(
      "version", #"the hosts disagree: "15.4" on db2, db3; "15.3" on db1"#)
    #expect(
      await run.state.tasks.values.map(\.outcome) == Array(repeating: .failed(failure), count: 3))
    #expect(await run.state.outputs.isEmpty)
    for host in 1...3 { world.answer("version@db\(host)", "15.5") }
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log == ["act 15.5@local"])
  }

  @Test func hostsThatHadAnsweredAreAskedAgainWithOneThatFailed() async throws {
    let world = ChangingWorld()
    world.answer("version", "1")
    world.fail("version@db3")
    let run = try world.simulate(Self.body())
    #expect(try await run.drive() == .ended(.failed))
    world.fail()
    world.answer("version", "2")
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log == ["act 2@local"])
  }

  @Test func retryWaitsForAgreement() async throws {
    let world = ChangingWorld()
    world.answer("version@db1", inTurn: ["1", "2", "3"])
    for host in 2...3 { world.answer("version@db\(host)", inTurn: ["2", "3"]) }
    let run = try world.simulate(Self.body("retry 5 every 1s"))
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log == ["act 3@local"] && world.probes.count == 9)
  }

  @Test func answersFromBeforeAStopDoNotCount() async throws {
    let world = ChangingWorld()
    world.answer("version", "1")
    let run = try world.simulate(Self.body())
    run.fleet.setReachable("db2", false)
    #expect(try await run.drive() == .stopped(.hostUnreachable(["db2"])))
    world.answer("version", "2")
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == .ended(.succeeded))
    #expect(world.log == ["act 2@local"])
  }

  @Test func aDrainThatIsMadeAgainOnOneHostIgnoresTheOldAnswersOfOthers() async throws {
    let world = ChangingWorld()
    world.answer("leader", "db1")
    let run = try world.simulate(
      """
      phase p {
        step drain on db { check `ready` output leader from `leader` agreed rollback at end `-drain` }
        step put on db where host == "db2" { run `put $leader` rollback `-put $leader` }
      }
      """, hosts: 2)
    #expect(try await run.drive() == .ended(.succeeded))
    world.answer("leader", "db2")
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log.suffix(2) == ["-put db1@db2", "-drain@db2"])
  }

  @Test func aForecastFindsTheDifference() async throws {
    let trial = try await ForecastTrial(
      TestRunbook("step look on db { output n from `count b` agreed }", hosts: 2))
    #expect(trial["look@db1"]?.isFailure == true)
    #expect(trial.contradictions == [])
  }
}
