import Foundation
import Testing

@testable import Harness

/// Commands, flags, exit codes, JSON fields, routes, and the shipped runbooks' inputs and step paths may be
/// added to, but never removed or redefined.
@Suite("The released interface")
struct ReleasedInterfaceTests {
  @Test(.timeLimit(.minutes(5))) func isStillThere() async throws {
    let tests = Repository.endToEndTests
    let fixtures = tests + "/Fixtures/released"
    let place = try Workplace()
    let current = try await place.shell(
      "/usr/bin/python3 '\(fixtures)/interface.py' \"$reprise\" '\(tests)/../../runbooks'")
    try #require(current.status == 0, "\(current.text)")
    for release in ["a3c996c", "f01997ac", "f26babda", "febda717"] {
      let released = try String(contentsOfFile: "\(fixtures)/\(release).txt", encoding: .utf8)
        .split(separator: "\n")
      #expect(released.count > 1000)
      let missing = Set(released).subtracting(current.text.split(separator: "\n")).sorted()
      #expect(missing == [], "\(release)")
    }
  }

  /// Users have copied these, with their Python in shell variables.
  @Test(
    .enabled(
      if: system("git -C '\(Repository.root)' cat-file -e f01997ac 2>/dev/null") == 0,
      "needs the git history"), arguments: ["f01997ac", "f26babda", "febda717"])
  func copiesOfTheReleasedRunbooksStillCompileAndPassTheirRehearsals(_ release: String) async throws
  {
    let result = try await Workplace().shell(
      """
      set -e
      git -C '\(Repository.root)' archive \(release) runbooks | tar -x
      "$reprise" check correct patroni/repair patroni/upgrade
      "$reprise" test precheck
      "$reprise" test patroni/diagnose
      """)
    #expect(result.status == 0, "\(result.text)")
  }
}
