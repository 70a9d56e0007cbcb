import RunbookTestSupport
import Testing

@testable import RunbookCore

@Suite struct StepContentsTests {
  /// Both are worded as `retry 3, 1000`.
  @Test func aDifferenceWithoutWordingIsStillAChange() throws {
    let old = try TestRunbook("step a { run `a` rollback `b` retry 3 every 1s }")
    var step = PlanIndex(old.plan).steps[0]
    step.retry = Retry(attempts: .literal(3), every: nil, upTo: .literal(1000))
    var edited = old.plan
    edited.body = [.step(step)]
    let difference = PlanDifference(from: old.plan, old.binding, to: edited, old.binding)
    #expect(
      difference.changed.flatMap(\.parts).map(\.name) == [
        "retry.every.literal", "retry.upTo.literal",
      ])
  }

  @Test func titlesRemediesAndPositionsAreNoChange() throws {
    let old = try TestRunbook("step a { check `a` }")
    let new = try TestRunbook("\n/// Documented.\nstep a \"Title\" { check `a` else \"fix it\" }")
    #expect(PlanDifference(from: old.plan, old.binding, to: new.plan, new.binding).isEmpty)
  }
}
