import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("A corrected inventory counts like a corrected input")
struct InventoryCorrectionTests {
  private let world = ChangingWorld()

  private func review(_ run: Simulation, _ binding: Binding) async -> CorrectionReview {
    CorrectionReview(
      await run.state,
      adopting: Adoption(plan: run.plan, binding: binding, sources: [:], by: "test"),
      wish: .init(), by: "test")
  }

  private func readdressed(_ run: Simulation) -> Binding {
    var binding = run.binding
    binding.hosts[0].address = "127.0.0.99"
    return binding
  }

  @Test func aHostAddedOutsideTheLimitChangesTheListOfItsGroup() async throws {
    let text = "step peers on db { run `peers $db` rollback `-peers` } step gate { check `open` }"
    let run = try world.simulate(text, hosts: 2, limit: ["db1"])
    world.fail("open@local")
    _ = try await run.drive()
    let review = await review(run, try TestRunbook(text, hosts: 3).binding.limited(to: ["db1"]))
    #expect(review.offer.rewinding?.plan.undone == [TaskID("peers", host: "db1")])
  }

  @Test func aFinishedChangeThatReadTheOldRowMustBeNamed() async throws {
    let run = try world.simulate(
      "step bind on db { run `bind $host_address` rollback `-bind` } step gate { check `open` }")
    world.fail("open@local")
    _ = try await run.drive()
    let review = await review(run, readdressed(run))
    #expect(!review.isSettled && review.offer.keeping?.accepted == ["bind"])
  }

  @Test func aReadThatIsUnderwayIsRepeated() async throws {
    let (_, run) = try await Simulation.killed(
      { (world, try world.simulate("step read on db { output a from `a $host_address` }")) },
      after: { if case .attemptStarted = $0 { true } else { false } })
    #expect(await review(run, readdressed(run)).offer.isAutomatic)
  }
}
