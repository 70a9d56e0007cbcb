import Testing

@testable import Harness
@testable import RunbookApp
@testable import RunbookStore

@Suite struct MessengerTests {
  @Test(.timeLimit(.minutes(1)))
  func aMessageThatKeepsFailingIsOvertaken() async throws {
    let chat = try MessageReceiver { message, _ in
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
    chat.stop()
    #expect(chat.messages.suffix(2).map { $0["event"] } == ["begins", "ends"])
  }
}
