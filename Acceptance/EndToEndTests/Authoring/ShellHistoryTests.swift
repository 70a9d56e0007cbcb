import Foundation
import Testing

@testable import Harness

/// `new --from` on histories, some written by the real shells.
@Suite struct ShellHistoryTests {
  private func draft(_ history: String) async throws -> String {
    let place = try Workplace()
    try place.write("typed", history)
    let made = try await place.reprise("new", "r", "--from", "typed")
    #expect(made.status == 0, "\(made.errorText)")
    return try await place.shell("sed 's/^ *//' runbooks/r.runbook").text
  }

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

  @Test(arguments: [
    "\u{FEFF}cd /srv/app\r\nrm old", "cd\u{A0}/srv/app\nrm old", "cd /srv # data\ncd app\nrm old",
    "$ cd /srv/app\n$ rm old\nremoved 'old'",
    "ada@db:/srv/app$ cd nowhere\nada@db:/srv/app$ rm old",
    "- cmd: cd /srv/app\n  when: 1\n  paths:\n    - /srv/app\n- cmd: rm old\n  when: 2",
  ])
  func followsTheDirectory(_ history: String) async throws {
    let text = try await draft(history)
    #expect(
      text.contains("```\ncd /srv/app\nrm old\n```") && text.ranges(of: "step ").count == 1,
      "\(text)")
  }

  @Test(arguments: [
    ("#1700000000\nrm old", "input start_directory"),
    ("#1700000000\ncd /srv\nexit\nrm old", "By hand: rm old"), ("z app\nrm old", "By hand: rm old"),
    ("    1  rm old\n    2  cd /srv", "By hand: rm old"), ("- cmd: set -x A b", "fish syntax"),
    (#"cat > a <<E\nprintf 'a\n'\nE"#, "ambiguous"),
    ("psql <<'E'\nALTER USER a PASSWORD 'hidden99';\nE", "contains a password"),
  ])
  func guessesNothing(_ history: String, _ expected: String) async throws {
    let text = try await draft(history)
    #expect(text.contains(expected) && !text.contains("hidden99"), "\(text)")
  }

  @Test func theBodyOfAnOpenHereDocumentIsNotRun() async throws {
    let place = try Workplace()
    try place.write("typed", "cat > clean.sh <<END\nrm old\n")
    let made = try await place.reprise("new", "r", "--from", "typed")
    #expect(made.status == 64 && made.errorText.contains("line 1 does not end"))
  }

  @Test func keepsPasswordsOut() async throws {
    let text = try await draft(
      """
      psql -c "ALTER USER app PASSWORD 'hidden hidden1'"
      mysql -e "CREATE USER a IDENTIFIED BY 'hidden2'"
      export SECRET_KEY=hidden3 ENCRYPTION_KEY='hidden4'
      redis-cli -h db -a hidden5 config set requirepass hidden6
      echo 'ada:hidden7' | sudo chpasswd
      ldapsearch -x -w hidden8
      htpasswd -bc users ada hidden9
      mkdir -p visible
      """)
    #expect(!text.contains("hidden") && !text.contains("By hand"), "\(text)")
    #expect(text.contains("PASSWORD '${typed_password}'") && text.contains("mkdir -p visible"))
  }

  @Test func keepsPasswordsInFishVariablesOut() async throws {
    let text = try await draft(
      """
      - cmd: set -gx PGPASSWORD hidden1
      - cmd: set --export api_token 'hidden2 hidden3'
      - cmd: set -x PGUSER visible
      """)
    #expect(!text.contains("hidden") && text.contains("visible"), "\(text)")
  }

  @Test func findsSiteGroupsHoweverTheyAreLaidOut() async throws {
    let place = try Workplace()
    try place.write("runbooks/hosts.txt", "a\n")
    try place.write("runbooks/site.runbook", "inventory \"hosts.txt\" hosts\n\tdb is \"a\"\n")
    let made = try await place.reprise("new", "r", "--on", "db")
    #expect(made.status == 0, "\(made.errorText)")
  }
}
