@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// The engine in a simulated fleet. A class, because its one run outlives each command.
final class SimulatedVenue: Venue {
  /// Simulated milliseconds after which a command counts as stuck.
  private static let patience = 600_000

  let setting = Setting()
  private let machines: SimulatedMachines
  private let fleet: SimulatedFleet
  private let clock = ManualClock()
  private let bug: PlantedBug?
  private var simulation: Simulation?
  private var model: RunbookModel?

  init(seed: UInt64, bug: PlantedBug?) {
    let machines = SimulatedMachines(reportsEarly: bug == .reportsEndEarly)
    self.machines = machines
    self.bug = bug
    fleet = SimulatedFleet(
      seed: seed, accidents: .init(dropsInHundred: seed.isMultiple(of: 4) ? 5 : 0),
      // A real machine, too, has a state directory for each of its names.
      naming: {
        "\(bug == .dialsAnotherMachine && $0.name == "h2" ? "m9" : $0.address) \($0.name)"
      },
      answer: { call, _ in machines.run(call) })
    if bug == .neverConnects { fleet.lose(address: "m2") }
  }

  func state() async throws -> RunState { try await started().state }
  func eventCount() -> Int { simulation?.journal.contents.facts.count ?? 0 }
  func observations() -> [Observation] { machines.takeLog() }
  func apply(_ change: WorldChange) { Self.apply(change, fleet, machines) }

  private static func apply(
    _ change: WorldChange, _ fleet: SimulatedFleet, _ machines: SimulatedMachines
  ) {
    switch change {
    case .lose(let machine): fleet.lose(address: machine.description)
    case .elect(let leader): machines.elect(leader)
    }
  }

  func perform(_ given: Command) async throws -> Reply {
    defer { if let (_, change) = given.change { apply(change) } }
    let command = try bug?.distort(given, from: model, setting) ?? given
    let state = await simulation?.state
    var opening: RunOpening
    do {
      opening = try command.opening(in: state, at: clock.now())
    } catch {
      if bug == .adoptsWhatItRefuses, let adoption = state.flatMap(command.review)?.adoption {
        try await record([Fact(time: clock.now(), event: .adopted(adoption))])
      }
      return .refused("\(error)")
    }
    bug?.distort(&opening, at: clock.now())
    model = command.sources?.model ?? model
    for host in opening.state.binding.hosts { setUp(host) }
    if simulation == nil { simulation = makeSimulation(opening.state) }
    return try await drive(opening, command)
  }

  func approve(_ view: QuestionView) async throws {
    let state = try await state()
    let opener = RunOpening.Opener(
      process: 1, epoch: state.owner.epoch + 1, operator: "test", now: clock.now())
    let opening = try? RunOpening(
      answering: view.question, mark: bug == .ignoresTheView ? nil : view.mark, isApproved: true,
      in: state, by: opener)
    try await record(opening?.facts ?? [])
  }

  /// The fleet numbers the state directories of each host from 1. Real ones differ between machines.
  private func setUp(_ host: Host) {
    guard case .remote(let number) = Machine(host.address) else { return }
    let name = "\(host.address) \(host.name)"
    fleet.state.withLock {
      if $0.hosts[name] == nil { $0.hosts[name] = .init(directory: 1000 * number) }
    }
  }

  private func started() throws -> Simulation {
    guard let simulation else { throw JournalError.noSuchRun(nil, suggestions: []) }
    return simulation
  }

  private func makeSimulation(_ state: RunState) -> Simulation {
    let start = RunState(plan: state.plan, binding: state.binding)
    var simulation = Simulation(start, fleet: fleet, clock: clock)
    simulation.journal = MemoryJournal(MemoryJournal.Contents(state: start))
    simulation.options.reconnectFor = 2000
    return simulation
  }

  private func record(_ facts: [Fact]) async throws {
    try await started().journal.append(facts.map { JournalEntry($0) })
  }

  private func drive(_ opening: RunOpening, _ command: Command) async throws -> Reply {
    var simulation = try started()
    let journal = simulation.journal
    let (commands, terminal) = AsyncStream.makeStream(of: OperatorCommand.self)
    simulation.options.isAttended = command.staleViews != nil
    let start = eventCount()
    await journal.setWatch { [fleet, machines] contents, _ in
      if let (after, change) = command.change, contents.facts.count >= start + after {
        Self.apply(change, fleet, machines)
      }
      guard let staleViews = command.staleViews,
        let open = contents.state.flatMap(QuestionView.init)
      else { return true }
      for view in staleViews.isEmpty ? [open] : staleViews {
        machines.log(.approved(view.text))
        for id in view.tasks { terminal.yield(.confirm(id, by: "test", wording: view.wording)) }
      }
      if !staleViews.isEmpty { terminal.yield(.detach) }
      return true
    }
    await journal.crash(at: command.killedAfter.map { start + opening.facts.count + $0 })
    await journal.setKills { [fleet] in fleet.setEngineDead(true) }
    let deadline = clock.now() + Self.patience
    await journal.request(.stop, by: "test") { [clock] _ in clock.now() > deadline }
    fleet.setEngineDead(false)
    let end = try await simulation.drive(opening, commands: commands)
    terminal.finish()
    await journal.setWatch(nil)
    await journal.crash(at: nil)
    try await journal.refuse([1])
    if clock.now() > deadline { throw Finding(oracle: .endless, text: "\(command) hangs") }
    // The engine may be killed right after its last event.
    if let outcome = await simulation.state.outcome { return .ended(outcome) }
    return .stopped("\(end)")
  }
}
