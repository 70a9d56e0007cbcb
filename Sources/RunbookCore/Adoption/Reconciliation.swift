/// Decides what an adoption does to the work that a run has begun: which decisions are made again, which steps an added
/// host joins, and which tasks no step has any more. Each decision sees the effect of those before it.
struct Reconciliation {
  private(set) var adjustments: [Adjustment] = []
  private let before: RunState
  private var state: RunState
  private let edit: AdoptedEdit

  init(_ before: RunState, with adoption: Adoption) {
    let renaming: StepRenaming = StepRenaming(names: adoption.renamed)
    (self.before, state) = (before, before.switched(to: adoption))
    edit = AdoptedEdit(from: before, to: state, renaming: renaming)
    adjustments = before.corrections.edits(by: adoption, in: before)
    let changed: [TaskState] = before.unfinishedTasks.filter {
      $0.confirmedBy != nil
        && !state.asksTheSame(
          renaming($0.id), as: $0.id, in: before, byText: adoption.reconcilesHosts)
    }
    add(.tasks(.voidAnswer, changed.map { renaming($0.id) }))
    forgetDecisions(for: adoption)
    guard adoption.reconcilesHosts else { return }
    nameDelegates()
    addHosts()
    add(.tasks(.reopen, edit.outdatedConfirmations(in: state)))
    settleUnfinishedTasks()
  }

  private mutating func add(_ adjustment: Adjustment) {
    if adjustment.isEmpty { return }
    state.adjust(adjustment, at: before.supposedTime)
    adjustments.append(adjustment)
  }

  private mutating func forgetDecisions(for adoption: Adoption) {
    let settled: Set<Instance> = adoption.reconcilesHosts ? edit.settledSkips : []
    let opened: [Instance] = state.steps.keys.filter {
      adoption.opened.contains($0.path) && !settled.contains($0)
    }
    add(.places(.forget, opened.inFixedOrder))
    let rerun: Set<StepPath> = Set(adoption.rerun.map(\.step))
    let groups: [Instance] = state.foundGroups.keys.filter {
      !state.isStillFound($0.path, before.plan, rerun)
    }
    add(.places(.forgetGroup, groups.inFixedOrder))
    let phases: Set<Instance> = state.leftOutScopes.filter {
      !settled.contains($0) && !state.isStillLeftOut($0)
    }
    add(.places(.forget, phases.inFixedOrder))
  }

  /// A step whose only delegate has yet to run it starts afresh if it has several now, with a task for each pair.
  private mutating func nameDelegates() {
    let steps: Set<StepPath> = Set(
      state.index.delegates.keys.filter {
        state.pinnedSites[$0] == nil && state.delegates(of: $0).count > 1
      })
    if steps.isEmpty { return }
    let unnamed: [TaskID] = state.tasks {
      steps.contains($0.id.step) && $0.id.target.delegate == nil && $0.attempts.isEmpty
    }.map(\.id)
    add(.places(.forget, Set(unnamed.map(\.instance)).inFixedOrder))
    add(.tasks(.remove, unnamed))
  }

  private mutating func addHosts() {
    let groups: [Instance] = state.foundGroups.keys.filter { edit.gainsHosts($0.path) }
    add(.places(.forgetGroup, groups.inFixedOrder))
    // Outer loops come first, because their batches are the groups of the inner ones.
    for loop in state.iterations.keys.inFixedOrder.sorted(by: { $0.batch.count < $1.batch.count }) {
      add(.batches(loop, state.missingBatches(of: loop)))
    }
    for step in state.steps.keys.inFixedOrder {
      guard let known = state.steps[step], known.failure == nil else { continue }
      let newcomers: [TaskID] = edit.newcomers(to: step, in: state).map {
        TaskID(step.path, on: $0, batch: step.batch)
      }
      // The task of a host that an earlier edit added may have ended at the old `where`.
      let passedOver: [TaskID] = newcomers.filter { id in
        guard let task = state.tasks[id], task.outcome == .satisfied else { return false }
        return task.attempts.isEmpty || !known.hosts.contains(id.target)
      }
      add(.tasks(.reopen, passedOver))
      add(.tasks(.join, newcomers.filter { !known.hosts.contains($0.target) }))
    }
  }

  private mutating func settleUnfinishedTasks() {
    let open: [TaskState] = state.tasks {
      !$0.hasSucceeded && $0.undo == .none && !state.isUndone($0.id)
    }
    let wanted: [TaskState] = open.filter {
      isInItsStep($0.id) && $0.outcome == .abandoned && !Participation(of: $0.id, in: state).isGone
    }
    let unwanted: [TaskState] = open.filter { !isInItsStep($0.id) && hasLostItsPlace($0.id) }
    add(.tasks(.reopen, wanted.map(\.id)))
    add(.tasks(.abandon, unwanted.map(\.id)))
    add(.tasks(.remove, unwanted.filter(\.attempts.isEmpty).map(\.id)))
  }

  private func isInItsStep(_ id: TaskID) -> Bool {
    state.steps[id.instance]?.hosts.contains(id.target) == true
  }

  /// A question outlives a host that was left behind, but not a move of its step.
  private func hasLostItsPlace(_ id: TaskID) -> Bool {
    Participation(of: id.target.subject, in: state).isLeftBehind
      ? edit.moves(id.step) && state.index.step(id.step)?.question != nil
      : Participation(of: id, in: state).isGone || edit.moves(id.step)
  }
}
