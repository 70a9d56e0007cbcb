import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookSystem
@testable import RunbookTransport

@Suite("The link to a hostile host", .serialized)
struct HostileLinkTests {
  /// As behind a closed lid.
  @Test("a host is no hostile one because the engine slept")
  func missedDeadline() {
    let timing = LinkTiming()
    let link = SupervisorLink(nonce: "n", timing: timing, log: HostLog(.local)) { _ in }
    link.state.withLock { state in
      state.phase = .open
      state.expect(.ping(1), timing)
      state.isAwaitingAnswer = true
      state.patience = Deadline(after: .seconds(-60))
      state.deadline = Deadline(after: .seconds(-60))
    }
    guard case .at(let next) = link.beat() else {
      Issue.record("it was cancelled")
      return
    }
    #expect(!next.hasPassed)
  }

  /// An action may run for ever, but not an answer about it.
  @Test(
    "answers that never come are not waited for", .timeLimit(.minutes(1)),
    arguments: [Lie.missingBytes, .onlyPings, .noise, .flood])
  func answers(_ lie: Lie) async throws {
    try await LoopbackSSHD.run { servers in
      let server = servers[0]
      try await server.lie(lie)
      var timing = LinkTiming()
      timing.ping = .milliseconds(500)
      timing.answer = .seconds(1)
      timing.status = .seconds(1)
      let transport = SupervisedTransport(
        dialer: SSHImplementation.auto.dialer(options: server.options) { _ in }, timing: timing)
      let reports = Reports()
      let (link, _) = try await transport.connect(
        to: .remote(server.host("a")),
        handshake: Handshake(run: "r", hostName: "a", epoch: 1),
        receive: { reports.take($0) })
      link.send(.exchange(Exchange(key: "1.1", items: [.run("true")], environment: [:])))
      link.send(.requestStatus(StatusRequest(key: "1.1")))
      let end = try await reports.next("the end of the link") { report in
        if case .lost(let error) = report { error } else { nil }
      }
      guard case .distrusted = end else { throw TestFailure("not final: \(end)") }
      await link.close()
      await transport.shutDown()
    }
  }
}
