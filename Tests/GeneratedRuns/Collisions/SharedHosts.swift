import Synchronization

@testable import RunbookCore
@testable import RunbookRehearsal

/// The hosts that all runs of a `CollisionTrial` work on. They judge each action as it starts, by what they have been
/// through and by the operator's decisions, and never by a journal. A class, because every run's fleet shares it.
final class SharedHosts: Sendable {
  /// What the operator knows of a run.
  struct Run: Sendable {
    let runbook: String
    let hasLock: Bool
    /// Two sites have the same host names, but other machines.
    let site: String
    /// Its engine is alive, and is in the middle of its work.
    var isAlive: Bool = false
    var mayOverlap: Bool = false
    /// The runs that began after this one last went forward.
    var newer: Set<Int> = []

    func isRelated(to other: Run) -> Bool {
      site == other.site && (runbook == other.runbook || hasLock && other.hasLock)
    }
  }

  /// A run's trace on a host of its site.
  struct Mark: Hashable, Sendable {
    let run: Int
    let host: String
  }

  struct World: Sendable {
    var runs: [Run] = []
    /// The drains that are in place, each with the runs for which the operator has decided to pass it.
    var drains: [Mark: Set<Int>] = [:]
    /// The drains that their own run has not lifted, even if another run has.
    var owedDrains: Set<Mark> = []
    var releases: Set<Mark> = []
    /// The actions of other runs that are running during the present command.
    var running: Set<Mark> = []
    /// The present command starts a new run, which must not go on to other hosts while one is drained.
    var isNewRun: Bool = false
    /// The present command is a rollback that has not asked about newer runs.
    var isUnaskedRollback: Bool = false
    var failsInHundred: Int = 0
    var choices: Choices
    var findings: [String] = []
    var actions: Int = 0
  }

  let world: Mutex<World>

  init(seed: UInt64) { world = Mutex(World(choices: Choices(scrambling: seed))) }

  func perform(_ call: SimulatedFleet.Call, for run: Int) -> SimulatedFleet.Result {
    let mark = Mark(run: run, host: call.host)
    return world.withLock { (world: inout World) -> SimulatedFleet.Result in
      if call.probe != nil {
        let holds: Bool = call.script != "is-drained" || !world.drains(beside: mark).isEmpty
        // A run that has drained this host before takes the drain that it finds for its own.
        if holds, call.script == "is-drained" { world.owedDrains.insert(mark) }
        return SimulatedFleet.Result(status: holds ? 0 : 1)
      }
      world.judge(call.script, mark)
      world.begin(call.script, mark)
      let fails: Bool = world.choices.chance(world.failsInHundred, in: 100)
      var result = SimulatedFleet.Result(status: fails ? 1 : 0, looks: world.choices.pick(0, 2, 3))
      if call.script == "undrain", !fails {
        result.effect = { self.world.withLock { $0.undrain(mark) } }
      }
      return result
    }
  }
}

extension SharedHosts.World {
  fileprivate mutating func judge(_ action: String, _ mark: SharedHosts.Mark) {
    let own: SharedHosts.Run = runs[mark.run]
    let deed = "run \(mark.run) starts `\(action)` on \(mark.host)"
    for other in running where other.host == mark.host && other.run != mark.run {
      let theirs: SharedHosts.Run = runs[other.run]
      if theirs.site == own.site, theirs.runbook == own.runbook, !own.mayOverlap, !theirs.mayOverlap
      {
        findings.append("\(deed), beside an action of run \(other.run)")
      }
    }
    for (drain, decided) in drains where drain.run != mark.run && !decided.contains(mark.run) {
      let theirs: SharedHosts.Run = runs[drain.run]
      // Two runs that were admitted side by side may each fail while the other one goes on.
      if own.isRelated(to: theirs), !theirs.isAlive, !own.isAlive,
        isNewRun || drain.host == mark.host
      {
        findings.append("\(deed), past the drain of run \(drain.run) on \(drain.host)")
      }
    }
    guard action == "uninstall", isUnaskedRollback, !own.hasLock else { return }
    for release in releases where release.host == mark.host && own.newer.contains(release.run) {
      if runs[release.run].site == own.site, runs[release.run].runbook == own.runbook {
        findings.append("\(deed), and reverts the newer run \(release.run) without asking")
      }
    }
  }

  /// An action that fails may have done its work first.
  fileprivate mutating func begin(_ action: String, _ mark: SharedHosts.Mark) {
    actions += 1
    switch action {
    case "drain":
      drains[mark] = drains[mark] ?? []
      owedDrains.insert(mark)
    case "install": releases.insert(mark)
    case "uninstall": releases.remove(mark)
    default: break
    }
  }

  /// The load balancer does not know whose drain it lifts.
  fileprivate mutating func undrain(_ mark: SharedHosts.Mark) {
    for drain in drains(beside: mark) { drains[drain] = nil }
    owedDrains.remove(mark)
  }

  fileprivate func drains(beside mark: SharedHosts.Mark) -> [SharedHosts.Mark] {
    drains.keys.filter { $0.host == mark.host && runs[$0.run].site == runs[mark.run].site }
  }
}
