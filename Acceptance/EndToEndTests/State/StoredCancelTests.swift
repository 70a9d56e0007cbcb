import Testing

@testable import Harness

/// `Fixtures/stored/cancelled/make` describes the run.
@Suite struct StoredCancelTests {
  @Test func itsActionIsStillInDoubt() async throws {
    let result = try await Workplace().shell(
      """
      start=/tmp/reprise-cancelled-run
      rm -rf $start && mkdir $start state
      trap 'rm -rf $start' EXIT
      cp '\(Repository.endToEndTests)/Fixtures/stored/cancelled/in-doubt.sqlite' state/reprise.sqlite
      # The supervisor's directory on this machine, as the run left it.
      said() { "$reprise" history work --events --json --state state | grep -oP '"'$1'":"\\K[^"]+' | tail -n 1; }
      local=$XDG_STATE_HOME/reprise/$(said run)/local
      mkdir -p "$local" && echo "$(said directoryID)." > "$local/id"
      "$reprise" resume work --state state
      test $? = 75 && "$reprise" resume work --accept backup --state state &&
        "$reprise" rollback work --yes --state state && cat $start/log
      """)
    #expect(result.text.contains("it was cancelled, but exited with 0"), "\(result.text)")
    #expect(result.status == 0 && result.text.hasSuffix("done\nundone\n"), "\(result.text)")
  }
}
