import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("Scopes: failures, rollbacks, alternatives, batches")
struct ScopeTests {
  /// A fleet on which scripts that are named in `failing` (with `@HOST` or without) exit with 1.
  private func fleet(failing: Set<String>) -> SimulatedFleet {
    SimulatedFleet { host, script, _ in
      let fails = failing.contains(script) || failing.contains("\(script)@\(host)")
      return SimulatedFleet.Result(status: fails ? 1 : 0)
    }
  }

  @Test func aRunStopsAtTheFirstFailureAndAResumeRetriesOnlyTheFailedTask() async throws {
    let runbook = """
      step a on db { run `a` no rollback "a test" }
      step b on db { run `b` no rollback "a test" }
      step c on db { run `c` no rollback "a test" }
      """
    let fleet = SimulatedFleet { host, script, before in
      SimulatedFleet.Result(status: script == "b" && host == "db2" && before == 0 ? 1 : 0)
    }
    let simulation = try Simulation(runbook, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(fleet.started["c@db1"] == nil)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started["b@db1"] == 1)
    #expect(fleet.started["b@db2"] == 2)
    #expect(fleet.started["c@db2"] == 1)
  }

  @Test func aConditionReadsTheValuesOfAllHosts() async throws {
    let runbook = """
      step a on db { run `a` output v no rollback "a test" }
      step b on db when v_by_host != "" { run `b` no rollback "a test" }
      """
    let fleet = SimulatedFleet { host, _, _ in SimulatedFleet.Result(output: host) }
    let simulation = try Simulation(runbook, hosts: 2, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started["b@db1"] == 1)
    let text = await simulation.state.text(
      Template([.name("v_by_host")]), for: TaskID("b"), environment: 0)
    #expect(text == "db1\tdb1\ndb2\tdb2")
  }

  @Test func aFailedPhaseUndoesItsOwnStepsInReverseOrder() async throws {
    let runbook = """
      step before on db { run `before` rollback anytime `undo-before` }
      phase work {
        on failure rollback
        step a on db { run `work/a` rollback anytime `undo-a` }
        step kept on db { run `work/kept` no rollback "a test" }
        step b on db { run `work/b` rollback anytime `undo-b` }
        step c on db { run `work/c` rollback anytime `undo-c` }
      }
      """
    let fleet = fleet(failing: ["work/c@db1"])
    let simulation = try Simulation(runbook, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(fleet.started["undo-before@db1"] == nil)
    let undone = await simulation.journal.facts.compactMap { fact -> String? in
      if case .rollbackTaskEnded(let id, .done) = fact.event { return id.description }
      return nil
    }
    #expect(
      undone == ["work/c", "work/b", "work/a"].flatMap { s in (1...3).map { "\(s)@db\($0)" } })
    // What failed is undone, so there is nothing to try again; the rest can be undone, too.
    await #expect(throws: ResumeProblem.isDeadEnd) { try await simulation.drive() }
    #expect(try await simulation.rollBack() == .ended(.rolledBack))
    #expect(fleet.started["undo-before@db1"] == 1 && fleet.started["undo-a@db1"] == 1)
  }

  @Test func aFailedRollbackOfAPhaseIsResumed() async throws {
    let runbook = """
      phase work {
        on failure rollback
        step a on db { run `work/a` rollback anytime `undo-a` }
        step b on db { run `work/b` rollback anytime `undo-b` }
      }
      """
    let fleet = SimulatedFleet { _, script, before in
      SimulatedFleet.Result(status: script == "work/b" || script == "undo-a" && before == 0 ? 1 : 0)
    }
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(fleet.started["undo-a@db1"] == 1)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(fleet.started["undo-a@db1"] == 2 && fleet.started["undo-b@db1"] == 1)
    await #expect(throws: ResumeProblem.isDeadEnd) { try await simulation.drive() }
  }

  @Test func aRolledBackRunCannotBeResumed() async throws {
    let runbook = """
      on failure rollback
      step a on db { run `a` rollback anytime `undo-a` }
      step b on db { run `b` rollback anytime `undo-b` }
      """
    let simulation = try Simulation(runbook, fleet: fleet(failing: ["b"]))
    #expect(try await simulation.drive() == .ended(.rolledBack))
    await #expect(throws: ResumeProblem.isRolledBack) { try await simulation.drive() }
  }

