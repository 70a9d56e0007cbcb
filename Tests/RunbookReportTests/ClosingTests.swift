import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookReport

/// The last lines where more than one thing is to be said.
@Suite struct ClosingTests {
  private let hosts = ["web-1", "web-2", "web-3"]

  private func closing(_ story: Story, _ evidence: RunEvidence = .init()) -> Closing {
    Closing(story: story, evidence: evidence)
  }

  /// A step failed on each host, and what it had changed is undone.
  private func rolledBack(_ undo: TaskOutcome = .done, isLater: Bool = false) -> Story {
    var story = Story([TestPlan.step("install", rollback: "undo")], hosts: hosts)
    story.start("install", on: hosts)
    for host in hosts {
      let id = TaskID("install", host: host)
      story.end(id, .actionFailed, status: 3, after: 1000)
      story.tell(.taskEnded(id, .failed(.action(status: 3, timedOut: false))))
    }
    if isLater {
      story.tell(.runEnded(.failed))
      story.tell(
        .ownerTook(epoch: 2, process: 4712, operator: "root@install-01"), after: 3_600_000)
    }
    story.tell(.rollbackStarted(Instance("")))
    for host in hosts {
      let id = TaskID("install", host: host)
      story.attempt(id, .rollback)
      story.end(id, .complete, after: 1000)
      story.tell(.rollbackTaskEnded(id, undo))
    }
    story.tell(.rollbackEnded(Instance(""), succeeded: undo.isGood))
    return story
  }

