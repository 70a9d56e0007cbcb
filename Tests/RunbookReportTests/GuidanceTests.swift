import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookReport

/// What a message adds so that the reader need not look anything up.
@Suite struct GuidanceTests {
  /// Of a tool that says no with a status of its own.
  @Test(
    arguments: [
      (3, "unless `systemctl is-active app || exit $(($? == 3 ? 1 : $?))`"),
      // Nothing was there that could answer.
      (127, nil),
    ] as [(Int, String?)])
  func aStatusThatIsNoAnswerLeadsToTheLineToWrite(_ status: Int, _ written: String?) throws {
    var story = try Story(
      """
      step start on db { unless `systemctl is-active app` run `start` no rollback "a test" }
      """, hosts: ["db1"])
    story.start("start", on: ["db1"])
    let id = TaskID("start", host: "db1")
    story.answer(
      id, ProbeAnswer(stage: .unless, index: 0, answer: .cannotTell, status: status, duration: 10))
    story.end(id, .unlessCannotTell(0), status: nil)
    story.tell(.taskEnded(id, .failed(.unlessCannotTell(0))))
    let text = FailureText(RunSituation(asJournaled: story.state), story.state, commands: Commands()).lines.golden
    if let written {
      #expect(text.contains("    Rewrite  " + written), "\(text)")
      #expect(text.contains("if 3 means no"), "\(text)")
    } else {
      #expect(!text.contains("    Rewrite"), "\(text)")
    }
  }

  @Test func aStepWithoutHostsSaysForWhichBatchItRuns() throws {
    var story = try Story(
      #"rolling db by 1 { step drain { run `drain` no rollback "a test" } }"#,
      hosts: ["db1", "db2"])
    story.tell(.batchesFixed(Instance("(rolling 1)"), batches: [["db1"], ["db2"]]))
    var log = PlainLog(state: story.state, clock: .utc, commands: Commands())
    story.tell(.stepStarted(Instance("drain", batch: [2]), hosts: [.local]))
    story.attempt(TaskID("drain", batch: [2]))
    let lines = log.take(story.facts.suffix(2))
    #expect(lines.golden == "22:13:20  ▶ drain for db2")
  }
}