  @Test func aFailedRollbackStopsThereAndIsResumed() async throws {
    let runbook = """
      on failure rollback
      step a on db { run `a` rollback anytime `undo-a` }
      step b on db { run `b` rollback anytime `undo-b` }
      step c on db { run `c` rollback anytime `undo-c` }
      """
    let fleet = SimulatedFleet { _, script, before in
      SimulatedFleet.Result(status: script == "c" || (script == "undo-b" && before == 0) ? 1 : 0)
    }
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.rollbackFailed))
    #expect(fleet.started["undo-a@db1"] == nil)
    #expect(try await simulation.drive() == .ended(.rolledBack))
    #expect(fleet.started["undo-c@db1"] == 1)
    #expect(fleet.started["undo-b@db1"] == 2)
    #expect(fleet.started["undo-a@db1"] == 1)
  }

  @Test func underContinueAHostThatFailedTakesNoPartInFurtherActions() async throws {
    let runbook = """
      phase work {
        on failure continue
        step a on db { run `work/a` no rollback "a test" }
        step b on db { run `work/b` no rollback "a test" }
        step c on db { check `work/c` }
        phase inner {
          step d on db { check `work/inner/d` }
          step e on db { run `work/inner/e` no rollback "a test" }
        }
        step here { run `work/here` no rollback "a test" }
      }
      step after on db { run `after` no rollback "a test" }
      """
    let broken = fleet(failing: ["work/a@db1"])
    let simulation = try Simulation(runbook, fleet: broken)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(broken.started["work/b@db1"] == nil)
    #expect(broken.started["work/b@db2"] == 1)
    #expect(broken.started["work/inner/e@db1"] == nil)
    #expect(broken.started["work/inner/e@db3"] == 1)
    #expect(broken.started["work/here@local"] == 1)
    #expect(broken.started["after@db2"] == nil)
    let state = await simulation.state
    #expect(state.tasks[TaskID("work/c", host: "db1")]?.outcome == .done, "read-only")
    #expect(
      state.tasks[TaskID("work/inner/d", host: "db1")]?.outcome == nil, "a phase is one piece")
  }

  @Test(arguments: ["", "on db"])
  func underContinueNothingIsChangedOnceAGuardHasFailed(_ hosts: String) async throws {
    let runbook = """
      on failure continue
      step guard \(hosts) { check `guard` }
      step change on db { run `change` no rollback "a test" }
      phase undone {
        on failure rollback
        step too on db { run `too` no rollback "a test" }
      }
      parallel {
        step x on db { run `x` no rollback "a test" }
        step y on db { check `y` }
      }
      """
    let broken = fleet(failing: ["guard"])
    let simulation = try Simulation(runbook, fleet: broken)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(broken.started.keys.filter { !$0.hasPrefix("guard") } == [])
    #expect(await simulation.state.tasks[TaskID("y", host: "db2")]?.outcome == .done)
  }

  /// A phase that goes on after failures, and a step after it; `db2` does not answer.
  private func withoutAHost(_ fleet: SimulatedFleet) throws -> Simulation {
    let runbook = """
      phase gather {
        on failure continue
        step a on db { run `gather/a` no rollback "a test" }
        phase inner { step b on db { run `gather/inner/b` no rollback "a test" } }
      }
      step after on db { run `after` no rollback "a test" }
      """
    return try Simulation(runbook, fleet: fleet)
  }

  @Test func underContinueAnUnreachableHostFailsItsTasksAndTheOthersRun() async throws {
    let fleet = SimulatedFleet()
    fleet.setReachable("db2", false)
    let simulation = try withoutAHost(fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(
      fleet.started
        == ["gather/a@db1", "gather/a@db3", "gather/inner/b@db1", "gather/inner/b@db3"]
        .reduce(into: [:]) { $0[$1] = 1 })
    let outcome = await simulation.state.tasks[TaskID("gather/a", host: "db2")]?.outcome
    #expect(outcome == .failed(.unreachable("no route to db2")))
    fleet.setReachable("db2", true)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started.count == 9)
    #expect(fleet.started.values.allSatisfy { $0 == 1 })
  }

  /// A run whose engine died while the action on `db2` ran.
  ///
  /// Hosts answer in any order: where `db2` had not begun by then, another run is tried.
  private func diedInMidAction(looks: Int) async throws -> (Simulation, SimulatedFleet) {
    for _ in 0..<100 {
      let fleet = SimulatedFleet { host, script, _ in
        SimulatedFleet.Result(looks: host == "db2" && script == "gather/a" ? looks : 0)
      }
      let simulation = try withoutAHost(fleet)
      await simulation.journal.crash(at: 10)
      #expect(try await simulation.drive() == .journalFailed(.other("crash")))
      await simulation.journal.crash(at: nil)
      if fleet.started["gather/a@db2"] == 1 { return (simulation, fleet) }
    }
    throw TestFailure("the action on db2 never began before the tenth event")
  }

  @Test func underContinueAnUnreachableHostLeavesAnActionInFlightInDoubtUntilItAnswers()
    async throws
  {
    let (simulation, fleet) = try await diedInMidAction(looks: 3)
    fleet.setReachable("db2", false)
    #expect(try await simulation.drive() == .stopped(.inDoubt))
    let id = TaskID("gather/a", host: "db2")
    #expect(await simulation.state.tasks[id]?.phase == .inDoubt(.unreachable))
    #expect(fleet.started["gather/inner/b@db1"] == nil, "a doubt stops the run")
    #expect(try await simulation.drive() == .stopped(.inDoubt))
    fleet.setReachable("db2", true)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(await simulation.state.tasks[id]?.outcome == .done)
    #expect(fleet.started.values.allSatisfy { $0 == 1 })
  }

  @Test func aTaskInDoubtOnAnUnreachableHostCanBeAccepted() async throws {
    let (simulation, fleet) = try await diedInMidAction(looks: 100)
    fleet.setReachable("db2", false)
    #expect(try await simulation.drive() == .stopped(.inDoubt))
    var resumeOptions = ResumeOptions()
    resumeOptions.accepted = [TaskName("gather/a@db2")]
    #expect(try await simulation.drive(resumeOptions) == .ended(.failed))
    #expect(fleet.started["gather/inner/b@db1"] == 1)
    fleet.setReachable("db2", true)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started.values.allSatisfy { $0 == 1 })
  }

  @Test func aRerunDoesNotRestartAnActionThatIsStillRunning() async throws {
    let (simulation, fleet) = try await diedInMidAction(looks: 100)
    fleet.setReachable("db2", false)
    #expect(try await simulation.drive() == .stopped(.inDoubt))
    fleet.setReachable("db2", true)
    var resumeOptions = ResumeOptions()
    resumeOptions.rerun = [TaskName("gather/a@db2")]
    #expect(try await simulation.drive(resumeOptions) == .ended(.succeeded))
    #expect(fleet.started["gather/a@db2"] == 1)
  }

  @Test func anUnreachableHostStopsTheRunWhenAStepOutsideContinueNeedsIt() async throws {
    let runbook = """
      parallel {
        phase gather {
          on failure continue
          step a on db { run `gather/a` no rollback "a test" }
        }
        step needed on db { run `needed` no rollback "a test" }
      }
      """
    let fleet = SimulatedFleet()
    fleet.setReachable("db2", false)
    let simulation = try Simulation(runbook, fleet: fleet)
    #expect(try await simulation.drive() == .stopped(.hostUnreachable(["db2"])))
    fleet.setReachable("db2", true)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started.values.allSatisfy { $0 == 1 })
  }

  @Test(
    arguments: [
      ([], "one", RunOutcome.succeeded), (["one/x@db2"], "two", .succeeded),
      (["one/x", "two/x@db1"], "none", .failed),
      (["one/x@db1", "undo-one"], "none", .rollbackFailed),
    ] as [([String], String, RunOutcome)])
  func aFirstOfTakesTheFirstAlternativeThatSucceeds(
    failing: [String], taken: String, outcome: RunOutcome
  ) async throws {
    let runbook = """
      first of {
        phase one { step x on db { run `one/x` rollback anytime `undo-one` } }
        phase two { step x on db { run `two/x` rollback anytime `undo-two` } }
      }
      step after on db { run `after` no rollback "a test" }
      """
    let fleet = fleet(failing: Set(failing))
    let end = try await Simulation(runbook, fleet: fleet).drive()
    #expect(end == .ended(outcome == .rollbackFailed ? .failed : outcome))
    #expect(fleet.started["after@db1"] == (taken == "none" ? nil : 1))
    #expect(fleet.started["two/x@db1"] == (taken == "one" || outcome == .rollbackFailed ? nil : 1))
    if taken == "two" { #expect(fleet.started["undo-one@db1"] == 1) }
  }

  @Test func aRollingStopsAfterTheFirstBatchThatFails() async throws {
    let runbook = """
      rolling db by 3 {
        step drain on db { run `drain` no rollback "a test" }
        step restart on db { run `restart` no rollback "a test" }
      }
      """
    let good = fleet(failing: [])
    #expect(try await Simulation(runbook, hosts: 7, fleet: good).drive() == .ended(.succeeded))
    #expect(good.started.count == 14)
    let bad = fleet(failing: ["restart@db5"])
    #expect(try await Simulation(runbook, hosts: 7, fleet: bad).drive() == .ended(.failed))
    #expect(bad.started["drain@db7"] == nil)
    #expect(bad.started["restart@db6"] == 1)
  }

  /// `restart` fails on the hosts in `failing`: on db2 once, on the others each time.
  @Test(arguments: [
    (["db1"], 7, true), (["db1", "db4"], 7, true), (["db1", "db2", "db4"], 4, true),
    (["db1", "db2", "db4", "db5"], 4, false),
  ])
  func aRollingGoesOnUntilTooManyHostsHaveDroppedOut(
    _ failing: [String], _ begun: Int, _ resumes: Bool
  ) async throws {
    let runbook = """
      input few = 2
      rolling db by 1 {
        on failure continue up to few
        step drain { run `drain` no rollback "x" }
        step restart on db { run `restart` no rollback "x" }
        step add on db { run `add` no rollback "x" }
      }
      step after on db { run `after` no rollback "x" }
      """
    let fleet = SimulatedFleet { host, script, before in
      let fails = script == "restart" && failing.contains(host) && (host != "db2" || before == 0)
      return SimulatedFleet.Result(status: fails ? 1 : 0)
    }
    let simulation = try Simulation(runbook, hosts: 7, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(fleet.started["drain@local"] == begun)
    #expect(fleet.started["add@db1"] == nil && fleet.started["after@db3"] == nil)
    #expect(fleet.started["add@db3"] == 1)
    // A resume counts only the hosts that fail again.
    #expect(try await simulation.drive() == .ended(.failed))
    #expect((fleet.started["restart@db7"] == 1) == resumes)
    #expect(fleet.started["restart@db3"] == 1 && fleet.started["restart@db1"] == 2)
  }

  @Test func aResumeRepeatsTheChecksThatFollowedAFailureOnThatHost() async throws {
    let runbook = """
      on failure continue
      step before on db { check `before` }
      step act on db { run `act` no rollback "a test" }
      step look on db { check `look` }
      """
    let fleet = SimulatedFleet { host, script, before in
      SimulatedFleet.Result(status: script == "act" && host == "db2" && before == 0 ? 1 : 0)
    }
    let simulation = try Simulation(runbook, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(try await simulation.drive() == .ended(.succeeded))
    let state = await simulation.state
    func attempts(_ step: String, _ host: String) -> Int? {
      state.tasks[TaskID(step, host: host)]?.attempts.count
    }
    #expect(attempts("look", "db2") == 2 && attempts("look", "db1") == 1)
    #expect(attempts("act", "db2") == 2 && attempts("before", "db2") == 1)
  }

  /// `promote` makes db2 the primary and then fails. The resume finds the new primary first.
  @Test func aFailedTaskIsRetriedEvenIfItsWhereNoLongerHolds() async throws {
    let runbook = """
      on failure continue
      step backup on db { run `backup` no rollback "a test" }
      step find { check `true` output primary: string = "" from `find` }
      step promote on db where name != primary { run `promote` no rollback "a test" }
      """
    let primary = Mutex("db1")
    let fleet = SimulatedFleet { host, script, before in
      primary.withLock {
        if script == "promote" { $0 = host }
        let failing = script == "promote" ? "db2" : script == "backup" ? "db3" : ""
        return SimulatedFleet.Result(status: before == 0 && host == failing ? 1 : 0, output: $0)
      }
    }
    let simulation = try Simulation(runbook, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started["promote@db2"] == 2)
  }

  /// `count` finds two healthy hosts after the failure, and three after the resume.
  @Test(arguments: [true, false])
  func aResumeDecidesAgainTheConditionsThatFollowedAFailure(_ stepGoesOn: Bool) async throws {
    let goesOn = "on failure continue"
    let runbook = """
      \(stepGoesOn ? "" : goesOn)
      step act on db { run `act` no rollback "a test" \(stepGoesOn ? goesOn : "") }
      step count { check `true` output healthy: int = 0 from `count` }
      step finish when healthy == 3 { run `finish` no rollback "a test" }
      phase later when healthy == 3 { step more { run `more` no rollback "a test" } }
      first of {
        phase every when healthy == 3 { step one { run `one` no rollback "a test" } }
        phase few { step two { run `two` no rollback "a test" } }
      }
      """
    let healthy = Mutex(0)
    let fleet = SimulatedFleet { host, script, before in
      let fails = script == "act" && host == "db2" && before == 0
      return healthy.withLock {
        if script == "act", !fails { $0 += 1 }
        return SimulatedFleet.Result(status: fails ? 1 : 0, output: "\($0)")
      }
    }
    let simulation = try Simulation(runbook, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(fleet.started["finish@local"] == nil && fleet.started["more@local"] == nil)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started["finish@local"] == 1 && fleet.started["more@local"] == 1)
    #expect(fleet.started["one@local"] == nil, "another alternative has taken its place")
  }

  /// db1 and db3 run the steps while `bad` is 1. When db2 catches up, `bad` is 0.
  @Test func aHostThatCatchesUpSkipsStepsWhoseConditionNoLongerHolds() async throws {
    let runbook = """
      on failure continue
      step act on db { run `act` no rollback "a test" }
      step count { check `true` output bad: int = 1 from `count` }
      step tell on db when bad == 1 { run `tell` no rollback "a test" }
      phase later when bad == 1 {
        step more on db { run `more` no rollback "a test" }
        step last on db { run `last` no rollback "a test" }
      }
      """
    let bad = Mutex(1)
    let fleet = SimulatedFleet { host, script, before in
      let fails = script == "act" && host == "db2" && before == 0
      return bad.withLock {
        if script == "act", before == 1 { $0 = 0 }
        return SimulatedFleet.Result(status: fails ? 1 : 0, output: "\($0)")
      }
    }
    let simulation = try Simulation(runbook, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(try await simulation.drive() == .ended(.succeeded))
    for script in ["tell", "more", "last"] {
      #expect(fleet.started["\(script)@db1"] == 1 && fleet.started["\(script)@db2"] == nil)
    }
  }

  /// The first two batches fail: that is within a limit of 2, and beyond a limit of 1.
  @Test(arguments: [
    (2, ["patch@local": 3, "look@db3": 1, "tidy@db3": 1]), (1, ["patch@local": 2]),
  ])
  func underContinueARollingKeepsItsOwnLimitOfFailures(_ most: Int, _ started: [String: Int])
    async throws
  {
    let runbook = """
      on failure continue
      rolling db by 1 {
        on failure continue up to \(most)
        step patch { run `patch` no rollback "a test" }
        step look on db { run `look` no rollback "a test" }
      }
      step tidy on db { run `tidy` no rollback "a test" }
      """
    let fleet = SimulatedFleet { _, script, before in
      SimulatedFleet.Result(status: script == "patch" && before < 2 ? 1 : 0)
    }
    let simulation = try Simulation(runbook, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(fleet.started == started)
    let isTold = await simulation.state.excludedTasks.contains(TaskID("patch", batch: [3]))
    #expect(isTold == (most == 1))
  }

  @Test(arguments: [
    "phase work { step out on db { run `out` rollback at end `in` } }",
    "rolling db by 2 { on failure continue up to 1 step out on db { run `out` rollback at end `in` } }",
    """
    first of {
      phase one {
        step out on db { run `out` rollback `in` }
        step bad on db { run `bad` no rollback "a test" }
      }
      phase two { step other on db { run `other` no rollback "a test" } }
    }
    """,
  ])
  func underContinueAHostThatCouldNotBePutBackTakesNoPart(_ block: String) async throws {
    let runbook = """
      on failure continue
      \(block)
      step after on db { run `after` no rollback "a test" }
      """
    let fleet = fleet(failing: ["bad@db1", "in@db2"])
    #expect(try await Simulation(runbook, fleet: fleet).drive() == .ended(.failed))
    let awaitsAlternative = block.hasPrefix("first of")
    #expect(fleet.started["after@db2"] == nil)
    #expect(fleet.started["after@db3"] == (awaitsAlternative ? nil : 1))
  }

  @Test func aHostDoesTheRestOfAPhaseThatItHasBegun() async throws {
    let runbook = """
      on failure continue
      parallel {
        phase move {
          step stop on db { run `stop` no rollback "a test" }
          step start on db { run `start` no rollback "a test" }
        }
        step other on db { run `other` no rollback "a test" }
      }
      step after on db { run `after` no rollback "a test" }
      """
    let fleet = SimulatedFleet { host, script, _ in
      SimulatedFleet.Result(
        status: script == "other" && host == "db2" ? 1 : 0, looks: script == "stop" ? 3 : 0)
    }
    #expect(try await Simulation(runbook, fleet: fleet).drive() == .ended(.failed))
    #expect(fleet.started["start@db2"] == 1 && fleet.started["after@db2"] == nil)
  }

  @Test func aHostWhoseRollbackAtEndFailsCountsAsDroppedOut() async throws {
    let runbook = """
      rolling db by 1 {
        on failure continue up to 1
        step drain on db { run `out` rollback at end `in` }
      }
      """
    let fleet = fleet(failing: ["in"])
    #expect(try await Simulation(runbook, fleet: fleet).drive() == .ended(.failed))
    #expect(fleet.started == ["out@db1": 1, "in@db1": 1, "out@db2": 1, "in@db2": 1])
  }

  @Test func aFailedRollbackAtEndOnOneHostDoesNotStopItOnOthers() async throws {
    let runbook = """
      rolling db by 2 {
        on failure continue up to 1
        step drain on db { run `out` rollback at end `in` }
        step mute on db { run `mute` rollback at end `unmute` }
      }
      """
    let fleet = fleet(failing: ["unmute@db2"])
    #expect(try await Simulation(runbook, fleet: fleet).drive() == .ended(.failed))
    #expect(fleet.started["in@db1"] == 1 && fleet.started["in@db2"] == nil)
    #expect(fleet.started["in@db3"] == 1)
  }

  /// Guards against a scheduler that goes through all tasks for each batch at every event.
  @Test(.timeLimit(.minutes(1))) func manyBatchesThatUndoSomethingAtTheirEndTakeLittleTime()
    async throws
  {
    let runbook = """
      rolling db by 1 {
        on failure continue up to 1
        step out on db { run `out` rollback at end `in` }
        step restart on db { run `restart` no rollback "a test" }
      }
      """
    let fleet = fleet(failing: ["out@db2"])
    let simulation = try Simulation(runbook, hosts: 200, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(fleet.started.count == 598)
  }

  @Test func aStepIsTriedNoMoreOftenThanRetrySays() async throws {
    let runbook = #"step flaky on db { run `flaky` no rollback "a test" retry 3 every 2s }"#
    let fleet = SimulatedFleet { _, _, before in SimulatedFleet.Result(status: before < 2 ? 1 : 0) }
    #expect(try await Simulation(runbook, hosts: 1, fleet: fleet).drive() == .ended(.succeeded))
    #expect(fleet.started["flaky@db1"] == 3)
    let hopeless = self.fleet(failing: ["flaky"])
    #expect(try await Simulation(runbook, hosts: 1, fleet: hopeless).drive() == .ended(.failed))
    #expect(hopeless.started["flaky@db1"] == 3)
  }

  @Test func aRollbackUndoesEachStepOnceAfterACrashAtAnyEvent() async throws {
    let runbook = """
      on failure rollback
      step a on db { run `a` rollback anytime `undo-a` }
      step b on db { run `b` rollback anytime `undo-b` }
      step c on db { run `c` rollback anytime `undo-c` }
      """
    let whole = try Simulation(runbook, hosts: 2, fleet: fleet(failing: ["c"]))
    _ = try await whole.drive()
    for crash in 1..<(await whole.journal.facts.count) {
      let fleet = fleet(failing: ["c"])
      let simulation = try Simulation(runbook, hosts: 2, fleet: fleet)
      await simulation.journal.crash(at: crash)
      _ = try await simulation.drive()
      await simulation.journal.crash(at: nil)
      #expect(try await simulation.drive() == .ended(.rolledBack), "crash at event \(crash)")
      #expect(fleet.started.count == 12, "crash at event \(crash)")
      #expect(fleet.started.values.allSatisfy { $0 == 1 }, "crash at event \(crash)")
    }
  }
}
