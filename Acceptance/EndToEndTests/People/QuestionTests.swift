import Foundation
import Glibc
import Testing

@testable import Harness

/// What a person is asked at a terminal, and types.
@Suite("Questions at a terminal", .serialized)
struct QuestionTests {
  @Test(.timeLimit(.minutes(1)))
  func aSecretIsTypedWithoutEcho() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "ask",
      """
        secret token from prompt
        step use {
          run `printf %s "$token" | wc -c > "\(place.directory)/length"`
          no rollback "a test"
        }
        step go { confirm "go on?" }
      """)
    let terminal = try TypedTerminal("$reprise run ask", in: place)
    try await terminal.answer("token: ", "typed-secret-é\r")
    try await terminal.answer("go on?", "yes\r")
    let shown = try await terminal.wait()
    #expect(shown.status == 0, "\(shown.text)")
    #expect(!shown.text.contains("typed-secret"))
    // What is no secret is echoed as it is typed: the terminal does echo.
    #expect(shown.text.contains("yes\r\n"), "\(shown.text)")
    let length = try String(contentsOfFile: place.directory + "/length", encoding: .utf8)
    #expect(length.trimmingCharacters(in: .whitespacesAndNewlines) == "15")
  }

  @Test(.timeLimit(.minutes(1)))
  func aSecretIsTypedOnceForARewindAndWhatFollows() async throws {
    let place = try Workplace()
    let notes = place.directory + "/notes"
    try place.writeRunbook(
      "ask",
      """
        input version = "v2"
        secret token from prompt
        step use {
          run `echo "$version $token" >> \(notes)`
          rollback `echo "-$version $token" >> \(notes)`
        }
        step gate { check version == "v3" }
      """)
    let first = try TypedTerminal("$reprise run ask", in: place)
    try await first.answer("token: ", "first-secret\r")
    #expect(try await first.wait().status == 1)
    let second = try TypedTerminal("$reprise resume --rewind --input version=v3 --yes", in: place)
    try await second.answer("token: ", "second-secret\r")
    #expect(try await second.wait().status == 0)
    let written = try String(contentsOfFile: notes, encoding: .utf8)
    #expect(written == "v2 first-secret\n-v2 second-secret\nv3 second-secret\n")
  }

  @Test(.timeLimit(.minutes(1)), arguments: ["\u{4}", "\u{3}", "\r"])
  func aSecretThatIsNotTypedEndsTheCommandBeforeAnythingRan(_ typed: String) async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "ask",
      """
        secret token from prompt
        step use { run `touch "\(place.directory)/ran" "$token"` no rollback "a test" }
      """)
    let terminal = try TypedTerminal("$reprise run ask; stty -a", in: place)
    try await terminal.answer("token: ", typed)
    let shown = try await terminal.wait()
    #expect(shown.text.contains("the secret token can't be read"), "\(shown.text)")
    // The terminal echoes again.
    #expect(shown.text.contains(" echo "), "\(shown.text)")
    #expect(!FileManager.default.fileExists(atPath: place.directory + "/ran"))
  }

  struct Answer: Sendable, CustomTestStringConvertible {
    let testDescription: String
    let typed: String
    let status: Int32
  }

  static let answers = [
    Answer(testDescription: "yes", typed: "maybe\ry\r", status: 0),
    Answer(testDescription: "no", typed: "n\r", status: 75),
    Answer(testDescription: "end of input", typed: "\u{4}", status: 75),
  ]

  @Test(.timeLimit(.minutes(1)), arguments: answers)
  func aConfirmationIsTyped(_ answer: Answer) async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "ask",
      """
        step before { run `true` no rollback "a test" }
        step go { confirm "go on?" }
        step after { run `touch "\(place.directory)/after"` no rollback "a test" }
      """)
    let terminal = try TypedTerminal("$reprise run ask", in: place)
    try await terminal.answer("go on?", answer.typed)
    let shown = try await terminal.wait()
    #expect(shown.status == answer.status, "\(shown.text)")
    let hasRun = FileManager.default.fileExists(atPath: place.directory + "/after")
    #expect(hasRun == (answer.status == 0))
    guard answer.status != 0 else { return }
    #expect(shown.text.contains("reprise resume"), "\(shown.text)")
    // Asked again by whoever resumes.
    let later = try TypedTerminal("$reprise resume", in: place)
    try await later.answer("go on?", "y\r")
    #expect(try await later.wait().status == 0)
  }

  /// Ctrl-C, then the same command again: few want it done twice.
  @Test(.timeLimit(.minutes(1)), arguments: [("r\r", 0, 1), ("another\r", 0, 2), ("n\r", 75, 1)])
  func whatIsStillAtWorkIsNotBegunAgainUnasked(
    _ typed: String, _ status: Int32, _ count: Int
  ) async throws {
    let place = try Workplace()
    let go = place.directory + "/go"
    try place.writeRunbook(
      "wait",
      """
        step wait {
          run `echo x >> "\(go).begun"; until test -e "\(go)"; do sleep 0.1; done`
          no rollback "a test"
        }
      """)
    let first = try place.start(["run", "wait"])
    let hasBegun = await waitUntil(.seconds(40)) {
      FileManager.default.fileExists(atPath: go + ".begun")
    }
    #expect(hasBegun, "\(first.outputSoFar)")
    first.kill(SIGTERM)
    #expect(try await first.wait().status == 75)
    let again = try TypedTerminal("$reprise run wait", in: place)
    try await again.answer("Enter: do nothing", typed)
    try place.write("go", "")
    let shown = try await again.wait()
    #expect(shown.status == status, "\(shown.text)")
    let begun = try String(contentsOfFile: go + ".begun", encoding: .utf8)
    #expect(begun == String(repeating: "x\n", count: count), "\(shown.text)")
  }

  /// What is typed before that would answer nothing.
  @Test(.timeLimit(.minutes(1)))
  func aQuestionStandsThereOnceAllBeforeItHolds() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "ask",
      """
        step go {
          require `sleep 0.5`
          confirm "go on?"
          check `test -e "\(place.directory)/ready"` within 30s
        }
      """)
    let terminal = try TypedTerminal("$reprise run ask", in: place)
    #expect(await waitUntil(.seconds(20)) { terminal.shown.contains("waiting for test -e") })
    #expect(!terminal.shown.contains("go on?"), "\(terminal.shown)")
    try place.write("ready", "")
    try await terminal.answer("go on?", "y\r")
    let shown = try await terminal.wait()
    #expect(shown.status == 0, "\(shown.text)")
  }
}

