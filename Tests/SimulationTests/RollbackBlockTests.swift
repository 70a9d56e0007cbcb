import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// A change counts as undone exactly where its `rollback` block has removed it.
@Suite struct RollbackBlockTests {
  private let world = ChangingWorld()
  private static let everywhere = "step drop on db { run `remove` }"

  @Test(
    arguments: [
      ("primary", "step drop on primary { run `remove` }", false),
      ("primary", #"step drop on primary where name != "" { run `remove` }"#, false),
      ("primary", "rolling primary by 1 { step drop on primary { run `remove` } }", false),
      ("primary", "step drop on same { run `remove` }", false),
      ("primary", #"for x in ["a"] { step drop on primary { run `remove` } }"#, false),
      ("primary", everywhere + " step look on primary { check `gone` }", true),
      ("primary", everywhere + #" step more on primary where name == "db1" { run `more` }"#, true),
      (
        "db", everywhere + #" rolling db by 1 { step more on db when "db1" in db { run `more` } }"#,
        true
      ),
    ], ["db2", "db1 db2"])
  func afterAnElection(_ runbook: (String, String, Bool), elected: String) async throws {
    let (group, block, isRemoved) = runbook
    world.answer("leader", "db1")
    world.fail("ready@db1")
    let run = try world.simulate(
      """
      step find { output leader from `leader` lasting }
      hosts primary in db from output leader
      hosts same in db from output leader
      rollback undo { \(block) }
      step wait on primary { check `ready` }
      step look on same { check `up` }
      step add on \(group) { run `make` }
      """, hosts: 2)
    #expect(try await run.drive() == .ended(.failed))
    world.answer("leader", elected)
    world.fail()
    #expect(try await run.drive() == .ended(.succeeded))
    _ = try await run.rollBack()
    #expect(world.log.contains("make@db2"))
    #expect(world.log.contains("remove@db2") == isRemoved)
    let reason = await run.state.reasonThatBlockLeaves(TaskID("add", host: "db2"))
    #expect((reason == nil) == isRemoved, "\(reason ?? "undone")")
  }
}
