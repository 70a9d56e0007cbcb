import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("Ends of blocks, and what is undone there")
struct BlockEndTests {
  /// A fleet on which that script fails the first time on `db2`.
  private func fleet(failingOnce script: String) -> SimulatedFleet {
    SimulatedFleet { host, own, before in
      SimulatedFleet.Result(status: own == script && host == "db2" && before == 0 ? 1 : 0)
    }
  }

  @Test func aHostThatIsBackIsTakenOutAgainBeforeAStepIsTriedAgain() async throws {
    let done = Mutex<[String]>([])
    let fleet = SimulatedFleet { host, script, before in
      if host == "db2" { done.withLock { $0.append(script) } }
      return SimulatedFleet.Result(
        status: script == "restart" && host == "db2" && before == 0 ? 1 : 0)
    }
    let simulation = try Simulation(
      """
      phase work {
        step out on db { run `out` rollback at end `in` }
        step restart on db { run `restart` no rollback "a test" on failure continue }
      }
      """, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(done.withLock { $0 } == ["out", "restart", "in", "out", "restart", "in"])
    #expect(fleet.started["out@db1"] == 1)
  }

  @Test func aFailedRollbackAtEndIsRetriedWhenTheRunIsRolledBack() async throws {
    let fleet = fleet(failingOnce: "in")
    let simulation = try Simulation(
      """
      on failure continue
      phase work { step out on db { run `out` rollback at end `in` } }
      step ask { confirm "Go on?" }
      """, fleet: fleet)
    #expect(try await simulation.drive() == .stopped(.waitingForPerson))
    #expect(try await simulation.rollBack() == .ended(.rolledBack))
    #expect(fleet.started["in@db1"] == 1 && fleet.started["in@db2"] == 2)
  }

  /// `/one` is put back at the end of the phase, `/two` by the rollback of the run.
  @Test func applyRunsAgainEachTimeFilesArePutBack() async throws {
    let simulation = try Simulation(
      """
      on failure rollback
      phase work {
        step one on db { write "/one" { content "new" } rollback at end }
        step two on db { write "/two" { content "new" } }
        apply `load`
      }
      step bad on db { run `bad` no rollback "a test" }
      """, fleet: fleet(failingOnce: "bad"))
    #expect(try await simulation.drive() == .ended(.rolledBack))
    let applied = await simulation.journal.facts.count { fact in
      if case .attemptStarted(let id, let attempt) = fact.event {
        id == TaskID("work/apply", host: "db1") && attempt.purpose == .rollback
      } else {
        false
      }
    }
    #expect(applied == 2)
  }

  @Test func aResumedRollbackChecksAgainWhetherFilesWereChanged() async throws {
    let compared = Mutex(0)
    let fleet = SimulatedFleet { host, script, before in
      if script.hasSuffix("reprise_compare_write") { compared.withLock { $0 += 1 } }
      return SimulatedFleet.Result(status: script == "undo" && before == 0 ? 1 : 0)
    }
    let runbook = """
      step conf on db { write "/a" { content "a" } }
      step later on db { run `later` rollback `undo` }
      """
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(try await simulation.rollBack() == .ended(.rollbackFailed))
    #expect(try await simulation.rollBack() == .ended(.rolledBack))
    #expect(compared.withLock { $0 } == 2)
  }

  /// A run whose only step is about to be undone because its phase has ended.
  private func ending(
    _ last: Event? = nil, onFailure: FailurePolicy = .stop
  ) throws -> (RunState, Decisions) {
    let runbook = try TestRunbook(
      """
      phase work {
        on failure \(onFailure)
        step out on db { run `out` rollback at end `in` }
      }
      """, hosts: 1)
    var state = runbook.initialState
    let description = RunDescription(
      id: "sim", runbook: "test", title: nil, operator: "test", machine: "here")
    let events: [Event] = [
      .runStarted(description), .ownerTook(epoch: 1, process: 1, operator: "test"),
      .hostGreeted(host: "db1", bootID: "b", directoryID: "d", freeBytes: 1 << 30),
      .stepStarted(Instance("work/out"), hosts: ["db1"]),
      .attemptStarted(
        TaskID("work/out", host: "db1"), Attempt(key: "1.1", number: 1, purpose: .forward)),
      .exchangeEnded(
        key: "1.1", ExchangeEnd(verdict: .complete, status: 0), mayLackOutput: false),
    ]
    for event in events + [last].compactMap(\.self) {
      state.apply(Fact(time: Timestamp(milliseconds: 1), event: event))
    }
    let decisions = Scheduler.advance(&state, at: Timestamp(milliseconds: 2))
    return (state, decisions)
  }

  @Test func aCancelWaitsForARollbackAtEnd() throws {
    var (state, decisions) = try ending()
    #expect(decisions.effects == [.follow("2.1")])
    state.apply(Fact(time: Timestamp(milliseconds: 3), event: .cancelRequested(by: "eve")))
    decisions = Scheduler.advance(&state, at: Timestamp(milliseconds: 4))
    #expect(decisions.effects == [.follow("2.1")])
  }

  @Test func aHostUnreachableAtTheEndOfABlockStopsTheRun() throws {
    let (_, decisions) = try ending(.hostGivenUp(host: "db1", reason: "no route"))
    #expect(decisions.stop == .hostUnreachable(["db1"]))
  }

  @Test func underContinueAHostUnreachableAtTheEndOfABlockFails() throws {
    let (state, _) = try ending(.hostGivenUp(host: "db1", reason: "no route"), onFailure: .continue)
    let undo = state.tasks[TaskID("work/out", host: "db1")]?.undo
    #expect(undo == .ended(.failed(.unreachable("no route"))))
    #expect(state.outcome == .failed)
    #expect(!FailureText(RunSituation(asJournaled: state), state, commands: Commands()).lines.isEmpty, "the failure is shown")
  }

  @Test func aFailedBranchAlsoStopsTheBranchesWrittenBeforeIt() async throws {
    let runbook = """
      parallel {
        phase a {
          step one on db { run `a/one` no rollback "a test" }
          step two on db { run `a/two` no rollback "a test" }
        }
        step bad on db { run `bad` no rollback "a test" }
      }
      """
    let fleet = SimulatedFleet { _, script, _ in
      SimulatedFleet.Result(status: script == "bad" ? 1 : 0, looks: script == "a/one" ? 9 : 0)
    }
    #expect(try await Simulation(runbook, hosts: 1, fleet: fleet).drive() == .ended(.failed))
    #expect(fleet.started == ["a/one@db1": 1, "bad@db1": 1])
  }

  @Test func aFirstOfFailsWhenNoConditionHolds() async throws {
    let runbook = """
      first of {
        phase one when false { step a on db { run `a` no rollback "a test" } }
        phase two when false { step b on db { run `b` no rollback "a test" } }
      }
      """
    let simulation = try Simulation(runbook)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(await simulation.state.steps[Instance("(first-of 1)")]?.failure != nil)
    #expect(try await simulation.drive() == .ended(.failed), "it can be resumed")
  }

  @Test(arguments: ["on balancer", ""])
  func aResumeDrainsOnAnotherMachineAgainBeforeItRetriesAnyHost(place: String) async throws {
    let done = Mutex<[String]>([])
    let fleet = SimulatedFleet { _, script, before in
      SimulatedFleet.Result(
        status: script == "restart" && before == 0 ? 1 : 0, looks: script == "out" ? 3 : 0
      ) {
        done.withLock { $0.append(script) }
      }
    }
    let simulation = try Simulation(
      """
      hosts balancer is "db1"
      hosts web is "db2", "db3"
      lock "traffic" on balancer
      phase work {
        step out \(place) { run `out` rollback at end `in` }
        step restart on web { run `restart` no rollback "a test" on failure continue }
      }
      """, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(try await simulation.drive() == .ended(.succeeded))
    let round = ["out", "restart", "restart", "in"]
    #expect(done.withLock { $0 } == round + round)
    let intents = await simulation.journal.facts.compactMap { fact in
      if case .attemptStarted(let id, _) = fact.event { id.step } else { nil }
    }
    #expect(intents.suffix(4) == ["work/out", "work/restart", "work/restart", "work/out"])
  }

  @Test
  func aPhaseAppliesAgainWhenAResumeFinishesTheRollbackOfABlockInIt() async throws {
    let fleet = SimulatedFleet { host, script, before in
      SimulatedFleet.Result(
        status: ["bad", "undo"].contains(script) && host == "db2" && before == 0 ? 1 : 0)
    }
    let runbook = try TestRunbook(
      """
      phase work {
        on failure continue
        phase inner {
          on failure rollback
          step conf on db { write "/conf" { content "new" } }
          step bad on db { run `bad` rollback anytime `undo` }
        }
        apply `load`
      }
      """, hosts: 2)
    let simulation = Simulation(runbook.plan, binding: runbook.binding, fleet: fleet)
    for _ in 1...2 { #expect(try await simulation.drive() == .ended(.failed)) }
    let started = await simulation.journal.facts.compactMap { fact in
      if case .attemptStarted(let id, _) = fact.event, id.host == "db1" { id.step } else { nil }
    }
    #expect(started.suffix(3) == ["work/inner/bad", "work/inner/conf", "work/apply"])
  }
}
