import RunbookCore

/// Checks whether a run can adopt an edited runbook: finds the differences, the decisions that the operator
/// must make, and the changes that are impossible. It judges the run as `Keeping` leaves it.
package struct AdoptionReview: Sendable {
  /// A changed or removed step that has already run, and still needs `--rerun` or `--accept`.
  package struct Undecided: Hashable, Sendable {
    /// The path in the run's current plan.
    package var step: StepPath
    package var tasks: [TaskID]
    package var isGone: Bool
  }
  package private(set) var difference: PlanDifference
  package private(set) var undecided: [Undecided] = []
  package private(set) var problems: [AdoptionProblem] = []
  /// The event, once everything is decided.
  package private(set) var adoption: Adoption
  /// The `--rerun` and `--accept` arguments that matched a changed or removed step.
  package private(set) var used: Set<TaskName> = []
  /// Changes that `rollback at end` has undone, and that are made again because added hosts need them.
  package private(set) var repeated: [TaskID] = []

  /// The tasks, by their new names, whose action stands and whose edited checks start afresh.
  private(set) var rechecked: [TaskID] = []

  /// The unfinished tasks, by their new names, whose action is done and runs again: the edit has made it another
  /// action, or `--rerun` names it.
  private(set) var actingAgain: [TaskID] = []

  /// The other such tasks, if the edit has changed nothing but their checks.
  private(set) var onlyChecked: [TaskID] = []

  /// Nil if nothing differs, or if the run has been rewound.
  let divergence: Divergence?
  let keeping: Keeping?
  /// The hosts that the edit takes out of all groups.
  let removedHosts: Set<String>
  private let uploads: [TaskID]

  /// What rollbacks will get as their actions had it, although the edit changes it.
  package var keptValues: [KeptValues] { problems.isEmpty ? KeptValues.all(in: state.assuming([.adopted(adoption)])) : [] }

  let state: RunState
  private let edit: AdoptedEdit
  private let rerun: [TaskName]
  private let accepted: [TaskName]

  package var isSettled: Bool { undecided.isEmpty && problems.isEmpty }

  /// - Parameters:
  ///   - uploads: the tasks whose file has changed.
  ///   - isRewound: a rewind has gone back already.
  package init(
    _ state: RunState, plan: Plan, binding: Binding, sources: [String: String],
    inventory: String? = nil, rerun: [TaskName], accepted: [TaskName], without: [String] = [],
    uploads: [TaskID] = [], isRewound: Bool = false, like other: AdoptionReview? = nil, by person: String
  ) {
    var state = state.assuming(
      state.abandoning(without, by: person) + state.scopesToReopen.map(Event.scopeReopened))
    self.uploads = other?.uploads ?? uploads
    self.rerun = rerun
    self.accepted = accepted
    removedHosts = Set(state.binding.groups.values.joined()).subtracting(binding.groups.values.joined())
    let listed = binding
    var binding = binding
    // Keep hosts that already have tasks, even if the edited inventory lacks them.
    let met = Set(state.tasks.keys.compactMap(\.host)).union(state.abandonedHosts.keys)
      .union(state.tasks.keys.compactMap(\.target.delegate))
      .union(state.pinnedSites.values.compactMap(\.name)).union(state.corrections.formerSites.values.compactMap(\.name))
    binding.hosts += state.binding.hosts.filter { host in
      met.contains(host.name) && binding.host(host.name) == nil
    }
    difference =
      (other?.adoption.binding == binding ? other?.difference : nil)
      ?? PlanDifference(from: state.plan, state.binding, to: plan, binding)
    adoption = Adoption(
      plan: plan, binding: binding, sources: sources, inventory: inventory, by: person)
    adoption.renamed = Dictionary(difference.renamed.map { ($0.old, $0.new) }) { $1 }
    divergence = isRewound || difference.isEmpty ? nil : other?.divergence ?? Divergence(of: state, from: adoption, difference)
    if isRewound || difference.isEmpty && self.uploads.isEmpty {
      keeping = nil
    } else {
      let places = Set(self.uploads.map(\.instance)).union(divergence?.places ?? [])
      let finished = state.tasks(where: \.hasSucceeded).map(\.id)
      let again = rerun.isEmpty ? [] : finished.filter { [names = state.stepNames] in Self.startsAgain($0, rerun, accepted, names) }
      let keeping = Keeping(
        from: places, edited: divergence?.editedPlaces ?? [], rerun: again, accepted: accepted, removedHosts: removedHosts, in: state)
      used = Set(rerun.meaning(keeping.repeated, in: state) + Self.fitting(accepted, from: places, in: state))
      problems = keeping.outdatedLoops.compactMap { state.index.node(named: $0.path).flatMap { state.index[$0].loop?.items } }
        .map { .listReadAgain($0.name) }.withoutRepeats
      (self.keeping, state) = (keeping, state.assuming(keeping.event, with: keeping.adjustments))
    }
    self.state = state
    edit = AdoptedEdit(
      from: state, to: RunState(plan: plan, binding: binding),
      renaming: StepRenaming(names: adoption.renamed))
    let begun = Set(state.tasks.keys.map(\.step)).union(state.steps.keys.map(\.path))
    let changed = difference.changed.map(\.step)
    // A step may also move between loops that look alike, or return after an earlier adoption removed it.
    let others =
      state.index.steps.map(\.path).filter { begun.contains($0) && edit.moves(newName(of: $0)) }
      + difference.added.filter(begun.contains)
    for step in changed + others.filter({ !changed.contains($0) }) { judge(step, isGone: false) }
    for step in difference.removed { judge(step, isGone: true) }
    judgeDoneActions()
    for names in difference.renamed where begun.contains(names.new) {
      problems.append(.nameTaken(names.new))
    }
    checkHostNames(in: listed)
    problems += edit.scopesBuiltUpon.map(AdoptionProblem.builtUpon)
    problems += edit.returningHosts.keys.sorted().map(AdoptionProblem.hostReturns)
    checkTemporaryChanges()
    checkDelegates()
    checkLocks()
    checkRollbacks()
    problems += state.passedRollbackBlocks(changedIn: PlanIndex(plan), renamed: adoption.renamed)
      .map(AdoptionProblem.rollbackBlock)
    checkBatches()
    checkPointsOfNoReturn()
    if problems.isEmpty { findRepeated() }
  }

  /// The arguments of `--accept` that name nothing but what is finished, skipped or underway from these places on.
  private static func fitting(_ accepted: [TaskName], from places: Set<Instance>, in state: RunState) -> [TaskName] {
    if accepted.isEmpty { return [] }
    let stretch = Stretch(from: places, in: state.index)
    let reached = Stretch.reached(in: state).filter(stretch.contains).map { TaskID($0.path, batch: $0.batch) }
    let byHand = accepted.meaning(ByHand.tasks(in: state), in: state)
    return accepted.meaning(reached + stretch.tasks(in: state).map(\.id), in: state).filter { !byHand.contains($0) }
  }

  /// The hosts whose login the edit changes and that should still have state of the run, with the new login. The
  /// caller has to look: without that state, such a host is another machine.
  package var hostsToRecognize: [Host] {
    edit.readdressedHosts.filter { name in
      let known = state.hosts[.host(name)]
      return known?.directoryID != nil && known?.isCleanedUp == false
        && state.abandonedHosts[name] == nil
    }.compactMap(adoption.binding.host)
  }

  /// The steps and blocks that the problems are about, wherever the run has reached them.
  var contradicted: [Instance] {
    let names = problems.compactMap { problem -> String? in
      switch problem {
      case .rolledBack(let name), .rollbackBlock(let name), .rolling(let name), .moved(let name), .redelegated(let name),
        .neverUndone(let name), .undoRemoved(let name), .builtUpon(let name), .uncertainHosts(let name):
        name
      case .underway, .inDoubt, .locks, .pointOfNoReturn, .loop, .listReadAgain, .nameTaken, .hostRenamed, .hostReplaced, .hostReturns, .noValue:
        nil
      }
    }
    let places = names.isEmpty ? [] : Stretch.reached(in: state).flatMap(state.index.ancestry).filter { names.contains($0.path) }
    return places + edit.returningHosts.values.joined()
  }

  private mutating func findRepeated() {
    guard state.tasks.values.contains(where: \.isUndoneWell) else { return }
    // Steps that start afresh have no tasks yet. If they are kept, the added hosts join them at once.
    var kept = adoption
    kept.opened = []
    let edited = state.assuming([.adopted(kept)])
    var waiting = edited.unfinishedTasks.map(\.id).filter { !Participation(of: $0, in: edited).isGone }
    var found: Set<TaskID> = []
    while let id = waiting.popLast() {
      waiting += edited.temporaryChanges(around: id).filter {
        edited.tasks[$0]?.isUndoneWell == true && found.insert($0).inserted
      }
    }
    repeated = found.sorted { $0.description < $1.description }
  }

  func changesAction(of id: TaskID) -> Bool { edit.changesAction(of: id) }

  package mutating func note(_ provenance: Provenance?) { adoption.provenance = provenance }

  private func newName(of step: StepPath) -> StepPath { adoption.renamed[step] ?? step }

  /// Under a new name, a machine would get the steps again that it has had under its old one.
  private mutating func checkHostNames(in listed: Binding) {
    let worked = Set(
      state.tasks.values.filter(\.isTouched).flatMap {
        [$0.id.host].compactMap(\.self) + (state.batchHosts(of: $0.id) ?? [])
      })
    let names = Set(listed.hosts.map(\.name))
    let added = listed.hosts.filter { state.host(named: $0.name) == nil }
    for old in state.binding.hosts
    where worked.contains(old.name) && !names.contains(old.name) && state.abandonedHosts[old.name] == nil {
      if let twin = added.first(where: { $0.account == old.account }) {
        problems.append(.hostRenamed(old.name, to: twin.name))
      }
    }
  }

  /// An edit must not expose to a rollback what a crossed point of no return protects.
  private mutating func checkPointsOfNoReturn() {
    let barrier = state.barrier()
    if barrier.isEmpty { return }
    let edited = state.assuming([.adopted(adoption)])
    let (kept, names) = (edited.barrier(), adoption.renamed)
    func renamed(_ place: Instance) -> Instance {
      Instance(names[place.path] ?? place.path, batch: place.batch)
    }
    let changes = state.tasks.values.filter { $0.isTouched || $0.outcome != nil }.map(\.id.instance)
    for point in barrier {
      let isExposed = changes.contains {
        !state.index.follows($0, point) && edited.index.follows(renamed($0), renamed(point))
      }
      if isExposed || !kept.contains(renamed(point)) {
        problems.append(.pointOfNoReturn(point.path))
      }
    }
  }

  /// Decides what becomes of the tasks of a step that is changed or gone.
  private mutating func judge(_ step: StepPath, isGone: Bool) {
    var open: [TaskID] = []
    var isKept = false
    let edit = edit
    let removed = edit.removedHosts.subtracting(adoption.binding.groups.values.joined())
    let tasks = state.tasks.values.filter { $0.id.step == step }
      .sorted { $0.id.description < $1.id.description }
    lazy var changesOnlyChecks = edit.changesOnlyChecks(of: step)
    lazy var changesOnlyIterations = !isGone && edit.changesOnlyIterations(of: step)
    // During a rollback, a step that stays is accepted by default, unless a guard may rest on it.
    let mayGuard = state.index.step(step).map { $0.changesHost ? !$0.requires.isEmpty : !$0.outputs.isEmpty } == true
    let isAtIssue = !state.rollbacks.isEmpty && (mayGuard && !state.barrier().isEmpty || tasks.contains { startsAgain($0.id) })
    let takenBack = Set(tasks.filter { state.isUndone($0.id) }.map(\.id.instance)).filter { !isAtIssue || state.isTakenBack($0) }
    let outlasting = isAtIssue ? state.outlastingRollback(among: tasks.filter(\.hasSucceeded)) : []
    for task in tasks {
      let renamed = StepRenaming(names: adoption.renamed)(task.id)
      let isTakenBack = takenBack.contains(task.id.instance)
      lazy var goesOn = changesOnlyIterations && task.id.host.map(removed.contains) != true
      switch outlasting.contains(task.id) ? .ran : standing(task, isGone: isGone, isTakenBack: isTakenBack) {
      case .polling where task.isAskingUndo:
        if changesOnlyChecks { isKept = true } else { problems.append(.underway(task.id)) }
      case .polling:
        let isDecided = isNamed(task.id, isGone: false)
        if startsAgain(task.id) || state.index.step(step)?.changesHost == false {
          adoption.rerun.append(renamed)
          if state.keepsAction(of: task.id) { actingAgain.append(renamed) }
        } else if isDecided || changesOnlyChecks {
          isKept = true
          rechecked.append(renamed)
        } else {
          open.append(task.id)
        }
      // Accepting a step that the difference lists is no mistake, even if nothing depends on it.
      case .free: if task.isUndoneWell { used.formUnion(accepted.filter { $0.fits(task.id) }) }
      case .underway where goesOn && !startsAgain(task.id): isKept = true
      // Only its values differ, so its answer can still be read before it starts again.
      case .underway where state.corrections.toRepeat.contains(task.id) && PlanIndex(adoption.plan).step(step) == state.index.step(step)
        && task.id.host.map(removed.contains) != true:
        isKept = true
        used.formUnion(rerun.meaning([task.id], in: state))
      case .underway: problems.append(.underway(task.id))
      case .inDoubt where goesOn && !isNamed(task.id, isGone: false): isKept = true
      case .inDoubt: if !isNamed(task.id, isGone: isGone) { problems.append(.inDoubt(task.id)) }
      // Its code has yet to run.
      case .ran where !isGone && state.index.step(step)?.rollbackBlock != nil && !startsAgain(task.id):
        _ = isNamed(task.id, isGone: false)
        isKept = true
      case .ran:
        guard isNamed(task.id, isGone: isGone) else {
          open.append(task.id)
          continue
        }
        if !isGone, startsAgain(task.id) {
          if task.id.host.map(removed.contains) == true { continue }
          adoption.rerun.append(renamed)
        } else {
          isKept = true
          checkOutputs(task.id)
        }
      }
    }
    if !isGone, edit.moves(newName(of: step)), tasks.contains(where: preventsMove) {
      problems.append(.moved(step))
    } else if !isGone, isKept, edit.isUncertain(newName(of: step)) {
      problems.append(.uncertainHosts(step))
    }
    if !open.isEmpty { undecided.append(Undecided(step: step, tasks: open, isGone: isGone)) }
    if !isGone, !isKept, takenBack.isEmpty { adoption.opened.append(newName(of: step)) }
  }

  private mutating func judgeDoneActions() {
    let renaming = StepRenaming(names: adoption.renamed)
    for task in state.tasks(where: { !$0.hasSucceeded && $0.isAtRest && $0.doubt == nil })
    where state.keepsAction(of: task.id) && !state.isUndone(task.id) && !difference.removed.contains(task.id.step) {
      if startsAgain(task.id) || accepted.meaning([task.id], in: state).isEmpty && edit.changesAction(of: task.id) {
        actingAgain.append(renaming(task.id))
      } else if difference.changed.contains(where: { $0.step == task.id.step }), edit.changesOnlyChecks(of: task.id.step) {
        onlyChecked.append(renaming(task.id))
      }
    }
  }

  /// Whether the task would run again after a move, or be undone without its item, batch or host.
  private func preventsMove(_ task: TaskState) -> Bool {
    if state.isUndone(task.id) && task.isUndoneWell { return false }
    if task.hasSucceeded, !startsAgain(task.id) { return true }
    let isLocal = edit.isLocal(newName(of: task.id.step))
    return task.isTouched && !task.isUndoneWell
      && (!task.id.batch.isEmpty || isLocal != (task.id.target == .local))
  }

  /// Whether `--rerun` applies to the task. An argument that names the host wins over one that does not.
  private func startsAgain(_ id: TaskID) -> Bool { Self.startsAgain(id, rerun, accepted, state.stepNames) }

  private static func startsAgain(_ id: TaskID, _ rerun: [TaskName], _ accepted: [TaskName], _ names: [StepPath]) -> Bool {
    let again = rerun.filter { $0.means(id, among: names) }
    let kept = accepted.filter { $0.means(id, among: names) }
    return again.contains { $0.host != nil } || !again.isEmpty && !kept.contains { $0.host != nil }
  }

  private enum Standing { case free, underway, polling, inDoubt, ran }

  private func standing(_ task: TaskState, isGone: Bool, isTakenBack: Bool) -> Standing {
    // Checks can be corrected only where they are.
    var polling: Standing {
      isGone || edit.moves(newName(of: task.id.step)) || task.id.host.map(edit.removedHosts.contains) == true ? .underway : .polling
    }
    switch task.undo {
    case .inFlight: return .underway
    case .polling: return polling
    case .inDoubt, .settling: return .inDoubt
    // `checkRollbacks` decides for the whole scope whether an undone step may change.
    case .ended: return .free
    // The task will be rolled back with the edited code, and not run again.
    case .none: if isTakenBack { return .free }
    }
    switch task.phase {
    // The next attempt uses the edited step.
    case .toCome, .pausing: return isGone && task.isTouched ? .ran : .free
    case .inFlight: return .underway
    case .polling(_, .afterAction), .polling(_, .interrupted), .polling(_, .accepted): return polling
    case .inDoubt, .polling(_, .settling): return .inDoubt
    case .ended(.failed), .ended(.abandoned): return isGone && task.isTouched ? .ran : .free
    case .ended(.done), .ended(.doneByCheck), .ended(.accepted), .ended(.satisfied), .ended(.partlyUndone): return .ran
    }
  }

  private mutating func isNamed(_ id: TaskID, isGone: Bool) -> Bool {
    let names = state.stepNames
    let fitting = (isGone ? accepted : rerun + accepted).filter { $0.means(id, among: names) }
    used.formUnion(fitting)
    return !fitting.isEmpty
  }

  /// An accepted task must already have a value for each output of the edited step that has no default.
  private mutating func checkOutputs(_ id: TaskID) {
    let index = PlanIndex(adoption.plan)
    // Steps that read a lost host's output fail by themselves.
    guard let step = index.step(newName(of: id.step)), !Participation(of: id.target.subject, in: state).isLeftBehind else { return }
    for output in step.outputs where output.defaultValue == nil {
      let slot = OutputSlot(
        step: id.step, name: output.name, host: output.isByHost ? id.host : nil,
        delegate: output.isAgreed == true ? nil : id.target.delegate)
      // A secret output is reloaded from its writer; any other value must be in the journal.
      let isKnown =
        index.secretFlow.contains(step.path, output.name)
        ? state.secretWriters[slot] != nil : state.outputs[slot]?.type == output.type
      if !isKnown {
        problems.append(.noValue(id, output: output.name))
      }
    }
  }

  /// A change that is in effect must keep its step, which undoes it. Nor may it move into a block that may be skipped: that block
  /// would never end.
  private mutating func checkTemporaryChanges() {
    let standing = state.temporaryChanges.filter { !state.isLeftBehind($0) }
    problems += difference.removed.filter(Set(standing.map(\.step)).contains).map(AdoptionProblem.undoRemoved)
    let new = PlanIndex(adoption.plan)
    let owed = state.tasks.values.filter {
      $0.isTouched && $0.undo == .none && state.index.step($0.id.step)?.isUndoneAtEnd == true
    }
    for step in Set(owed.map(\.id.step)).sorted() {
      guard let old = state.index.node(of: step), let own = new.node(of: newName(of: step)) else {
        continue
      }
      let mayBeSkipped = sequence(first: own) { new[$0].parent }.contains { id in
        guard case .sequence(_, let when, _) = new[id].kind, when != nil || new.isAlternative(id)
        else { return false }
        guard let known = state.index.node(named: new[id].name) else { return !isRenamed(id, around: step, new) }
        return !state.index.contains(known, old)
      }
      if mayBeSkipped { problems.append(.neverUndone(step)) }
    }
  }

  /// Whether a block of the new plan is one that the run has entered under another name.
  private func isRenamed(_ block: Int, around step: StepPath, _ new: PlanIndex) -> Bool {
    let (olds, news) = (state.index.ids(around: step), new.ids(around: newName(of: step)))
    guard olds.count == news.count, let level = news.firstIndex(of: block) else { return false }
    if case .sequence(_, _?, _) = new[block].kind,
      !Divergence.renamedPhases(of: state, by: adoption).contains(where: { $0.path == new[block].name })
    {
      return false
    }
    func rank(_ id: Int, _ index: PlanIndex) -> Int? {
      index.isAlternative(id) ? index[id].parent.flatMap { index[$0].children.firstIndex(of: id) } : nil
    }
    return rank(olds[level], state.index) == rank(block, new)
  }

  /// A step that has run is followed and undone where it ran.
  private mutating func checkDelegates() {
    let new = RunState(plan: adoption.plan, binding: adoption.binding)
    let begun = Dictionary(grouping: state.tasks.values.filter { !$0.attempts.isEmpty }.map(\.id), by: \.step)
    for (step, ids) in begun.sorted(by: { $0.key < $1.key }) where new.index.step(newName(of: step)) != nil {
      let delegates = new.delegates(of: newName(of: step))
      // A task that names its delegate stays there, whatever becomes of the group.
      let stays =
        state.pinnedSites[step]?.name.map(delegates.contains)
        ?? (ids.contains { $0.target.delegate != nil } ? !delegates.isEmpty : new.delegate(of: newName(of: step)) == state.pinnedSites[step])
      if !stays { problems.append(.redelegated(step)) }
    }
  }

  private mutating func checkLocks() {
    let new = RunState(plan: adoption.plan, binding: adoption.binding)
    let hosts = [state, new].map { $0.hostsWithLocks.filter { state.abandonedHosts[$0] == nil } }
    let isSame = state.declaredLockNames == new.declaredLockNames && hosts[0] == hosts[1]
    if !isSame { problems.append(.locks) }
  }

  /// A scope that was fully rolled back must not change. While its rollback is unfinished, the operator may
  /// fix the code, but may not add or remove steps.
  private mutating func checkRollbacks() {
    let new = PlanIndex(adoption.plan)
    let touched = Set(difference.changed.map(\.step))
    for scope in Set(state.rollbacks.keys.map(\.path)).sorted() {
      let before = Self.steps(in: scope, state.index)
      let isOver = state.rollbacks.allSatisfy { $0.key.path != scope || $0.value == .succeeded }
      if before != Self.steps(in: scope, new) || isOver && !touched.isDisjoint(with: before) {
        problems.append(.rolledBack(scope))
      }
    }
  }

  private static func steps(in scope: String, _ index: PlanIndex) -> Set<StepPath> {
    guard let node = index.node(named: scope) ?? index.node(of: scope) else { return [] }
    return Set(
      index.steps.map(\.path).filter { path in
        index.node(of: path).map { index.contains(node, $0) } ?? false
      })
  }

  /// An item that has begun stays what it is.
  private mutating func checkBatches() {
    let new = RunState(plan: adoption.plan, binding: adoption.binding)
    for (block, places) in Dictionary(grouping: state.iterations.keys, by: \.path).sorted(by: { $0.key < $1.key }) {
      guard places.allSatisfy({ EditedLoop($0, from: state, to: new).canGoOn }) else {
        let items = state.index.node(named: block).flatMap { state.index[$0].loop?.items }
        problems.append(items.map { .loop($0.name) } ?? .rolling(block))
        continue
      }
      if edit.isUncertain(block) { problems.append(.uncertainHosts(block)) }
    }
  }
}

