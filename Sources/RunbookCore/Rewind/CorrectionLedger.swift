/// The rewind that is underway, and what earlier corrections have left behind.
package struct CorrectionLedger: Codable, Sendable {
  /// Nil once everything is undone.
  package private(set) var rewind: Rewind?
  /// The edit that the run takes after its rewind. Only a new owner can, since secrets and hosts may differ.
  package private(set) var pendingAdoption: Adoption?
  /// Changes of forgotten tasks that no rollback has undone.
  package private(set) var remainders: [Remainder] = []
  /// How many attempts a task had before it was forgotten. The hosts tell a first attempt by its number.
  private(set) var earlierAttempts: [TaskID: Int] = [:]
  /// Where the attempts of forgotten tasks ran. Their hosts keep the claims, whatever becomes of the step.
  package private(set) var formerSites: [AttemptKey: Target] = [:]
  /// The changes whose action and rollback were both edited afterwards. The one may not undo the other.
  private(set) var rewritten: Set<TaskID> = []
  /// The tasks that a rewind has kept although they had failed. When the run comes to them, only their checks run.
  private(set) var unproven: Set<TaskID> = []
  /// Results and decided conditions from before a correction, which the run has kept.
  package private(set) var outdatedTasks: Set<TaskID> = []
  package private(set) var outdatedDecisions: Set<Instance> = []
  /// Those of the tasks that were in flight. What they bring back predates the correction too.
  private var overtaken: Set<TaskID> = []
  /// The reads and guards that are underway with what a correction has replaced.
  package private(set) var toRepeat: Set<TaskID> = []
  /// Whether the run has ever kept a result. Until then no rollback can mix versions.
  private(set) var hasKept: Bool = false
  /// What edits have changed beside kept results: the steps whose rollback, and the words of `ShellDefinitions`.
  private(set) var editedRollbacks: Set<StepPath> = []
  private(set) var editedDefinitions: Set<String> = []
  /// The tasks whose `MixedRollback` has started. A rewind does not forget them.
  package private(set) var mixed: Set<TaskID> = []

  /// The mark of the last edit that a person has chosen to do without.
  package private(set) var editPassedOver: String?
  /// The mark of the source files of the last correction. Nil if the run has those that it started with.
  package private(set) var sources: String?

  /// The undoing is over, and the run waits for the owner that adopts the edit.
  package var awaitsAdoption: Bool { rewind == nil && pendingAdoption != nil }

  mutating func apply(_ event: Event, in index: PlanIndex) {
    switch event {
    case .rewindStarted(let rewind):
      (self.rewind, pendingAdoption) = (rewind, rewind.adoption)
      self.rewind?.adoption = nil
      if let adoption = rewind.adoption { sources = Mark.of(sources: adoption.sources) }
    case .rewindEnded: rewind = nil
    case .resultsKept: hasKept = true
    case .taskReopened(let id, _): if !toRepeat.isEmpty { toRepeat.remove(id) }
    case .originalKept(let mark, _): editPassedOver = mark
    case .rollbackStarted(Instance("")): (rewind, pendingAdoption) = (nil, nil)
    case .rollbackStarted(let scope):
      // An alternative may have failed only because of what it had kept.
      guard index.node(named: scope.path).map(index.isAlternative) == true,
        outdatedTasks.contains(where: { index.encloses(scope, $0.instance) })
      else { break }
      outdatedDecisions.insert(scope)
    case .attemptStarted(let id, _):
      if !overtaken.isEmpty { overtaken.remove(id) }
      if !toRepeat.isEmpty { toRepeat.remove(id) }
    case .adopted(let adoption):
      (pendingAdoption, sources) = (nil, Mark.of(sources: adoption.sources))
    case .checksRetried(let id, _): unproven.remove(id)
    case .rollbackTaskEnded(let id, .done), .rollbackTaskEnded(let id, .doneByCheck):
      if !rewritten.contains(id) { update(id) }
    case .scopeEntered(let place), .scopeLeftOut(let place), .stepLeftOut(let place),
      .stepStarted(let place, _):
      if !outdatedDecisions.isEmpty { outdatedDecisions.remove(place) }
    // A `when` is decided again only if the reopening forgets it.
    case .scopeReopened(let place)
    where index.node(named: place.path).flatMap({ index[$0].when }) == nil:
      outdatedDecisions.remove(place)
    default: break
    }
  }

  mutating func apply(_ adjustment: Adjustment) {
    switch adjustment {
    case .tasks(.keep, let ids):
      outdatedTasks.formUnion(ids)
      hasKept = true
    case .tasks(.repeatLater, let ids): toRepeat.formUnion(ids)
    case .tasks(.recheck, let ids): unproven.formUnion(ids)
    case .tasks(.rewrite, let ids): rewritten.formUnion(ids)
    case .tasks(.mix, let ids): mixed.formUnion(ids)
    case .places(.keep, let places): outdatedDecisions.formUnion(places)
    case .places(.forget, let places): outdatedDecisions.subtract(places)
    case .remainder(let ids, let reason):
      remainders += ids.map { Remainder(task: $0, cause: .beforeRewind(reason)) }
    case .edited(let rollbacks, let definitions):
      editedRollbacks.formUnion(rollbacks)
      editedDefinitions.formUnion(definitions)
    default: break
    }
  }

  mutating func noteOvertaken(_ ids: [TaskID]) { overtaken.formUnion(ids) }

  /// - Parameter state: the run before it forgot the tasks of its newest remainders.
  mutating func noteItems(in state: RunState) {
    for position in remainders.indices where remainders[position].items == nil {
      remainders[position].items = state.items(at: remainders[position].task.instance)
    }
    remainders = remainders.withoutRepeats
  }

  /// The task has ended without an action.
  mutating func noteReading(by id: TaskID) { if !overtaken.contains(id) { update(id) } }

  /// Nothing of the task is from before a correction any more.
  private mutating func update(_ id: TaskID) {
    if !outdatedTasks.isEmpty { outdatedTasks.remove(id) }
  }

  /// What an adoption changes about the rollbacks of work that stays, by the new names.
  func edits(by adoption: Adoption, in state: RunState) -> [Adjustment] {
    let renaming = StepRenaming(names: adoption.renamed)
    let (next, final) = (PlanIndex(adoption.plan), PlanIndex((pendingAdoption ?? adoption).plan))
    func shell(_ step: Step, _ plan: Plan) -> String { plan.environments[step.environment].shell }
    let steps = state.index.steps.filter { old in
      let path = adoption.renamed[old.path] ?? old.path
      guard old.rollbackText != nil, let new = next.step(path) else { return false }
      return shell(old, state.plan) != shell(new, adoption.plan)
        && outdatedTasks.contains { $0.step == old.path }
        || old.rollbackText != new.rollbackText
          && old.action?.source != final.step(path)?.action?.source
    }.map(\.path)
    var (rollbacks, definitions) = ([StepPath](), [String]())
    var compared: Set<[Int]> = []
    for old in state.index.steps where !outdatedTasks.isEmpty {
      guard let new = next.step(adoption.renamed[old.path] ?? old.path) else { continue }
      if old.rollbackText != new.rollbackText { rollbacks.append(new.path) }
      let was = state.plan.environments[old.environment]
      let now = adoption.plan.environments[new.environment]
      if compared.insert([old.environment, new.environment]).inserted, was.shell != now.shell {
        definitions += ShellDefinitions(was).words(editedIn: ShellDefinitions(now))
      }
    }
    let changes = state.tasks { steps.contains($0.id.step) && $0.isTouched && !$0.isUndoneWell }
    return [
      .tasks(.rewrite, changes.map { renaming($0.id) }),
      .edited(rollbacks: rollbacks, definitions: definitions.withoutRepeats),
    ]
  }

  mutating func forget(_ task: TaskState, at site: Target) {
    for key in task.attempts { formerSites[key] = site }
    if !task.attempts.isEmpty { earlierAttempts[task.id, default: 0] += task.attempts.count }
    remainders += task.changeLog.remainders.map { Remainder(task: task.id, cause: $0) }
    rewritten.remove(task.id)
    unproven.remove(task.id)
    outdatedTasks.remove(task.id)
    toRepeat.remove(task.id)
  }

  mutating func rename(_ new: StepRenaming) {
    outdatedTasks = Set(outdatedTasks.map { new($0) })
    rewritten = Set(rewritten.map { new($0) })
    unproven = Set(unproven.map { new($0) })
    overtaken = Set(overtaken.map { new($0) })
    toRepeat = Set(toRepeat.map { new($0) })
    mixed = Set(mixed.map { new($0) })
    editedRollbacks = Set(editedRollbacks.map { new($0) })
    outdatedDecisions = Set(outdatedDecisions.map { Instance(new($0.path), batch: $0.batch) })
    earlierAttempts = Dictionary(earlierAttempts.map { (new($0), $1) }, uniquingKeysWith: +)
  }
}

