import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookReport

@Suite struct PlainLogTests {
  @Test func tellsARunInLinesWithATime() {
    var story = Story([TestPlan.step("stop")], hosts: ["a", "b", "c"])
    story.start("stop", on: ["a", "b", "c"])
    let opening = story.facts
    for host in ["a", "b", "c"] { story.finish("stop", on: host, after: 1000) }
    var log = PlainLog(
      state: RunState(plan: story.plan, binding: story.binding), clock: .utc, commands: Commands())
    var lines = log.take(opening)
    lines += log.printed(TaskID("stop", host: "a"), Array("one\ntwo\u{1B}\n".utf8), at: story.now)
    // The first host ends in a commit of its own, the others in one.
    lines += log.take(Array(story.facts[opening.count..<(opening.count + 2)]))
    lines += log.take(Array(story.facts[(opening.count + 2)...]))
    #expect(
      lines.golden == """
        22:13:20  run 7f3c of test started, by root@install-01
        22:13:20  ▶ stop on a, b and c
        22:13:23      stop@a | one
        22:13:23      stop@a | two^[
        22:13:21  ✓ stop on a 1.0s
        22:13:23  ✓ stop on b and c 3.0s
        """)
  }

  /// One whose turn comes with another resume has not begun.
  @Test func namesTheHostsOfAStepThatAreMeantNow() throws {
    var story = try Story(
      """
      step look on db { run `look` no rollback "a test" }
      rolling db by 1 { step stop on db { check `stop` } step start on db { check `start` } }
      """, hosts: ["a", "b"])
    story.tell(.ownerTook(epoch: 2, process: 1, operator: "root", only: ["a"]))
    story.tell(.stepStarted(Instance("look"), hosts: ["a", "b"]))
    story.attempt(TaskID("look", host: "a"))
    story.tell(.batchesFixed(Instance("(rolling 1)"), batches: [["a"], ["b"]]))
    story.tell(.stepLeftOut(Instance("stop", batch: [1])))
    story.tell(.stepStarted(Instance("stop", batch: [2]), hosts: ["b"]))
    var log = PlainLog(
      state: RunState(plan: story.plan, binding: story.binding), clock: .utc, commands: Commands())
    #expect(
      log.take(story.facts).golden == """
        22:13:20  run 7f3c of test started, by root@install-01
        22:13:20  run 7f3c resumed only on a, by root
        22:13:20  ▶ look on a
        22:13:20  - stop for a skipped: its condition is false
        """)
  }

  @Test func foldsHostsThatEndTogether() {
    var story = Story([TestPlan.step("stop")], hosts: ["a", "b"])
    story.start("stop", on: ["a", "b"])
    var log = PlainLog(state: story.state, clock: .utc, commands: Commands())
    let ends = ["a", "b"].map { Event.taskEnded(TaskID("stop", host: $0), .satisfied) }
    let lines = log.take(ends.map { Fact(time: story.now, event: $0) })
    #expect(lines.golden == "22:13:20  = stop on a and b 0ms, already satisfied")
  }

  @Test func tellsOnlyTheBeginningOfALongOutput() {
    var story = Story([TestPlan.step("stop", on: nil)])
    story.start("stop", on: [nil])
    var log = PlainLog(state: story.state, clock: .utc, commands: Commands())
    let bytes = Array(String(repeating: "line\n", count: 1000).utf8)
    let lines = log.printed(TaskID("stop"), bytes, at: story.now)
    #expect(lines.count == 21)
    #expect(lines.last?.rendered(.plain) == "22:13:20      stop | … more in reprise logs 7f3c stop")
    #expect(log.printed(TaskID("stop"), bytes, at: story.now).isEmpty)
  }

  @Test func tellsADoubtOnceAndOfARollbackThatFailedNotThatItIsDone() {
    var story = Story([TestPlan.step("stop", rollback: "undo")], hosts: ["a"])
    let id = TaskID("stop", host: "a")
    story.start("stop", on: ["a"])
    let known = story.facts.count
    story.tell(.doubtRaised(id, .rebooted))
    story.tell(.doubtRaised(id, .rebooted))
    story.tell(.rollbackStarted(Instance("")))
    story.attempt(id, .rollback)
    story.end(id, .actionFailed, status: 4)
    story.tell(.rollbackTaskEnded(id, .failed(.action(status: 4, timedOut: false))))
    var log = PlainLog(
      state: RunState(plan: story.plan, binding: story.binding), clock: .utc, commands: Commands())
    _ = log.take(Array(story.facts[..<known]))
    #expect(
      log.take(Array(story.facts[known...])).golden == """
        22:13:20  ! stop on a is in doubt: a rebooted while it ran
        22:13:20  ▶ rollback of the runbook started
        22:13:20  ✗ the rollback of stop on a failed: the action failed with exit status 4
        """)
  }

  @Test(arguments: [(false, "✓ cleanup: drain on a reverted"), (true, "↩ drain on a undone")])
  func distinguishesCleanupFromARollback(isRollback: Bool, expected: String) throws {
    var story = try Story("step drain on db { run `out` rollback at end `back` }", hosts: ["a"])
    let id = TaskID("drain", host: "a")
    story.start("drain", on: ["a"])
    story.tell(.taskEnded(id, .done))
    if isRollback { story.tell(.rollbackStarted(Instance(""))) }
    story.attempt(id, .rollback)
    story.tell(.rollbackTaskEnded(id, .done))
    var log = PlainLog(
      state: RunState(plan: story.plan, binding: story.binding), clock: .utc, commands: Commands())
    let text = log.take(story.facts).golden
    #expect(text.hasSuffix(expected), "\(text)")
  }

  @Test func tellsOnceWhyHostsCanNotBeReached() {
    var story = Story([TestPlan.step("stop")], hosts: ["a", "b"])
    story.start("stop", on: ["a", "b"])
    let known = story.facts.count
    for host in ["a", "b"] {
      story.tell(.taskEnded(TaskID("stop", host: host), .failed(.unreachable("no route"))))
    }
    var log = PlainLog(
      state: RunState(plan: story.plan, binding: story.binding), clock: .utc, commands: Commands())
    _ = log.take(Array(story.facts[..<known]))
    let lines = log.take(Array(story.facts[known...]))
    #expect(lines.count == 1)
    #expect(
      lines.golden.hasSuffix("✗ stop on a and b 0ms: they can't be reached"), "\(lines.golden)")
  }
}