/// A command on a terminal of its own that echoes, with somebody who types.
final class TypedTerminal {
  private let process = Process()
  private let input = Pipe()
  private let file: String

  init(_ command: String, in place: Workplace) throws {
    file = place.directory + "/screen-\(UUID().uuidString)"
    try Data().write(to: URL(fileURLWithPath: file))
    process.executableURL = URL(fileURLWithPath: "/usr/bin/script")
    process.arguments = ["-qefc", "stty cols 80 rows 24; " + command, "-E", "always", "/dev/null"]
    process.currentDirectoryURL = URL(fileURLWithPath: place.directory)
    process.environment = ProcessInfo.processInfo.environment.merging([
      "LC_ALL": "C.UTF-8", "NO_COLOR": "1", "TERM": "xterm", "SHELL": "/bin/sh",
      "reprise": RepriseProcess.binary, "XDG_STATE_HOME": place.directory + "/supervisor",
    ]) { $1 }
    process.standardInput = input
    process.standardOutput = FileHandle(forWritingAtPath: file)
    process.standardError = FileHandle.nullDevice
    try process.run()
  }

  deinit { if process.isRunning { process.terminate() } }

  var isRunning: Bool { process.isRunning }

  var shown: String { (try? String(contentsOfFile: file, encoding: .utf8)) ?? "" }

  /// Types once the question stands on the screen.
  func answer(_ question: String, _ typed: String) async throws {
    guard await waitUntil(.seconds(20), { shown.contains(question) }) else {
      process.terminate()
      throw TestFailure("not asked: \(shown)")
    }
    try type(typed)
  }

  func type(_ text: String) throws {
    try input.fileHandleForWriting.write(contentsOf: Data(text.utf8))
  }

  func wait() async throws -> (status: Int32, text: String) {
    let hasEnded = await waitUntil(.seconds(20)) { !process.isRunning }
    if !hasEnded { process.terminate() }
    process.waitUntilExit()
    if !hasEnded { throw TestFailure("does not end: \(shown)") }
    return (process.terminationStatus, shown)
  }
}
