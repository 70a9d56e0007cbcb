import Foundation
import RunbookTestSupport
import Testing

@Suite("The last line of make test")
struct SummaryTests {
  @Test func anUnexpectedSkipFailsOnlyWhereSkipsAreForbidden() throws {
    #expect(try summary(#"➜ Test b() skipped: "make soak""#) == "0: 1 passed, 0 failed, 1 skipped")
    #expect(try summary("➜ Test b() skipped.") == "1: 1 passed, 1 failed, 0 skipped")
    #expect(
      try summary("➜ Test b() skipped.", "REPRISE_NO_SKIPS=0") == "0: 1 passed, 0 failed, 1 skipped"
    )
  }

  @Test func aCrashIsAFailure() throws {
    #expect(
      try summary("Illegal instruction", "touch a.failed") == "1: 1 passed, 1 failed, 0 skipped")
  }

  @Test func aLongFailureShowsItsBeginningAndItsEnd() throws {
    let lines = try output(
      "✘ Test b() recorded an issue at B.swift:1:1",
      """
      { seq 500; echo 'Run 7f3c failed after 6.0s'; echo 'AssertionError: the cause'
        echo '✘ Test b() failed after 1 seconds.'
        echo '◇ Test c() started.'; seq 1000 1500; } >>a.log; touch a.failed
      """
    ).lines
    #expect(lines.contains("✘ Test b() recorded an issue at B.swift:1:1"))
    #expect(lines.contains("AssertionError: the cause"))
    #expect(!lines.contains("250") && !lines.contains("1500"))
    #expect(lines.last == "1 passed, 1 failed, 0 skipped")
  }

  private func summary(_ line: String, _ setUp: String = "") throws -> String {
    let (status, lines) = try output(line, setUp)
    return "\(status): \(lines.last ?? "")"
  }

  /// What is printed for a log with one passing test and `line`.
  private func output(_ line: String, _ setUp: String) throws -> (status: Int, lines: [Substring]) {
    let script =
      URL(fileURLWithPath: #filePath).deletingLastPathComponent().path + "/../../.ci/summary"
    let result = try SpawnedProcess.shell(
      """
      logs=$(mktemp -d) && cd "$logs" || exit
      trap 'rm -r "$logs"' EXIT
      export REPRISE_NO_SKIPS=1
      printf '%s\\n' '✔ Test a() passed after 1 seconds.' '\(line)' \
      '✔ Test run with 2 tests passed after 1 seconds.' >a.log
      \(setUp)
      '\(script)' .
      """)
    return (Int(result.status), result.text.split(separator: "\n"))
  }
}
