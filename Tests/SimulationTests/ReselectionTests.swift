import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("Adoptions that reach work which has finished")
struct ReselectionTests {
  private static let pause = #" step go { confirm "Go?" }"#
  private static let four = ["db1", "db2", "db3", "db4"]
  private let world = ChangingWorld()

  private func paused(_ body: String) async throws -> Simulation {
    let run = try world.simulate(body)
    #expect(try await run.drive() == .stopped(.waitingForPerson))
    return run
  }

  private func rename(_ binding: inout Binding) { binding.hosts[2].columns["role"] = "spare" }

  @Test func aRecordedApprovalDoesNotCoverAHostAddedLater() async throws {
    let body = Self.pause + #" step wipe on db { run `wipe` no rollback "a test" }"#
    let run = try await paused(body)
    let state = await run.state
    let opener = RunOpening.Opener(process: 1, epoch: 2, operator: "ada", now: run.clock.now())
    let answer = try RunOpening(answering: Instance("go"), isApproved: true, in: state, by: opener)
    try await run.journal.append(answer.facts.map { JournalEntry($0) })
    #expect(await run.state.questions.isEmpty)
    let review = try await run.review(body, hosts: Self.four)
    #expect(try await run.drive(ResumeOptions(review: review)) == .stopped(.waitingForPerson))
    #expect(world.log == [])
  }

