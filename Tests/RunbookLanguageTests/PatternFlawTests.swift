import RunbookTestSupport
import Testing

@testable import RunbookLanguage

@Suite struct PatternFlawTests {
  /// `check` must not reject a pattern that works on hosts. grep takes an unknown escape for its letter, so those are left out.
  @Test func onlyWhatGrepRejectsOrMisreadsIsAFlaw() async throws {
    let parts = ["a", "(", ")", "[", "]", "^", "-", "\\", "1", "{2,1}", "[:alpha:]", "z"]
    let patterns = parts.flatMap { first in
      parts.flatMap { second in parts.map { first + second + $0 } }
    }
    .filter { PatternFlaw(in: $0) != nil && !$0.contains(/\\[az]|\{2,1\}/) }
    try #require(patterns.count > 100)
    let words = patterns.map { "'\($0)'" }.joined(separator: " ")
    let accepted = try await SpawnedProcess.shell(
      "for p in \(words); do LC_ALL=C grep -E -e \"$p\" /dev/null 2> /dev/null; [ $? -eq 2 ] || printf '%s\\n' \"$p\"; done"
    )
    #expect(accepted.text == "")
  }
}
