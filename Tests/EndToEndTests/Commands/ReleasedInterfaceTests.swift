import Foundation
import RunbookTestSupport
import Testing

/// Commands, flags, exit codes, JSON fields, routes, and the shipped runbooks' inputs and step paths may be
/// added to, but never removed or redefined.
@Suite("The released interface")
struct ReleasedInterfaceTests {
  @Test(.timeLimit(.minutes(5))) func isStillThere() async throws {
    let tests = Repository.endToEndTests
    let fixtures = tests + "/Fixtures/released"
    let place = try Workplace()
    let current = try await place.shell(
      "python3 '\(fixtures)/interface.py' \"$reprise\" '\(tests)/../../runbooks'")
    try #require(current.status == 0, "\(current.text)")
    for release in ["a3c996c", "f01997ac"] {
      let released = try String(contentsOfFile: "\(fixtures)/\(release).txt", encoding: .utf8)
        .split(separator: "\n")
      #expect(released.count > 1000)
      let missing = Set(released).subtracting(current.text.split(separator: "\n")).sorted()
      #expect(missing == [], "\(release)")
    }
  }
}
