import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// An attempt that a drift, a rollback or an open question holds back has not failed.
@Suite("What keeps attempts from starting")
struct HeldTests {
  private func fleet(failing: Set<String> = []) -> SimulatedFleet {
    SimulatedFleet { _, script, _ in
      SimulatedFleet.Result(status: failing.contains(script) ? 1 : 0)
    }
  }

  private func index(
    of simulation: Simulation, after isIt: (Event) -> Bool
  ) async throws -> Int {
    try #require(await simulation.journal.facts.firstIndex { isIt($0.event) }) + 1
  }

  private func dies(_ simulation: Simulation, at event: Int) async throws {
    await simulation.journal.crash(at: event)
    #expect(try await simulation.drive() == .journalFailed(.other("crash")))
    await simulation.journal.crash(at: nil)
  }

  @Test func aDriftHoldsBackRetriesAndReruns() async throws {
    for isInterrupted in [false, true] {
      let runbook = """
        step base on db { run `base` check `look-base` lasting rollback `undo-base` }
        step act on db { run `act` no rollback "a test" retry 5 every 2s if interrupted rerun }
        """
      let isDrifted = Mutex(false)
      let fleet = SimulatedFleet { _, script, _ in
        let fails = script == "look-base" ? isDrifted.withLock { $0 } : script == "act"
        return SimulatedFleet.Result(
          status: fails ? 1 : 0, looks: script == "act" && isInterrupted ? 9 : 0)
      }
      let whole = try Simulation(runbook, hosts: 1, fleet: self.fleet(failing: ["act"]))
      #expect(try await whole.drive() == .ended(.failed))
      let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
      try await dies(
        simulation,
        at: try await index(of: whole) { event in
          if isInterrupted {
            if case .attemptStarted(TaskID("act", host: "db1"), _) = event { true } else { false }
          } else {
            if case .retryScheduled = event { true } else { false }
          }
        } + (isInterrupted ? 1 : 0))
      if isInterrupted { fleet.powerCut("db1") }
      isDrifted.withLock { $0 = true }
      #expect(try await simulation.drive() == .stopped(.drifted), "\(isInterrupted)")
      #expect(fleet.started["act@db1"] == 1, "\(isInterrupted)")
      var resumeOptions = ResumeOptions()
      resumeOptions.overrides = [.lastingCheck]
      #expect(try await simulation.drive(resumeOptions) == .ended(.failed), "\(isInterrupted)")
      #expect(fleet.started["act@db1"] == 5, "\(isInterrupted)")
    }
  }

  @Test func aDriftHoldsBackAnAttemptThatIsJournaledButNotSent() async throws {
    let runbook = """
      step base on db { run `base` check `look-base` lasting rollback `undo-base` }
      step act on db { run `act` no rollback "a test" }
      """
    let whole = try Simulation(runbook, hosts: 2, fleet: fleet())
    #expect(try await whole.drive() == .ended(.succeeded))
    let isDrifted = Mutex(false)
    let fleet = SimulatedFleet { _, script, _ in
      SimulatedFleet.Result(status: script == "look-base" && isDrifted.withLock { $0 } ? 1 : 0)
    }
    let simulation = try Simulation(runbook, hosts: 2, fleet: fleet)
    try await dies(
      simulation,
      at: try await index(of: whole) { event in
        if case .attemptStarted(TaskID("act", host: "db1"), _) = event { true } else { false }
      } + 1)
    isDrifted.withLock { $0 = true }
    for _ in 0..<2 { #expect(try await simulation.drive() == .stopped(.drifted)) }
    #expect(fleet.started == ["base@db1": 1, "base@db2": 1])
    isDrifted.withLock { $0 = false }
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started["act@db1"] == 1 && fleet.started["act@db2"] == 1)
  }

