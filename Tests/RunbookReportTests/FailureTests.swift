import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookReport
@testable import RunbookSystem

@Suite struct FailureTests {
  private let hosts = ["db-master-01", "db-slave-01", "db-slave-02"]

  private func closing(_ story: Story, _ evidence: RunEvidence = .init()) -> Closing {
    Closing(story: story, evidence: evidence)
  }

  private func xfs() throws -> Story {
    let part = """
      part precheck() {
        step xfs on db {
          check `findmnt -no FSTYPE /data` says "xfs" within 10s else "mount the XFS volume on $host"
        }
      }
      """
    var story = try Story("use precheck()", hosts: hosts, parts: ["precheck": part])
    story.start("precheck/xfs", on: hosts)
    story.finish("precheck/xfs", on: "db-master-01", after: 100)
    story.finish("precheck/xfs", on: "db-slave-02", after: 100)
    let id = TaskID("precheck/xfs", host: "db-slave-01")
    let answer = ProbeAnswer(
      stage: .check, index: 0, answer: .doesNotHold, status: 0, text: Array("ext4\n".utf8),
      duration: 100)
    story.answer(id, answer)
    story.end(id, .checkFailed(0), status: nil)
    for _ in 0..<2 {
      story.tell(
        .polled(id, ExchangeEnd(verdict: .checkFailed(0)), answers: [answer]), after: 5000)
    }
    story.tell(.taskEnded(id, .failed(.check(0))))
    story.tell(.runEnded(.failed))
    return story
  }

