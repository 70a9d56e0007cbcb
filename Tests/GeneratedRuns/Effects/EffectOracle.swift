@testable import RunbookCore
@testable import RunbookReport

/// Compares the hosts with what a run says of itself at its end. Of the run it reads only what its closing lines name.
struct EffectOracle {
  /// What has happened that excuses a step.
  struct Past {
    /// The input has had the value at which conditions skip their steps.
    var mayHaveSkipped = false
    /// After an edit, an election or the loss of a host, a `rollback` block may miss a change.
    var hasWorldChanged = false
    /// These steps were accepted with an output that may be incomplete, and so may mislead their rollback.
    var vouched: Set<Int> = []
    /// An attempt of these may never have started. Undoing it is right all the same.
    var doubted: [TaskID] = []
    /// The operator has skipped the rollback of these.
    var skipped: Set<StepPath> = []
    /// These have had more than one attempt, or one that failed. So an output that their rollback reads may be unknown.
    var troubled: [TaskID] = []
    /// The last command had a `--limit`.
    var isLimited = false
  }

  private let runbook: EffectRunbook
  private let world: Aftermath
  private let changed: StillChanged
  private let hosts: [String]
  private let past: Past
  /// Named for what a rollback has left, and not run since.
  private let leftOver: [TaskID]
  /// Of the tasks that were not undone, those whose batch has a host that was left behind.
  private let inLostBatch: [TaskID]

  init(_ runbook: EffectRunbook, _ world: Aftermath, _ state: RunState, _ past: Past) {
    let situation = RunSituation(asJournaled: state)
    self.runbook = runbook
    self.world = world
    self.past = past
    changed = situation.stillChanged
    leftOver = changed.remainders.map(\.task).filter { state.tasks[$0]?.isTouched != true }
    let lost = Set(situation.leftBehind.map(\.name))
    hosts = EffectRunbook.hosts.filter { !lost.contains($0) }
    inLostBatch = changed.skipped.filter { !lost.isDisjoint(with: state.batchHosts(of: $0) ?? []) }
  }

  var afterSuccess: [String] {
    wrongUndos + world.surprises
      + runbook.steps.flatMap { step in
        let all = sites(of: step)
        if runbook.omitted.contains(step.id) {
          return all.filter(world.changed.union(world.tidied).contains).map {
            "\($0) ran although it was left out"
          }
        }
        let (replaced, wanted) = (all.filter(isReplaced), all.filter { !isReplaced($0) })
        // After a rollback that has stopped at a point of no return, the first alternative gets another turn.
        // So it does if a lost host has failed both, and a change without a rollback then counts without a new action.
        let mayCount = runbook.has(.noReturn) || step.has(.noRollback) && hosts.count < 2
        return remains(at: step.has(.atEnd) ? all : mayCount ? [] : replaced)
          + missing(step, at: wanted)
          + unchecked(step, at: wanted) + unfinished(at: wanted) + notLoaded(step)
      }
  }

  var afterRollback: [String] {
    wrongUndos + world.surprises + needlessNames
      + runbook.steps.flatMap { remains(at: sites(of: $0)) + notLoaded($0) }
  }

  /// After a failure, a change with `or failure` is gone, or the run says why it is not.
  var afterSetback: [String] {
    let exposed = changed.exposed.map(\.task)
    let all = runbook.steps.filter { $0.has(.orFailure) }.flatMap(sites)
    return remains(at: all.filter { !exposed.contains(where: $0.isOf) })
      + changed.exposed.filter {
        $0.why.english == "the run has stopped without undoing it" && !past.isLimited
      }
      .map { "\($0.task) is still in effect, for no reason" }
  }

  /// Naming a task excuses it, so the run must not name one that it could have undone.
  private var needlessNames: [String] {
    func has(_ path: StepPath, _ forms: EffectForm...) -> Bool {
      runbook.steps.contains { path.hasSuffix("/" + $0.name) && forms.contains(where: $0.has) }
    }
    let steps = changed.irreversible.map(\.step).filter {
      !has($0, .noRollback, .noReturn)
        && !(has($0, .undoneByBlock) && (past.hasWorldChanged || !past.skipped.isEmpty))
    }
    let remainders = changed.remainders.map(\.task).filter {
      !has($0.step, .partialRollback) && !past.troubled.contains($0)
    }
    let skipped = changed.skipped.filter {
      // The temporary change of a batch stays in place if its host was left behind.
      let mayStayDrained = inLostBatch.contains($0) && has($0.step, .atEnd)
      return !past.skipped.contains($0.step) && hosts.contains($0.host ?? hosts[0])
        && !mayStayDrained
    }
    return (steps + (remainders + skipped).map(\.description)).map {
      "\($0) is named as not undone, for no reason"
    }
  }

