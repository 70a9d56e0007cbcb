import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("A run that goes on by an edited runbook")
struct AdoptionTests {
  private static let old = """
    step one on db { run `one` no rollback "a test" }
    phase middle {
      step two on db { run `middle/two` check `two-check` within 5s no rollback "a test" }
    }
    step three on db { run `three` no rollback "a test" }
    step four on db { run `four` no rollback "a test" }
    """
  /// A step added in front, one renamed, one changed, one removed, one added behind.
  private static let new = """
    step zero on db { run `zero` no rollback "a test" }
    step one on db { run `one` no rollback "a test" }
    phase middle {
      step second on db { run `middle/two` check `two-check` within 5s no rollback "a test" }
    }
    step three on db { run `three-b` no rollback "a test" }
    step five on db { run `five` no rollback "a test" }
    """

  private func review(
    _ state: RunState, _ edited: String, hosts: Int = 3, rerun: [String] = [],
    accepted: [String] = []
  ) throws -> AdoptionReview {
    let edited = try TestRunbook(edited, hosts: hosts)
    return AdoptionReview(
      state, plan: edited.plan, binding: edited.binding, sources: [:],
      rerun: rerun.map { TaskName($0) }, accepted: accepted.map { TaskName($0) }, by: "test")
  }

  private var fleet: SimulatedFleet {
    SimulatedFleet { _, script, _ in
      SimulatedFleet.Result(output: script, looks: script == "three" ? 3 : 0)
    }
  }

