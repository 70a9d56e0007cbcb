import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("The cost of loops is bounded")
struct LoopCostTests {
  private static func list(_ count: Int) -> String { "\((1...count).map(String.init))" }

  @Test func aTurnEndsAlthoughNoItemWaitsForAHost() throws {
    var state = try TestRunbook(
      """
      input items = \(Self.list(1000))
      for x in items { for y in items { step never when x == "no" { check `true` } } }
      """
    ).initialState
    let now = Timestamp(milliseconds: 0)
    let description = RunDescription(
      id: "r", runbook: "test", title: nil, operator: "", machine: "")
    state.apply(Fact(time: now, event: .runStarted(description)))
    for _ in 1...2 {
      let decisions = Scheduler.advance(&state, at: now)
      #expect((1000...3000).contains(decisions.facts.count) && decisions.effects == [.wake(now)])
    }
  }

  @Test func tooLargeAProductIsRefusedBeforeTheRunIfTheListsAreKnown() {
    #expect {
      try TestRunbook(
        "input items = \(Self.list(101)) for x in items { for y in items { for z in items { step s { check `true` } } } }"
      )
    } throws: { "\($0)".contains("nested loops would run 101 × 101 × 101 times") }
  }

  @Test func andOtherwiseBeforeTheFirstItem() async throws {
    let world = ChangingWorld()
    world.answer("names", (1...1001).map(String.init).joined(separator: "\n"))
    let run = try world.simulate(
      "step find { output names: list from `names` } for x in names { for y in names { step s { run `x` rollback `y` } } }"
    )
    #expect(try await run.drive() == .ended(.failed))
    #expect(world.log == [])
  }

  /// Outages are kept up to date failure by failure. A new owner computes them from all tasks.
  @Test(arguments: 1...20)
  func outagesAreTheSameEitherWay(_ seed: Int) async throws {
    let fleet = SimulatedFleet(answer: { call, _ in
      var choices = Choices(seed: "\(seed) \(call.key)".utf8.reduce(0) { $0 &* 131 &+ UInt64($1) })
      return .init(status: choices.chance(1, in: 6) ? 1 : 0)
    })
    let run = try Simulation(
      """
      on failure continue
      for x in ["a", "b", "c"] {
        on failure continue
        rolling db by 1 { on failure continue up to 1 step one on db { run `a` rollback at end `b` } }
        first of { phase p { step two on db { run `a` rollback `b` } } phase q when x != "b" { step two on db { check `c` } } }
      }
      step look on db { check `c` }
      """, fleet: fleet)
    _ = try await run.drive()
    var state = run.fold([])
    for fact in await run.journal.facts {
      state.apply(fact)
      var fresh = state
      fresh.cache = ScheduleCache()
      try #require(state.outages() == fresh.outages(), "\(fact.event)")
      try #require(
        state.outage(in: Instance("")) == fresh.outage(in: Instance("")), "\(fact.event)")
    }
  }
}
