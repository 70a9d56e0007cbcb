import Foundation
import Hummingbird
import RunbookTestSupport
import Testing

@testable import RunbookApp
@testable import RunbookCore
@testable import RunbookStore

/// Receivers on loopback that refuse or throttle messages.
@Suite("Webhook responses", .serialized)
struct WebhookTests {
  /// Starts, asks and ends, and returns once the receiver has heard of the end.
  private func run(asking question: String, to chat: MessageReceiver) async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "work", "  notify \"http://127.0.0.1:\(chat.port)/\"\n  step go { confirm \"\(question)\" }")
    let run = try place.start(["run", "work", "--wait-for-answers"])
    #expect(await waitUntil(.seconds(30)) { chat.messages.contains { $0["event"] == "asks" } })
    let page = try await ServedPage(in: place)
    #expect(try await place.reprise("approve", "work", "go").status == 0)
    #expect(try await run.wait().status == 0)
    #expect(await waitUntil(.seconds(30)) { chat.messages.last?["event"] == "ends" })
    withExtendedLifetime(page) {}
    await chat.stop()
  }

  @Test(.timeLimit(.minutes(2)))
  func aMessageThatIsTooLargeIsShortened() async throws {
    let chat = try await MessageReceiver { message, _ in (message.size > 1000 ? 413 : 200, [:]) }
    try await run(asking: String(repeating: "table ", count: 9000) + "to drop?", to: chat)
    #expect(chat.messages.map { $0["event"] } == ["begins", "asks", "asks", "ends"])
    #expect(chat.messages.map { $0.size > 1000 } == [false, true, false, false])
    #expect(chat.messages.dropFirst(2).first?["text"].contains("to drop?") ?? false)
  }

  @Test(.timeLimit(.minutes(2)))
  func aRefusedMessageHoldsNothingBack() async throws {
    let chat = try await MessageReceiver { message, _ in
      (message["event"] == "asks" ? 400 : 200, [:])
    }
    try await run(asking: "Continue?", to: chat)
    #expect(chat.messages.map { $0["event"] } == ["begins", "asks", "ends"])
  }

  @Test(.timeLimit(.minutes(2)))
  func aThrottledMessageWaitsAsLongAsItIsTold() async throws {
    let chat = try await MessageReceiver { _, count in
      count == 0 ? (429, [.retryAfter: "4"]) : (200, [:])
    }
    try await run(asking: "Continue?", to: chat)
    let messages = chat.messages
    try #require(messages.map { $0["event"] } == ["begins", "begins", "asks", "ends"])
    #expect(messages[1].time - messages[0].time > .milliseconds(3900))
  }

  @Test(.timeLimit(.minutes(1)))
  func aMessageThatKeepsFailingIsOvertaken() async throws {
    let chat = try await MessageReceiver { message, _ in
      (message["event"] == "begins" ? 500 : 200, [:])
    }
    let place = try Workplace()
    try place.writeRunbook(
      "work", "  notify \"http://127.0.0.1:\(chat.port)/\"\n  step look { check `true` }")
    #expect(try await place.reprise("run", "work").status == 0)
    #expect(Set(chat.messages.map { $0["event"] }) == ["begins"])
    let state = place.directory + "/state"
    let store = try await DatabaseStore.open(forWriting: true, at: state)
    let messenger = await Messenger(store, state: state, precedence: 0) { _ in }
    await messenger.start(isUrgent: true)
    #expect(await waitUntil(.seconds(30)) { chat.messages.last?["event"] == "ends" })
    await messenger.finish(chat.messages.last?["run"] ?? "")
    await chat.stop()
    #expect(chat.messages.suffix(2).map { $0["event"] } == ["begins", "ends"])
  }

  @Test(
    arguments: [
      ("retry-after: 30", 30_000), ("Retry-After:99999999999999999999999", 3_600_000),
      ("Retry-After: Thu, 01 Jan 1970 00:02:00 GMT", 110_000),
      ("Date: Fri, 25 Dec 2026 18:00:00 GMT\r\nRetry-After: Fri, 25 Dec 2026 18:00:07 GMT", 7000),
      ("Retry-After: Thu, 01 Jan 1970 00:00:01 GMT", 0), ("Retry-After: -5", nil),
      ("Date: Sunday, 06-Dec-26 18:00:00 GMT\r\nRetry-After: Sun Dec  6 18:01:00 2026", 60_000),
      ("Retry-After: nan", nil), ("Retry-After:", nil),
    ] as [(String, Int?)])
  func readsRetryAfter(header: String, milliseconds: Int?) throws {
    let headers = "HTTP/1.1 200 Connected\r\nRetry-After: 1\r\n\r\nHTTP/2 429\r\n\(header)\r\n\r\n"
    let response = try #require(
      WebhookResponse(headers: Array(headers.utf8), now: Timestamp(milliseconds: 10_000)))
    #expect(response.status == 429 && !response.isRefusal)
    #expect(response.retryAfter == milliseconds)
  }
}
