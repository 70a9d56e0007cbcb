import Foundation
import Glibc
import Testing

@testable import Harness

@Suite("Secrets from commands")
struct SecretCommandTests {
  private func place(_ command: String) throws -> Workplace {
    let place = try Workplace()
    try place.writeRunbook(
      "ask",
      """
        secret token from command `\(command)`
        step use { run `printf %s "$token" > "\(place.directory)/got"` no rollback "a test" }
      """)
    return place
  }

  @Test func oneThatDoesNotEndIsEndedWithAllThatItStarted() async throws {
    let place = try place("sleep 300 & echo $! > pid; wait")
    let ended = try await place.shell("REPRISE_SECRET_SECONDS=5 $reprise run ask")
    #expect(ended.status == 65, "\(ended.text)")
    #expect(ended.text.contains("timed out after 5 s"), "\(ended.text)")
    #expect(ended.text.contains("= help: "), "\(ended.text)")
    #expect(!FileManager.default.fileExists(atPath: place.directory + "/got"))
    let text = try String(contentsOfFile: place.directory + "/pid", encoding: .utf8)
    let pid = try #require(pid_t(text.trimmingCharacters(in: .whitespacesAndNewlines)))
    #expect(await waitUntil(.seconds(5)) { kill(pid, 0) != 0 }, "\(pid) lives")
  }

  @Test func whatItSaysIsShownAndWhatItPrintsIsTheValue() async throws {
    let place = try place("echo unlocking >&2; echo 'a value'; cat")
    let ended = try await place.reprise("run", "ask")
    #expect(ended.status == 0, "\(ended.text) \(ended.errorText)")
    #expect(ended.errorText.contains("unlocking\n"), "\(ended.errorText)")
    let got = try String(contentsOfFile: place.directory + "/got", encoding: .utf8)
    #expect(got == "a value")
  }

  @Test func itReadsTheInputsOfTheRunAlsoOnResume() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "ask",
      """
        input vault = "missing"
        secret token from command `cat "$vault"`
        step approve { confirm "Continue?" }
        step use { run `printf %s "$token" > ../got` no rollback "a test" }
      """)
    try place.write("Ada's $vault", "a value")
    #expect(try await place.reprise("plan", "ask", "--input", "vault=Ada's $vault").status == 0)
    #expect(try await place.reprise("run", "ask", "--input", "vault=Ada's $vault").status == 75)
    #expect(try await place.reprise("resume", "--yes").status == 0)
    #expect(try String(contentsOfFile: place.directory + "/got", encoding: .utf8) == "a value")
  }

  @Test func oneThatFailsEndsTheRunBeforeItBegins() async throws {
    let ended = try await place("echo 'a value'; exit 3").reprise("run", "ask")
    #expect(ended.status == 65)
    #expect(ended.errorText.contains("its command exited with status 3"), "\(ended.errorText)")
  }
}
