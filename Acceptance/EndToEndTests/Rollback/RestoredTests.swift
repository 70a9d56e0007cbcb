import Glibc
import Testing

@testable import Harness

@Suite("“Rolled back” means that the files are as before")
struct RestoredTests {
  @Test func aCorrectedInputDoesNotRedirectTheRollback() async throws {
    try await Workplace().expect(
      """
      input version: string
      step unpack { run `mkdir "HERE/rel/$version"` rollback `rm -r "HERE/rel/$version"` }
      step verify { check `false` }
      """,
      """
      mkdir -p rel/v2; ends 1 run work --input version=v3
      ends 1 resume --adopt --input version=v2 --accept unpack --yes; grep 'keeps.*unpack.*version' said
      ends 0 rollback work; grep 'is rolled back' said; [ "$(ls rel)" = v2 ]
      """)
  }

  @Test func whatEachAttemptHasMadeIsRemoved() async throws {
    try await Workplace().expect(
      """
      step start { run `mktemp HERE/made/XXXXXX` output id check `test -e HERE/healthy` rollback `rm "$id"` }
      """,
      """
      mkdir made; ends 1 run work; ends 1 resume --rerun start; touch healthy; ends 0 resume --rerun start
      [ "$(ls made | wc -l)" = 3 ]
      ends 0 rollback work; grep 'is rolled back' said; rmdir made
      """)
  }

