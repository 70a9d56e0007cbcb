import Testing

@testable import RunbookCore
@testable import RunbookEngine

@Suite struct TurnPacerTests {
  private let start = Timestamp(milliseconds: 1000)
  private let answer = DriverContext.Input.report(host: "db1", link: 1, .pong(1))

  private func pause(
    effects: Int, _ inputs: [DriverContext.Input], after milliseconds: Int = 0
  ) -> Timestamp? {
    var pacer = TurnPacer()
    pacer.turned(effects: effects, at: start)
    return inputs.map { pacer.pause(after: [$0], at: start + milliseconds) }.last ?? nil
  }

  @Test func aFewHostsNeverWait() { #expect(pause(effects: 7, [answer]) == nil) }

  @Test func manyHostsWaitUntilHalfHaveAnswered() {
    #expect(pause(effects: 30, Array(repeating: answer, count: 14)) == start + 15)
    #expect(pause(effects: 30, Array(repeating: answer, count: 15)) == nil)
  }

  @Test func thePauseIsBounded() {
    #expect(pause(effects: 5000, [answer], after: 49) == start + 50)
    #expect(pause(effects: 5000, [answer], after: 50) == nil)
  }

  @Test(arguments: [
    DriverContext.Input.command(.cancel(by: "ada")), .requests([]), .timer(nil),
    .journalFailed(.other("")),
  ])
  func whatIsUrgentNeverWaits(_ input: DriverContext.Input) {
    #expect(pause(effects: 500, [answer, input]) == nil)
  }
}