  /// A failed branch stops only steps that have not begun, and `flaky` has begun.
  @Test func aPendingRetryBesideAFailedBranchSurvivesACrash() async throws {
    let runbook = """
      step base on db { run `base` check `look-base` lasting rollback `undo-base` }
      parallel {
        step bad on db { run `bad` no rollback "a test" }
        step flaky on db { run `flaky` no rollback "a test" retry 3 every 4s }
      }
      """
    func fleet() -> SimulatedFleet {
      SimulatedFleet { _, script, before in
        SimulatedFleet.Result(status: script == "bad" || script == "flaky" && before == 0 ? 1 : 0)
      }
    }
    let whole = try Simulation(runbook, hosts: 1, fleet: fleet())
    #expect(try await whole.drive() == .ended(.failed))
    let fleet = fleet()
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    try await dies(
      simulation,
      at: try await index(of: whole) { if case .retryScheduled = $0 { true } else { false } })
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(fleet.started == ["base@db1": 1, "bad@db1": 1, "flaky@db1": 2])
  }

  @Test func aRollbackDoesNotWaitForAPendingCheck() async throws {
    let runbook = "step a on db { run `a` check `never` within 10m rollback `undo-a` }"
    let fleet = fleet(failing: ["never"])
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    try await dies(simulation, at: 8)
    let before = simulation.clock.now()
    #expect(try await simulation.rollBack() == .ended(.rolledBack))
    #expect(simulation.clock.now() < before + 60_000)
    #expect(fleet.started == ["a@db1": 1, "undo-a@db1": 1])
  }

  @Test func aRollbackDoesNotSendAnAttemptThatIsOnlyJournaled() async throws {
    let runbook = """
      step a on db { run `a` rollback `undo-a` }
      step wipe on db { run `wipe` no rollback "a test" }
      """
    let whole = try Simulation(runbook, hosts: 1, fleet: fleet())
    #expect(try await whole.drive() == .ended(.succeeded))
    let fleet = fleet()
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    try await dies(
      simulation,
      at: try await index(of: whole) { event in
        if case .attemptStarted(TaskID("wipe", host: "db1"), _) = event { true } else { false }
      })
    #expect(try await simulation.rollBack() == .ended(.rolledBack))
    #expect(fleet.started == ["a@db1": 1, "undo-a@db1": 1])
  }

  @Test func aParallelGoesOnOnlyAfterAFailedStepThatSaysContinue() async throws {
    let runbook = """
      parallel {
        step c on db after a { run `c` no rollback "a test" }
        step b on db { run `b` no rollback "a test" }
        step a on db { run `a` no rollback "a test" on failure continue }
      }
      step d on db { run `d` no rollback "a test" }
      """
    let both = fleet(failing: ["a", "b"])
    #expect(try await Simulation(runbook, hosts: 1, fleet: both).drive() == .ended(.failed))
    #expect(both.started["d@db1"] == nil)
    #expect(both.started["b@db1"] == 1 && both.started["a@db1"] == 1)
    let fleet = fleet(failing: ["a"])
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.failed))
    #expect(fleet.started == ["a@db1": 1, "b@db1": 1, "c@db1": 1, "d@db1": 1])
  }

  /// An engine gives up after that many attempts; the next resume counts from zero.
  @Test(arguments: [("", 2), ("retry 3", 3)])
  func interruptionsCountAsAttempts(_ retry: String, _ most: Int) throws {
    let runbook = try TestRunbook(
      """
      step act on db { run `act` no rollback "a test" \(retry) if interrupted rerun }
      """, hosts: 1)
    var state = runbook.initialState
    var now = Timestamp(milliseconds: 1_700_000_000_000)
    func tell(_ event: Event) { state.apply(Fact(time: now, event: event)) }
    tell(
      .runStarted(
        RunDescription(
          id: "sim", runbook: "test", title: nil, operator: "test", machine: "here")))
    for owner in 1...2 {
      now = now + 1
      tell(.ownerTook(epoch: owner, process: 1, operator: "test"))
      tell(.hostGreeted(host: "db1", bootID: "boot", directoryID: "one", freeBytes: 1 << 30))
      var decisions = Scheduler.advance(&state, at: now)
      var attempts = 0
      while decisions.stop == nil, attempts < 20 {
        for fact in decisions.facts {
          if case .attemptStarted = fact.event { attempts += 1 }
        }
        now = now + 1
        tell(.doubtRaised(TaskID("act", host: "db1"), .wrapperDied))
        decisions = Scheduler.advance(&state, at: now)
      }
      #expect(decisions.stop == .inDoubt)
      #expect(attempts == most)
    }
  }
}
