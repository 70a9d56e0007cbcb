import RunbookTestSupport
import Testing

@testable import RunbookCore

@Suite struct RunStateTests {
  @Test func isOneReference() {
    #expect(MemoryLayout<RunState>.size == MemoryLayout<AnyObject>.size)
  }

  @Test func aCopyDoesNotSeeLaterEvents() throws {
    var state = try TestRunbook("step look on db { check `true` }").initialState
    let before = state
    let time = Timestamp(milliseconds: 1)
    state.apply(Fact(time: time, event: .ownerTook(epoch: 1, process: 1, operator: "ada")))
    state.apply(Fact(time: time, event: .stepStarted(Instance("look"), hosts: [.host("db1")])))
    #expect(state.owner.epoch == 1 && state.tasks.count == 1)
    #expect(before.owner.epoch == 0 && before.tasks.count == 0)
  }
}
