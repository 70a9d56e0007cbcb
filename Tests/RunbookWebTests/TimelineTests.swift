import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookWeb

@Suite("The timeline of a run")
struct TimelineTests {
  private func time(_ seconds: Int) -> Timestamp { Timestamp(milliseconds: seconds * 1000) }

  @Test func followsARunThroughADeathAndARollback() {
    let (one, two) = (TaskID("work", host: "db1"), TaskID("work", host: "db2"))
    func start(_ id: TaskID, _ key: String, _ purpose: Attempt.Purpose = .forward) -> Event {
      .attemptStarted(id, Attempt(key: key, number: 1, purpose: purpose))
    }
    let events: [(Int, Event)] = [
      (0, .ownerTook(epoch: 1, process: 1, operator: "ada")), (1, start(one, "a")),
      (2, start(two, "b")), (4, .taskEnded(one, .done)),
      (60, .ownerTook(epoch: 2, process: 2, operator: "bob")), (61, .taskEnded(two, .done)),
      (62, start(one, "c", .rollback)),
      // The clock is set back.
      (30, .rollbackTaskEnded(one, .done)), (65, .runEnded(.rolledBack)),
    ]
    let state = RunState(
      plan: TestPlan.make([TestPlan.step("work")]), binding: TestPlan.binding(hosts: 2))
    var timeline = RunTimeline()
    for (second, event) in events { timeline.take(Fact(time: time(second), event: event), state) }
    #expect(timeline.sessions.map(\.name) == ["ada", "bob"])
    #expect(
      timeline.sessions.map { $0.start...$0.end } == [time(0)...time(4), time(60)...time(65)])
    #expect(timeline.sessions.map { $0.ending == nil } == [true, false])
    let spans = timeline.spans(until: time(65), inProgress: .running)
    #expect(spans.map(\.state) == [.done, .rolledBack])
    #expect(spans.map { $0.start...$0.end } == [time(1)...time(61), time(62)...time(62)])
  }

  /// The first process last saw the task at second 4, and the run goes on until second 500.
  @Test(arguments: [
    ([(10, Event.hostAbandoned(host: "db1", by: "ada"))], 10),
    ([(60, resumed), (60, .hostAbandoned(host: "db1", by: "bob"))], 4),
    ([(60, resumed), (61, greeted), (61, ended)], 4),
    ([(60, resumed), (61, greeted), (90, ended)], 90),
  ])
  func aBarEndsWithItsTask(later: [(Int, Event)], end: Int) {
    let first: [(Int, Event)] = [
      (0, .ownerTook(epoch: 1, process: 1, operator: "ada")),
      (
        1,
        .attemptStarted(
          TaskID("work", host: "db1"), Attempt(key: "a", number: 1, purpose: .forward))
      ), (4, .waitEnded),
    ]
    let state = RunState(
      plan: TestPlan.make([TestPlan.step("work")]), binding: TestPlan.binding(hosts: 2))
    var timeline = RunTimeline()
    for (second, event) in first + later + [(500, .runEnded(.succeeded))] {
      timeline.take(Fact(time: time(second), event: event), state)
    }
    #expect(
      timeline.spans(until: time(500), inProgress: .running).filter { $0.step == "work" }.map(\.end)
        == [time(end)])
  }

  private static let resumed = Event.ownerTook(epoch: 2, process: 2, operator: "bob")
  private static let greeted = Event.hostGreeted(
    host: .host("db1"), bootID: "", directoryID: "", freeBytes: 0)
  private static let ended = Event.taskEnded(TaskID("work", host: "db1"), .done)

  @Test func shortensALongPause() {
    let scale = TimeScale(time(0)...time(10_100), pauses: [time(50)...time(10_050)])
    // 100 seconds of work, and a fifth of that for the pause.
    #expect(scale.isShortened)
    #expect(
      [0, 30, 5050, 10_070, 10_100].map { scale.position(of: time($0)) } == [0, 0.25, 0.5, 0.75, 1])
    #expect([0.25, 0.5, 1].map(scale.time) == [time(30), time(5050), time(10_100)])
    #expect(!TimeScale(time(0)...time(110), pauses: [time(50)...time(60)]).isShortened)
    #expect(TimeScale(time(5)...time(5), pauses: []).position(of: time(5)) == 0)
  }
}
