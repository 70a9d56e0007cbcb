import Glibc
import Testing

@testable import Harness

@Suite("What a step did before it was edited")
struct EditedStepTests {
  private static let write =
    #"write "HERE/conf" { content "new" } apply `cp HERE/conf HERE/loaded`"#
  private static let run = "run `touch HERE/made` rollback `rm HERE/made`"

  /// The step fails with the action `first`, and again after an adoption has given it `second`.
  private func expect(_ first: String, _ second: String, _ script: String) async throws {
    let place = try Workplace()
    try place.write("second", second.replacing("HERE", with: place.directory) + "\n")
    try await place.expect(
      "step change {\n\(first) // the first action\ncheck `false`\n}",
      """
      printf old > conf; ends 1 run work
      sed -i -e '/first action/{r second' -e 'd}' runbooks/work.runbook; ends 1 resume --adopt --yes
      \(script)
      """)
  }

  @Test(arguments: [(write, run), (run, write)])
  func bothActionsAreUndone(_ first: String, _ second: String) async throws {
    try await expect(
      first, second,
      "[ -e made ]; has loaded new; ends 0 rollback work; grep 'is rolled back' said; [ ! -e made ]; has loaded old"
    )
  }

  @Test(arguments: [
    (write, "", "has undone nothing"),
    (#"run `true` no rollback "a test""#, write, "is partly rolled back"),
  ])
  func aChangeThatNothingUndoesIsNamed(_ first: String, _ second: String, _ verdict: String)
    async throws
  {
    try await expect(
      first, second,
      """
      if grep 'nothing was changed' said; then exit 1; fi
      ends 0 rollback work --yes; grep '\(verdict)' said; grep 'change.*no longer has the action' said
      ends 0 report work; grep 'change.*no longer has the action' said
      if grep 'as declared' said; then exit 1; fi
      """)
  }

  @Test func aPhaseLoadsTheFileOfAStepThatNoLongerWrites() async throws {
    try await Workplace().expect(
      """
      phase set {
        step conf { write "HERE/conf" { content "new" } }
        step other { write "HERE/other" { content "same" } }
        apply `cp HERE/conf HERE/loaded`
      }
      step verify { check `false` }
      """,
      """
      printf old > conf; printf same > other; ends 1 run work
      sed -i 's/step conf {.*/step conf { run `true` rollback `true` }/' runbooks/work.runbook
      ends 1 resume --adopt --rerun conf --yes; ends 0 rollback work; has loaded old
      """)
  }

  @Test func everyApplyLoadsTheFileOfAStepThatNoLongerWrites() async throws {
    try await Workplace().expect(
      """
      shell `copy() { cp HERE/conf "HERE/$1"; }`
      phase set {
        step conf { write "HERE/conf" { content "new" } apply file "own.sh" }
        step other { write "HERE/other" { content "same" } }
        apply `copy second`
      }
      step verify { check `false` }
      """,
      #"""
      printf '#!/bin/bash -e\nnames=(first); copy "${names[0]}" # it'"'"'s bash\n' > runbooks/own.sh
      printf old > conf; printf same > other; ends 1 run work; has first new; has second new
      sed -i 's/step conf {.*/step conf { run `true` rollback `true` }/' runbooks/work.runbook
      ends 1 resume --adopt --rerun conf --yes; ends 0 rollback work; has first old; has second old
      """#)
  }

  @Test(arguments: [
    ("s/step cert {.*/step cert { run `true` rollback `true` }/", "cert", "has loaded oldold"),
    (
      "/step cert/d; s/^phase tls/step cert { run `true` rollback `true` }\\n&/", "cert",
      "grep 'is partly rolled back' said; grep 'cert.*restored but not loaded' said"
    ),
    (
      "s/step \\(key\\|cert\\) {.*/step \\1 { run `true` rollback `true` }/; /apply/d",
      "key --rerun cert --accept apply",
      "grep 'is partly rolled back' said; grep 'cert.*restored but not loaded' said"
    ),
  ])
  func aPhaseLoadsAllItsFilesAtOnceOrNamesThem(_ edit: String, _ rerun: String, _ check: String)
    async throws
  {
    try await Workplace().expect(
      """
      phase tls {
        step key { write "HERE/key" { content "new" } }
        step cert { write "HERE/cert" { content "new" } }
        apply `cd HERE; cmp key cert; cat key cert > loaded`
      }
      step verify { check `false` }
      """,
      """
      printf old > key; printf old > cert; ends 1 run work
      sed -i '\(edit)' runbooks/work.runbook
      ends 1 resume --adopt --rerun \(rerun) --yes
      ends 0 rollback work --yes; has key old; has cert old; \(check)
      """)
  }

  @Test func aPhaseLoadsTheFileOfAPartWithItsOwnValues() async throws {
    let place = try Workplace()
    try place.write(
      "runbooks/parts/conf.runbook",
      """
      part conf(service) {
        step conf { write "\(place.directory)/conf" { content "$service" } }
      }
      """)
    try await place.expect(
      """
      input service = "proxy"
      phase set {
        use conf(service: "app")
        step other { write "HERE/other" { content "same" } }
        apply `cp HERE/conf "HERE/loaded-$service"`
      }
      step verify { check `false` }
      """,
      """
      printf old > conf; printf same > other; ends 1 run work
      sed -i 's/step conf {.*/step conf { run `echo "$service"` rollback `true` }/' runbooks/parts/conf.runbook
      ends 1 resume --adopt --rerun conf/conf --yes; ends 0 rollback work; has loaded-proxy old; [ ! -e loaded-app ]
      """)
  }

  @Test func anAttemptKeepsItsClockProbeWhenAnotherStepIsEdited() async throws {
    try await Workplace().expect(
      """
      step slow { run `kill -9 "$(cat HERE/pid)"; touch HERE/made` no rollback "it stays" }
      step conf { write "HERE/conf" { content "new" } }
      """,
      """
      sh -c 'echo $$ > pid; exec "$0" run work' "$reprise" || :
      sed -i 's/step conf {.*/step conf { run `true` rollback `true` }/' runbooks/work.runbook
      ends 0 resume --adopt --yes; [ -e made ]
      """)
  }

  /// It also pins the names in the stash, which later versions have to find.
  @Test func eachDirectoryOfACorrectedStashGetsItsOwnFilesBack() async throws {
    try await Workplace().expect(
      #"input name: string step clear { stash "HERE/$name/*" check `false` }"#,
      #"""
      mkdir a b; printf 1 > a/conf; printf 2 > b/conf
      ends 1 run work --input name=a; ends 1 resume --adopt --input name=b --yes
      second=1-$(printf '1\n%s\n' "$PWD/b" | cksum | tr ' ' -)
      (cd .reprise-stash/*; has 1.1/conf 1; has 1.from.for "$OLDPWD/a\n"; has "$second.1/conf" 2; has "$second.from" "$OLDPWD/b\n")
      ends 0 rollback work; has a/conf 1; has b/conf 2; [ ! -e .reprise-stash ]
      """#)
  }

  @Test func aScriptOfTheRollbackGetsEachAttemptsInput() async throws {
    try await Workplace().expect(
      """
      input version: string
      shell tools from directory "tools"
      step unpack { run `mkdir "HERE/rel/$version"` check `false` rollback `cd HERE; sh "$tools/undo"` }
      """,
      """
      mkdir rel runbooks/tools; echo 'rmdir "rel/$version"' > runbooks/tools/undo
      ends 1 run work --input version=v3; ends 1 resume --adopt --input version=v2 --yes
      ends 0 rollback work; rmdir rel
      """)
  }

  private static let asNobody = """
    input place: string
    step conf { write "$place/conf" { content "new" } apply `test "$(id -u)" = 0; cp "$place/conf" HERE/loaded` as "nobody" }
    """

  private static let failsAsNobody = """
    app=$(mktemp -d); trap 'rm -r "$app"' EXIT; chown nobody: "$app"
    ends 1 run work --input "place=$app"; sed -i s/nobody/root/ runbooks/work.runbook
    """

  @Test(.enabled(if: geteuid() == 0, "it needs root"))
  func aNewRunAsRootAppliesWhatTheFilesOwnerCouldNot() async throws {
    try await Workplace().expect(
      Self.asNobody,
      """
      \(Self.failsAsNobody)
      ends 0 run work --input "place=$app"; has loaded new
      rm loaded; ends 0 run work --input "place=$app"; [ ! -e loaded ]
      """)
  }

  @Test(.enabled(if: geteuid() == 0, "it needs root"))
  func aRerunAsRootDoesNotAskAboutALaterStepsEdit() async throws {
    try await Workplace().expect(
      """
      input place: string
      step conf { write "$place/conf" { content "new" } as "nobody" }
      step more { write "$place/conf" { line "more" } as "root" }
      step verify { check `test -e HERE/healthy` }
      """,
      """
      \(Self.failsAsNobody)
      touch healthy; ends 0 resume --adopt --rerun conf --yes; has "$app/conf" new
      """)
  }

  @Test(.enabled(if: geteuid() == 0, "it needs root"))
  func aRetryAsRootAsksAboutAnEditSince() async throws {
    try await Workplace().expect(
      Self.asNobody,
      """
      \(Self.failsAsNobody)
      printf mine > "$app/conf"; touch -d '1 minute' "$app/conf"
      ends 75 resume --adopt --yes; has "$app/conf" mine
      ends 0 resume --rerun conf; has loaded new
      """)
  }
}