extension CorrectionLedger {
  /// What the rewind that is underway undoes.
  package func stretch(in index: PlanIndex) -> Stretch? {
    rewind.map { Stretch(from: $0.places, in: index) }
  }

  /// The places from before a correction to which the run can still rewind.
  package static func outdatedPlaces(in state: RunState) -> [Instance] {
    let (ledger, index) = (state.corrections, state.index)
    let all = ledger.outdatedDecisions.union(ledger.outdatedTasks.map(\.instance))
    if all.isEmpty { return [] }
    let barrier = state.barrier()
    return all.union(ledger.outdatedDecisions.flatMap { reads(against: $0, in: state) })
      .filter { index.node(named: $0.path) != nil && state.isBeyond(barrier, $0) }
  }

  /// The reads that have turned a phase's `when` against it. They may have seen the phase's own changes, so a rewind
  /// that undoes those must read again.
  private static func reads(against phase: Instance, in state: RunState) -> [Instance] {
    guard state.steps[phase]?.failure != nil, let node = state.index.node(named: phase.path)
    else { return [] }
    return state.writers(deciding: state.index[node]).compactMap(state.index.step)
      .filter { !$0.changesHost && $0.askedValue == nil }
      .map { Instance($0.path, batch: state.sharedBatch(of: phase, with: $0.path)) }
      .filter { state.steps[$0] != nil }
  }
}

extension RunState {
  /// The steps that the runbook has before a kept change, and that have acted after it. They have seen its result, as
  /// a backup sees converted data.
  package func stepsOvertaking(_ kept: TaskID) -> [StepPath] {
    guard tasks[kept]?.isTouched == true, let own = lastAction(of: kept)?.id.ordinal else {
      return []
    }
    return tasks { task in
      task.isTouched && !task.isUndoneWell && lastAction(of: task.id)?.id.ordinal ?? 0 > own
        && index.step(task.id.step)?.changesHost == true
        && index.follows(kept.instance, task.id.instance)
    }.map(\.id.step).withoutRepeats
  }
}

extension Mark {
  /// Identifies the texts of a runbook's files. Their paths depend on the directory from which it was compiled.
  package static func of(sources: [String: String]) -> String { of(sources.values.sorted()) }
}

extension Step {
  /// The code of its own rollback and of that rollback's checks, wherever they are written.
  package var rollbackText: [String]? {
    guard case .code(let code, let checks) = rollback else { return nil }
    return [code.text] + checks.map(\.text)
  }
}
