import Foundation
import Testing

@testable import Harness

/// `new --from` on histories, some written by the real shells.
@Suite struct ShellHistoryTests {
  @Test(arguments: [
    ("bash --norc", "history > saved"), ("bash --norc", "history -w saved"),
    ("zsh -f", "fc -ln 1 > saved"), ("zsh -f", "fc -liD 1 > saved"),
    ("zsh -f -o extended_history", "fc -W saved"),
  ])
  func theDraftDoesWhatTheShellDid(_ shell: String, _ save: String) async throws {
    let place = try Workplace()
    try place.write(
      "typed",
      """
      cd '\(place.directory)'
      cat > note <<END
      10  日本
      END
      test -e note ||
        echo wrong > note
      \(save)

      """)
    let result = try await place.shell(
      """
      HOME=$PWD SAVEHIST=50 HISTTIMEFORMAT='%F %T ' setsid -w \(shell) -i < typed > /dev/null 2>&1
      mv note expected && "$reprise" new r --from saved && cat runbooks/r.runbook &&
        "$reprise" run r && cmp note expected
      """)
    #expect(result.status == 0, "\(result.text)")
  }

  @Test func theBodyOfAnOpenHereDocumentIsNotRun() async throws {
    let place = try Workplace()
    try place.write("typed", "cat > clean.sh <<END\nrm old\n")
    let made = try await place.reprise("new", "r", "--from", "typed")
    #expect(made.status == 64 && made.errorText.contains("line 1 does not end"))
  }

  @Test func findsSiteGroupsHoweverTheyAreLaidOut() async throws {
    let place = try Workplace()
    try place.write("runbooks/hosts.txt", "a\n")
    try place.write("runbooks/site.runbook", "inventory \"hosts.txt\" hosts\n\tdb is \"a\"\n")
    let made = try await place.reprise("new", "r", "--on", "db")
    #expect(made.status == 0, "\(made.errorText)")
  }
}
