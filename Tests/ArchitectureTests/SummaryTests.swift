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

  /// The exit status and the last line, for a log with one passing test and `line`.
  private func summary(_ line: String, _ setUp: String = "") throws -> String {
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
    return "\(result.status): \(result.text.split(separator: "\n").last ?? "")"
  }
}