  @Test func saysWhatWasAskedWhatWasFoundAndWhatToDo() throws {
    #expect(
      try closing(xfs()).lines(ended: .failed).golden == """
        ✗ precheck/xfs on db-slave-01: the check failed
            Check    findmnt -no FSTYPE /data says "xfs"       parts/precheck.runbook:3
            Found    ext4                   (exit status 0, 0.1s, tried 3 times in 10s)
            To do    mount the XFS volume on db-slave-01
        ✓ the other 2 hosts; nothing was changed on any host
        Details:  reprise show 7f3c
        Run 7f3c stopped after 10s. After fixing it:  reprise resume 7f3c
        """)
  }

  @Test func whatAServerSaysIsItsBody() throws {
    var story = try Story(
      #"step page on db { check http "http://web/" says "nosniff" }"#, hosts: ["web"])
    let id = TaskID("page", host: "web")
    story.start("page", on: ["web"])
    let answer = ProbeAnswer(
      stage: .check, index: 0, answer: .doesNotHold, status: 0, text: Array("<html>\n".utf8),
      duration: 100)
    story.answer(id, answer)
    story.end(id, .checkFailed(0), status: nil)
    story.tell(.taskEnded(id, .failed(.check(0))))
    story.tell(.runEnded(.failed))
    let lines = closing(story).lines(ended: .failed).golden
    #expect(lines.contains("<html>") && lines.contains("(the body, 0.1s)"), "\(lines)")
  }

  @Test func whatItsRollbackFoundIsNotTakenForWhatTheStepFound() throws {
    var story = try Story(
      """
      step start on db { run `start` check `pg_isready` rollback { run `stop` check `pg_isready` } }
      """, hosts: ["db-1"])
    let id = TaskID("start", host: "db-1")
    func answer(_ answer: Answer, _ status: Int, _ text: String) -> ProbeAnswer {
      ProbeAnswer(
        stage: .check, index: 0, answer: answer, status: status, text: Array(text.utf8),
        duration: 100)
    }
    story.start("start", on: ["db-1"])
    story.answer(id, answer(.cannotTell, 2, "no response"))
    story.end(id, .checkFailed(0))
    story.tell(
      .polled(
        id, ExchangeEnd(verdict: .checkFailed(0)), answers: [answer(.cannotTell, 2, "no response")]),
      after: 5000)
    story.tell(.taskEnded(id, .failed(.check(0))))
    story.attempt(id, .rollback)
    story.answer(id, answer(.holds, 0, "stopped"))
    story.end(id, .complete)
    story.tell(.rollbackTaskEnded(id, .done))
    let lines = closing(story).lines(ended: .rolledBack).golden
    #expect(lines.contains("start on db-1: the check is inconclusive"), "\(lines)")
    #expect(lines.contains("Found    no response"), "\(lines)")
    #expect(lines.contains("tried 2 times in 5"), "\(lines)")
    let document = RunDocument(story.state, facts: story.facts)
    #expect(document.checks.map(\.found) == ["no response"])
    #expect(document.failures.map(\.isUnknown) == [true])
  }

  @Test func foldsHostsThatFailAlike() {
    var story = Story([TestPlan.step("install")], hosts: hosts)
    story.start("install", on: hosts)
    for host in hosts {
      let id = TaskID("install", host: host)
      story.end(id, .actionFailed, status: 137, after: 1000)
      story.tell(.taskEnded(id, .failed(.action(status: 137, timedOut: false))))
    }
    var evidence = RunEvidence()
    evidence.tails = Dictionary(
      hosts.map { (TaskID("install", host: $0), ["E: no space left on device"]) }
    ) { $1 }
    #expect(
      closing(story, evidence).lines(ended: .failed).golden == """
        ✗ install on db-master-01, db-slave-01 and db-slave-02: the action failed with signal 9 (killed)
            Ran      install                                         test.runbook:1
            Output   E: no space left on device
        Details:  reprise show 7f3c
        Run 7f3c stopped after 3.0s. After fixing it:  reprise resume 7f3c
        """)
    #expect(
      closing(story, evidence).shown(ended: .failed).golden
        .contains("\n    Log      reprise logs 7f3c install@db-master-01\n"))
  }

  @Test func saysWhatIsKnownOfADoubtAndWhatToDecide() {
    var story = Story([TestPlan.step("install", check: "1 Leader, 2 Replicas")], hosts: hosts)
    let id = TaskID("install", host: "db-master-01")
    story.start("install", on: ["db-master-01"])
    story.tell(.doubtRaised(id, .rebooted), after: 83_000)
    story.tell(
      .polled(
        id, ExchangeEnd(verdict: .checkFailed(0)),
        answers: [ProbeAnswer(stage: .check, index: 0, answer: .doesNotHold, status: 1)]))
    story.tell(.doubtRaised(id, .rebooted))
    var evidence = RunEvidence()
    evidence.lineCounts = [id: 412]
    #expect(
      closing(story, evidence).lines(stopped: .inDoubt).golden == """
        Run 7f3c stopped after 83s: one task is in doubt.
        ! install on db-master-01: unknown whether it completed
            Cause    db-master-01 rebooted while it ran
            Started  22:13:20
            Output   412 lines:  reprise logs 7f3c install
            Check    1 Leader, 2 Replicas (fails)
            Decide   reprise resume 7f3c --rerun install             start it again
                     reprise resume 7f3c --accept install            accept it as done
        """)
  }

  /// It may still be at work there.
  @Test func offersNoSecondStartOnAHostThatDoesNotAnswer() {
    var story = Story([TestPlan.step("install")], hosts: hosts)
    story.start("install", on: ["db-master-01"])
    story.tell(.doubtRaised(TaskID("install", host: "db-master-01"), .unreachable))
    let text = closing(story).lines(stopped: .inDoubt).golden
    #expect(text.contains("resume 7f3c --accept install") && !text.contains("--rerun"))
  }

  @Test func endsEveryEarlyStopWithTheCommandThatGoesOn() throws {
    let reasons: [StopReason] = [
      .detached, .waitingForPerson, .denied, .hostUnreachable(["db-slave-01"]),
      .stateUnusable("the disk is full"),
    ]
    for reason in reasons {
      let last = try closing(xfs()).lines(stopped: reason).last?.rendered(.plain) ?? ""
      #expect(last.contains("  reprise resume 7f3c"), "\(reason): \(last)")
    }
  }

  @Test func namesTheRemedyOfAHostThatCannotBeReached() {
    var story = Story([TestPlan.step("look")], hosts: hosts)
    story.tell(
      .hostGivenUp(
        host: "db-slave-01", reason: "its host key is not known: SHA256:abc",
        remedy: "compare the fingerprint, then --accept-new-host-keys", cause: .unknownHostKey))
    let lines = closing(story).lines(stopped: .hostUnreachable(["db-slave-01"]))
    #expect(
      lines.golden == """
        ✗ db-slave-01 can't be reached: its host key is not known: SHA256:abc
            To do    compare the fingerprint, then --accept-new-host-keys
        Run 7f3c stopped after 0ms. If that is its key:
          reprise resume 7f3c --accept-new-host-keys
        """)
  }

  @Test func aRunThatIsDoneSaysFirstWhatItFound() {
    // Built by hand: in the language, a step's outputs are either all by host or none is.
    var story = Story(
      [
        TestPlan.step("look") { step in
          step.outputs = ["cause", "leader_before", "roles", "log"].map {
            OutputDeclaration(name: $0, isByHost: $0 != "cause", origin: step.origin)
          }
        }
      ], title: "Diagnostic", hosts: hosts)
    let id = { TaskID("look", host: $0) }
    story.start("look", on: hosts)
    story.tell(.outputSet(id("db-master-01"), name: "cause", value: .string("no \u{1b}[1msection")))
    for host in hosts {
      let leader = host == "db-slave-01" ? host : ""
      story.tell(.outputSet(id(host), name: "leader_before", value: .string(leader)))
      story.tell(.outputSet(id(host), name: "roles", value: .string("Replica")))
    }
    story.tell(.outputSet(id("db-master-01"), name: "log", value: .string("one\ntwo")))
    for host in hosts { story.finish("look", on: host, after: 1000) }
    story.tell(.runEnded(.succeeded))
    #expect(
      closing(story).lines(ended: .succeeded).golden == """
            cause          no section
            leader_before  db-slave-01
        ✓ Diagnostic · run 7f3c done in 3.0s: 1 step on 3 hosts
        """)
  }
}
