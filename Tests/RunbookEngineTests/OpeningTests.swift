import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine

@Suite struct OpeningTests {
  /// `resume --limit a`, and then a machine that is lost: the standby is nobody who lifts the limit.
  @Test func aStandbyKeepsToTheHostsOfThePersonBefore() throws {
    let now = Timestamp(milliseconds: 1)
    var state = RunState(
      plan: TestPlan.make([TestPlan.step("one")]), binding: TestPlan.binding(hosts: 2))
    let took = Event.ownerTook(epoch: 1, process: 1, operator: "ada@desk", only: ["db1"])
    state.apply(Fact(time: now, event: took))
    for (isStandby, only) in [(true, Set(["db1"])), (false, nil)] {
      let opener = RunOpening.Opener(
        process: 2, epoch: 2, operator: "standby@spare", now: now, isStandby: isStandby)
      let opening = try RunOpening(resuming: state, ResumeOptions(), by: opener)
      #expect(opening.state.owner.only == only)
    }
  }
}
