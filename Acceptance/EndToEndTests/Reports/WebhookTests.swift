import Foundation
import Testing

@testable import Harness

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
    chat.stop()
  }

  @Test(.timeLimit(.minutes(2)))
  func aMessageThatIsTooLargeIsShortened() async throws {
    let chat = try MessageReceiver { message, _ in (message.size > 1000 ? 413 : 200, [:]) }
    try await run(asking: String(repeating: "table ", count: 9000) + "to drop?", to: chat)
    #expect(chat.messages.map { $0["event"] } == ["begins", "asks", "asks", "ends"])
    #expect(chat.messages.map { $0.size > 1000 } == [false, true, false, false])
    #expect(chat.messages.dropFirst(2).first?["text"].contains("to drop?") ?? false)
  }

  @Test(.timeLimit(.minutes(2)))
  func aRefusedMessageHoldsNothingBack() async throws {
    let chat = try MessageReceiver { message, _ in
      (message["event"] == "asks" ? 400 : 200, [:])
    }
    try await run(asking: "Continue?", to: chat)
    #expect(chat.messages.map { $0["event"] } == ["begins", "asks", "ends"])
  }

  @Test(.timeLimit(.minutes(2)))
  func aThrottledMessageWaitsAsLongAsItIsTold() async throws {
    let chat = try MessageReceiver { _, count in
      count == 0 ? (429, ["Retry-After": "4"]) : (200, [:])
    }
    try await run(asking: "Continue?", to: chat)
    let messages = chat.messages
    try #require(messages.map { $0["event"] } == ["begins", "begins", "asks", "ends"])
    #expect(messages[1].time - messages[0].time > .milliseconds(3900))
  }
}