  @Test func aStepThatSelectedNoHostRunsOnceAColumnSelectsOne() async throws {
    let body = #"step s on db where role == "spare" { run `s` rollback `-s` }"# + Self.pause
    let run = try await paused(body)
    let review = try await run.review(body, binding: rename)
    #expect(
      try await run.drive(ResumeOptions(approving: ["go"], review: review)) == .ended(.succeeded))
    #expect(world.log == ["s@db3"])
  }

  @Test(arguments: ["lead", #"lead and role != "none""#])
  func anEditThatFlipsNoConditionIgnoresAMovedLeader(_ filter: String) async throws {
    let body = """
      input mode = "on"
      step look on db { output lead: bool from `lead` lasting }
      phase p when mode != "off" {
        step stop on db where \(filter) { run `stop` no rollback "a test" }
      }
      \(Self.pause)
      step other on db where role == "spare" { run `other` no rollback "a test" }
      """
    world.answer("lead", "false")
    world.answer("lead@db1", "true")
    let run = try await paused(body)
    world.answer("lead@db1", "false")
    world.answer("lead@db3", "true")
    _ = try await run.drive()
    let review = try await run.review(body.replacing(#""on""#, with: #""up""#), binding: rename)
    #expect(
      try await run.drive(ResumeOptions(approving: ["go"], review: review)) == .ended(.succeeded))
    #expect(world.log == ["stop@db1", "other@db3"])
  }

  @Test func theBatchThatIsUnderwayFinishesBeforeAReopenedOne() async throws {
    func body(_ filter: String) -> String {
      """
      rolling db by 1 {
        step drain on db { run `out` rollback at end `in` }
        step restart on db \(filter) { run `restart` no rollback "a test" }
      }
      """
    }
    let run = try world.simulate(body(#"where host != "db1""#), hosts: 2)
    world.fail("restart@db2")
    #expect(try await run.drive() == .ended(.failed))
    world.fail()
    let review = try await run.review(body(""), hosts: ["db1", "db2"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.succeeded))
    #expect(
      world.log.dropFirst(4) == ["restart@db2", "in@db2", "out@db1", "restart@db1", "in@db1"])
  }

  @Test func aBatchThatWaitsComesFirstAlsoWhereHostsMayFail() async throws {
    func body(_ filter: String) -> String {
      """
      rolling db by 1 {
        on failure continue up to 1
        step drain on db { run `out` rollback at end `in` }
        step go on db where host == "db2" { confirm "Go?" }
        step restart on db \(filter) { run `restart` no rollback "a test" }
      }
      """
    }
    let run = try world.simulate(body(#"where host != "db1""#), hosts: 2)
    #expect(try await run.drive() == .stopped(.waitingForPerson))
    let review = try await run.review(body(""), hosts: ["db1", "db2"])
    let end = try await run.drive(ResumeOptions(approving: ["go"], review: review))
    #expect(end == .ended(.succeeded))
    #expect(
      world.log.dropFirst(3) == ["restart@db2", "in@db2", "out@db1", "restart@db1", "in@db1"])
  }

  @Test func anAcceptedStepRunsInTheBatchThatAnEditedFilterSelects() async throws {
    func body(_ filter: String) -> String {
      "rolling db by 1 { step s on db \(filter) { run `s` rollback `-s` } }" + Self.pause
    }
    let run = try await paused(body(#"where host != "db1""#))
    let review = try await run.review(body(""), accept: ["s"])
    _ = try await run.drive(ResumeOptions(review: review))
    #expect(world.log == ["s@db2", "s@db3", "s@db1"])
  }

  @Test func aStepIsRecognizedIfItsNameAndAnInputChangeAtOnce() throws {
    func runbook(_ name: String) throws -> TestRunbook {
      try TestRunbook("input v = \"\(name)\" step \(name) on db { run `s $v` rollback `-s` }")
    }
    let (old, new) = try (runbook("one"), runbook("two"))
    let difference = PlanDifference(from: old.plan, old.binding, to: new.plan, new.binding)
    #expect(difference.renamed == [.init(old: "one", new: "two")])
  }

  @Test func anAnswerThatAnActionHasUsedStays() async throws {
    func body(_ question: String) -> String {
      """
      step which { ask name: string "\(question)" }
      step make { run `make $name` rollback `remove $name` }
      \(Self.pause)
      step last { run `last $name` no rollback "a test" }
      """
    }
    var run = try world.simulate(body("Nmae?"))
    run.options.answers = [PresetAnswer(.next(name: "name"), text: "one", by: "ada")]
    #expect(try await run.drive() == .stopped(.waitingForPerson))
    run.options.answers = []
    let review = try await run.review(body("Name?"), accept: ["which"])
    let end = try await run.drive(ResumeOptions(approving: ["go"], review: review))
    #expect(end == .ended(.succeeded) && world.log == ["make one@local", "last one@local"])
  }

  @Test func aTemporaryChangeCannotMoveIntoAPhaseThatMayBeSkipped() async throws {
    let step = "step out on db { run `out` rollback at end `in` }"
    let run = try await paused(step + Self.pause)
    let review = try await run.review("input x = false phase p when x { \(step) }" + Self.pause)
    #expect(review.problems == [.neverUndone("out")])
    #expect(try await run.review("phase p { \(step) }" + Self.pause).problems == [])
  }

  @Test func aCheckOnAnAddedHostCannotUndoAFinishedPhase() async throws {
    let body = """
      hosts first is "db1"
      phase q {
        on failure rollback
        step one on first { run `one` rollback `-one` }
        step verify on db { check `verify` }
      }
      step two on first { run `two` rollback `-two` }
      \(Self.pause)
      """
    let review = try await paused(body).review(body, hosts: Self.four, accept: ["verify"])
    #expect(review.problems == [.builtUpon("q")])
  }

  @Test(arguments: [
    "step s on db when wipe { run `s` rollback `-s` }",
    "phase p when wipe { step s on db { run `s` rollback `-s` } }",
  ])
  func anAddedHostGetsAStepOnlyWhileItsConditionHolds(_ step: String) async throws {
    func body(_ wipe: Bool) -> String { "input wipe = \(wipe)\n" + step + Self.pause }
    let run = try await paused(body(true))
    for wipe in [false, true] {
      // The step inside the phase has not changed the second time.
      let accept = wipe && step.hasPrefix("phase") ? [] : ["s"]
      let review = try await run.review(body(wipe), hosts: Self.four, accept: accept)
      _ = try await run.drive(ResumeOptions(review: review))
      #expect(world.log.contains("s@db4") == wipe)
    }
  }

  @Test func removingTheHostOfABackupDoesNotOpenAPointOfNoReturn() async throws {
    let body = """
      step backup on db where name == "db2" { run `backup` no rollback "a test" }
      step wipe { run `wipe` point of no return "a test" }
      """
    let run = try world.simulate(body)
    world.fail("backup@db2")
    #expect(try await run.drive() == .ended(.failed))
    #expect(await run.state.stepsWithNoOtherHost(than: ["db2"]) == ["backup"])
    let review = try await run.review(body, hosts: ["db1", "db3"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.failed))
    #expect(await run.state.lacksPrecondition)
    #expect(world.log == ["backup@db2"])
  }

  @Test func anotherUseOfAPartIsNoMove() throws {
    let part = "part svc(name) { step stop on db { run `stop $name` rollback `start $name` } }"
    let (old, new) = try (
      TestRunbook(#"use svc(name: "db") as one"#, parts: ["svc": part]),
      TestRunbook(#"use svc(name: "web") as two"#, parts: ["svc": part])
    )
    let difference = PlanDifference(from: old.plan, old.binding, to: new.plan, new.binding)
    #expect(difference.removed == ["one/stop"] && difference.added == ["two/stop"])
  }

  @Test func aValueIsAskedAgainIfItsQuestionHasChanged() async throws {
    func body(_ name: String) -> String {
      """
      input name = "\(name)"
      step keep { ask days: int "How many days to keep in $name?" }
      \(Self.pause)
      step wipe { run `wipe $name $days` no rollback "a test" }
      """
    }
    var run = try world.simulate(body("one"))
    run.options.answers = [PresetAnswer(.next(name: "days"), text: "3", by: "ada")]
    #expect(try await run.drive() == .stopped(.waitingForPerson))
    run.options.answers = []
    let review = try await run.review(body("two"), accept: ["keep"])
    let end = try await run.drive(ResumeOptions(approving: ["go"], review: review))
    #expect(end == .stopped(.waitingForPerson) && world.log == [])
    #expect(await run.state.mayChange(question: "keep"))
  }

  @Test func aReaderOfAListByHostNeedsADecisionWhenTheHostsChange() async throws {
    let body = """
      step look on db { output version from `version` }
      step list { run `list $version_by_host` no rollback "a test" }
      \(Self.pause)
      """
    let review = try await paused(body).review(body, hosts: Self.four, accept: ["look"])
    #expect(review.undecided.map(\.step) == ["list"])
  }

  @Test func theReviewNamesTheTemporaryChangesThatAreMadeAgain() async throws {
    let body = """
      phase p {
        step out on db { run `out` rollback at end `in` }
        step lock { run `lock` rollback at end `unlock` }
        step work on db { run `work` no rollback "a test" }
      }
      \(Self.pause)
      """
    let run = try await paused(body)
    let count = world.log.count
    let review = try await run.review(body, hosts: Self.four, accept: ["work"])
    _ = try await run.drive(ResumeOptions(review: review))
    let again = world.log.dropFirst(count).filter {
      !$0.hasSuffix("db4") && ($0.hasPrefix("out") || $0.hasPrefix("lock"))
    }
    #expect(again.sorted() == ["lock@local", "out@db1", "out@db2", "out@db3"])
    #expect(
      review.repeated.map(\.description) == ["p/lock", "p/out@db1", "p/out@db2", "p/out@db3"])
  }

  @Test func anAddedHostThatWhereRejectedGetsTheStepOnceItIsSelected() async throws {
    func body(_ filter: String) -> String {
      #"step s on db \#(filter) { run `s` rollback `-s` }"# + Self.pause
    }
    let first = body(#"where name == "db1""#)
    let run = try await paused(first)
    let added = try await run.review(first, hosts: Self.four, accept: ["s"])
    #expect(try await run.drive(ResumeOptions(review: added)) == .stopped(.waitingForPerson))
    #expect(world.log == ["s@db1"])
    let widened = try await run.review(body(""), hosts: Self.four, accept: ["s"])
    _ = try await run.drive(ResumeOptions(review: widened))
    #expect(world.log.sorted() == ["s@db1", "s@db2", "s@db3", "s@db4"])
  }

  @Test func anAcceptedLocalStepRunsInTheBatchThatItsOldConditionSkipped() async throws {
    func body(_ mode: String) -> String {
      """
      input mode = "\(mode)"
      rolling db by 1 {
        step first on db { run `first` no rollback "a test" }
        step note when mode == "on" { run `note $db` no rollback "a test" }
        step last on db { run `last` no rollback "a test" }
      }
      """
    }
    let run = try world.simulate(body("on"), hosts: 2)
    world.fail("first@db2")
    #expect(try await run.drive() == .ended(.failed))
    world.fail("last@db2")
    for (mode, outcome) in [("off", RunOutcome.failed), ("on", .succeeded)] {
      let review = try await run.review(body(mode), hosts: ["db1", "db2"], accept: ["note"])
      #expect(try await run.drive(ResumeOptions(review: review)) == .ended(outcome))
      world.fail()
    }
    #expect(world.log.filter { $0.hasPrefix("note") } == ["note db1@local", "note db2@local"])
  }
}
