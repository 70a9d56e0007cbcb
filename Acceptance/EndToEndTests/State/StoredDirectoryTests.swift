import Testing

@testable import Harness

/// `Fixtures/stored/directory/make` describes the run.
@Suite struct StoredDirectoryTests {
  @Test func aStoredRunNeedsNoneOfItsFiles() async throws {
    let result = try await Workplace().shell(
      """
      start=/tmp/reprise-directory-run
      rm -rf $start && mkdir $start state
      trap 'rm -rf $start' EXIT
      cp '\(Repository.endToEndTests)/Fixtures/stored/directory/waiting.sqlite' state/reprise.sqlite
      "$reprise" resume work --approve ask --state state </dev/null >&2 &&
        "$reprise" rollback work --yes --state state </dev/null >&2 && cat $start/log
      """)
    #expect(result.status == 0 && result.text.hasSuffix("done\nundone\n"), "\(result.text)")
  }
}
