import Testing

@testable import RunbookApp

@Suite struct LibraryHealthTests {
  @Test(arguments: [
    ("3.6.4", "2026-11-01", nil), ("3.6.4", "2026-11-02", "2026-11-01"),
    ("3.5.10", "2026-12-31", nil), ("3.5.10", "2030-04-09", "2030-04-08"),
    ("3.10.0", "2026-12-31", nil),
  ])
  func anUnsupportedOpenSSLIsNotGood(version: String, today: String, end: String?) {
    let finding = LibraryHealth.ssh(
      crypto: "OpenSSL \(version) 1 Jan 2026", hasStrictKeyExchange: true, today: today)
    #expect(finding.grade == (end == nil ? .good : .note))
    #expect(finding.text.hasSuffix(end.map { "ended on \($0)" } ?? "1 Jan 2026"))
  }
}
