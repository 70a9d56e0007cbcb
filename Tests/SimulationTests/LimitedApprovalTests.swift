import RunbookTestSupport
import Testing

@testable import RunbookCore

@Suite("A limit and a named approver")
struct LimitedApprovalTests {
  private static let ask = #"confirm "Go?" by "dba""#
  private static let purge = "step purge on db { run `purge` rollback `undo` }"

  /// The limit leaves only db1.
  private func skipped(_ body: String) throws -> StepPath? {
    let runbook = try TestRunbook("hosts last is \"db3\" \(body) step end on last { check `c` }")
    let binding = runbook.binding.limited(to: ["db1"])
    return LimitedApprovals(RunState(plan: runbook.plan, binding: binding)).firstAtRisk?.guard
  }

  @Test(arguments: [
    "step go on last { \(ask) }",
    #"step go on last { confirm "Go?" by another }"#,
    "rolling last by 1 { step go { \(ask) } }",
    "step go on db where name == \"db2\" { \(ask) }",
    "step a { output who from `who` } hosts found in db from output who step go on found { \(ask) }",
    "step a on db { output leads: bool from `leads` } step go on db where leads { \(ask) }",
    "step a on last { output busy: bool = false from `busy` } step go when busy { \(ask) }",
    "step a on db { check `note` } step b { output n: int from `sum` } step go when n > 5 { \(ask) }",
    "step a on db { check `note` } step go { unless `idle` \(ask) }",
    "first of { phase safe { step a on db { check `idle` } } phase asked { step go { \(ask) } } }",
  ])
  func aQuestionThatTheLimitMayRemoveIsFound(_ question: String) throws {
    #expect(try skipped(question + "\n" + Self.purge)?.hasSuffix("go") == true)
  }

  @Test(arguments: [
    "step go { \(ask) } \(purge)",
    "step go on db { \(ask) } \(purge)",
    "rolling db by 1 { step go { \(ask) } \(purge) }",
    "step go on db where name == \"db1\" { \(ask) } \(purge)",
    "step go on last { confirm \"Go?\" } \(purge)",
    "\(purge) step go on last { \(ask) }",
    "step go on last { \(ask) } step purge on last { run `purge` rollback `undo` }",
    "step a { output busy: bool from `busy` } step go when busy { \(ask) } \(purge)",
    "input careful = false step go on last when careful { \(ask) } \(purge)",
  ])
  func otherLimitsAreHarmless(_ body: String) throws {
    #expect(try skipped(body) == nil)
  }
}
