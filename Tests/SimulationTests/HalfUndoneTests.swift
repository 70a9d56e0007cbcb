import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal

@Suite("A rollback fails, and then a later batch crosses a point of no return")
struct HalfUndoneTests {
  private let world = ChangingWorld()
  private static let policies = ["", "on failure rollback"]

  /// The actions that two resumes start, after `-make` has failed on db1 and db2 has crossed the point.
  private func resumed(_ policy: String, steps: String, then later: String = "") async throws
    -> [String]
  {
    world.fail("works@db1", "-make@db1")
    let run = try world.simulate(
      """
      \(policy)
      rolling db by 1 {
        on failure continue up to 1
        phase p {
          on failure rollback
          \(steps)
          step use on db { check `works` }
          \(later)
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
    return Array(world.log.dropFirst(seen))
  }

  @Test(arguments: policies)
  func theChangeIsUndoneAndMadeAgain(_ policy: String) async throws {
    let steps = """
      step early on db { run `early` rollback `-early` }
      step make on db { run `make` rollback `-make` }
      """
    #expect(try await resumed(policy, steps: steps) == ["-make@db1", "make@db1", "cut@db1"])
  }

  @Test(arguments: policies)
  func aRollbackBlockRunsToItsEnd(_ policy: String) async throws {
    let steps = """
      rollback undo {
        step stop on db { run `stop` }
        step restore on db { run `-make` }
        step start on db { run `start` }
      }
      step make on db { run `make` }
      """
    let log = try await resumed(policy, steps: steps)
    #expect(log == ["-make@db1", "start@db1", ":@db1", "make@db1", "cut@db1"])
  }

  @Test(arguments: policies)
  func aTemporaryChangeIsMadeAgain(_ policy: String) async throws {
    let log = try await resumed(
      policy, steps: "step make on db { run `make` rollback at end `-make` }",
      then: "step work on db { run `work` rollback `-work` }")
    #expect(log == ["-make@db1", "make@db1", "work@db1", "-make@db1", "cut@db1"])
  }

  @Test func aRollbackThatSucceededDoesNotRunAgainPastALaterPoint() async throws {
    let run = try world.simulate(
      """
      phase p {
        on failure rollback
        step cut1 on db { run `cut1` point of no return "a test" }
        phase q {
          rollback undo { step restore on db { run `restore` } }
          step make on db { run `make` }
        }
        step only on db { rollback `only` }
        step early on db { check `early` }
        step cut2 on db { run `cut2` point of no return "a test" }
        step late on db { check `late` }
      }
      """, hosts: 1)
    for check in ["early@db1", "late@db1"] {
      world.fail(check)
      #expect(try await run.drive() == .ended(.failed))
    }
    #expect(
      world.log == ["cut1", "make", "only", "restore", ":", "make", "cut2"].map { $0 + "@db1" })
  }
}
