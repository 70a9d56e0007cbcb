import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// The engine in a simulated fleet of `ModelledHosts`. A class, because its one run outlives each command.
final class ModelledVenue: EffectVenue {
  private struct Token: SecretReader {
    func read(_ secret: SecretDeclaration) -> [UInt8] { Array("a long token".utf8) }
  }

  private static let mostEvents = 3000

  let setting = EffectSetting()
  private let hosts: ModelledHosts
  private var simulation: Simulation

  init(_ runbook: EffectRunbook, seed: UInt64) throws {
    var choices = Choices(scrambling: seed &* 3)
    let hosts = ModelledHosts(runbook)
    self.hosts = hosts
    let accidents = SimulatedFleet.Accidents(
      dropsInHundred: choices.pick(0, 0, 8), powerCutsInHundred: 40,
      lostDirectoriesInHundred: choices.pick(0, 20),
      endsDuringLooks: choices.chance(1, in: 4), lateInHundred: 20, doubledInHundred: 20,
      signalsBeforeReboot: choices.chance(1, in: 3))
    let start = try runbook.compile()
    simulation = Simulation(
      start,
      fleet: SimulatedFleet(
        seed: seed, accidents: accidents, answer: { call, _ in hosts.run(call) }),
      clock: ManualClock())
    simulation.journal = MemoryJournal(MemoryJournal.Contents(state: start))
    simulation.options.reconnectFor = 2000
    simulation.secrets = Token()
    // Comparing a driver's state with its events is costly, and the other generators always do it.
    simulation.comparesStates = seed.isMultiple(of: 10)
  }

  func state() async -> RunState? {
    let state = await simulation.state
    return state.description == nil ? nil : state
  }

  func perform(_ command: EffectCommand) async throws -> Bool {
    guard let opening = command.opening(in: await simulation.state, at: simulation.clock.now())
    else { return false }
    hosts.world.withLock { Self.note(command, in: &$0) }
    var driven = simulation
    if command.agrees { driven.answerEverything() }
    let (journal, fleet) = (simulation.journal, simulation.fleet)
    let last =
      journal.contents.facts.count + opening.facts.count + (command.killedAfter ?? Self.mostEvents)
    await journal.crash(at: last)
    await journal.setKills { fleet.setEngineDead(true) }
    fleet.setEngineDead(false)
    _ = try await driven.drive(opening)
    await journal.crash(at: nil)
    if command.killedAfter == nil, journal.contents.facts.count >= last {
      throw TestFailure(
        "`\(command)` does not end:\n"
          + journal.contents.facts.suffix(6).map { "\($0.event)" }.joined(separator: "\n"))
    }
    return true
  }

  private static func note(_ command: EffectCommand, in world: inout ModelledHosts.World) {
    let (before, after) = (world.runbook, command.runbook ?? world.runbook)
    world.runbook = after
    for step in after.steps {
      func isNamed(in names: [TaskName]) -> Bool {
        names.contains { $0.step.hasSuffix("/" + step.name) }
      }
      let isEdited = before.tag != after.tag || before.step(step.id)?.user != step.user
      if isNamed(in: command.options.accepted) { world.accepted.insert(step.id) }
      if isEdited || isNamed(in: command.options.rerun + command.options.accepted) {
        world.witness.noteDecision(about: step.id)
      }
    }
  }

  func lose(_ host: String) {
    simulation.fleet.setReachable(host, false)
  }

  func elect(_ host: String) { hosts.world.withLock { $0.leader = host } }

  func calm() {
    hosts.world.withLock { $0.isOpen = true }
    simulation.fleet.setAccidents(.init())
  }

  func grantRights() { hosts.world.withLock { $0.hasGrantedRights = true } }

  func takeLog() -> [String] {
    hosts.world.withLock { world in
      defer { world.log = [] }
      return world.log
    }
  }

  /// What the hosts have done since the last call.
  func takeDeeds() -> [GuardOracle.Deed] {
    hosts.world.withLock { world in
      defer { world.deeds = [] }
      return world.deeds
    }
  }

  func aftermath() -> Aftermath { hosts.world.withLock { $0.aftermath } }
}
