import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookReport

@Suite struct HistoryTests {
  private func story() -> Story {
    var story = Story([TestPlan.step("install")], hosts: ["a", "b"])
    story.start("install", on: ["a", "b"])
    story.finish("install", on: "a", after: 1500)
    let b = TaskID("install", host: "b")
    story.end(b, .actionFailed, status: 2, after: 500)
    story.tell(.taskEnded(b, .failed(.action(status: 2, timedOut: false))))
    story.tell(.runEnded(.failed))
    story.tell(.ownerTook(epoch: 2, process: 4712, operator: "eve@install-01"), after: 60_000)
    story.tell(.taskReopened(b, by: "eve@install-01"))
    story.attempt(b)
    return story
  }

  private func table(_ rows: [HistoryRow]) -> [Line] {
    var table = HistoryTable(clock: .utc)
    return table.lines(rows)
  }

  private func row(_ hours: Int, _ step: String, _ host: String, took: Int) -> HistoryRow {
    var row = HistoryRow(Timestamp(milliseconds: hours * 3_600_000), .attempt)
    (row.step, row.host, row.state, row.duration) = (step, host, .done, took)
    return row
  }

  @Test func laterPartsKeepTheColumnsOrWidenThem() {
    var table = HistoryTable(clock: .utc)
    table.expect(steps: ["a", "install"], hosts: ["proxy-1", "db"])
    let parts = [
      [row(22, "a", "db", took: 5)], [], [row(24, "install", "proxy-1", took: 5)],
      [row(25, "a", "db", took: 125_000)], [row(26, "a", "db", took: 5)],
    ]
    #expect(
      parts.flatMap { table.lines($0) }.golden == """
        time      step     host     state   took  attempt  exit
        22:00:00  a        db       ✓ done   5ms
        1970-01-02
        00:00:00  install  proxy-1  ✓ done   5ms
        time      step     host     state     took  attempt  exit
        01:00:00  a        db       ✓ done  2m 05s
        02:00:00  a        db       ✓ done     5ms
        """)
  }

  @Test func tellsAttemptsAndPeopleInTheOrderInWhichThingsHappened() {
    let rows = HistoryRows(story().facts).all
    #expect(
      table(rows).golden == """
        time      step     host  state      took  attempt  exit
        22:13:20  run started, by root@install-01
        22:13:21  install  a     ✓ done     1.5s        1     0
        22:13:22  install  b     ✗ failed   2.0s        1     2  the action failed with exit status 2
        22:13:22  run failed
        22:14:22  resumed (process 4712), by eve@install-01
        22:14:22  install  b     retried, by eve@install-01
        22:14:22  install  b     ▶ running              1        since then
        """)
  }

  @Test func aLateRowWidensItsColumnsAndANewDayIsNamed() {
    let rows = [
      row(22, "a", "db", took: 5), row(23, "a", "db", took: 5), row(24, "install", "db", took: 5),
      row(25, "a", "proxy-1", took: 5), row(26, "a", "db", took: 125_000),
    ]
    #expect(
      table(rows).golden == """
        time      step     host     state     took  attempt  exit
        22:00:00  a        db       ✓ done     5ms
        23:00:00  a        db       ✓ done     5ms
        1970-01-02
        00:00:00  install  db       ✓ done     5ms
        01:00:00  a        proxy-1  ✓ done     5ms
        02:00:00  a        db       ✓ done  2m 05s
        """)
  }

  /// The page of a French reader has no English words but those of hosts.
  @Test func tellsItInFrench() {
    var rows = HistoryRows(.fr)
    for fact in story().facts { rows.take(fact) }
    #expect(
      rows.all.map(\.note) == [
        "début de l'exécution", "", "terminé avec le code 2", "échec de l'exécution",
        "reprise (processus 4712)", "nouvel essai", "depuis",
      ])
  }

  @Test func aCheckThatCannotTellIsNotOneThatDoesNotHold() {
    var story = Story([TestPlan.step("install")], hosts: ["a", "b"])
    story.start("install", on: ["a", "b"])
    for (host, answer) in [("a", Answer.cannotTell), ("b", .doesNotHold)] {
      let id = TaskID("install", host: host)
      let status = answer == .cannotTell ? 7 : 1
      story.answer(id, ProbeAnswer(stage: .check, index: 0, answer: answer, status: status))
      story.end(id, .checkFailed(0))
      if host == "a" {
        story.tell(.retryScheduled(id, at: story.now, after: .check(0)))
        story.attempt(id)
        story.answer(id, ProbeAnswer(stage: .check, index: 0, answer: .doesNotHold, status: 1))
        story.end(id, .checkFailed(0))
        let late = ProbeAnswer(stage: .check, index: 0, answer: .cannotTell, status: 7)
        story.tell(.polled(id, ExchangeEnd(verdict: .checkFailed(0)), answers: [late]))
      }
      story.tell(.taskEnded(id, .failed(.check(0))))
      story.tell(
        .rechecked(
          id, ExchangeEnd(verdict: .checkFailed(0)),
          answers: [ProbeAnswer(stage: .check, index: 0, answer: answer, status: status)]))
    }
    #expect(
      HistoryRows(story.facts).all.filter { $0.host != nil }.map { "\($0.host ?? "") \($0.note)" }
        == [
          "a the check is inconclusive; retried", "a the check is inconclusive",
          "a drifted: its check is inconclusive", "b the check failed",
          "b drifted: its check failed",
        ])
  }

  @Test func givesJSONWithTimesInUTC() {
    let rows = HistoryRows(story().facts).all
    #expect(
      HistoryRecord(rows[2], run: "7f3c").json == """
        {"run":"7f3c","time":"2023-11-14T22:13:22.000Z","kind":"attempt","step":"install","host":"b",\
        "state":"failed","durationMilliseconds":2000,"attempt":1,"exitStatus":2,\
        "note":"the action failed with exit status 2"}
        """)
  }

  @Test func listsRunsWithTheirState() {
    let start = Timestamp(milliseconds: 1_700_000_000_000)
    func row(_ id: String, _ state: RunSummary.State, _ owner: RunOwner? = nil) -> RunSummary {
      RunSummary(
        id: id, runbook: "reinstall", title: "Option A", state: state, started: start,
        lastEvent: start + 125_000, operator: "root", machine: "install-01", hostCount: 3,
        eventCount: 9, owner: owner)
    }
    let rows = [
      row("7f3c", .running, RunOwner(process: 4711, isStopped: true)),
      row("81ab", .stopped(.inDoubt)),
      row("9k2m", .ended(.succeeded)), row("c0de", .interrupted),
    ]
    #expect(
      RunsTable.lines(rows, now: start + 8000, clock: .utc).golden == """
        run   runbook    state                                   when                took  by               hosts  title
        7f3c  reinstall  ▶ running, but process 4711 is stopped  2023-11-14 22:13    8.0s  root@install-01      3  Option A
        81ab  reinstall  ! in doubt                              2023-11-14 22:13  2m 05s  root@install-01      3  Option A
        9k2m  reinstall  ✓ done                                  2023-11-14 22:13  2m 05s  root@install-01      3  Option A
        c0de  reinstall  ▷ interrupted                           2023-11-14 22:13          root@install-01      3  Option A
        """)
  }
}