  @Test func aStashIsRestoredAfterItsPatternWasCorrected() async throws {
    try await Workplace().expect(
      #"step clear { stash "HERE/one" } step verify { check `false` }"#,
      #"""
      echo 1 > one; echo 2 > two; ends 1 run work; sed -i 's,/one",/two",' runbooks/work.runbook
      ends 1 resume --adopt --rerun clear --yes; [ ! -e one ] && [ ! -e two ]
      ends 0 rollback work; has one '1\n'; has two '2\n'
      """#)
  }

  @Test func everyStashOfACorrectedStepIsListedAndPurged() async throws {
    try await Workplace().expect(
      #"step clear { stash "HERE/one/data/*" } step verify { check `test -e HERE/healthy` }"#,
      """
      mkdir -p one/data two/data; touch one/data/a two/data/b; ends 1 run work
      sed -i s,/one/,/two/, runbooks/work.runbook; touch healthy; ends 0 resume --adopt --rerun clear --yes
      ends 0 stash; grep one/.reprise-stash said; grep two/.reprise-stash said
      ends 0 stash work --purge --yes; [ -z "$(find one two -name a -o -name b)" ]
      """)
  }

  @Test func attemptsWhoseSecretOutputIsGoneAreNamed() async throws {
    try await Workplace().expect(
      """
      secret token from env "TOKEN"
      step start {
        run `: "$token"; mktemp HERE/made/XXXXXX > HERE/last`
        output id from `cat HERE/last` check `test -e HERE/healthy` rollback `rm "$id"`
      }
      """,
      """
      export TOKEN=a-long-token; mkdir made; ends 1 run work; touch healthy; ends 0 resume --rerun start
      ends 0 rollback work; grep 'is partly rolled back' said; grep 'attempt 1' said; [ "$(ls made | wc -l)" = 1 ]
      """)
  }

  @Test(arguments: [false, true])
  func eachServiceLoadsItsRestoredFile(inPhase: Bool) async throws {
    let write = #"write "HERE/$service.conf" { content "new" }"#
    let apply = #"apply `cp "HERE/$service.conf" "HERE/$service.loaded"`"#
    let body =
      inPhase ? "phase set { step conf { \(write) } \(apply) }" : "step conf { \(write) \(apply) }"
    try await Workplace().expect(
      "input service: string \(body) step verify { check `false` }",
      """
      printf old | tee a.conf > b.conf; ends 1 run work --input service=a
      ends 1 resume --adopt --input service=b --rerun conf \(inPhase ? "--rerun apply" : "") --yes
      ends 0 rollback work; has a.loaded old; has b.loaded old
      """)
  }

  @Test func aFileThatTheOperatorLeavesAsItIsMakesTheRollbackPartial() async throws {
    try await Workplace().expect(
      #"step tune { write "HERE/conf" { content "new" } }"#,
      """
      echo old > conf; ends 0 run work; echo mine >> conf; ends 75 rollback work --yes
      ends 0 resume --accept tune; grep 'is partly rolled back' said; grep 'tune .*were not restored' said; grep new conf
      """)
  }

  @Test func aMaskedTextDoesNotReachTheRollback() async throws {
    try await Workplace().expect(
      """
      secret token from env "TOKEN"
      step login { check `test -n "$token"` }
      step make {
        require `test ! -e HERE/made` run `touch HERE/made; cat HERE/path` output path
        check `false` retry 2 every 10ms rollback `echo "$path" > HERE/removed`
      }
      """,
      """
      export TOKEN=a-long-token; echo "/srv/$TOKEN/data" > path; ends 1 run work
      ends 75 rollback work --yes; [ ! -e removed ]
      """)
  }

  @Test func aStepThatIsSkippedAfterItsActionFailedIsNamed() async throws {
    try await Workplace().expect(
      #"input wanted = true step tune when wanted { write "HERE/conf" { content "new" } apply `false` }"#,
      """
      ends 1 run work; ends 0 resume --adopt --input wanted=false --yes; grep -A1 'left half done' said | grep tune
      ends 0 report work; grep 'left half done.*tune' said
      ends 0 rollback work --yes --dry-run; grep tune said
      """)
  }

  @Test func aStepThatIsRemovedAfterItsActionFailedIsNamed() async throws {
    try await Workplace().expect(
      #"step look { check `true` } step tune { write "HERE/conf" { content "new" } apply `false` }"#,
      """
      ends 1 run work; echo 'runbook work { step look { check `true` } }' > runbooks/work.runbook
      ends 0 resume --adopt --accept tune --yes; grep -A1 'left half done' said | grep tune
      """)
  }

  @Test func aFileThatWasAlreadyRightDoesNotMakeTheRollbackPartial() async throws {
    try await Workplace().expect(
      #"step tune { write "HERE/conf" { content "new" } no rollback "it stays" }"#,
      "printf new > conf; ends 0 run work; ends 0 rollback work --yes; grep 'is rolled back' said")
  }

  @Test func aNewAnswerThatRetractsAPhaseIsExplained() async throws {
    try await Workplace().expect(
      """
      step question { ask go: bool "Go?" }
      phase work when go { step a { run `true` rollback `true` } step b { run `false` rollback anytime `true` } }
      """,
      """
      ends 1 run work --answer go=true; sed -i 's/Go?/Go on?/' runbooks/work.runbook
      ends 1 resume --adopt --rerun question --answer go=false --yes; grep 'no longer holds' said
      tail -n 1 said | grep -e --rewind; ends 0 resume --rewind --yes
      """)
  }

  @Test func aRollbackCanSayWhatRemains() async throws {
    try await Workplace().expect(
      """
      step first { run `touch HERE/first` rollback `rm HERE/first` }
      step grant { run `true` rollback `echo "the role app keeps its login" >&2; exit "$reprise_partly"` }
      """,
      """
      ends 0 run work; ends 0 rollback work; [ ! -e first ]
      grep 'is partly rolled back' said; grep 'grant  the role app keeps its login' said
      ends 0 runs --json; grep '"isPartlyRolledBack":true' said
      ends 0 report work; grep 'the role app keeps its login' said; grep 'undone only in part' said
      """)
  }

  @Test(arguments: ["", "step tidy { run `true` rollback `true` }"])
  func whatANoRollbackStepWroteIsNotDisplacedUnasked(_ later: String) async throws {
    try await Workplace().expect(
      """
      step tune { write "HERE/conf" { content "workers 8\\n" } }
      step rotate { run `echo "password new" >> HERE/conf` no rollback "the old password is revoked" }
      \(later)
      """,
      """
      echo old > conf; ends 0 run work; ends 75 rollback work --yes; grep 'password new' conf
      ends 0 resume --accept tune; grep 'is partly rolled back' said; grep 'password new' conf
      """)
  }

  @Test(.enabled(if: geteuid() == 0, "it needs root"), arguments: [false, true])
  func aFileThatAnotherUserWroteIsAppliedAndRestored(inPhase: Bool) async throws {
    let write = #"write "/tmp/$place/conf" { content "new" } as "nobody""#
    let apply = #"apply `test "$(id -u)" = 0 && cp "/tmp/$place/conf" "/tmp/$place/loaded"`"#
    let body =
      inPhase ? "phase set { step conf { \(write) } \(apply) }" : "step conf { \(write) \(apply) }"
    try await Workplace().expect(
      "input place: string \(body)",
      """
      app=$(mktemp -d); trap 'rm -r "$app"' EXIT; printf old > "$app/conf"; chown -R nobody: "$app"
      ends 1 run work --input "place=${app##*/}"; sed -i s/nobody/root/ runbooks/work.runbook
      ends 0 resume --adopt --yes \(inPhase ? "--accept conf" : ""); has "$app/loaded" new
      ends 0 rollback work; has "$app/conf" old; has "$app/loaded" old
      """)
  }

  @Test(.enabled(if: geteuid() == 0, "it needs root"))
  func aUserWithoutAHomeAppliesAFileFromAPrivateDirectory() async throws {
    try await Workplace().expect(
      """
      input place: string
      step conf { write "/tmp/$place/conf" { content "new" } apply `cp "/tmp/$place/conf" "/tmp/$place/loaded"` as "nobody" }
      """,
      """
      app=$(mktemp -d); trap 'rm -r "$app"' EXIT; chown nobody: "$app"; chmod 700 .
      ends 0 run work --input "place=${app##*/}"; has "$app/loaded" new
      """)
  }

  /// The user changes after the file was written for good, or after it was restored.
  @Test(.enabled(if: geteuid() == 0, "it needs root"), arguments: [false, true])
  func aPhaseAppliesAsItsNewUser(isUndone: Bool) async throws {
    try await Workplace().expect(
      """
      input place: string
      phase set {
        step conf { write "/tmp/$place/conf" { content "new" } \(isUndone ? "" : #"no rollback "it stays""#) as "nobody" }
        apply `test "$(id -u)" = 0 && cp "/tmp/$place/conf" "/tmp/$place/loaded"`
      }
      """,
      """
      app=$(mktemp -d); trap 'rm -r "$app"' EXIT; printf old > "$app/conf"; chown -R nobody: "$app"
      ends 1 run work --input "place=${app##*/}"; \(isUndone ? "ends 1 rollback work --yes" : ":")
      sed -i s/nobody/root/ runbooks/work.runbook
      ends 0 resume --adopt --yes \(isUndone ? "" : "--accept conf"); has "$app/loaded" \(isUndone ? "old" : "new")
      """)
  }

  @Test(.enabled(if: geteuid() == 0, "it needs root"))
  func gcFindsTheBackupsOfAUserThatAnAdoptionAdded() async throws {
    try await Workplace().expect(
      #"input place: string step conf { require `test "$(id -u)" != 0` write "/tmp/$place/conf" { content "new" } }"#,
      """
      app=$(mktemp -d); trap 'rm -r "$app"' EXIT; printf old > "$app/conf"; chown -R nobody: "$app"
      ends 1 run work --input "place=${app##*/}"; sed -i 's/require/as "nobody" require/' runbooks/work.runbook
      ends 0 resume --adopt --yes; ends 0 gc --older-than 0 --json; grep was/conf said
      """)
  }

  @Test(.enabled(if: geteuid() == 0, "the stored run is root's"))
  func aRunOfTheLastReleaseIsResumedAndRolledBack() async throws {
    try await Workplace().expect(
      "step unused { check `true` }",
      """
      start=/tmp/reprise-retried-run
      rm -rf $start; mkdir $start; trap 'rm -rf $start' EXIT; cd $start
      tar -xzf '\(Repository.endToEndTests)/Fixtures/stored/retried/f26babda.tar.gz'
      export XDG_STATE_HOME=$start/supervisor; touch healthy
      ends 0 resume work --rerun start --state state; [ "$(ls app | grep -c pid)" = 3 ]
      # That release has read no output before a retry.
      ends 0 rollback work --yes --state state; grep 'is partly rolled back' said; grep 'attempt 1' said
      [ "$(ls app | grep -c pid)" = 1 ]; [ ! -e app/v1 ]
      has app/conf old; has app/loaded old; has app/cache/entry old
      """)
  }

  @Test func aStoredRunShowsWhatRemainsAndGoesOnWithItsRollback() async throws {
    try await Workplace().expect(
      "step unused { check `true` }",
      """
      start=/tmp/reprise-changes-run
      rm -rf $start; mkdir -p $start/rel/v1 stored; trap 'rm -rf $start' EXIT
      cp '\(Repository.endToEndTests)/Fixtures/stored/changes/halfway.sqlite' stored/reprise.sqlite
      # The supervisor's directory on this machine, as the run left it.
      told() { "$reprise" history work --events --json --state stored | grep -oP '"'$1'":"\\K[^"]+' | tail -n 1; }
      local=$XDG_STATE_HOME/reprise/$(told run)/local
      mkdir -p "$local"; echo "$(told directoryID)." > "$local/id"
      ends 0 rollback work --yes --state stored
      grep 'the role stays' said; rmdir $start/rel
      """)
  }
}
