import RunbookCore
import RunbookEngine

/// A fingerprint of a run's state at a moment when it starts actions and nothing else is in flight.
///
/// Two runs of one test with the same standing continue and end the same way, because the answers of
/// simulated hosts depend only on what was done to them. So only the first must run to its end, and an
/// interrupted run can stop at the first known standing. Only a hash is kept: there are many standings, and
/// each would otherwise hold all tasks.
struct Standing: Hashable, Sendable {
  private let hash: Int

  /// Returns nil if `commit`, the latest transaction, starts no attempt, or if older work is still in flight:
  /// a host might answer that differently than the first time.
  init?(_ state: RunState, after commit: [JournalEntry], _ hosts: RehearsedHosts) {
    var begun: Set<AttemptKey> = []
    for entry in commit {
      if case .attemptStarted(_, let attempt) = entry.fact.event { begun.insert(attempt.key) }
    }
    guard !begun.isEmpty, state.inFlight.isSubset(of: begun) else { return nil }
    // During a rollback only the work left to undo matters, not how far the run had come.
    let isUndone = state.rollbacks[Instance("")] == .underway
    // A sum, so that the order in which things happened does not matter.
    var sum = 0
    func add(_ what: some Hashable, _ mark: some Hashable) {
      var hasher = Hasher()
      hasher.combine(what)
      hasher.combine(mark)
      sum &+= hasher.finalize()
    }
    for (id, task) in state.tasks {
      switch Mark(task, beginning: begun) {
      case .toCome: break
      case .underway: return nil
      case .ended where isUndone && !state.isToBeUndone(task): break
      case .undone(true) where isUndone: break
      case let mark: add(id, mark)
      }
    }
    guard let memory = hosts.memory(where: { !isUndone || state.canBeUndone($0.step) }) else {
      return nil
    }
    for (place, starts) in memory { add(place, starts) }
    if isUndone { add(state.barrier(), true) }
    if !isUndone {
      for (step, known) in state.steps where known.isLeftOut || known.failure != nil {
        add(step, known.isLeftOut)
      }
      add(state.enteredScopes, state.leftOutScopes)
      add(state.rollbacks, state.iterations)
      add(state.foundGroups, state.outputs)
    }
    hash = sum
  }

  /// The part of a task's state that affects the rest of the run.
  private enum Mark: Hashable {
    case toCome
    case confirmed
    case underway
    case begins(Attempt.Purpose, number: Int)
    case ended(isGood: Bool, isTouched: Bool)
    case undone(Bool)

    init(_ task: TaskState, beginning begun: Set<AttemptKey>) {
      let isBegun = task.attempts.last.map(begun.contains) ?? false
      switch (task.undo, task.phase) {
      case (.ended(let outcome), _): self = .undone(outcome.isGood)
      case (.inFlight, _) where isBegun: self = .begins(.rollback, number: 1)
      case (.none, .inFlight) where isBegun:
        self = .begins(.forward, number: task.attemptsInSeries)
      case (.none, .toCome): self = task.confirmedBy == nil ? .toCome : .confirmed
      case (.none, .ended(let outcome)):
        self = .ended(isGood: outcome.isGood, isTouched: task.isTouched)
      case (.none, _), (.inFlight, _), (.polling, _), (.settling, _), (.inDoubt, _):
        self = .underway
      }
    }
  }
}

extension RunState {
  fileprivate func canBeUndone(_ step: StepPath) -> Bool { index.step(step)?.canBeUndone ?? false }

  /// Whether a rollback of the whole run must undo this ended task. An `apply` step does not count: it
  /// follows from the steps that change files.
  fileprivate func isToBeUndone(_ task: TaskState) -> Bool {
    guard let step = index.step(task.id.step), step.canBeUndone, !(step.isApply ?? false) else {
      return false
    }
    return task.needsRollback(of: step)
  }
}
