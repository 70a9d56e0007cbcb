import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookReport

@Suite struct NoticeTests {
  private func notices(_ story: Story) -> [Notice] {
    var notices = Notices(plan: story.plan, binding: story.binding)
    for fact in story.facts { notices.take(fact) }
    return notices.all
  }

  @Test func tellWhatSomebodyElsewhereWantsToKnow() throws {
    var story = try Story(
      """
      step ask { confirm "Is <!channel> calm, ada@desk?" check `true` }
      step install on db { run `install` no rollback "a test" }
      """, title: "Repair", hosts: ["a", "b"])
    story.start("ask", on: [nil])
    // Only now everything is checked that the answer needs.
    story.end(TaskID("ask"), .complete, after: 100)
    story.tell(.ownerLeft(.waitingForPerson))
    story.tell(.ownerTook(epoch: 2, process: 1, operator: "eve@desk"))
    story.tell(.confirmed(TaskID("ask"), by: "eve"))
    story.tell(.taskEnded(TaskID("ask"), .done))
    story.start("install", on: ["a", "b"])
    let failure = TaskOutcome.failed(.action(status: 2, timedOut: false))
    story.end(TaskID("install", host: "a"), .actionFailed, status: 2, after: 5000)
    story.tell(.taskEnded(TaskID("install", host: "a"), failure))
    story.tell(.rollbackStarted(Instance("")))
    story.tell(.rollbackEnded(Instance(""), succeeded: true))
    story.tell(.runEnded(.rolledBack))
    let notices = notices(story)
    #expect(
      notices.map { "\($0.event) \($0.kind) \($0.text)" } == [
        "1 begins Repair · run 7f3c · ▶ started on 2 hosts, by root@install-01",
        "5 asks Repair · run 7f3c · ❓ Is <\u{2060}!channel> calm, ada@desk?",
        "15 fails Repair · run 7f3c · ❌ failed, rolling back: install (a): exited with status 2",
        "17 ends Repair · run 7f3c · ↩ partly rolled back after 5.1s · Not undone: install",
      ])
  }

  @Test(arguments: [Event.runEnded(.failed), .rollbackStarted(Instance(""))])
  func carryTheAuthorsAdviceWithItsValues(last: Event) throws {
    var story = try Story(
      #"step look on db { require `test -e cfg` else "create cfg on $host" }"#, hosts: ["a"])
    let id = TaskID("look", host: "a")
    story.start("look", on: ["a"])
    story.answer(id, ProbeAnswer(stage: .require, index: 0, answer: .doesNotHold, status: 1))
    story.end(id, .requireFailed(0), status: nil)
    story.tell(.taskEnded(id, .failed(.require(0))))
    story.tell(last)
    let notice = try #require(notices(story).last)
    #expect(notice.kind == .fails)
    for service in [ChatMessage.Service.slack, .mattermost, .teams, .other] {
      let body = ChatMessage(notice, of: story.state, link: nil).json(for: service)
      #expect(body.contains("To do") && body.contains("create cfg on a"), "\(body)")
    }
  }

  @Test func beginWithTheRunbooksResult() throws {
    var story = try Story("step look { output finding from `look` result }")
    story.start("look", on: [nil])
    story.tell(.outputSet(TaskID("look"), name: "finding", value: .string("No leader\n@channel")))
    story.tell(.taskEnded(TaskID("look"), .done))
    story.tell(.runEnded(.succeeded))
    #expect(notices(story).last?.text.hasPrefix("No leader\n@\u{2060}channel\n") == true)
  }

  @Test func askAgainAfterANoUnlessSomebodyCameForSomethingElse() throws {
    var story = try Story(#"step ask { confirm "Go on?" }"#)
    story.tell(.stepStarted(Instance("ask"), hosts: [.local]))
    story.tell(.denied(TaskID("ask"), by: "eve"))
    story.tell(.ownerLeft(.denied))
    story.tell(.ownerTook(epoch: 2, process: 1, operator: "ada"), after: 5000)
    #expect(notices(story).map(\.kind) == [.begins, .asks, .stops, .asks])
    for event in [Event.confirmed(TaskID("ask"), by: "ada"), .rollbackStarted(Instance(""))] {
      var other = story
      other.tell(event)
      #expect(notices(other).map(\.kind) == [.begins, .asks, .stops])
    }
    // Somebody was asked before they said yes.
    story.tell(.confirmed(TaskID("ask"), by: "ada"), after: 5000)
    #expect(notices(story).last?.kind == .asks)
  }

  /// Nobody reads five hundred names, and a question has to be read.
  @Test func nameAFewOfManyHosts() throws {
    for (count, names) in [(2, "h1 h2"), (500, "h1 h2 h3 … (500)")] {
      var story = try Story(
        #"step ask { confirm "Patch $db?" }"#, hosts: (1...count).map { "h\($0)" })
      story.tell(.stepStarted(Instance("ask"), hosts: [.local]))
      #expect(notices(story).last?.text == "test · run 7f3c · ❓ Patch \(names)?")
    }
  }

  @Test func sayWhyARunStopped() {
    var story = Story([TestPlan.step("install")], hosts: ["a"])
    story.tell(.ownerLeft(.hostUnreachable(["a"])))
    #expect(notices(story).last?.text == "test · run 7f3c · ⏸ stopped: unreachable: a")
    #expect(notices(story).last?.kind == .stops)
    // Who only leaves an answer in it stops nothing.
    story.tell(.ownerTook(epoch: 2, process: 1, operator: "ada"))
    story.tell(.confirmed(TaskID("ask"), by: "ada"))
    story.tell(.ownerLeft(.detached))
    #expect(notices(story).count == 2)
  }
}
