import Foundation
import Testing

@testable import Harness

/// The documented interface of the last release, without the breaks that the changelog names.
@Suite("The released interface")
struct ReleasedInterfaceTests {
  @Test(.timeLimit(.minutes(5))) func isStillThere() async throws {
    let tests = Repository.endToEndTests
    let fixtures = tests + "/Fixtures/released"
    let place = try Workplace()
    let current = try await place.shell(
      "/usr/bin/python3 '\(fixtures)/interface.py' \"$reprise\" '\(tests)/../../runbooks'")
    try #require(current.status == 0, "\(current.text)")
    let released = try String(contentsOfFile: fixtures + "/interface.txt", encoding: .utf8)
      .split(separator: "\n")
    #expect(released.count > 1000)
    #expect(Set(released).subtracting(current.text.split(separator: "\n")).sorted() == [])
  }

  private static let release: String = "bb1162c0"

  /// Users have copied these.
  @Test(
    .enabled(
      if: system("git -C '\(Repository.root)' cat-file -e \(release) 2>/dev/null") == 0,
      "needs the git history"))
  func copiesOfTheReleasedRunbooksStillCompileAndPassTheirRehearsals() async throws {
    let result = try await Workplace().shell(
      """
      set -e
      git -C '\(Repository.root)' archive \(Self.release) runbooks | tar -x
      "$reprise" check correct patroni/repair patroni/upgrade
      "$reprise" test precheck
      "$reprise" test patroni/diagnose
      """)
    #expect(result.status == 0, "\(result.text)")
  }
}
