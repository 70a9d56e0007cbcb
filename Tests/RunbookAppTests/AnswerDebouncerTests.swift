import Testing

@testable import RunbookSystem

@Suite struct AnswerDebouncerTests {
  @Test func aYesCountsAfterASecondOfQuiet() {
    let (debouncer, start) = (AnswerDebouncer(), ContinuousClock.now)
    let accepted = [0, 300, 1200, 2200].map { debouncer.acceptsYes(at: start + .milliseconds($0)) }
    #expect(accepted == [true, false, false, true])
    debouncer.questionClosed(at: start + .seconds(10))
    #expect(!debouncer.acceptsYes(at: start + .milliseconds(10_300)))
  }
}