  @Test func saysWhatFailedAlsoOnceItIsUndone() {
    #expect(
      closing(rolledBack()).lines(ended: .rolledBack).golden == """
        ✗ install on web-1, web-2 and web-3: the action failed with exit status 3
            Ran      install                                         test.runbook:1
        Details:  reprise show 7f3c
        Run 7f3c failed after 6.0s; everything it changed is rolled back. To start again:
          reprise run test
        """)
    #expect(
      closing(rolledBack()).shown(ended: .rolledBack).golden
        .contains("\n    Log      reprise logs 7f3c install@web-1\n"))
  }

  /// Who has it rolled back knows what failed.
  @Test func saysHowAllIsPutBackAndThatNotTheFileIsToBlame() throws {
    var story = try Story(
      #"step conf on db { write "/etc/a" { content "a" } apply `nginx -t` }"#, hosts: ["web-1"])
    let id = TaskID("conf", host: "web-1")
    story.start("conf", on: ["web-1"])
    story.end(id, .actionFailed, status: 1)
    story.tell(.taskEnded(id, .failed(.action(status: 1, timedOut: false))))
    var evidence = RunEvidence()
    evidence.files = [id: .written]
    #expect(
      closing(story, evidence).lines(ended: .failed).golden == """
        ✗ conf on web-1: the file is written, but its `apply` failed with exit status 1
            Ran      nginx -t                                        test.runbook:1
        Files changed, but not applied yet:
            conf on web-1  `nginx -t`
        Rollback and more:  reprise show 7f3c
        Run 7f3c stopped after 0ms. After fixing it:  reprise resume 7f3c
        """)
    #expect(
      closing(story, evidence).shown(ended: .failed).golden == """
        ✗ conf on web-1: the file is written, but its `apply` failed with exit status 1
            Ran      nginx -t                                        test.runbook:1
            Log      reprise logs 7f3c conf
        Files changed, but not applied yet:
            conf on web-1  `nginx -t`
        To roll back:  reprise rollback 7f3c
        Run 7f3c stopped after 0ms. After fixing it:  reprise resume 7f3c
        """)
  }

  @Test func saysHowToDoWithoutAHostThatDoesNotAnswer() throws {
    var story = Story([TestPlan.step("look")], hosts: hosts)
    story.tell(.hostGivenUp(host: "web-2", reason: "connection refused"))
    #expect(
      closing(story).lines(stopped: .hostUnreachable(["web-2"])).golden == """
        ✗ web-2 can't be reached: connection refused
        To start again without it:  reprise run test --limit web-1,web-3
        If web-2 is gone for good:  reprise resume 7f3c --without web-2
        Run 7f3c stopped after 0ms. Once it is reachable:  reprise resume 7f3c
        """)
    let without = { (story: Story) in
      closing(story).lines(stopped: .hostUnreachable(["web-2"])).golden
    }
    let lone = try Story(
      """
      hosts lone is "web-2"
      step look on lone { run `look` no rollback "a test" }
      step other on db { run `other` no rollback "a test" }
      """, hosts: hosts)
    #expect(!without(lone).contains("start again"), "it would pass the step over")
    story.start("look", on: hosts)
    #expect(!without(story).contains("start again"), "it would do again what has begun")
  }

  @Test func saysNothingAgainOfWhatFailedBefore() {
    var story = rolledBack(isLater: true)
    story.tell(.runEnded(.rolledBack))
    #expect(
      closing(story).lines(ended: .rolledBack).golden == """
        Run 7f3c failed after 6.0s; everything it changed is rolled back. To start again:
          reprise run test
        """)
  }

  @Test func saysWhatFailedAndThenWhatCouldNotBeUndone() {
    let story = rolledBack(.failed(.action(status: 4, timedOut: false)))
    let said = closing(story).lines(ended: .rollbackFailed).golden
    let first = said.firstRange(of: "✗ install on web-1, web-2 and web-3: the action failed")
    let second = said.firstRange(of: "✗ the rollback of install on web-1, web-2 and web-3: the")
    #expect(first != nil && second != nil, "\(said)")
    if let first, let second { #expect(first.lowerBound < second.lowerBound) }
  }

  @Test func namesWhatWasNotApplied() throws {
    var story = try Story(
      """
      phase tls {
        step cert on db { write "/etc/a" { content "a" } }
        apply `nginx -t`
      }
      step limits on db { write "/etc/b" { content "b" } apply `reload limits` }
      """, hosts: hosts)
    story.start("tls/cert", on: hosts)
    for host in hosts { story.finish("tls/cert", on: host) }
    story.start("tls/apply", on: hosts)
    for host in hosts.dropFirst() { story.finish("tls/apply", on: host) }
    let failure = TaskOutcome.failed(.action(status: 1, timedOut: false))
    story.end(TaskID("tls/apply", host: "web-1"), .actionFailed, status: 1)
    story.tell(.taskEnded(TaskID("tls/apply", host: "web-1"), failure))
    let failed = closing(story).lines(ended: .failed).golden
    let named = "    tls/apply on web-1  `nginx -t`\n"
    #expect(failed.contains("Files changed, but not applied yet:\n" + named), "\(failed)")
    story.start("limits", on: ["web-2"])
    story.end(TaskID("limits", host: "web-2"), .actionFailed, status: 1)
    story.tell(.taskEnded(TaskID("limits", host: "web-2"), failure))
    story.tell(.closeRequested(by: "ada@desk"))
    let closed = closing(story).lines(ended: .closed).golden
    #expect(
      closed.hasPrefix(
        "Files changed, but not applied yet; the next run of test applies them:\n"
          + "    limits on web-2  `reload limits`\n" + named), "\(closed)")
  }

  /// Who says no needs a command, too.
  @Test func tellsBothAnswersWhereTheRunWaits() throws {
    var story = try Story(#"step go { confirm "Go on?" }"#)
    story.tell(.stepStarted(Instance("go"), hosts: [.local]))
    #expect(
      closing(story).lines(stopped: .waitingForPerson).golden == """
        ? go: Go on?
            Deny     reprise approve 7f3c go --deny
        Run 7f3c paused for approval after 0ms. To approve:
          reprise resume 7f3c --approve go
        """)
  }

  /// One answer counts for all hosts.
  @Test func asksOnceForAllHostsOfAStep() throws {
    var story = try Story(#"step go on db { confirm "Go on?" }"#, hosts: hosts)
    story.tell(.stepStarted(Instance("go"), hosts: hosts.map(Target.host)))
    #expect(
      closing(story).asked.golden == """
        ? go on web-1, web-2 and web-3: Go on?
            Approve  reprise approve 7f3c go
            Deny     reprise approve 7f3c go --deny
        """)
  }

  @Test func leavesOutWhyAnAlternativeWasGivenUpForTheNextOne() throws {
    var story = try Story(
      """
      first of {
        phase one { step try { run `one` rollback `undo` } }
        phase two { step try { run `two` rollback `undo` } }
      }
      step after { run `after` no rollback "a test" }
      """)
    story.start("one/try", on: [nil])
    story.end(TaskID("one/try"), .actionFailed, status: 1)
    story.tell(.taskEnded(TaskID("one/try"), .failed(.action(status: 1, timedOut: false))))
    let alone = closing(story).lines(ended: .failed).golden
    #expect(alone.contains("✗ one/try: the action failed"), "\(alone)")
    story.start("two/try", on: [nil])
    story.finish("two/try", on: nil)
    story.start("after", on: [nil])
    story.end(TaskID("after"), .actionFailed, status: 2)
    story.tell(.taskEnded(TaskID("after"), .failed(.action(status: 2, timedOut: false))))
    let said = closing(story).lines(ended: .failed).golden
    #expect(said.contains("✗ after: the action failed"), "\(said)")
    #expect(!said.contains("one/try"), "\(said)")
  }

  @Test func saysThatADoubtStoppedTheRollbackAndWhatEachDecisionDoes() {
    var story = Story([TestPlan.step("install", rollback: "undo")], hosts: ["web-1"])
    let id = TaskID("install", host: "web-1")
    story.start("install", on: ["web-1"])
    story.tell(.rollbackStarted(Instance("")))
    story.tell(.doubtRaised(id, .rebooted), after: 2000)
    #expect(
      closing(story).lines(stopped: .inDoubt).golden == """
        Run 7f3c stopped during rollback after 2.0s: one task is in doubt.
        ! install on web-1: unknown whether it completed
            Cause    web-1 rebooted while it ran
            Started  22:13:20
            Output   none
            Check    the step has no check
            Decide   reprise resume 7f3c --rerun install
                       undo it, whether or not it completed
                     reprise resume 7f3c --accept install
                       accept it as done, and undo it
        """)
  }

  /// Only the command for the others begins something on them.
  @Test func keepsTheLimitOfAResumeInItsCommands() {
    var story = Story([TestPlan.step("install")], hosts: hosts)
    story.tell(
      .ownerTook(epoch: 2, process: 4712, operator: "root@install-01", only: ["web-1", "web-2"]))
    story.start("install", on: hosts)
    for host in ["web-2", "web-3"] { story.finish("install", on: host) }
    let limited = "reprise resume 7f3c --limit web-1,web-2"
    let atWork = closing(story).lines(stopped: .detached).golden
    #expect(
      atWork.contains("1 action still running") && atWork.hasSuffix(limited), "\(atWork)")
    let doubt = TaskID("install", host: "web-1")
    story.tell(.doubtRaised(doubt, .rebooted))
    let asked = closing(story).lines(stopped: .inDoubt).golden
    #expect(asked.contains("--rerun install@web-1 --limit web-1,web-2\n"), "\(asked)")
    story.tell(.doubtSettled(doubt, .accept, by: .person("root")))
    story.tell(.taskEnded(doubt, .accepted(by: "root")))
    let others = closing(story).lines(stopped: .detached).golden
    #expect(others.contains("Still pending: web-3") && others.hasSuffix("7f3c"), "\(others)")
    #expect(closing(story).lines(ended: .failed).golden.hasSuffix(limited))
    story.tell(.ownerTook(epoch: 3, process: 4713, operator: "root@install-01", only: hosts))
    let whole = closing(story).lines(ended: .failed).golden
    #expect(whole.hasSuffix("reprise resume 7f3c --limit db"), "\(whole)")
  }

  @Test func saysWhatTheNextCommandWouldDoAfterACancel() {
    var story = Story([TestPlan.step("install", rollback: "undo")], hosts: ["web-1"])
    story.start("install", on: ["web-1"])
    story.finish("install", on: "web-1")
    story.tell(.rollbackStarted(Instance("")))
    story.tell(.cancelRequested(by: "ada@desk"))
    story.tell(.hostGivenUp(host: "web-1", reason: "connection refused"))
    let stopped = closing(story).lines(stopped: .hostUnreachable(["web-1"])).golden
    #expect(stopped.hasSuffix("Once it is reachable:  reprise cancel 7f3c"), "\(stopped)")
    #expect(
      closing(story).lines(ended: .cancelled).golden == """
        Run 7f3c was cancelled by ada@desk during rollback after 0ms. To undo the rest:
          reprise rollback 7f3c
        """)
  }

  @Test func putsWhatDecisionsDoBelowLongCommands() {
    var story = Story([TestPlan.step("a-step-with-a-long-name")], hosts: hosts)
    story.start("a-step-with-a-long-name", on: hosts)
    story.tell(.doubtRaised(TaskID("a-step-with-a-long-name", host: "web-1"), .rebooted))
    let lines = closing(story).lines(stopped: .inDoubt).golden.split(separator: "\n").suffix(4)
    #expect(
      lines.joined(separator: "\n") == """
            Decide   reprise resume 7f3c --rerun a-step-with-a-long-name@web-1
                       start it again
                     reprise resume 7f3c --accept a-step-with-a-long-name@web-1
                       accept it as done
        """)
  }

  @Test func foldsHostsThatCanNotBeReachedForTheSameReason() {
    var story = Story([TestPlan.step("look"), TestPlan.step("list")], hosts: hosts)
    for (step, on) in [("look", hosts), ("list", hosts)] {
      story.start(step, on: on)
      story.finish(step, on: "web-1", after: 100)
      for host in ["web-3", "web-2"] {
        let reason = "root@10.0.0.1 port 22: connection refused"
        story.tell(.taskEnded(TaskID(step, host: host), .failed(.unreachable(reason))))
      }
    }
    #expect(
      closing(story).lines(ended: .failed).golden == """
        ✗ web-2 and web-3 can't be reached: connection refused
            Not run  look and list
            To do    fix the cause; resume retries it
        ✓ the other host
        Run 7f3c stopped after 0.2s. After fixing it:  reprise resume 7f3c
        """)
  }

  @Test func namesEveryHostThatRefusesWithWhatToDo() {
    var story = Story([TestPlan.step("look")], hosts: hosts)
    for host in ["web-3", "web-1"] {
      story.tell(
        .hostGivenUp(
          host: .host(host), reason: "root@10.0.0.1 port 22 refused /root/id (ed25519)",
          remedy: "add the public key to authorized_keys on 10.0.0.1"))
    }
    #expect(
      closing(story).lines(stopped: .hostUnreachable(["web-1", "web-3"])).golden == """
        ✗ web-1 and web-3 can't be reached: the host refused /root/id (ed25519)
            To do    add the public key to authorized_keys on each of them
        Run 7f3c stopped after 0ms. After fixing that:  reprise resume 7f3c
        """)
  }

  @Test func doesNotFoldHostsThatAreMendedInDifferentWays() throws {
    var story = try Story(
      #"step look on db { require `test -e cfg` else "create cfg on $host" }"#, hosts: hosts)
    story.start("look", on: hosts)
    for host in hosts.reversed() {
      let id = TaskID("look", host: host)
      story.answer(id, ProbeAnswer(stage: .require, index: 0, answer: .doesNotHold, status: 1))
      story.end(id, .requireFailed(0), status: nil)
      story.tell(.taskEnded(id, .failed(.require(0))))
    }
    let said = closing(story).lines(ended: .failed).golden
    for host in hosts {
      #expect(said.contains("✗ look on \(host): "), "\(said)")
      #expect(said.contains("To do    create cfg on \(host)\n"), "\(said)")
    }
  }

  @Test func onlyTheOutputTellsWhetherAFailedWriteAwaitsItsApply() throws {
    var story = try Story(#"step conf { write "/f" { content "x" } apply `reload` }"#)
    let id = TaskID("conf")
    story.start("conf", on: [nil])
    story.end(id, .actionFailed, status: 1, after: 10)
    story.tell(.taskEnded(id, .failed(.action(status: 1, timedOut: false))))
    story.tell(.runEnded(.failed))
    func situation(_ progress: FileProgress?) -> RunSituation {
      var evidence = RunEvidence()
      evidence.files[id] = progress
      return RunSituation(asJournaled: story.state, evidence: progress == nil ? nil : evidence)
    }
    #expect(
      [nil, .unchanged, .written].map { situation($0).stillChanged.unapplied } == [[], [], [id]])
    let row = try #require(situation(.written).failureRows(story.state).first)
    #expect(ReportWords(.en).headline(row).why.hasPrefix("the file is written"))
  }

  @Test func putsACommandThatDoesNotFitOnALineOfItsOwn() {
    let story = Story([TestPlan.step("look")], hosts: hosts)
    let commands = Commands(stateFlags: ["--state", "/srv/a/rather/long/path/of/a/state/directory"])
    let lines = Closing(story: story, commands: commands).lines(stopped: .detached)
    #expect(
      lines.golden == """
        Run 7f3c detached after 0ms. To continue:
          reprise resume 7f3c --state /srv/a/rather/long/path/of/a/state/directory
        """)
  }

  @Test func tellsTheWholeTimeAndThatSinceTheResume() {
    var story = Story(
      [TestPlan.step("look"), TestPlan.step("list")], title: "Looks", hosts: ["web-1"])
    story.start("look", on: ["web-1"])
    story.finish("look", on: "web-1", after: 2500)
    story.tell(.ownerLeft(.detached), after: 1000)
    // Nobody drove it for an hour.
    story.tell(.ownerTook(epoch: 2, process: 4712, operator: "root@install-01"), after: 3_600_000)
    story.start("list", on: ["web-1"])
    // Its process is killed, and the action goes on.
    story.tell(.ownerTook(epoch: 3, process: 4713, operator: "root@install-01"), after: 1000)
    story.finish("list", on: "web-1", after: 4100)
    story.tell(.runEnded(.succeeded))
    #expect(
      closing(story).lines(ended: .succeeded).golden
        == "✓ Looks · run 7f3c done in 8.6s (4.1s since resuming): 2 steps on 1 host")
  }

  @Test func tellsWhoIsAskedWhatAndHowToAnswer() throws {
    var story = try Story(#"step go { confirm "Move the data aside?" }"#)
    story.tell(.stepStarted(Instance("go"), hosts: [.local]))
    #expect(
      closing(story).asked.golden == """
        ? go: Move the data aside?
            Approve  reprise approve 7f3c go
            Deny     reprise approve 7f3c go --deny
        """)
  }

  @Test func whatNobodyWatchesIsNotShownAsRunning() {
    var story = Story([TestPlan.step("look"), TestPlan.step("list")], hosts: ["web-1", "web-2"])
    story.start("look", on: ["web-1", "web-2"])
    story.finish("look", on: "web-1", after: 100)
    story.tell(.ownerLeft(.detached))
    #expect(
      StepGraphText(story.state, now: story.now).lines.golden == """
        ▷ look  ✓ web-1 0.1s   ▷ web-2   no rollback: a test
        · list  2 hosts   no rollback: a test
        """)
  }
}
