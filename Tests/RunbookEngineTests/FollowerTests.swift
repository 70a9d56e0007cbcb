import Testing

@testable import RunbookCore
@testable import RunbookEngine

/// Every answer about an exchange comes in bounded time and size, whatever its host does.
@Suite("Following an exchange")
struct FollowerTests {
  private let end = ExchangeEnd(verdict: .complete, status: 0, outputSize: 100)

  private func statusReport(size: Int) -> StatusReport {
    var statusReport = StatusReport(key: "k", bootID: "b", claim: .present)
    statusReport.end = end
    statusReport.outputSize = size
    return statusReport
  }

  @Test func bytesThatAreAnnouncedAndNeverSentAreGivenUp() {
    var now = Timestamp(milliseconds: 0)
    var follower = Follower(now: now)
    var step = follower.ended(end, isRead: false)
    #expect(step == .requestStatus)
    var looks = 0
    while step != .take(.end(end, mayLackOutput: false)), looks < 1000 {
      looks += 1
      _ = follower.beginRequest(now: now)
      _ = follower.endRequest()
      step = follower.received(statusReport(size: 100), isRead: false, isGrown: false, now: now)
      now = follower.nextPoll ?? now
    }
    #expect(looks == 120)
    #expect(now.milliseconds < 130_000)
  }

  @Test func whatStillComesIsNotGivenUp() {
    let now = Timestamp(milliseconds: 0)
    var follower = Follower(now: now)
    _ = follower.ended(end, isRead: false)
    for _ in 0..<50 {
      _ = follower.beginRequest(now: now)
      _ = follower.endRequest()
      let step = follower.received(statusReport(size: 100), isRead: false, isGrown: true, now: now)
      #expect(step == .requestStatus)
    }
  }

  @Test func aLookHasAMinuteForItsAnswer() {
    let now = Timestamp(milliseconds: 5000)
    var follower = Follower(now: now)
    #expect(follower.statusDeadline == nil)
    _ = follower.beginRequest(now: now)
    #expect(follower.nextPoll == nil)
    #expect(follower.statusDeadline == now + 60_000)
    _ = follower.endRequest()
    #expect(follower.statusDeadline == nil)
  }

  @Test func moreAnswersThanQuestionsAreNoAnswer() {
    let now = Timestamp(milliseconds: 0)
    let probe = Exchange.Probe(
      stage: .check, index: 0, script: Exchange.Script(text: "true"), limit: 1000)
    var inquiry = Inquiry(
      Exchange(key: "k", items: [.probe(probe)], environment: [:]), now: now)
    guard
      case .send = inquiry.take(
        .ended(key: "k", ExchangeEnd(verdict: .complete), hasOutput: false, hasLog: true), now: now)
    else {
      Issue.record("its log is not read")
      return
    }
    var flood = StatusReport(key: "k", bootID: "b", claim: .absent)
    flood.answers = Array(
      repeating: ProbeAnswer(stage: .check, index: 0, answer: .holds, status: 0), count: 3)
    guard case .floods = inquiry.take(.status(flood), now: now) else {
      Issue.record("it was believed")
      return
    }
  }
}
