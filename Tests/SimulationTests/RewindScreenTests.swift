import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("A rewind says what it will do, what stops it, and what it leaves")
struct RewindScreenTests {
  private static func text(_ version: String) -> String {
    """
    input version = "\(version)"
    phase p {
      step drain on db { run `drain` rollback at end `-drain` }
      step switch on db { run `switch $version` rollback `-switch` }
    }
    step gate { check `open` }
    """
  }

  private let world = ChangingWorld()
  private let run: Simulation

  init() async throws {
    run = try world.simulate(Self.text("v2"), hosts: 2)
    world.fail("open@local")
    try #require(try await run.drive() == .ended(.failed))
    world.fail()
  }

  @Test func theOfferListsTheDrainThatComesFirst() async throws {
    let offer = try await run.correction(Self.text("v3")).offer
    #expect(
      CorrectionText(offer, commands: Commands()).lines.map { $0.rendered(.plain) } == [
        "A rewind goes back to p/switch:",
        "  first runs  p/drain on db1 and db2",
        "  undoes      p/switch on db1 and db2",
        "  repeats     p/switch, as the new version says",
      ])
  }

  @Test func aStopShowsItsOwnCauseAndTheInputsToCome() async throws {
    world.fail("-switch@db1")
    let rewind = try await run.correction(Self.text("v3"), rewinds: true)
    #expect(try await run.resume(rewind) == .ended(.rollbackFailed))
    #expect(await run.situation.failures.map(\.task.id) == [TaskID("p/switch", host: "db1")])
    #expect(
      RunInput.lines(of: await run.state).map { $0.rendered(.plain) } == [
        "Inputs: version=v2", "After the rewind: version=v3",
      ])
  }

  @Test func aLimitThatGetsNoFurtherIsNotAdvisedAgain() async throws {
    let (_, run) = try await Simulation.killed(
      {
        let world = ChangingWorld()
        return (
          world, try world.simulate("step put on db { run `slow put` rollback `-put` }", hosts: 2)
        )
      },
      after: { if case .attemptStarted(let id, _) = $0 { id.host == "db2" } else { false } })
    var options = ResumeOptions()
    options.only = ["db1"]
    #expect(try await run.drive(options) == .stopped(.detached))
    #expect(await run.situation.next.main == .resumeOnAllHosts)
  }

  @Test func aStepThatCannotBeKeptStillLeavesACommand() async throws {
    func text(_ phase: String) -> String {
      """
      phase \(phase) { rolling db by 1 { step put on db { run `put` no rollback "a test" } } }
      step go { confirm "Continue?" }
      """
    }
    let run = try world.simulate(text("old"), hosts: 2)
    _ = try await run.drive()
    let review = try await run.correction(text("new"), rewinds: true, accept: ["old/put"])
    #expect(!review.isSettled && review.offer.rewinding?.rerun == ["old/put"])
    #expect(review.offer.rewinding?.mayKeep == false)
  }

  @Test func whatStaysOnAHostThatIsLeftBehindIsNamed() async throws {
    let edit = try TestRunbook(Self.text("v3"), hosts: 2)
    var options = ResumeOptions(without: ["db2"])
    options.correction = CorrectionReview(
      await run.state,
      adopting: Adoption(plan: edit.plan, binding: edit.binding, sources: [:], by: "test"),
      wish: .init(without: ["db2"], rewinds: true), by: "test")
    #expect(try await run.drive(options) == .stopped(.rewound))
    #expect(try await run.resume() == .ended(.succeeded))
    #expect(world.log.filter { $0.contains("v3") } == ["switch v3@db1"])
    #expect(await run.state.hostsLeftBehind.map(\.changed) == [[TaskID("p/switch", host: "db2")]])
  }
}
