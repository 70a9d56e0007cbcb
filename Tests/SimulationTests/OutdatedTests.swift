import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("Journals that are older than what their hosts have done")
struct OutdatedTests {
  private let runbook = """
    step one on db { run `one` no rollback "a test" }
    step ask { confirm "go on?" }
    step two on db { run `two` no rollback "a test" }
    """

  private var approval: ResumeOptions {
    var resumeOptions = ResumeOptions()
    resumeOptions.approved = ["ask"]
    return resumeOptions
  }

  private func end(_ end: DriveEnd, is error: (JournalError) -> Bool) -> Bool {
    if case .journalFailed(let problem) = end { return error(problem) }
    return false
  }

  @Test func aBackupOfARunThatHasSinceEndedStartsNothing() async throws {
    let fleet = SimulatedFleet()
    var simulation = try Simulation(runbook, fleet: fleet)
    #expect(try await simulation.drive() == .stopped(.waitingForPerson))
    let backup = await simulation.journal.facts
    #expect(try await simulation.drive(approval) == .ended(.succeeded))
    simulation.journal = MemoryJournal(backup)
    for resumeOptions in [approval, ResumeOptions()] {
      #expect(
        end(try await simulation.drive(resumeOptions)) {
          if case .forgotten(run: "sim", host: _) = $0 { true } else { false }
        })
    }
    #expect(fleet.started.count == 6 && fleet.started.values.allSatisfy { $0 == 1 })
    // The operator overrides the refusal, as after the hosts were set up anew.
    var resumeOptions = ResumeOptions()
    resumeOptions.overrides = [.reinstalledHost]
    #expect(try await simulation.drive(resumeOptions) == .ended(.succeeded))
    #expect(fleet.started["one@db1"] == 1 && fleet.started["two@db1"] == 2)
  }

  /// The next owner gets the same epoch, and a host that had met this one would take it for the owner of a copy.
  @Test func anOwnerThatTheJournalRefusesGreetsNoHost() async throws {
    var simulation = try Simulation(runbook, fleet: SimulatedFleet())
    #expect(try await simulation.drive() == .stopped(.waitingForPerson))
    let greetings = Mutex(0)
    simulation.observe = { if case .connecting = $0 { greetings.withLock { $0 += 1 } } }
    await simulation.journal.crash(at: simulation.journal.facts.count)
    #expect(try await simulation.drive(approval) == .journalFailed(.other("crash")))
    #expect(greetings.withLock { $0 } == 0)
    await simulation.journal.crash(at: nil)
    #expect(try await simulation.drive(approval) == .ended(.succeeded))
    #expect(greetings.withLock { $0 } > 0)
  }

  /// The check could safely be asked again, but that is no reason to trust the backup.
  @Test func aBackupMadeDuringACheckStartsNothing() async throws {
    let runbook = """
      step one on db { run `one` no rollback "a test" }
      step look on db { check `look` }
      step two on db { run `two` no rollback "a test" }
      """
    try await expectNothingTwice(runbook, hosts: 1) {
      if case .attemptStarted(TaskID("look", host: "db1"), _) = $0 { true } else { false }
    }
  }

  /// The backup has never met db2. Only db1, which has no work left, can show that it is old.
  @Test func aBackupMadeBetweenBatchesStartsNothing() async throws {
    let runbook = #"rolling db by 1 { step one on db { run `one` no rollback "a test" } }"#
    try await expectNothingTwice(runbook, hosts: 2) {
      if case .taskEnded(TaskID("one", host: "db1", batch: [1]), _) = $0 {
        true
      } else {
        false
      }
    }
  }

  /// The cancel connects to the hosts. That must not make the backup look up to date.
  @Test func aBackupIsStillRefusedAfterACancel() async throws {
    let runbook = """
      step one on db { run `one` no rollback "a test" }
      step two on db { run `two` no rollback "a test" }
      """
    let fleet = SimulatedFleet()
    var simulation = try Simulation(runbook, hosts: 2, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.succeeded))
    let facts = await simulation.journal.facts
    let second = try #require(
      facts.firstIndex {
        if case .stepStarted(Instance("two"), _) = $0.event { true } else { false }
      })
    simulation.journal = MemoryJournal(Array(facts[..<second]))
    let started = fleet.started
    #expect(try await simulation.cancel() == .ended(.cancelled))
    for _ in 0..<2 {
      #expect(
        end(try await simulation.drive()) {
          if case .forgotten(run: "sim", host: _) = $0 { true } else { false }
        })
    }
    #expect(fleet.started == started)
  }

  private func expectNothingTwice(
    _ runbook: String, hosts: Int, after isLast: (Event) -> Bool
  ) async throws {
    let fleet = SimulatedFleet()
    var simulation = try Simulation(runbook, hosts: hosts, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.succeeded))
    let facts = await simulation.journal.facts
    let last = try #require(facts.firstIndex { isLast($0.event) })
    simulation.journal = MemoryJournal(Array(facts[...last]))
    let started = fleet.started
    for _ in 0..<2 {
      #expect(
        end(try await simulation.drive()) {
          if case .forgotten(run: "sim", host: _) = $0 { true } else { false }
        })
    }
    #expect(fleet.started == started)
  }

  @Test func aBackupIsRefusedByAHostThatHasSeenANewerOwner() async throws {
    let fleet = SimulatedFleet { _, script, _ in
      SimulatedFleet.Result(status: script == "two" ? 1 : 0)
    }
    var simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    #expect(try await simulation.drive() == .stopped(.waitingForPerson))
    let backup = await simulation.journal.facts
    for _ in 0..<3 { #expect(try await simulation.drive(approval) == .ended(.failed)) }
    simulation.journal = MemoryJournal(backup)
    #expect(
      end(try await simulation.drive(approval)) {
        if case .outdated(run: "sim", detail: _) = $0 { true } else { false }
      })
    #expect(fleet.started["two@db1"] == 3)
  }

  @Test func reconnectingNeverLiftsAnOwnersEpochAboveTheNextOwners() {
    let often = Handshake.epoch(owner: 1, link: 1_000_000)
    #expect(often < Handshake.epoch(owner: 2, link: 1))
    #expect(Handshake.epoch(owner: 1, link: 65_535) < often)
    #expect(Handshake.epoch(owner: 1 << 30, link: 1) < .max)
  }
}
