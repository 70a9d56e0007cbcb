import Testing

@testable import Harness

@Suite("A file that is changed more than once")
struct FileHistoryTests {
  @Test(arguments: [
    (#"line "on=1""#, #"line "port=81" matching "^port=""#, #"port=81\n"#),
    (#"content "closed\n""#, #"line "more""#, #"port=80\nmore\n"#),
    (#"line "on=1""#, #"content "final\n""#, #"final\n"#),
    (#"line "on=1""#, #"line "on=1""#, #"port=80\non=1\n"#),
    (#"content "same\n""#, #"content "same\n""#, #"same\n"#),
  ])
  func aTemporaryChangeLeavesThePermanentOne(
    _ temporary: String, _ permanent: String, _ result: String
  ) async throws {
    try await Workplace().expect(
      """
      step first { write "HERE/f" { \(temporary) mode "0600" } rollback at end }
      step second { write "HERE/f" { \(permanent) } }
      """,
      """
      echo port=80 > f; ends 0 run work; has f '\(result)'
      ends 0 rollback work --yes; has f 'port=80\\n'; [ "$(stat -c %a f)" = 644 ]; [ ! -e "$kept" ]
      """)
  }

  @Test(arguments: [
    #"run `echo more >> HERE/f` no rollback "a test""#, #"upload "../tree/" to "HERE/""#,
  ])
  func aTemporaryChangeAsksAboutAChangeThatItCannotKeep(_ later: String) async throws {
    try await Workplace().expect(
      #"step first { write "HERE/f" { content "closed\n" } rollback at end } step second { \#(later) }"#,
      """
      echo open > f; mkdir tree; echo more > tree/f
      ends 75 run work; grep 'f was changed' said; grep more f
      ends 0 resume --accept first; grep more f
      """)
  }

  @Test func aVersionBetweenATemporaryAndAFinalOneIsKept() async throws {
    try await Workplace().expect(
      """
      step first { write "HERE/f" { content "temporary" } rollback at end }
      step more { run `echo more >> HERE/f` no rollback "a test" }
      step last { write "HERE/f" { content "final" } }
      """,
      #"echo old > f; ends 0 run work; has f final; ends 0 rollback work --yes; has f 'old\n'; grep -r more "$kept""#
    )
  }

  @Test func aTemporaryVersionThatWasStashedNeedsADecision() async throws {
    try await Workplace().expect(
      """
      step first { write "HERE/f" { content "temporary" } rollback at end }
      step away { stash "HERE/f" }
      step last { write "HERE/f" { content "final" } }
      """,
      "echo old > f; ends 75 run work; grep 'removed or moved' said; has f final")
  }

  @Test func anUndoThatIsKilledBeforeItsRenameIsRepeated() async throws {
    try await Workplace().expect(
      #"step a { write "HERE/f" { line "a" } rollback at end } step b { write "HERE/f" { line "b" } apply `touch HERE/armed` }"#,
      #"""
      mkdir bin; echo old > f
      printf '#!/bin/sh\nif [ "$4" = .. ] && rm %s/armed; then kill -9 0; fi; exec /bin/mv "$@"\n' "$PWD" > bin/mv
      chmod +x bin/mv; PATH=$PWD/bin:$PATH
      ends 1 run work; has f 'old\na\nb\n'; ends 0 resume; has f 'old\nb\n'
      """#)
  }

  @Test(.enabled(if: Site.canIsolateSudo, "needs root and a mount namespace"))
  func hostsThatShareAHomeHaveTheirOwnHistories() async throws {
    let scripts = Repository.root + "/Sources/Resources/Actions"
    try await Workplace().expect(
      "step unused { check `true` }",
      #"""
      for part in files acl inode history write plain edit compare undo; do cat \#(scripts)/$part.sh; done > library
      export reprise_run=r reprise_mark=m reprise_mode= reprise_owner= reprise_closed= reprise_path=$PWD/etc/f
      on() { host=$1 reprise_key=t$1 unshare --mount sh -euc "mount --bind $1 etc; . ./library; content() { echo new; }; $2"; }
      mkdir etc a b; echo a > a/f; echo b > b/f
      for call in reprise_write reprise_undo_write; do on a $call; on b $call; done
      has a/f 'a\n'; has b/f 'b\n'
      """#)
  }

  @Test func aChangeByTheStepsOwnApplyNeedsNoDecision() async throws {
    try await Workplace().expect(
      #"step put { write "HERE/f" { content "new" } apply `echo >> HERE/f; ! mkdir HERE/tried` retry 2 every 1ms }"#,
      "ends 0 run work")
  }

  @Test func aStepThatChangedNothingAppliesNothingOnRollback() async throws {
    try await Workplace().expect(
      #"step a { write "HERE/f" { line "a" } } step b { write "HERE/f" { line "b" } apply `touch HERE/applied` }"#,
      #"echo b > f; ends 0 run work; ends 0 rollback work --yes; has f 'b\n'; [ ! -e applied ]"#)
  }

  @Test func aFileThatATemporaryStepCreatedIsNotRemovedWithOtherLines() async throws {
    try await Workplace().expect(
      #"step a { write "HERE/f" { content "a\n" } rollback at end } step b { write "HERE/f" { line "b" } }"#,
      #"ends 75 run work; grep 'lines that other steps have set' said; has f 'a\nb\n'"#)
  }

  @Test(arguments: [#"line "$x=1""#, #"line "k=$x" matching "^k=""#, #"content "$x\n""#])
  func itemsThatEndOutOfOrderAreUndoneCompletely(_ change: String) async throws {
    try await Workplace().expect(
      """
      for x in ["a", "b"] {
        on failure continue
        step set { write "HERE/f" { \(change) } check `test ! -e "HERE/bad.$x"` }
      }
      """,
      #"""
      echo k=0 > f; touch bad.a; ends 1 run work; rm bad.a; ends 0 resume
      ends 0 rollback work --yes; has f 'k=0\n'; [ ! -e "$kept" ]
      """#)
  }

  @Test func anEditBetweenTwoAttemptsSurvivesTheRollback() async throws {
    try await Workplace().expect(
      #"step set { write "HERE/f" { line "a=1" } check `test -e HERE/ok` }"#,
      #"""
      echo base > f; ends 1 run work; printf 'base\nmine\n' > f; touch ok
      ends 0 resume --rerun set; has f 'base\nmine\na=1\n'
      ends 0 rollback work --yes; has f 'base\nmine\n'
      """#)
  }

  @Test(
    arguments: [
      #"write "HERE/live/f" { content "new\n" }"#, #"upload "../new/f" to "HERE/live/f""#,
      #"upload "../new/" to "HERE/live/""#,
    ],
    ["--rerun", "--accept"])
  func aRetryAsksBeforeItReplacesAnEdit(_ action: String, _ decision: String) async throws {
    try await Workplace().expect(
      "step put { \(action) check `test -e HERE/ok` }",
      #"""
      mkdir new live; echo new > new/f; echo old > live/f
      ends 1 run work; echo mine > live/f; touch ok
      ends 75 resume --rerun put; grep 'live/f was changed' said; ends 75 resume; has live/f 'mine\n'
      ends 0 resume \#(decision) put; has live/f '\#(decision == "--rerun" ? "new" : "mine")\n'
      "$reprise" rollback work --yes < /dev/null || ends 0 resume --rerun put
      has live/f 'old\n'; grep -r mine "$kept"
      """#)
  }

  @Test func anEditBetweenTwoStepsIsFoundWhenTheLaterOneIsUndone() async throws {
    try await Workplace().expect(
      """
      step one { write "HERE/f" { content "one" } }
      step go { confirm "Go on?" }
      step two { write "HERE/f" { content "two" } }
      """,
      #"""
      echo old > f; ends 75 run work; echo mine > f; ends 0 resume --approve go
      ends 75 rollback work --yes; grep 'one: .*f was changed' said; has f 'mine\n'
      ends 0 resume --rerun one; has f 'old\n'; grep -r mine "$kept"
      """#)
  }

  @Test func anEditDuringValidationIsNotLost() async throws {
    try await Workplace().expect(
      #"step set { write "HERE/f" { line "a" validate `test -s "$1"; grep -q mine HERE/f || echo mine >> HERE/f` } }"#,
      #"echo base > f; ends 1 run work; grep 'someone changed' said; ends 0 resume; has f 'base\nmine\na\n'"#
    )
  }

  @Test(arguments: [#"for x in ["a", "b"]"#, #"for y in ["1"] { for x in ["a", "b"]"#])
  func eachItemUploadsItsOwnVersion(_ loop: String) async throws {
    try await Workplace().expect(
      loop
        + #" { step build { run `echo "$x" > built` no rollback "a test" } step put { upload "built" to "HERE/$x.$n" } }"#
        .replacing("$n", with: loop.contains("y in") ? "$y" : "1")
        + (loop.contains("y in") ? " }" : ""),
      #"ends 0 run work; has a.1 'a\n'; has b.1 'b\n'"#)
  }

  @Test func aRejectedUploadCanBeCorrected() async throws {
    try await Workplace().expect(
      #"step put { upload "../new" to "HERE/f" { validate `grep good "$1"` } }"#,
      #"echo bad > new; ends 1 run work; echo good > new; ends 0 resume; has f 'good\n'"#)
  }

  /// `Fixtures/stored/files/make` describes these runs.
  @Test(
    .enabled(if: Site.canIsolateSudo, "their files belong to root"), .serialized,
    arguments: ["f01997ac", "history", "void"], [false, true])
  func storedBackupsRollBack(_ version: String, resumes: Bool) async throws {
    try await Workplace().expect(
      "step unused { check `true` }",
      """
      top=/tmp/reprise-files-run; rm -rf $top; trap 'rm -rf $top' EXIT
      tar -C /tmp -xzf '\(Repository.endToEndTests)/Fixtures/stored/files/\(version).tar.gz'
      cd $top; export XDG_STATE_HOME=$top/home
      \(resumes ? "touch ok; ends 0 resume work --state state" : "")
      ends 0 rollback work --yes --state state; diff -r before live
      """)
  }
}