  @Test func theDifferenceNamesAddedRemovedRenamedAndChangedSteps() async throws {
    let (old, new) = try (TestRunbook(Self.old), TestRunbook(Self.new))
    let difference = PlanDifference(from: old.plan, old.binding, to: new.plan, new.binding)
    #expect(difference.added == ["zero", "five"])
    #expect(difference.removed == ["four"])
    #expect(difference.renamed.map(\.old) == ["middle/two"])
    #expect(difference.changed.map(\.step) == ["three"])
    #expect(
      difference.changed.first?.parts == [
        PlanDifference.Part(name: "run", before: "three", after: "three-b")
      ])
    #expect(PlanDifference(from: old.plan, old.binding, to: old.plan, old.binding).isEmpty)
    let twoHosts = try TestRunbook(Self.old, hosts: 2).binding
    let fewer = PlanDifference(from: old.plan, old.binding, to: old.plan, twoHosts)
    #expect(fewer.changed.count == 4, "a step on other hosts counts as changed")
    var moved = old.binding
    moved.hosts[1].port = 2222
    let elsewhere = PlanDifference(from: old.plan, old.binding, to: old.plan, moved)
    #expect(
      elsewhere.around == [
        PlanDifference.Part(
          name: "hosts", before: "db2: 127.0.0.1", after: "db2: 127.0.0.1 port 2222")
      ])
  }

  /// No action runs twice unless the operator names it. Where a changed step is still at work, the
  /// edit is refused and the run ends by the old runbook.
  @Test(arguments: [false, true])
  func anEditIsAdoptedAfterACrashAtAnyEvent(reruns: Bool) async throws {
    let whole = try Simulation(Self.old, fleet: fleet)
    #expect(try await whole.drive() == .ended(.succeeded))
    let length = await whole.journal.facts.count
    var adoptions = 0
    for crash in 1..<length {
      let fleet = fleet
      let simulation = try Simulation(Self.old, fleet: fleet)
      await simulation.journal.crash(at: crash)
      _ = try await simulation.drive()
      await simulation.journal.crash(at: nil)
      let state = await simulation.state
      let review =
        try reruns
        ? review(state, Self.new, rerun: ["three"], accepted: ["four"])
        : review(state, Self.new, accepted: ["three", "four"])
      var resumeOptions = ResumeOptions()
      if review.isSettled {
        resumeOptions.review = review
        adoptions += 1
      } else {
        #expect(review.undecided.isEmpty, "crash at event \(crash)")
        #expect(
          review.problems.allSatisfy {
            if case .underway = $0 { return true }
            return false
          }, "crash at event \(crash): \(review.problems)")
      }
      let isDone = state.tasks.values.filter { $0.id.step == "three" && $0.outcome != nil }
        .compactMap(\.id.host)
      #expect(
        try await simulation.drive(resumeOptions) == .ended(.succeeded), "crash at event \(crash)")
      let started = fleet.started
      for host in ["db1", "db2", "db3"] {
        for script in ["one", "middle/two"] {
          #expect(started["\(script)@\(host)"] == 1, "\(script)@\(host), event \(crash)")
        }
        guard resumeOptions.review != nil else { continue }
        #expect(started["zero@\(host)"] == 1, "event \(crash)")
        #expect(started["five@\(host)"] == 1, "event \(crash)")
        let again = reruns || !isDone.contains(host)
        #expect(started["three-b@\(host)"] == (again ? 1 : nil), "\(host), event \(crash)")
      }
    }
    #expect(adoptions > length / 2)
  }

  @Test func aChangedOrRemovedStepThatRanNeedsADecision() async throws {
    let fleet = SimulatedFleet { _, script, _ in
      SimulatedFleet.Result(status: script == "four" ? 1 : 0)
    }
    let simulation = try Simulation(Self.old, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    let review = try review(await simulation.state, Self.new)
    #expect(review.undecided.map(\.step) == ["three", "four"])
    #expect(review.undecided.map(\.isGone) == [false, true])
    #expect(review.undecided.allSatisfy { $0.tasks.count == 3 })
    let named = try self.review(
      await simulation.state, Self.new, rerun: ["three"], accepted: ["three@db2", "four"])
    #expect(named.adoption.rerun.map(\.host) == ["db1", "db3"])
    var resumeOptions = ResumeOptions()
    resumeOptions.review = review
    let refused = resumeOptions
    await #expect(throws: ResumeProblem.cannotAdopt) { try await simulation.drive(refused) }
  }

  @Test func aRollingThatHasBegunTakesNewCode() async throws {
    func runbook(by size: Int, _ script: String) -> String {
      """
      rolling db by \(size) {
        step drain on db { run `drain` no rollback "a test" }
        step restart on db { run `\(script)` no rollback "a test" }
      }
      """
    }
    let fleet = SimulatedFleet { host, script, _ in
      SimulatedFleet.Result(status: script == "restart" && host == "db2" ? 1 : 0)
    }
    let simulation = try Simulation(runbook(by: 1, "restart"), fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    let state = await simulation.state
    #expect(try review(state, runbook(by: 2, "restart"), accepted: ["drain", "restart"]).isSettled)
    var resumeOptions = ResumeOptions()
    resumeOptions.review = try review(state, runbook(by: 1, "restart-b"), accepted: ["restart"])
    #expect(try await simulation.drive(resumeOptions) == .ended(.succeeded))
    #expect(fleet.started["drain@db2"] == 1)
    #expect(fleet.started["restart@db1"] == 1)
    #expect(fleet.started["restart-b@db1"] == nil)
    #expect(fleet.started["restart-b@db2"] == 1)
    #expect(fleet.started["restart-b@db3"] == 1)
  }

  @Test func anEditOfARolledBackPhaseIsRefused() async throws {
    func runbook(_ script: String) -> String {
      """
      phase work {
        on failure rollback
        step a on db { run `\(script)` rollback anytime `undo-a` }
        step b on db { run `work/b` rollback anytime `undo-b` }
      }
      """
    }
    let fleet = SimulatedFleet { _, script, _ in
      SimulatedFleet.Result(status: script == "work/b" ? 1 : 0)
    }
    let simulation = try Simulation(runbook("a"), fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    let review = try review(await simulation.state, runbook("a-b"), accepted: ["work/a"])
    #expect(review.problems == [.rolledBack("work")])
  }

  @Test func aFailedRollbackGoesOnWithTheEditedCode() async throws {
    func runbook(_ undo: String, and other: String = "undo-a") -> String {
      """
      on failure rollback
      step a on db { run `a` rollback anytime `\(other)` }
      step b on db { run `b` rollback anytime `\(undo)` }
      step c on db { run `c` rollback anytime `undo-c` }
      """
    }
    let fleet = SimulatedFleet { _, script, _ in
      SimulatedFleet.Result(status: script == "c" || script == "tpyo" ? 1 : 0)
    }
    let simulation = try Simulation(runbook("tpyo"), fleet: fleet)
    #expect(try await simulation.drive() == .ended(.rollbackFailed))
    var resumeOptions = ResumeOptions()
    resumeOptions.review = try review(
      await simulation.state, runbook("undo-b", and: "undo-a-better"))
    #expect(resumeOptions.review?.isSettled == true)
    #expect(try await simulation.drive(resumeOptions) == .ended(.rolledBack))
    #expect(fleet.started["undo-b@db1"] == 1)
    #expect(fleet.started["undo-a-better@db3"] == 1)
    #expect(fleet.started["undo-c@db2"] == 1)
    #expect(fleet.started["b@db1"] == 1)
  }

  @Test func aHostRemovedFromTheInventoryStaysKnownButIsNotRetried() async throws {
    let runbook = """
      step one on db { run `one` rollback `undo` }
      step two on db { run `two` no rollback "a test" }
      """
    let fleet = SimulatedFleet { _, script, _ in
      SimulatedFleet.Result(status: script == "two" ? 1 : 0)
    }
    let simulation = try Simulation(runbook, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    let review = try review(await simulation.state, runbook, hosts: 2, accepted: ["one"])
    #expect(review.isSettled)
    #expect(review.adoption.binding.hosts.map(\.name) == ["db1", "db2", "db3"])
    var resumeOptions = ResumeOptions()
    resumeOptions.review = review
    #expect(try await simulation.drive(resumeOptions) == .ended(.failed))
    #expect(fleet.started["two@db3"] == 1, "not tried again there")
    #expect(fleet.started["two@db2"] == 2)
  }

  /// Before the edit, `first` fails on db1 and `extra` is left out.
  @Test func conditionsAndFoundGroupsAreDecidedAgainAfterAnEdit() async throws {
    func runbook(from output: String) -> String {
      """
      input mode = "a"
      step ask { check `true` output one from `db1` output two from `db2` }
      step see { check `see $one $two` }
      hosts primary in db from output \(output)
      phase extra when mode == "b" { step more on db { run `more` no rollback "a test" } }
      step first on primary { run `first` no rollback "a test" }
      """
    }
    let fleet = SimulatedFleet { host, script, _ in
      SimulatedFleet.Result(status: script == "first" && host == "db1" ? 1 : 0, output: script)
    }
    let simulation = try Simulation(runbook(from: "one"), fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(fleet.started == ["first@db1": 1])
    var new = try TestRunbook(runbook(from: "two"))
    new.binding.inputs["mode"] = .string("b")
    var resumeOptions = ResumeOptions()
    resumeOptions.review = AdoptionReview(
      await simulation.state, plan: new.plan, binding: new.binding, sources: [:], rerun: [],
      accepted: [], by: "test")
    #expect(try await simulation.drive(resumeOptions) == .ended(.succeeded))
    #expect(fleet.started["first@db2"] == 1 && fleet.started["first@db1"] == 1)
    #expect(fleet.started["more@db1"] == 1 && fleet.started["more@db3"] == 1)
  }

  @Test(arguments: [
    "shell `f() { test -e \"$way\"; }` step a { check `f` }",
    "secret key from command `pass show $way` step a { check `login $key` }",
  ])
  func anInputChangesTheStepsThatItReachesIndirectly(body: String) throws {
    let (old, new) = try (
      TestRunbook("input way = \"old\" " + body), TestRunbook("input way = \"new\" " + body)
    )
    let difference = PlanDifference(from: old.plan, old.binding, to: new.plan, new.binding)
    #expect(difference.changed.map(\.step) == ["a"])
  }

  @Test func anEditBelowTheFirstLineOfACheckIsADifference() throws {
    let text = "step look on db { check ```\n  cd /srv\n  test -e raedy\n```\n}"
    let (old, new) = try (TestRunbook(text), TestRunbook(text.replacing("raedy", with: "ready")))
    let difference = PlanDifference(from: old.plan, old.binding, to: new.plan, new.binding)
    #expect(difference.changed.map(\.step) == ["look"])
  }

  @Test(arguments: [
    ("notify", "notify \"http://old/\"\nstep a { check `a` }"),
    ("$chat", "secret chat from file \"old\"\nnotify \"$chat\"\nstep a { check `a` }"),
    ("$way", "input way = \"old\"\nphase p when way == \"x\" {\nstep a { check `a` }\n}"),
  ])
  func anEditThatNoStepShowsIsADifference(name: String, text: String) throws {
    let (old, new) = try (TestRunbook(text), TestRunbook(text.replacing("old", with: "new")))
    let difference = PlanDifference(from: old.plan, old.binding, to: new.plan, new.binding)
    #expect(difference.around.map(\.name) == [name])
  }

  @Test(arguments: [
    ("shell `dir=old`\nstep a { check `ls $dir` }", "old", "new"),
    ("shell `g() { :; };f() { old; }`\nstep a { check `f` }", "old", "new"),
    ("step a { require `x` require `y` check `a` }", "`x` require `y`", "`y` require `x`"),
    ("step a { write \"/a\" { content \"date\" } }", "\"date\"", "`date`"),
    (
      "step a { check `a` }\nparallel {\nstep b { check `b` }\nstep c { check `c` }\n}",
      "step a { check `a` }\nparallel {\nstep b { check `b` }\nstep c { check `c` }\n}",
      "parallel {\nstep a { check `a` }\nstep b { check `b` }\n}\nstep c { check `c` }"
    ),
  ])
  func aSmallEditIsADifference(text: String, before: String, after: String) throws {
    let (old, new) = try (TestRunbook(text), TestRunbook(text.replacing(before, with: after)))
    #expect(!PlanDifference(from: old.plan, old.binding, to: new.plan, new.binding).isEmpty)
  }

  @Test func anEditOfShellChangesOnlyStepsThatCallAFunction() throws {
    let text = """
      shell `g() { size=$(du); };f() { old; }`
      step calls { check `f` }
      step plain { check `echo size` }
      """
    let (old, new) = try (TestRunbook(text), TestRunbook(text.replacing("old", with: "new")))
    let difference = PlanDifference(from: old.plan, old.binding, to: new.plan, new.binding)
    #expect(difference.changed.map(\.step) == ["calls"])
  }
}
