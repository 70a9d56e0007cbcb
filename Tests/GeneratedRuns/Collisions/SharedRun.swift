import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// One run of a `CollisionTrial`, with a journal and state directories of its own, on the `SharedHosts`.
struct SharedRun {
  static let hostNames: [String] = ["db1", "db2", "db3"]

  let number: Int
  let simulation: Simulation
  /// The hosts of its `--limit`.
  let hosts: Set<String>
  let drains: Bool
  /// Its last engine did not get to the end, so its journal may lag behind its hosts.
  var isCutOff: Bool = false

  init(
    number: Int, _ runbook: TestRunbook, site: String, limit: Set<String>, on shared: SharedHosts,
    clock: ManualClock
  ) {
    var binding: Binding = runbook.binding
    for index in binding.hosts.indices {
      binding.hosts[index].address = "\(binding.hosts[index].name).\(site).invalid"
    }
    let start = RunState(plan: runbook.plan, binding: binding.limited(to: limit))
    var simulation = Simulation(
      start, fleet: SimulatedFleet(answer: { call, _ in shared.perform(call, for: number) }),
      clock: clock)
    simulation.journal = MemoryJournal(MemoryJournal.Contents(state: start))
    simulation.options.reconnectFor = 2000
    simulation.comparesStates = false
    (self.number, self.simulation, hosts) = (number, simulation, limit)
    drains = start.index.steps.contains { $0.isUndoneAtEnd == true }
  }

  var state: RunState { simulation.journal.contents.state ?? simulation.fold([]) }

  /// The hosts on which one of its actions is running.
  var busyHosts: Set<String> {
    simulation.fleet.state.withLock { fleet in
      Set(fleet.hosts.filter { $0.value.executions.values.contains { $0.looksLeft > 0 } }.keys)
    }
  }

  /// - Parameter events: how many more events the engine commits before it is killed.
  mutating func drive(_ opening: RunOpening, killedAfter events: Int?) async throws {
    let (journal, fleet) = (simulation.journal, simulation.fleet)
    let last: Int = journal.contents.facts.count + opening.facts.count + (events ?? 2000)
    await journal.crash(at: last)
    await journal.setKills { fleet.setEngineDead(true) }
    fleet.setEngineDead(false)
    let end: DriveEnd = try await simulation.drive(opening)
    if events == nil, case .journalFailed = end { throw TestFailure("run \(number): \(end)") }
    if case .ended = end { isCutOff = false } else { isCutOff = true }
    // Closing does not wait for a host that is down.
    if !state.attempts.values.allSatisfy({ $0.end != nil }) { isCutOff = true }
  }

  /// Lets the actions end that nobody is watching.
  func letActionsEnd() {
    let fleet: SimulatedFleet = simulation.fleet
    fleet.setEngineDead(false)
    for (name, host) in fleet.state.withLock({ $0.hosts }) {
      let link = SimulatedLink(
        fleet: fleet, host: name, address: "", fence: host.fence, receive: { _ in })
      for (key, execution) in host.executions {
        for _ in 0..<execution.looksLeft { link.send(.requestStatus(StatusRequest(key: key))) }
      }
    }
  }
}
