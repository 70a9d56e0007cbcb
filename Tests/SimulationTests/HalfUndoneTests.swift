import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal

@Suite("A rollback fails, and then a later batch crosses a point of no return")
struct HalfUndoneTests {
  @Test(arguments: ["", "on failure rollback"])
  func theChangeIsUndoneAndMadeAgain(_ policy: String) async throws {
    let world = ChangingWorld()
    world.fail("works@db1", "-make@db1")
    let run = try world.simulate(
      """
      \(policy)
      rolling db by 1 {
        on failure continue up to 1
        phase p {
          on failure rollback
          step early on db { run `early` rollback `-early` }
          step make on db { run `make` rollback `-make` }
          step use on db { check `works` }
        }
        step cut on db { run `cut` point of no return "a test" }
      }
      """, hosts: 2)
    _ = try await run.drive()
    try #require(world.log.last == "cut@db2")
    let seen = world.log.count
    world.fail()
    #expect(try await run.drive() == .ended(.failed))
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log.dropFirst(seen) == ["-make@db1", "make@db1", "cut@db1"])
  }
}
