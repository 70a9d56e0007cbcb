import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("Batches in parallel, and numbers of hosts from inputs and percentages")
struct ParallelBatchTests {
  private static func body(_ header: String, _ policy: String = "") -> String {
    """
    rolling db \(header) {
      \(policy)
      step out on db { run `out` rollback at end `in` }
      step work on db { run `slow` rollback `undo` }
    }
    """
  }

  /// The most hosts that were out at once.
  private func mostOut(_ log: [String]) -> Int {
    log.reduce(into: (now: 0, most: 0)) { count, action in
      count.now += action.hasPrefix("out") ? 1 : action.hasPrefix("in@") ? -1 : 0
      count.most = max(count.most, count.now)
    }.most
  }

  @Test(arguments: [
    ("in parallel", 6), ("in parallel up to 2", 2), ("in parallel up to 50%", 3), ("", 1),
  ])
  func noMoreThanThatManyAreUnderway(_ width: String, _ most: Int) async throws {
    let world = ChangingWorld()
    #expect(
      try await world.simulate(Self.body("by 1 " + width), hosts: 6).drive() == .ended(.succeeded))
    #expect(mostOut(world.log) == most && world.log.count == 18)
  }

  @Test func eachHostWorksThroughItsOwnList() async throws {
    let world = ChangingWorld()
    for (host, names) in [("db1", "a\nb\nc"), ("db2", "d"), ("db3", "")] {
      world.answer("names@" + host, names)
    }
    let run = try world.simulate(
      """
      step look on db { output names: list from `names` }
      rolling db by 1 in parallel { for name in names { step work on db { run `slow $name` rollback `undo` } } }
      """)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log.prefix(2).sorted() == ["slow a@db1", "slow d@db2"])
    #expect(world.log.dropFirst(2) == ["slow b@db1", "slow c@db1"])
  }

  @Test func afterAFailureThoseUnderwayFinishAndNoOtherStarts() async throws {
    let world = ChangingWorld()
    world.fail("out@db1")
    let run = try world.simulate(Self.body("by 1 in parallel up to 2"), hosts: 4)
    #expect(try await run.drive() == .ended(.failed))
    #expect(world.log.sorted() == ["in@db2", "out@db1", "out@db2", "slow@db2"])
    world.fail()
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log.count { $0.hasPrefix("in@") } == 4)
  }

  @Test func noBatchStartsWhileAFailedOneIsRolledBack() async throws {
    let world = ChangingWorld()
    world.fail("change@db1")
    let run = try world.simulate(
      "rolling db by 1 in parallel up to 2 { on failure rollback step a on db { run `change` rollback anytime `slow` } }",
      hosts: 4)
    #expect(try await run.drive() == .ended(.failed))
    #expect(world.log.sorted() == ["change@db1", "change@db2", "slow@db1"])
  }

  @Test func aResumeRetriesNoMoreHostsAtOnceThanAllowed() async throws {
    let world = ChangingWorld()
    world.fail("out@db1", "out@db2", "out@db3", "out@db4")
    let run = try world.simulate(
      Self.body("by 1 in parallel up to 2", "on failure continue up to 4"), hosts: 5)
    #expect(try await run.drive() == .ended(.failed))
    let before = world.log.count
    world.fail()
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(mostOut(Array(world.log[before...])) == 2 && world.log.count == before + 12)
  }

  @Test func anotherHostsPointOfNoReturnDoesNotHoldARollbackBack() async throws {
    let world = ChangingWorld()
    world.fail("slow@db2")
    let run = try world.simulate(
      """
      rolling db by 1 in parallel {
        on failure rollback
        step prepare on db { run `slow` rollback anytime `undo` }
        step commit on db { run `commit` point of no return "a test" }
      }
      """, hosts: 2)
    #expect(try await run.drive() == .ended(.failed))
    #expect(world.log.sorted() == ["commit@db1", "slow@db1", "slow@db2", "undo@db2"])
  }

  @Test(arguments: [("20%", 3), ("9%", 1), ("limit", 4), ("none", 1)])
  func aThresholdIsAShareOfTheWholeGroup(_ threshold: String, _ tried: Int) async throws {
    let world = ChangingWorld()
    world.fail("out@db1", "out@db2", "out@db3", "out@db4")
    let run = try world.simulate(
      #"input limit = "30%" input none = "0" step use { check limit != none } "#
        + Self.body("by 1", "on failure continue up to " + threshold), hosts: 10)
    #expect(try await run.drive() == .ended(.failed))
    #expect(world.log.count == tried)
  }

  @Test(arguments: [#"= "1, 2,50%""#, #"= ["1", "2", "50%"]"#])
  func batchSizesComeFromAnInput(_ value: String) async throws {
    let run = try ChangingWorld().simulate(
      "input sizes \(value) " + Self.body("by sizes"), hosts: 10)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(await run.state.iterations.values.first?.map(\.hosts?.count) == [1, 2, 5, 2])
  }
}
