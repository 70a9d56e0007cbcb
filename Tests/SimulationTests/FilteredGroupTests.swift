import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("Groups from a condition on outputs")
struct FilteredGroupTests {
  private static func body(_ condition: String = #"state == "primary""#) -> String {
    """
    step look on db { output state from `state` lasting }
    hosts primary single in db where \(condition)
    hosts others in db where not host in primary
    step first on others { run `follow $primary` rollback `undo` }
    step last on primary { run `promote` rollback `undo` }
    """
  }

  private func world(primary: String) -> ChangingWorld {
    let world = ChangingWorld()
    world.answer("state", "replica")
    world.answer("state@\(primary)", "primary")
    return world
  }

  @Test func selectHostsAndNameThem() async throws {
    let world = world(primary: "db2")
    #expect(try await world.simulate(Self.body()).drive() == .ended(.succeeded))
    #expect(world.log.sorted() == ["follow db2@db1", "follow db2@db3", "promote@db2"])
  }

  @Test(arguments: [
    ("true", "but `state != \"x\"` holds on 3 hosts: db1, db2, db3"), ("false", "holds on no host"),
  ])
  func tooManyOrTooFewHostsFailTheStep(_ holds: String, _ reason: String) async throws {
    let run = try world(primary: "db2").simulate(
      Self.body(holds == "true" ? #"state != "x""# : #"state == "x""#).replacing(
        "step first on others", with: "step first on primary")
        + " step more on others { check `x` }")
    #expect(try await run.drive() == .ended(.failed))
    guard case .group(_, let text)? = await run.state.steps[Instance("first")]?.failure else {
      throw TestFailure("the step has not failed")
    }
    #expect(text.hasSuffix(reason))
    #expect(await !run.state.hasFinalMisselection)
  }

  @Test(
    arguments: [
      "step a { run `follow $primary_addresses` rollback `undo` }",
      #"step a { confirm "Follow $primary?" }"#,
      "shell `follow() { echo $primary_addresses; }` step a { run `follow` rollback `undo` }",
      #"step a { require primary != "" run `act` rollback `undo` }"#,
      "step a { run `act ${primary:-}` rollback `undo` }",
      #"step a when primary != "db9" { run `act` rollback `undo` }"#,
      "step a on db where not host in primary { run `act` rollback `undo` }",
      "hosts rest optional in db where not host in primary step a on rest { run `act` rollback `undo` }",
    ], [0, 2])
  func aGroupThatIsOnlyReadIsCheckedToo(_ reader: String, _ primaries: Int) async throws {
    let world = ChangingWorld()
    world.answer("state", "replica")
    for host in ["db1", "db2"].prefix(primaries) { world.answer("state@" + host, "primary") }
    let run = try world.simulate(
      #"step look on db { output state from `state` } hosts primary single in db where state == "primary" "#
        + reader)
    #expect(try await run.drive() == .ended(.failed))
    #expect(world.log == [])
    #expect(await run.state.hasFinalMisselection == !(reader.contains("require") && primaries == 0))
  }

  @Test(arguments: [("db1 db2", RunOutcome.failed), ("db1", .succeeded), ("", .succeeded)])
  func aSingleGroupFromAnOutputIsNeverReadAsSeveralHosts(_ names: String, _ outcome: RunOutcome)
    async throws
  {
    let world = ChangingWorld()
    world.answer("who", names)
    let run = try world.simulate(
      "step look { output names from `who` } hosts primary single in db from output names step a { check `follow $primary` }"
    )
    #expect(try await run.drive() == .ended(outcome))
  }

  @Test func aFailedStepFollowsALastingOutput() async throws {
    let world = world(primary: "db2")
    world.fail("promote@db2")
    let run = try world.simulate(Self.body())
    #expect(try await run.drive() == .ended(.failed))
    world.answer("state@db2", "replica")
    world.answer("state@db3", "primary")
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log.last == "promote@db3")
  }

  @Test func eachItemSelectsItsOwnHosts() async throws {
    let world = ChangingWorld()
    for (host, names) in [("db1", "a"), ("db2", "a\nb"), ("db3", "")] {
      world.answer("names@" + host, names)
    }
    let run = try world.simulate(
      """
      step look on db { output names: list from `names` }
      for name in ["a", "b"] {
        hosts holders in db where name in names
        step drop on holders { run `drop $name` rollback `undo` }
      }
      """)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log.sorted() == ["drop a@db1", "drop a@db2", "drop b@db2"])
  }

  @Test func anEditedConditionCannotKeepAStepThatRan() async throws {
    let world = world(primary: "db2")
    world.fail("promote@db2")
    let run = try world.simulate(Self.body())
    #expect(try await run.drive() == .ended(.failed))
    let edited = Self.body().replacing("not host in primary", with: #"state == "spare""#)
    #expect(try await run.review(edited, accept: ["first"]).problems == [.uncertainHosts("first")])
  }
}
