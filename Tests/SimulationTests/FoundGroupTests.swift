import RunbookTestSupport
import Testing

@testable import RunbookCore

@Suite("A found group in several loops")
struct FoundGroupTests {
  /// The leader is in the second batch of the first loop, and in the first batch of the second.
  @Test func eachRollingSearchesItsOwnBatches() async throws {
    let world = ChangingWorld()
    world.answer("leader", "db2")
    let simulation = try world.simulate(
      """
      step find { output name from `leader` }
      hosts primary in db from output name
      rolling db by 1 { step a on primary { run `a` no rollback "a test" } }
      rolling db by 2 { step b on primary { run `b` no rollback "a test" } }
      """)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(world.log == ["a@db2", "b@db2"])
  }
}
