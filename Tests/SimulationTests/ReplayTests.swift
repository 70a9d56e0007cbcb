import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("Replaying a journal decides nothing")
struct ReplayTests {
  private static let body = """
    step a on db { run `a` rollback `-a` } step gate { check `open` }
    """
  private let world = ChangingWorld()

  private func corrected(by correct: (Simulation) async throws -> CorrectionReview) async throws
    -> Simulation
  {
    let run = try world.simulate(Self.body, hosts: 2)
    world.fail("open@local")
    _ = try await run.drive()
    _ = try await run.resume(correct(run))
    return run
  }

  private func replay(_ run: Simulation, replacingAdjustmentsBy other: [Adjustment]?) async
    -> RunState
  {
    let facts = await run.journal.facts
    let last = facts.lastIndex { $0.adjustments?.isEmpty == false } ?? 0
    var changed = Array(facts[...last])
    changed[last].adjustments = other
    return run.fold(changed)
  }

  @Test func anAddedHostJoinsAStepOnlyIfTheJournalSaysSo() async throws {
    let run = try await corrected { try await $0.correction(Self.body, hosts: 3, accept: ["a"]) }
    let added = TaskID("a", host: "db3")
    #expect(await !replay(run, replacingAdjustmentsBy: []).tasks.contains(added))
    // An event of an earlier release has no adjustments.
    #expect(await replay(run, replacingAdjustmentsBy: nil).tasks.contains(added))
  }

  @Test func aRewindDropsATaskOnlyIfTheJournalSaysSo() async throws {
    let run = try await corrected { try await $0.correction(nil, to: "a") }
    let undone = TaskID("a", host: "db1")
    #expect(await replay(run, replacingAdjustmentsBy: []).tasks.contains(undone))
    #expect(await !replay(run, replacingAdjustmentsBy: nil).tasks.contains(undone))
  }

  @Test func aBrokenInvariantIsFound() async throws {
    let run = try await corrected { try await $0.correction(nil, to: "a") }
    let state = await run.state
    #expect(state.brokenInvariant == nil)
    let torn = state.assuming(
      .wentBack(repeating: []), with: [.tasks(.remove, [TaskID("a", host: "db1")])])
    #expect(torn.brokenInvariant == "each host of a step that has started has a task")
  }
}
