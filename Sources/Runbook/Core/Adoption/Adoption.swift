/// An edited runbook that replaces a run's runbook from this event on. Earlier events keep their meaning,
/// because they are applied under the plan that was in effect at the time.
package struct Adoption: Codable, Hashable, Sendable {
  package var plan: Plan
  /// Also includes hosts that already have tasks but that the new plan does not select.
  package var binding: Binding
  /// Text of every file that the plan was compiled from, by its path.
  package var sources: [String: String]
  /// Steps that were only renamed: old path to new path.
  package var renamed: [StepPath: StepPath] = [:]
  /// Steps, by their new names, whose `when` and hosts are decided anew.
  package var opened: [StepPath] = []
  /// Tasks that had ended and that the operator wants to start again under the new code.
  package var rerun: [TaskID] = []
  /// The absolute path of a new inventory; nil if the run keeps its current one.
  package var inventory: String?
  package var by: String

  package init(
    plan: Plan, binding: Binding, sources: [String: String], renamed: [StepPath: StepPath] = [:],
    opened: [StepPath] = [], rerun: [TaskID] = [], inventory: String? = nil, by: String
  ) {
    self.plan = plan
    self.binding = binding
    self.sources = sources
    self.renamed = renamed
    self.opened = opened
    self.rerun = rerun
    self.inventory = inventory
    self.by = by
  }
}

extension RunState {
  /// Switches to the new plan. The existing state is matched to it by name.
  mutating func adopt(_ adoption: Adoption) {
    let before = index
    let planBefore = plan
    if let inventory = adoption.inventory { description?.inventory = inventory }
    replacePlan(adoption.plan, adoption.binding)
    // An approval is void if the question, or the people who may answer it, changed.
    for (id, task) in tasks where task.confirmedBy != nil && task.outcome == nil {
      let path = adoption.renamed[id.step] ?? id.step
      if before.step(id.step)?.action != index.step(path)?.action {
        tasks[id]?.confirmedBy = nil
      }
    }
    rename(adoption.renamed)
    removedSteps = (removedSteps + before.steps).filter {
      index.step($0.path) == nil && adoption.renamed[$0.path] == nil
    }
    steps = steps.filter { !adoption.opened.contains($0.key.path) }
    // A reopened `upload` pins its file again.
    files = files.filter { !adoption.opened.contains($0.key.step) }
    for id in adoption.rerun { reopen(id) }
    let rerun = Set(adoption.rerun.map(\.step))
    foundGroups = foundGroups.filter { isStillFound($0.key.path, planBefore, rerun) }
    leftOutScopes = leftOutScopes.filter(isStillLeftOut)
    askAgain()
  }

  /// Whether a resolved group is still valid: it comes from the same output, and no writer of that is rerun.
  private func isStillFound(_ id: GroupID, _ before: Plan, _ rerun: Set<StepPath>) -> Bool {
    guard let selection = plan.group(id)?.selection, selection == before.group(id)?.selection else {
      return false
    }
    guard case .found(let within, let output) = selection else { return true }
    return rerun.isDisjoint(with: output.writers) && isStillFound(within, before, rerun)
  }

  /// Whether a skipped block stays skipped: its `when` is still false, or another alternative has started.
  private func isStillLeftOut(_ scope: Instance) -> Bool {
    guard let node = index.node(named: scope.path),
      case .sequence(_, let when?, let environment?) = index[node].kind
    else { return false }
    if evaluate(when, environment: environment, at: scope) == .bool(false) { return true }
    guard let parent = index[node].parent, case .firstOf = index[parent].kind else { return false }
    return hasBegun(parent, batch: scope.batch)
  }

  /// Every name that a step of the run has or had, also before an adoption.
  package var stepNames: [StepPath] {
    (index.steps + removedSteps).map(\.path) + originalNames.values.sorted()
  }

  /// The step's name before any adoption renamed it.
  package func originalName(of step: StepPath) -> StepPath { originalNames[step] ?? step }

  private mutating func rename(_ names: [StepPath: StepPath]) {
    guard !names.isEmpty else { return }
    originalNames = Dictionary(names.map { ($1, originalName(of: $0)) }) { $1 }
      .merging(originalNames.filter { names[$0.key] == nil }) { new, _ in new }
    func new(_ id: TaskID) -> TaskID {
      var id = id
      id.step = names[id.step] ?? id.step
      return id
    }
    var renamed: [TaskID: TaskState] = [:]
    for (id, task) in tasks {
      var task = task
      task.id = new(id)
      renamed[task.id] = task
    }
    tasks = renamed
    for (key, attempt) in attempts { attempts[key]?.task = new(attempt.task) }
    steps = Dictionary(
      steps.map { (Instance(names[$0.path] ?? $0.path, batch: $0.batch), $1) }
    ) { $1 }
    func new(_ slot: OutputSlot) -> OutputSlot {
      var slot = slot
      slot.step = names[slot.step] ?? slot.step
      return slot
    }
    outputs = Dictionary(outputs.map { (new($0), $1) }) { $1 }
    secretWriters = Dictionary(secretWriters.map { (new($0), new($1)) }) { $1 }
    files = Dictionary(
      files.map { (FileSlot(step: names[$0.step] ?? $0.step, path: $0.path), $1) }
    ) { $1 }
    owner.drifted = Dictionary(owner.drifted.map { (new($0), $1) }) { $1 }
    perhapsInDoubt = Set(perhapsInDoubt.map(new))
    previouslyExcluded = Set(previouslyExcluded.map(new))
  }
}
