import Foundation
import Testing

@Suite("The page of limits")
struct LimitsPageTests {
  @Test func isUpToDate() throws {
    let file = URL(filePath: #filePath).deletingLastPathComponent()
      .appending(path: "../../../docs/limits.md")
    let expected = LimitsPage.content.text
    if ProcessInfo.processInfo.environment["REPRISE_REWRITE_FIXTURES"] == "1" {
      try expected.write(to: file, atomically: false, encoding: .utf8)
    }
    let stored = try String(contentsOf: file, encoding: .utf8).components(separatedBy: "\n")
    let changes = Array(expected.components(separatedBy: "\n").difference(from: stored))
    #expect(changes.isEmpty, "docs/limits.md is out of date: run `make limits`")
  }

  @Test func everyNumberIsInterpolated() {
    let withDigits = LimitsPage.content.literals.filter {
      $0.replacing("UTF-8", with: "").contains(where: \.isNumber)
    }
    #expect(withDigits.isEmpty, "take the number from `Limits`")
  }

  @Test func amountsAreNotRounded() {
    let amounts: LimitsText =
      "\(bytes: 1025); \(bytes: 1_049_600); \(milliseconds: 1500); \(seconds: 1801); \(1_000_000_001)"
    #expect(amounts.text == "1,025 bytes; 1,025 KiB; 1,500 ms; 1,801 s; 1,000,000,001")
  }
}
