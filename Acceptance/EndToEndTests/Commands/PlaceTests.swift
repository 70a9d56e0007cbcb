import Foundation
import Glibc
import Testing

@testable import Harness

/// Where runbooks and runs are found without an option, and whose they may be.
@Suite("Where runs are kept")
struct PlaceTests {
  @Test func aRunIsFoundFromEveryDirectoryBelow() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "work", "step look { run `test -e '\(place.directory)/go'` no rollback \"a test\" }")
    #expect(try await place.reprise("run", "work").status == 1)
    let below = try await place.shell(
      "mkdir -p a/b && touch go && cd a/b && $reprise list && $reprise resume && $reprise runs")
    #expect(below.status == 0, "\(below.text)")
    #expect(below.text.contains("work") && !below.text.contains("no runs"), "\(below.text)")
    #expect(try await place.shell("ls -A a/b").text == "")
  }

  /// Two checkouts with one state: the other one's runbook of that name may do something else.
  @Test func aRunIsBegunAnewFromItsOwnDirectory() async throws {
    let place = try Workplace()
    try place.writeRunbook("work", "step a { run `true` rollback `true` }")
    let shown = try await place.shell(
      """
      export REPRISE_STATE=$PWD/state; mkdir other && cp -R runbooks other
      $reprise run work && $reprise rollback work && cd other && $reprise show work
      """)
    #expect(shown.status == 0 && shown.text.contains("reprise run work\n"), "\(shown.text)")
    let command = "reprise run \(place.directory)/runbooks/work.runbook\n"
    #expect(shown.text.hasSuffix(command), "\(shown.text)")
  }

  @Test func withoutRunbooksTheUserKeepsTheRuns() async throws {
    let place = try Workplace()
    try place.write("one.runbook", "runbook one { step a { run `true` no rollback \"a test\" } }")
    let ran = try await place.shell(
      "mkdir -p a b && cd a && $reprise run ../one.runbook && cd ../b && $reprise runs")
    #expect(ran.status == 0 && ran.text.contains("one  "), "\(ran.text)")
    #expect(try await place.shell("ls -A a b").text == "a:\n\nb:\n")
    let hidden = try await place.shell(
      "mkdir -p c/runbooks && cp one.runbook c/runbooks && cd c && $reprise resume 2>&1")
    #expect(hidden.text.contains("supervisor/reprise-runs"), "\(hidden.text)")
    // The supervisor has a directory of its own beside it.
    let kept = try await place.shell(
      "stat -c '%a %n' supervisor/reprise-runs supervisor/reprise-runs/*.sqlite")
    #expect(
      kept.text == """
        700 supervisor/reprise-runs
        600 supervisor/reprise-runs/reprise.sqlite

        """)
  }

  /// As in a service of systemd.
  @Test func withoutHOMEItsUserStillHasOne() async throws {
    let place = try Workplace()
    try place.writeRunbook("work", "step look { run `test -d \"$HOME\"` no rollback \"a test\" }")
    let ran = try await place.shell("env -u HOME $reprise run work")
    #expect(ran.status == 0, "\(ran.text)")
  }

  /// Earlier versions kept them in `state/` of whatever directory they were called in.
  @Test func aStateThatIsThereIsUsedWithoutRunbooks() async throws {
    let place = try Workplace()
    try place.write("one.runbook", "runbook one { step a { run `true` no rollback \"a test\" } }")
    try await place.reprise("run", "one.runbook", "--state", "state")
    let runs = try await place.reprise("runs")
    #expect(runs.text.contains("one  "), "\(runs.text) \(runs.errorText)")
  }

  @Test func aJournalThatGitTracksIsRefused() async throws {
    let place = try Workplace()
    try place.writeRunbook("work", "step a { run `true` no rollback \"a test\" }")
    let made = try await place.shell(
      """
      git init -q . && $reprise run work && chmod 755 state && touch state/reprise.sqlite-wal && git add -f state &&
        git -c user.name=a -c user.email=a@b commit -qm state && cd runbooks && git ls-files
      """)
    #expect(made.status == 0, "\(made.text)")
    for words in [["run", "work"], ["resume"], ["runs"], ["rollback", "work"], ["doctor"]] {
      let refused = try await place.start(words).wait()
      #expect(refused.status == 73, "\(words) \(refused.text) \(refused.errorText)")
      let text = refused.text + refused.errorText
      #expect(text.contains("is part of a git repository"), "\(text)")
      #expect(text.contains("git rm --cached 'state/reprise.sqlite*'"), "\(text)")
    }
    let mended = try await place.shell(
      "git rm -q --cached 'state/reprise.sqlite*' && $reprise runs")
    #expect(mended.status == 0, "\(mended.text)")
  }

  @Test(.enabled(if: getuid() == 0, "needs root: files of another user"))
  func whatAnotherUserOwnsIsRefusedOrPassedOver() async throws {
    let place = try Workplace()
    try place.writeRunbook("work", "step a { run `true` no rollback \"a test\" }")
    #expect(try await place.reprise("run", "work").status == 0)
    for path in ["state", "state/reprise.sqlite"] {
      let refused = try await place.shell(
        "chown nobody \(path); $reprise resume; s=$?; chown root \(path); exit $s")
      #expect(refused.status == 73, "\(refused.text)")
      #expect(refused.text.contains("belongs to nobody"), "\(refused.text)")
    }
    // A directory that others may write to, such as /tmp: whose runbooks are above is asked first.
    let above = try await place.shell(
      "mkdir mine && chown -R nobody runbooks && cd mine && $reprise list; $reprise run work")
    #expect(above.status == 64 && above.text.contains("no runbook named"), "\(above.text)")
  }

  @Test func runbooksInTheProgramAreThereWhereNoOthersAre() async throws {
    let place = try Workplace()
    _ = try await place.shell("mkdir -p own/parts own/examples/parts")
    try place.write("own/examples/parts/deep.runbook", "part deep() { step c { check `true` } }")
    #expect(
      try await place.reprise("--version").text.wholeMatch(of: /reprise \d+\.\d+\.\d+(-dev)?( \([0-9a-f]+ of \d{4}-\d\d-\d\d\))?\n/) != nil)
    try place.write(
      "own/hello.runbook",
      "runbook hello \"Built in\" { use more(text: \"x\") step a { run `true` no rollback \"a test\" } }"
    )
    try place.write(
      "own/parts/more.runbook",
      "part more(text) { step b { run `echo \"$text\"` no rollback \"a test\" } }")
    let root = Repository.root
    let ran = try await place.shell(
      """
      set -e; cp "$reprise" one; '\(root)/.ci/add-runbooks' one own; mkdir empty; cd empty
      ../one run helo || :
      ../one --version; ../one list; ../one check; ../one run hello; ../one resume hello --adopt || :
      ../one list --copy runbooks; diff -r runbooks ../own; echo copied; ../one list
      """)
    #expect(ran.status == 0, "\(ran.text)")
    #expect(
      ran.text.contains(/reprise [0-9.]+(-dev)? \(([0-9a-f]+ )?of [0-9]{4}-[0-9]{2}-[0-9]{2}\)/),
      "\(ran.text)")
    #expect(ran.text.contains("no runbook named `helo` in this program"), "\(ran.text)")
    #expect(ran.text.contains("reprise:/hello.runbook: no errors"), "\(ran.text)")
    #expect(ran.text.contains("copied"), "\(ran.text)")
    // The copy comes first now.
    let own = try await place.shell(
      "cd empty && sed -i s/Built/Changed/ runbooks/hello.runbook && ../one list")
    #expect(own.text.contains("Changed in"), "\(own.text)")
  }

  @Test func subdirectoriesAreBuiltIn() async throws {
    let result = try await Workplace().shell(
      """
      set -e; mkdir -p own/sub own/plain empty
      echo 'input word = "outer"' >own/site.runbook
      echo 'input word = "inner"' >own/sub/site.runbook
      echo 'runbook say { step a { output said from `echo "$word"` } }' >own/sub/say.runbook
      cp own/sub/say.runbook own/plain
      cp -r '\(Repository.root)/runbooks/patroni' own
      cp "$reprise" one; '\(Repository.root)/.ci/add-runbooks' one own; cd empty
      ../one list; ../one run sub/say; ../one run plain/say
      mkdir runbooks; ../one check patroni/diagnose
      """)
    #expect(result.status == 0, "\(result.text)")
    #expect(result.text.contains(/patroni\/repair +Repair/), "\(result.text)")
    #expect(result.text.matches(of: /said +(\w+)/).map(\.1) == ["inner", "outer"])
  }

  /// Whatever a step asks and does on this machine begins where the runbook lies.
  @Test func localStepsBeginInTheRunbooksDirectory() async throws {
    let place = try Workplace()
    let asAnother = geteuid() == 0 ? #"as "nobody""# : ""
    try place.writeRunbook(
      "work",
      """
      step ask {
        require `test -e work.runbook`
        check `test -e work.runbook`
        output where from `pwd`
      }
      step act {
        run `echo "$where" > made`
        check `test -s made`
        rollback { run `rm made` check not `test -e made` }
      }
      step python {
        run ```
          #!/usr/bin/env python3
          open("python", "w").write("x")
        ```
        no rollback "a test"
      }
      step content { write "\(place.directory)/written" { content `cat made` } }
      step another { run `test "$(pwd)" = "$where"` no rollback "a test" \(asAnother) }
      """)
    let run = "mkdir -p far/away && cd far/away && $reprise plan work && $reprise run work"
    let ran = try await place.shell(run)
    #expect(ran.status == 0, "\(ran.text)")
    let left = try await place.shell(
      "ls runbooks far/away; diff written runbooks/made; cat written")
    #expect(
      left.text
        == "far/away:\n\nrunbooks:\nmade\npython\nwork.runbook\n\(place.directory)/runbooks\n")
    let undone = try await place.shell("cd far && $reprise rollback work && ls ../runbooks")
    #expect(undone.status == 0 && !undone.text.contains("made\n"), "\(undone.text)")
  }

  @Test func aDirectoryThatIsGoneIsNamedAndNothingStartsElsewhere() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "work",
      """
      step ask { confirm "Go on?" }
      step act { run `touch here` no rollback "a test" }
      step look { check `test -e here` }
      """)
    #expect(try await place.reprise("run", "work").status == 75)
    let gone = try await place.shell("mv runbooks old; $reprise resume --approve ask --state state")
    #expect(gone.status == 1, "\(gone.text)")
    #expect(
      gone.text.contains("the directory of the runbook is gone: \(place.directory)/runbooks"),
      "\(gone.text)")
    let back = try await place.shell("mv old runbooks && $reprise resume && ls runbooks/here")
    #expect(back.status == 0, "\(back.text)")
    let look = try await place.shell(
      """
      sed -i '/step a/d' runbooks/work.runbook && rm runbooks/here && ! $reprise run work &&
        mv runbooks old && $reprise resume --state state
      """)
    #expect(look.status == 1 && look.text.contains("is gone"), "\(look.text)")
  }
}