  private var wrongUndos: [String] {
    world.wrongUndos.filter {
      // A block runs however far its steps have come.
      runbook.step($0.step)?.has(.undoneByBlock) != true && !past.vouched.contains($0.step)
        && !past.doubted.contains(where: $0.isOf)
    }.map {
      "on \($0), what no action had made was undone"
    }
  }

  private func sites(of step: EffectRunbook.Step) -> [Site] {
    let items: [String?] = step.has(.items) ? EffectRunbook.items : [nil]
    let places = step.has(.local) && !step.has(.rolling) ? ["local"] : hosts
    return items.flatMap { item in places.map { Site(step: step.id, host: $0, item: item) } }
      .flatMap(step.delegates)
  }

  private func isReplaced(_ site: Site) -> Bool {
    guard let first = runbook.blocks.first(where: { $0.contains { $0.id == site.step } })?[0] else {
      return false
    }
    return world.replaced.contains {
      $0.step == first.id && $0.item == site.item && ($0.host == site.host || !first.has(.rolling))
    }
  }

  private func isNamed(_ site: Site) -> Bool {
    changed.irreversible.contains { site.isOf(TaskID($0.step)) }
      || changed.tasksNotUndone.contains(where: site.isOf)
  }

  private func isDropped(_ site: Site) -> Bool {
    (changed.dropped + leftOver).contains(where: site.isOf)
  }

  private func remains(at sites: [Site]) -> [String] {
    sites.filter { world.changed.contains($0) && !isNamed($0) && !past.vouched.contains($0.step) }
      .map { "\($0) is still changed, and not named" }
  }

  private func missing(_ step: EffectRunbook.Step, at all: [Site]) -> [String] {
    let isConditional = step.has(.when) || step.has(.phaseWhen) || step.has(.unlessExpression)
    let leavesTrace =
      step.isIdle == step.has(.atEnd) && !(step.isIdle && step.has(.partialRollback))
    guard leavesTrace, !(isConditional && past.mayHaveSkipped) else { return [] }
    let traces = step.isIdle ? world.tidied : world.changed
    let sites = all.filter { !step.has(.onOneHost) || $0.host == "db2" }
    guard step.isChosen else {
      return sites.filter { !traces.contains($0) }.map { "\($0) lacks its change" }
    }
    // A leader may be no host that the step selects, or be lost with the batch that has it.
    if step.has(.onLeader) || step.has(.onFiltered), step.has(.onOneHost) || step.has(.rolling) {
      return []
    }
    // The one host may have been left behind since.
    return Set(sites.map(\.item))
      .filter { item in
        hosts.count == 2 && !traces.contains { $0.step == step.id && $0.item == item }
      }
      .map { "no host has the change of \(step.name) \($0 ?? "")" }
  }

  private func unchecked(_ step: EffectRunbook.Step, at sites: [Site]) -> [String] {
    guard step.isChecked, !step.has(.atEnd) else { return [] }
    return sites.filter {
      world.changed.contains($0) && world.unchecked.contains($0) && !isDropped($0)
    }
    .map { "\($0) is unchecked since its last action" }
  }

  private func unfinished(at sites: [Site]) -> [String] {
    sites.filter { world.unfinished.contains($0) && !isNamed($0) && !isDropped($0) }
      .map { "\($0) counts as done, although its action has not succeeded" }
  }

  private func notLoaded(_ step: EffectRunbook.Step) -> [String] {
    sites(of: step).filter {
      step.isApplied && world.unapplied.contains($0) && !isNamed($0) && !isDropped($0)
    }
    .map { "\($0) is not applied" }
  }
}

extension Site {
  fileprivate func isOf(_ task: TaskID) -> Bool {
    task.step.hasSuffix("/s\(step)") && task.host ?? host == host
      && task.target.delegate ?? delegate == delegate
  }
}
