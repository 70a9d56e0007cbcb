import Foundation
import Testing

@testable import Harness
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

  @Test func thePinnedOpenSSLHasAKnownEndOfSupport() throws {
    struct Library: Decodable { let name, version: String }
    struct Pins: Decodable { let libraries: [Library] }
    let file = try Data(contentsOf: URL(filePath: Repository.root + "/packaging/pins.json"))
    let libraries = try JSONDecoder().decode(Pins.self, from: file).libraries
    let pinned = try #require(libraries.first { $0.name == "openssl" })
    #expect(OpenSSLSupport.end(of: "OpenSSL \(pinned.version)", before: "9999-12-31") != nil)
  }
}
