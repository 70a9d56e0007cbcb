import Foundation
import Glibc
import Testing

@testable import Harness

/// `notify`, with a chat on loopback.
@Suite("Messages about runs", .serialized)
struct NotifyTests {
  private static let address = "T0K3N/n0b0dy-may-s33"

  private func place(_ body: String) throws -> Workplace {
    let place = try Workplace()
    try place.write("runbooks/site.runbook", "secret chat from file \"chat\"\nnotify \"$chat\"\n")
    try place.writeRunbook("work", body)
    return place
  }

  @Test(.timeLimit(.minutes(1)))
  func tellWhatBecomesOfARunAndNothingOfTheirAddress() async throws {
    let place = try place(
      """
        input target = "postgres://app:hunter2@staging"
        step go when target != "" { confirm "Go on?" }
        step work { run `false` no rollback "a test" }
      """)
    let chat = try MessageReceiver()
    try place.write("runbooks/chat", "http://127.0.0.1:\(chat.port)/\(Self.address)\n")
    let asked = try await place.reprise("run", "work")
    #expect(asked.status == 75, "\(asked.errorText)")
    let failed = try await place.reprise("resume", "work", "--approve", "go")
    #expect(failed.status == 1, "\(failed.errorText)")
    chat.stop()
    let messages = chat.messages
    #expect(messages.map { $0["event"] } == ["begins", "asks", "fails"], "\(messages)")
    #expect(messages.allSatisfy { $0.path == "/" + Self.address })
    #expect(Set(messages.map { $0["id"] }).count == 3)
    let question = " · ❓ Go on? · Inputs: target=postgres://app:***@staging"
    #expect(messages.dropFirst().first?["text"].hasSuffix(question) ?? false)
    #expect(messages.last?["text"].hasSuffix(": work: exited with status 1") ?? false, "\(messages)")
    #expect(chat.arguments.contains("curl") && !chat.arguments.contains(Self.address))
    let (_, journal) = try await place.shell(
      "cat state/reprise.sqlite* | grep -c '\(Self.address)'")
    #expect(journal == "0\n")
    for result in [asked, failed] {
      #expect(!(result.text + result.errorText).contains(Self.address))
    }
  }

  @Test(.timeLimit(.minutes(1)))
  func holdNoRunUpAndAreSentByTheNextProcess() async throws {
    let place = try place("  step work { run `true` no rollback \"a test\" }")
    let first = try MessageReceiver(status: 500)
    let port = first.port
    try place.write("runbooks/chat", "http://127.0.0.1:\(port)/\(Self.address)\n")
    let run = try await place.reprise("run", "work")
    #expect(run.status == 0)
    #expect((run.text + run.errorText).contains("responded with status 500"), "\(run.text)")
    #expect(Set(first.messages.map { $0["event"] }) == ["begins"], "one after the other")
    first.stop()

    let chat = try MessageReceiver(port: port)
    let server = try place.start(["serve", "--listen", "127.0.0.1:0"])
    let areThere = await waitUntil(.seconds(30)) { chat.messages.count == 2 }
    server.kill(SIGTERM)
    #expect(areThere, "\(chat.messages)")
    #expect(chat.messages.map { $0["event"] } == ["begins", "ends"])
    #expect(chat.messages.first?["id"] == first.messages.first?["id"])
    #expect(chat.messages.first?["link"].hasPrefix("http://127.0.0.1:") ?? false)
    chat.stop()
  }

  /// Who waits for a receiver that says nothing has read how the run stands, and may end that.
  @Test(.timeLimit(.minutes(1)))
  func changeNothingOfHowARunEnds() async throws {
    let place = try place("  step work { run `true` no rollback \"a test\" }")
    let (descriptor, port) = try Loopback.listen()
    defer { close(descriptor) }
    try place.write("runbooks/chat", "http://127.0.0.1:\(port)/\(Self.address)\n")
    let run = try place.start(["run", "work"])
    #expect(await waitUntil(.seconds(30)) { run.outputSoFar.contains(" done in ") })
    #expect(run.isRunning, "it still waits for the receiver")
    // Again, as one that comes while the last lines are written does nothing. The receiver holds it for longer.
    let isLeft = await waitUntil(.seconds(3)) {
      run.kill(SIGTERM)
      return !run.isRunning
    }
    #expect(isLeft, "\(run.outputSoFar)")
    let end = try await run.wait()
    #expect(end.status == 0 && !end.errorText.contains("resume"), "\(end.text) \(end.errorText)")
  }

  /// What they take is no reason not to begin.
  @Test(.timeLimit(.minutes(1)))
  func areLeftOutWhereTheirSecretIsNot() async throws {
    let place = try place("  step work { run `true` no rollback \"a test\" }")
    let run = try await place.reprise("run", "work")
    #expect(run.status == 0, "\(run.errorText)")
    let text = run.text + run.errorText
    #expect(text.contains("the secret chat can't be read"), "\(text)")
  }

  @Test(.timeLimit(.minutes(1)))
  func reachAnAdoptedReceiverAfterTheRunWasCopied() async throws {
    let place = try Workplace()
    let step = "  step look { check `test -e ready` }"
    try place.writeRunbook("work", step)
    #expect(try await place.reprise("run", "work").status == 1)
    let chat = try MessageReceiver()
    try place.writeRunbook("work", "  notify \"http://127.0.0.1:\(chat.port)/\"\n" + step)
    let adopted = try await place.reprise("resume", "work", "--adopt", "--yes")
    #expect(adopted.status == 1, "\(adopted.errorText)")
    #expect(try await place.reprise("copy", "work", "--to", "other").status == 0)
    try place.write("runbooks/ready", "")
    #expect(try await place.reprise("resume", "work", "--state", "other").status == 0)
    chat.stop()
    #expect(chat.messages.last?["event"] == "ends", "\(chat.messages)")
  }
}