/// Why an edited runbook can't be adopted as it is.
package enum AdoptionProblem: Hashable, Sendable {
  /// A changed or removed step is running.
  case underway(TaskID)
  /// A step that is changed or gone is in doubt.
  case inDoubt(TaskID)
  /// The edited runbook has different locks.
  case locks
  /// A scope that was rolled back, or is being rolled back, is changed.
  case rolledBack(StepPath)
  /// A `rollback` block that the run has passed has other steps, or is to undo a step that ran without it.
  case rollbackBlock(StepPath)
  /// A `rolling` block that has started was changed or moved.
  case rolling(String)
  /// A crossed point of no return was removed, or an earlier step was moved after it.
  case pointOfNoReturn(StepPath)
  /// The `for` loop with this variable has started, and was changed or moved.
  case loop(String)
  /// The `for` loop with this variable has made changes, and its list would be read again.
  case listReadAgain(String)
  /// A step with results is in other loops, or has changed between this machine and hosts.
  case moved(StepPath)
  /// A step that has run would be delegated to another host, or to none.
  case redelegated(StepPath)
  /// A step whose `rollback at end` is still to come has moved into a block that may be skipped.
  case neverUndone(StepPath)
  /// A step whose `rollback at end` is still to come, or has failed, is removed.
  case undoRemoved(StepPath)
  /// A step has been renamed to the name of one that an earlier adoption removed.
  case nameTaken(StepPath)
  /// A host on which the run has acted is listed under another name.
  case hostRenamed(String, to: String)
  /// The host's new login leads to a machine that has nothing of the run.
  case hostReplaced(String)
  /// A host is added again after a `rolling` has passed its batch without it.
  case hostReturns(String)
  /// Hosts are added to a finished scope that would be rolled back if they failed, although later steps have run.
  case builtUpon(String)
  /// A kept step or a started `rolling` finds its hosts in an output, which might select others now.
  case uncertainHosts(String)
  /// An accepted task has no value for an output of the edited step.
  case noValue(TaskID, output: String)
}
