import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// An operator starts, kills, resumes, closes and rolls back runs of a few runbooks on the same hosts, while actions
/// fail and hosts go down. Each command first passes the `CollisionRule`, as in the program.
///
/// The `SharedHosts` find any action that runs beside itself, any drain that is passed without a decision, and any
/// rollback that reverts a newer run unasked. The trial itself finds any refusal for which the hosts show no reason.
package struct CollisionTrial {
  package struct Report: Sendable, CustomStringConvertible {
    package var findings: [String] = []
    package var actions: Int = 0
    package var refusals: Int = 0
    var story: [String] = []

    package var description: String { (story + findings).joined(separator: "\n") }
  }

  /// A planted fault of the rule, which the trial must find.
  package enum Fault: CaseIterable, Sendable {
    case ignoresActions, ignoresLiveEngines, ignoresDrains, ignoresNewerRuns, neverAsksHosts
  }

  private enum Command { case start, resume, rollback, close }

  private let hosts: SharedHosts
  private let clock: ManualClock = ManualClock()
  private let fault: Fault?
  private var runbooks: [(name: String, compiled: TestRunbook)] = []
  private var runs: [SharedRun] = []
  /// The host name that can't be reached, at either site.
  private var lostHost: String?
  private var choices: Choices
  private var report: Report = Report()

  package static func run(seed: UInt64, fault: Fault? = nil) async throws -> Report {
    try await OneThread.run {
      var trial = try CollisionTrial(seed: seed, fault: fault)
      for _ in 0..<10 where trial.report.findings.isEmpty { try await trial.takeTurn() }
      return trial.report
    }
  }

  private init(seed: UInt64, fault: Fault?) throws {
    (hosts, choices, self.fault) = (SharedHosts(seed: seed), Choices(scrambling: seed &* 7), fault)
    for name in ["first", "second"] {
      let text: String = Self.body(&choices)
      report.story.append("runbook \(name) { \(text) }")
      runbooks.append((name, try TestRunbook(text, hostNames: SharedRun.hostNames)))
    }
  }

  private static func body(_ choices: inout Choices) -> String {
    let skip: String = choices.pick("", "", "unless `is-drained` ")
    let drain = "step drain on db { \(skip)run `drain` rollback at end `undrain` }"
    let install = "step install on db { run `install` rollback `uninstall` }"
    let rolling = "rolling db by \(choices.pick(1, 1, 2)) { \(drain) \(install) }"
    let steps: String = choices.pick(
      rolling, rolling, rolling, install, install, "rolling db by 1 { \(install) }",
      "step look on db { check `look` }")
    let policy: String =
      steps.contains("install") ? choices.pick("", "", "on failure rollback ") : ""
    return choices.pick("", "", "lock \"fleet\" ") + policy + steps
  }

  private mutating func takeTurn() async throws {
    clock.advance(by: 1000)
    let known: [SharedHosts.Run] = hosts.world.withLock { $0.runs }
    let alive: [Int] = known.indices.filter { known[$0].isAlive }
    let stopped: [Int] = known.indices.filter { !known[$0].isAlive }
    switch Int.random(in: 0..<12, using: &choices) {
    case 0, 1:
      report.story.append("the running actions end")
      for run in runs { run.letActionsEnd() }
    // A live engine is never admitted again, so the hosts must stay as it has found them.
    case 2 where alive.isEmpty: changeLostHost()
    case 3...5 where !alive.isEmpty: try await continueEngine(of: choices.pick(from: alive))
    case 4...7 where !stopped.isEmpty:
      let command: Command = choices.pick(.resume, .resume, .rollback, .rollback, .close)
      try await perform(command, on: choices.pick(from: stopped))
    default: try await start()
    }
    (report.findings, report.actions) = hosts.world.withLock { ($0.findings, $0.actions) }
  }

  private mutating func changeLostHost() {
    lostHost = lostHost == nil ? choices.pick(from: SharedRun.hostNames) : nil
    report.story.append("unreachable: \(lostHost ?? "none")")
    guard let lostHost, choices.chance(1, in: 3) else { return }
    report.story.append("its power has failed")
    for run in runs { run.simulation.fleet.powerCut(lostHost) }
  }

  private mutating func start() async throws {
    let (name, runbook) = runbooks[choices.pick(0, 0, 0, 1)]
    let site: String = choices.pick("east", "east", "east", "east", "west")
    let limit: [String] =
      choices.chance(1, in: 3) ? choices.some(of: SharedRun.hostNames) : SharedRun.hostNames
    let number: Int = runs.count
    report.story.append("run \(number) is `\(name)` on \(limit) in \(site)")
    runs.append(
      SharedRun(number: number, runbook, site: site, limit: Set(limit), on: hosts, clock: clock))
    let known = SharedHosts.Run(runbook: name, hasLock: !runbook.plan.locks.isEmpty, site: site)
    hosts.world.withLock { world in
      for older in world.runs.indices { world.runs[older].newer.insert(number) }
      world.runs.append(known)
    }
    try await perform(.start, on: number)
    guard runs[number].state.description == nil else { return }
    runs.removeLast()
    hosts.world.withLock { _ = $0.runs.removeLast() }
  }

  private mutating func perform(_ command: Command, on number: Int) async throws {
    var overrides: Set<Safeguard> = []
    while let opening = opening(command, of: number, overriding: overrides) {
      report.story.append(
        "\(command) \(number)" + Safeguard.flag(Safeguard.collisions.filter(overrides.contains)))
      guard let collision = collision(of: opening.state, number) else {
        if isLockedOut(opening.state, number) { return report.story.append("  the lock is held") }
        return try await carryOut(command, opening, on: number, overriding: overrides)
      }
      report.story.append("  refused: \(collision.cause), run \(collision.other.runID)")
      report.refusals += 1
      if let other = Int(collision.other.runID), !mayRefuse(number, for: other) {
        hosts.world.withLock { $0.findings.append("run \(number) is refused needlessly") }
      }
      guard choices.chance(1, in: 4), overrides.insert(collision.safeguard).inserted else { return }
    }
  }

  private mutating func carryOut(
    _ command: Command, _ opening: RunOpening, on number: Int, overriding overrides: Set<Safeguard>
  ) async throws {
    let asks: Bool = command == .rollback && hasNewerRuns(than: number)
    if asks { report.story.append("  it asks about newer runs") }
    if asks, choices.chance(1, in: 2) { return }
    hosts.world.withLock { world in
      (world.isNewRun, world.isUnaskedRollback) = (command == .start, command == .rollback && !asks)
      if command == .start || command == .resume { world.runs[number].newer = [] }
      if overrides.contains(.overlap) { world.runs[number].mayOverlap = true }
      if overrides.contains(.temporaryChange) {
        for drain in world.drains.keys { world.drains[drain]?.insert(number) }
      }
    }
    try await drive(opening, number, mayBeCutOff: command != .close)
  }

  /// The simulator has one engine at a time, so a live one is halted and later goes on without being admitted.
  private mutating func continueEngine(of number: Int) async throws {
    hosts.world.withLock { ($0.isNewRun, $0.isUnaskedRollback) = (false, false) }
    guard choices.chance(2, in: 3), let opening = opening(.resume, of: number, overriding: [])
    else {
      report.story.append("the engine of run \(number) is killed")
      return hosts.world.withLock { $0.runs[number].isAlive = false }
    }
    report.story.append("the engine of run \(number) goes on")
    hosts.world.withLock { $0.runs[number].newer = [] }
    try await drive(opening, number, mayBeCutOff: true)
  }

  private mutating func drive(_ opening: RunOpening, _ number: Int, mayBeCutOff: Bool) async throws
  {
    let running: [SharedHosts.Mark] = runs.flatMap { run in
      run.busyHosts.map { SharedHosts.Mark(run: run.number, host: $0) }
    }
    let failures: Int = choices.pick(0, 0, 25)
    hosts.world.withLock { ($0.running, $0.failsInHundred) = (Set(running), failures) }
    for name in SharedRun.hostNames {
      runs[number].simulation.fleet.setReachable(name, name != lostHost)
    }
    let cut: Int? =
      mayBeCutOff && choices.chance(1, in: 2) ? Int.random(in: 1..<24, using: &choices) : nil
    try await runs[number].drive(opening, killedAfter: cut)
    let state: RunState = runs[number].state
    let isAlive: Bool =
      state.outcome == nil && state.owner.stopReason == nil && choices.chance(1, in: 3)
    let ending: String = state.outcome?.rawValue ?? (isAlive ? "at work" : "stopped")
    report.story.append("  \(ending), with actions on \(runs[number].busyHosts.sorted())")
    hosts.world.withLock { world in
      world.runs[number].isAlive = isAlive
      guard state.outcome == .closed else { return }
      // Closing is the decision to leave the drains to whoever comes next.
      world.drains = world.drains.filter { $0.key.run != number }
    }
  }

  /// Nil if the command does not apply to the run.
  private func opening(_ command: Command, of number: Int, overriding overrides: Set<Safeguard>)
    -> RunOpening?
  {
    let state: RunState = runs[number].state
    let opener = RunOpening.Opener(
      process: 1, epoch: command == .start ? 1 : state.owner.epoch + 1, operator: "test",
      now: clock.now())
    switch command {
    case .start:
      let known: SharedHosts.Run = hosts.world.withLock { $0.runs[number] }
      var description = RunDescription(
        id: String(number), runbook: known.runbook, title: nil, operator: "test", machine: "here")
      description.environment = known.site
      return RunOpening(beginning: description, in: state, overrides: overrides, by: opener)
    case .resume:
      var options = ResumeOptions()
      (options.overrides, options.rerun) = (overrides, state.doubts.map { TaskName($0.task.step) })
      return try? RunOpening(resuming: state, options, by: opener)
    case .rollback: return try? RunOpening(rollingBack: state, overrides: overrides, by: opener)
    case .close: return try? RunOpening(closing: state, by: opener)
    }
  }

  /// What `CollisionCheck` does with a store and real hosts.
  private func collision(of state: RunState, _ number: Int) -> Collision? {
    guard let rule = CollisionRule(for: state) else { return nil }
    for other in runs where other.number != number {
      let isAlive: Bool = hosts.world.withLock { $0.runs[other.number].isAlive }
      var left = Leftovers(of: other.state, isDriven: isAlive && fault != .ignoresLiveEngines)
      for success in runs.map(\.state)
      where success.outcome == .succeeded && success.identity.name == left.run.identity.name {
        left.discount(after: success)
      }
      var answers: [Target: Bool] = [:]
      for site in rule.sitesToAsk(about: left)
      where site.name != lostHost && fault != .neverAsksHosts {
        answers[site] = other.busyHosts.contains(site.name ?? "") && fault != .ignoresActions
      }
      guard let found = rule.collision(with: left, isRunning: answers) else { continue }
      if found.cause != .temporaryChange || fault != .ignoresDrains { return found }
    }
    return nil
  }

  /// What the journal's table of locks does.
  private func isLockedOut(_ state: RunState, _ number: Int) -> Bool {
    state.cancelledBy == nil
      && runs.contains {
        $0.number != number && $0.state.outcome == nil
          && $0.state.lockNames.contains(where: state.lockNames.contains)
      }
  }

  /// What `LaterRun` does for a runbook that has no lock and no file action.
  private func hasNewerRuns(than number: Int) -> Bool {
    let old: RunState = runs[number].state
    guard fault != .ignoresNewerRuns, let first = RunChanges(of: old).first else { return false }
    return runs.contains {
      $0.number != number && RunChanges(of: $0.state, since: first).repeats(old, in: $0.state)
    }
  }

  /// Whether the hosts, and how the other run's engine has ended, give any reason to refuse a run.
  private func mayRefuse(_ number: Int, for otherNumber: Int) -> Bool {
    let (own, other) = (runs[number], runs[otherNumber])
    let world: SharedHosts.World = hosts.world.withLock { $0 }
    let (known, theirs) = (world.runs[number], world.runs[otherNumber])
    guard own.state.index.steps.contains(where: \.changesHost), known.isRelated(to: theirs) else {
      return false
    }
    let shared: Set<String> =
      known.runbook == theirs.runbook ? own.hosts.intersection(other.hosts) : []
    if theirs.isAlive { return !shared.isEmpty }
    let isSilent: Bool = other.isCutOff && lostHost.map(shared.contains) == true
    if isSilent || !shared.isDisjoint(with: other.busyHosts) { return true }
    // A rollback reopens a closed run, and its drains then count again.
    if other.state.outcome == .closed { return false }
    return other.drains && other.isCutOff || world.owedDrains.contains { $0.run == otherNumber }
  }
}
