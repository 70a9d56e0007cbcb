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

  package var outdatedPlaces: [Instance] { outdatedTasks.map(\.instance) + outdatedDecisions }

  /// The undoing is over, and the run waits for the owner that adopts the edit.
  package var awaitsAdoption: Bool { rewind == nil && pendingAdoption != nil }

  mutating func apply(_ event: Event) {
    switch event {
    case .rewindStarted(let rewind):
      (self.rewind, pendingAdoption) = (rewind, rewind.adoption)
      self.rewind?.adoption = nil
    case .rollbackStarted(Instance("")): (rewind, pendingAdoption) = (nil, nil)
    case .adopted: pendingAdoption = nil
    case .checksRetried(let id, _): unproven.remove(id)
    case .rollbackTaskEnded(let id, .done), .rollbackTaskEnded(let id, .doneByCheck):
      if !rewritten.contains(id) { update(id) }
    case .scopeEntered(let place), .scopeLeftOut(let place), .stepLeftOut(let place),
      .stepStarted(let place, _), .scopeReopened(let place):
      if !outdatedDecisions.isEmpty { outdatedDecisions.remove(place) }
    default: break
    }
  }

  /// Nothing of the task is from before a correction any more.
  mutating func update(_ id: TaskID) { if !outdatedTasks.isEmpty { outdatedTasks.remove(id) } }

  mutating func keep(_ tasks: [TaskID], decisions: Set<Instance>) {
    outdatedTasks.formUnion(tasks)
    outdatedDecisions.formUnion(decisions)
  }

  /// Called before the state takes the adoption.
  func notingRewritten(by adoption: Adoption, in state: RunState) -> CorrectionLedger {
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
    var ledger = self
    ledger.rewritten.formUnion(
      state.tasks { steps.contains($0.id.step) && $0.isTouched && !$0.isUndoneWell }.map(\.id))
    return ledger
  }

  mutating func forget(_ past: Forgetting) {
    formerSites.merge(past.sites) { $1 }
    rewritten.subtract(past.attempts.keys)
    unproven = unproven.subtracting(past.attempts.keys).union(past.unproven)
    outdatedTasks = outdatedTasks.subtracting(past.attempts.keys).union(past.kept)
    outdatedDecisions.subtract(past.places)
    earlierAttempts.merge(past.attempts.filter { $0.value > 0 }, uniquingKeysWith: +)
    remainders = (remainders + past.remainders).withoutRepeats
    rewind = nil
  }

  mutating func rename(_ new: StepRenaming) {
    outdatedTasks = Set(outdatedTasks.map { new($0) })
    rewritten = Set(rewritten.map { new($0) })
    unproven = Set(unproven.map { new($0) })
    outdatedDecisions = Set(outdatedDecisions.map { Instance(new($0.path), batch: $0.batch) })
    earlierAttempts = Dictionary(earlierAttempts.map { (new($0), $1) }, uniquingKeysWith: +)
  }
}

extension CorrectionLedger {
  /// What the rewind that is underway undoes.
  package func stretch(in index: PlanIndex) -> Stretch? {
    rewind.map { Stretch(from: $0.places, in: index) }
  }

  /// The tasks of a stretch whose result or effect stands.
  static func results(in stretch: Stretch, of state: RunState) -> [TaskID] {
    stretch.tasks(in: state).filter { task in
      guard let step = state.index.step(task.id.step), !task.isUndoneWell else { return false }
      return step.changesHost && (task.isTouched || state.mayBeActing(task))
        || task.hasSucceeded && step.rollbackBlock == nil
    }.map(\.id)
  }
}

extension Step {
  /// The code of its own rollback and of that rollback's checks, wherever they are written.
  package var rollbackText: [String]? {
    guard case .code(let code, let checks) = rollback else { return nil }
    return [code.text] + checks.map(\.text)
  }
}
