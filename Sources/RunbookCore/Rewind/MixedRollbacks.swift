/// The rollbacks that would apply a correction to work from before it. If `name` is corrected here and `backup` is
/// kept, the rollback of `migrate` restores one database from the dump of another:
///
///     step backup { run `dump "$name" >saved` rollback `rm saved` }
///     step migrate { run `migrate "$name"` rollback `restore "$name" <saved` }
///
/// Only the operator can tell whether that does harm, so they are named before and afterwards.
package struct MixedRollbacks: Codable, Sendable {
  /// For each such step, the kept changes that its rollback may rely on.
  private var foundations: [StepPath: Set<Instance>] = [:]
  /// The tasks that have acted on top of those changes.
  package private(set) var pending: Set<TaskID> = []
  /// Those whose rollback has started. A rewind does not forget them.
  package private(set) var undone: Set<TaskID> = []

  /// The steps that may yet act on top of a kept change.
  package func steps(toComeIn state: RunState) -> [StepPath] {
    foundations.filter { step, changes in
      let tasks = Dictionary(grouping: state.tasks { $0.id.step == step }, by: \.id.batch)
      return changes.contains { change in
        let beside = tasks[change.batch] ?? tasks[[]] ?? []
        return beside.isEmpty || !beside.allSatisfy(\.hasSucceeded)
      }
    }.keys.sorted()
  }

  /// Called before the state takes the adoption.
  mutating func adopt(_ adoption: Adoption, in state: RunState) {
    let renamed = StepRenaming(names: adoption.renamed)
    let rerun = Set(adoption.rerun)
    let kept = state.corrections.outdatedTasks.filter { !rerun.contains(renamed($0)) }
    if kept.isEmpty { return }
    let places = Dictionary(grouping: Set(kept.map(\.instance)), by: \.path)
    let edit = Edit(before: state, after: RunState(plan: adoption.plan, binding: adoption.binding))
    var earlier: [(places: [Instance], differences: Set<Edit.Difference>)] = []
    for old in state.index.steps where old.changesHost {
      guard let new = edit.after.index.step(renamed(old.path)) else { continue }
      if !earlier.isEmpty, new.rollbackText != nil, new.isUndoneAtEnd != true {
        let own = edit.differences(old, new, inRollback: true)
        for change in earlier where !change.differences.isDisjoint(with: own) {
          foundations[old.path, default: []].formUnion(change.places)
        }
      }
      if let own = places[old.path] {
        earlier.append((own, edit.differences(old, new, inRollback: false)))
      }
    }
  }

  mutating func apply(_ event: Event) {
    guard !foundations.isEmpty, case .attemptStarted(let id, let attempt) = event else { return }
    switch attempt.purpose {
    case .forward:
      let isBeside = foundations[id.step]?.contains { zip($0.batch, id.batch).allSatisfy(==) }
      if isBeside == true { pending.insert(id) }
    case .rollback: if pending.remove(id) != nil { undone.insert(id) }
    }
  }

  mutating func forget(_ tasks: Set<TaskID>) {
    let places = Set(tasks.map(\.instance))
    foundations = foundations.mapValues { $0.subtracting(places) }.filter { !$0.value.isEmpty }
    pending.subtract(tasks)
  }

  mutating func rename(_ new: StepRenaming) {
    foundations = Dictionary(
      foundations.map { (new($0), Set($1.map { Instance(new($0.path), batch: $0.batch) })) }
    ) { $0.union($1) }
    (pending, undone) = (Set(pending.map { new($0) }), Set(undone.map { new($0) }))
  }

  private struct Edit {
    enum Difference: Hashable {
      case code
      case value(String)
    }

    let before: RunState
    let after: RunState

    /// What the edit changes in the step's action, or in its rollback.
    func differences(_ old: Step, _ new: Step, inRollback: Bool) -> Set<Difference> {
      let was = before.plan.environments[old.environment]
      let now = after.plan.environments[new.environment]
      let names = now.meanings.filter { name, meaning in
        // A step that was skipped may run now, and replace its default.
        if case .output(let output) = meaning {
          return !before.outputs.keys.contains { output.writers.contains($0.step) }
        }
        return meaning.value(given: after.binding.inputs)
          != was.meanings[name]?.value(given: before.binding.inputs)
      }.keys
      let columns = before.binding.hosts.flatMap { host in
        let row = host.variables
        return after.hostVariables(of: host.name).filter { row[$0.key] != $0.value }.keys
      }
      let reads = StepReads(new, now, isRollback: inRollback)
      let isRecoded =
        was.shell != now.shell
        || (inRollback
          ? old.rollbackText != new.rollbackText : old.action?.source != new.action?.source)
      let values = Set(columns).union(names).filter { reads.reads($0, evenWithFallback: true) }
      return Set(values.map(Difference.value) + (isRecoded ? [.code] : []))
    }
  }
}
