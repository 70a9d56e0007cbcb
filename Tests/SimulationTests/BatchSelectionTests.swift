import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("Inside a rolling, an output selects hosts for the current batch only")
struct BatchSelectionTests {
  private static let find: String = "step find on primaries { output partner from `partner` } "
  private static let select: String = "hosts successor in standbys from output partner "
  private static let act: String = "step lead on successor { run `lead` rollback `-lead` } "
  private let world: ChangingWorld = ChangingWorld()

  private func simulate(_ steps: String, limit: Set<String>? = nil) throws -> Simulation {
    world.answer("partner@db1", "db3")
    world.answer("partner@db2", "db4")
    return try world.simulate(
      #"hosts primaries is "db1", "db2" hosts standbys is "db3", "db4" "# + steps, hosts: 4,
      limit: limit)
  }

  @Test(arguments: [
    "rolling primaries by 1 { \(find) \(select) \(act) }",
    "rolling primaries by 1 in parallel { \(find) \(select) \(act) }",
    "\(find) rolling primaries by 1 { \(select) \(act) }",
    "\(find) \(select) rolling primaries by 1 { \(act) }",
    "rolling primaries by 1 { \(find) \(select) rolling successor by 1 { \(act) } }",
  ])
  func eachStandbyTakesOverOnce(_ steps: String) async throws {
    #expect(try await simulate(steps).drive() == .ended(.succeeded))
    #expect(world.log.sorted() == ["lead@db3", "lead@db4"])
  }

  @Test func aLeaderThatHasNamedItselfIsReachedFromEveryBatch() async throws {
    world.answer("leads@db2", "db2")
    let run: Simulation = try world.simulate(
      """
      hosts members where name != ""
      step find on db { output leads from `leads` }
      hosts successor in members from output leads
      rolling db by 1 { \(Self.act) }
      """)
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(world.log == ["lead@db2", "lead@db2", "lead@db2"])
  }

  @Test func aBatchWhosePartnerIsOutsideTheLimitChangesNothing() async throws {
    let run: Simulation = try simulate(
      "rolling primaries by 1 { \(Self.find) \(Self.select) \(Self.act)"
        + "step stop on primaries { run `stop` rollback `-stop` } }",
      limit: ["db1", "db2", "db3"])
    #expect(try await run.drive() == .ended(.failed))
    #expect(world.log == ["lead@db3", "stop@db1"])
  }
}
