import Testing

@testable import Harness

@Suite("A runbook's own result")
struct StatedResultTests {
  private static let finding =
    #"step look { output finding from `printf 'Writes: <nowhere>\n\na   b\n'` result } "#

  @Test func comesFirstAndReplacesTheFailedCheck() async throws {
    try await Workplace().expect(
      Self.finding + "step judge { check `echo asked; false` else result }",
      #"""
      ends 1 run work
      sed -n '/^Writes/,$p' said > last; head -n 5 last > first
      has first 'Writes: <nowhere>\n\na   b\n\n✗ judge: see the result\n'
      grep 'reprise run work' last; if grep 'asked\|resume' last; then exit 1; fi
      ends 0 show; [ "$(head -n 1 said)" = 'Writes: <nowhere>' ]; [ "$(grep -c Writes said)" = 1 ]
      ends 0 report work; [ "$(sed -n 4p said)" = ' Writes: <nowhere>' ]
      ends 0 report work --format html; grep '</h1><pre>Writes: &lt;nowhere&gt;' said
      ends 0 report work --format json; grep -F '"result":{"text":"Writes: <nowhere>\n\na   b","isOutdated":false}' said
      """#)
  }

  @Test(arguments: [
    "step judge { check `exit 7` else result }", "step judge { check `false` }",
  ])
  func hidesNoOtherFailure(_ step: String) async throws {
    try await Workplace().expect(
      Self.finding + step,
      "ends 1 run work; grep ^Writes said; grep '^ *Check ' said; grep 'reprise resume' said")
  }

  @Test func aVerdictIsNotOfferedForResume() async throws {
    try await Workplace().expect(
      Self.finding + "step judge { check `false` else result }",
      """
      ends 1 run work; ends 1 run work; { "$reprise" || :; "$reprise" doctor || :; } >> said 2>&1
      if grep 'reprise resume\\|be resumed' said; then exit 1; fi
      """)
  }

  @Test func aSuggestedRunbookGetsTheOptionsOfTheRun() async throws {
    try await Workplace().expect(
      #"step look { output finding from `printf 'Next:\n  reprise run mend\n'` result }"#,
      """
      echo 'runbook mend { step s { run `touch mended` no rollback "a test" } }' > runbooks/mend.runbook
      ends 0 run work --state elsewhere
      "$reprise" $(sed -n 's/^  reprise //p' said)
      ends 0 show mend --state elsewhere
      """)
  }

  @Test func aVerdictHidesNoOtherOutput() async throws {
    try await Workplace().expect(
      Self.finding
        + "step note { output inner from `echo 42` } step judge { check `true` else result }",
      "ends 0 run work; grep ^Writes said; sed -n '/^Writes/,$p' said | grep 'inner  42'"
    )
  }

  @Test func aFailedActionCanStillBeResumed() async throws {
    try await Workplace().expect(
      Self.finding
        + #"step act { run `false` no rollback "a test" on failure continue } step judge { check `false` else result }"#,
      "ends 1 run work; grep 'reprise resume' said")
  }

  @Test func eachItemKeepsItsOwn() async throws {
    try await Workplace().expect(
      #"for item in ["a", "b"] { step look { output state from `[ "$item" = b ] || echo broken` result } }"#,
      #"ends 0 run work; grep -x '.*a.*: broken' said"#)
  }

  @Test func withoutOneTheCheckIsShown() async throws {
    try await Workplace().expect(
      "step judge { check `false` else result }", "ends 1 run work; grep 'Check *false' said")
  }

  @Test func isMarkedOnceOutdatedAndThenReplaced() async throws {
    try await Workplace().expect(
      Self.finding + """
        step go { confirm "Go on?" }
        step fix { run `test -e HERE/ok` no rollback "a test" }
        step kept { output kept from `echo 'Kept: /old'` result }
        step again { output outcome from `echo Repaired` result }
        """,
      #"""
      ends 75 run work; grep ^Writes said; if grep Before said; then exit 1; fi
      ends 1 resume --approve go; grep -A 1 "^Before the run's latest changes" said | grep ^Writes
      touch ok; ends 0 resume; sed -n '/^Repaired/,/^Kept/p' said > first; has first 'Repaired\n\nKept: /old\n'
      if grep ^Writes said; then exit 1; fi
      """#)
  }

  @Test func namesHostsAndGroupsThoseThatAgree() async throws {
    try await Site.run(hosts: 3) { site in
      try site.writeRunbook(
        "work",
        "step look on all { output state from `[ $marks/$host = $marks/h2 ] && echo bad || echo good` result }"
      )
      let run = try await site.reprise("run", "work")
      #expect(run.bothStreams.contains("\nh1 and h3: good\nh2: bad\n"), "\(run.bothStreams)")
    }
  }

  @Test(arguments: [("yielding", 75), ("", 76)])
  func aDeniedRunKeepsOnlyAnOrdinaryLock(_ option: String, status: Int) async throws {
    try await Workplace().expect(
      #"lock "cluster" \#(option) step go { confirm "Go on?" }"#,
      """
      "$reprise" run work --wait-for-answers < /dev/null & driver=$!
      timeout 60 sh -c 'until "$0" show 2> /dev/null | grep "Go on?"; do sleep 0.1; done' "$reprise"
      ends 0 approve work go --deny; wait $driver || :; ends \(status) run work
      """)
  }

  @Test func aPlanGoesOnWithoutADispensableHost() async throws {
    try await Site.run(hosts: 2) { site in
      try site.writeRunbook(
        "work",
        #"hosts some dispensable where name != "" step look on some { check `test -d "$marks"` } step fix on all { run `true` no rollback "a test" }"#
      )
      try site.shell("sed -i 's/^\\(h2\\t127.0.0.1\\t\\)[0-9]*/\\19/' runbooks/servers.tsv")
      let plan = try await site.reprise("plan", "work")
      #expect(plan.status == 69 && plan.text.contains("h1: would run"), "\(plan.text)")
    }
  }

  @Test func aLongOutputIsCutBetweenWords() async throws {
    try await Workplace().expect(
      "step list { output paths from `yes /var/lib/postgresql | head -n 40 | xargs` }",
      "ends 0 run work; grep 'postgresql …$' said")
  }
}
