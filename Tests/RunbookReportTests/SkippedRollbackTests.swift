import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookReport

@Suite("A run with a skipped rollback is only partly rolled back")
struct SkippedRollbackTests {
  private var story: Story

  init() throws {
    story = try Story(
      """
      report "r.md" summary "install"
      step install on db { run `install` check `works` rollback `remove` }
      """, hosts: ["a"])
    let task = TaskID("install", host: "a")
    story.start("install", on: ["a"])
    story.end(task, .actionFailed, status: 2, after: 5000)
    story.tell(.taskEnded(task, .failed(.action(status: 2, timedOut: false))))
    story.tell(.rollbackStarted(Instance("")))
    story.tell(.rollbackSkipped(task, by: "eve"))
    story.tell(.rollbackEnded(Instance(""), succeeded: true))
    story.tell(.runEnded(.rolledBack))
  }

  @Test func inTheChat() throws {
    var notices = Notices(plan: story.plan, binding: story.binding)
    for fact in story.facts { notices.take(fact) }
    let text = try #require(notices.all.last?.text)
    #expect(text.hasSuffix("↩ partly rolled back after 5.0s · Not undone: install on a"), "\(text)")
  }

  @Test func inTheReport() {
    let text = MarkdownReport.render(
      story.plan.reports[0], of: story.state, facts: story.facts, time: { _ in "04:00" })
    #expect(text.contains("↩ partly rolled back"), "\(text)")
    #expect(text.contains("**install**: not undone (skipped by eve)"), "\(text)")
  }
}
