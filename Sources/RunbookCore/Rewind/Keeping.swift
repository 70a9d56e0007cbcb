/// A rewind that undoes nothing: decides which reads, guards, questions and conditions a run does again when it keeps
/// its changes.
///
/// After the last change, all of them are done again, as in any rewind. Before a change that would be wrong, because the
/// change may have replaced what they looked at. Here `old` would be read as the new release, `fresh` would fail, and
/// `clean` would remove the release that is live:
///
///     step fresh { require not `test -e "releases/$version"` }
///     step look { output old from `readlink current` }
///     step switch { run `link "$version"` rollback `link "$old"` }
///     step clean { run `rm -r "$old"` no rollback "it is old" }
///
/// So before a change they are done again only for a reason: `--rerun` names them, they use a value that is read again,
/// the correction has changed them, or they guard against a change that is repeated in place. A read that the correction
/// has changed has to be named like a change.
///
/// The same rule serves `--rerun` without a correction, and a question that gets another answer.
package struct Keeping: Sendable {
  /// The finished tasks that run again, in the order of the plan.
  package private(set) var repeated: [TaskID] = []
  /// The alternatives with a guard that the run might now take, if another had not made changes.
  package private(set) var bypassed: [Instance] = []
  /// The phases that have made changes and have work left, although their edited `when` does not hold.
  package private(set) var unwanted: [Instance] = []
  /// The `for` loops that have made changes, and whose list is read again.
  package private(set) var outdatedLoops: [Instance] = []

  private let state: RunState
  private var index: PlanIndex { state.index }
  private let changes: StandingChanges
  private let tasks: [Instance: [TaskState]]
  private let reached: Set<Instance>
  private var edited: Set<Instance> = []
  private var rerun: Set<TaskID> = []
  private var accepted: [TaskName] = []
  private var removedHosts: Set<String> = []
  /// The changes that were made with an answer that is now replaced.
  private var outdated: [TaskID] = []

  /// Where outputs get new values, by their steps.
  private var renewed: [StepPath: [Instance]] = [:]
  /// The places that are forgotten with all that is in them.
  private var cleared: Set<Instance> = []
  private var forgotten: Set<Instance> = []
  /// The phases with changes whose `when` is decided again. The run stops there if it has become false.
  private var doubted: [Instance] = []
  private var reopened: [TaskID] = []
  private var dropped: [TaskID] = []
  private var overtaken: [TaskID] = []

  package var event: Event { .wentBack(repeating: repeated.map(\.step).withoutRepeats) }

  package var adjustments: [Adjustment] {
    let places: [Instance] = forgotten.inFixedOrder
    let all: [Adjustment] = [
      .tasks(.reopen, reopened), .tasks(.repeatLater, overtaken), .places(.forget, places),
      .places(.forgetRollback, places.filter { state.rollbacks[$0] != nil }),
      .tasks(.drop, dropped), .tasks(.keep, outdated), .places(.keep, doubted),
    ]
    return all.filter { !$0.isEmpty }
  }

  /// - Parameters:
  ///   - places: the places that differ; none without a correction.
  ///   - edited: those of them that differ by themselves, and not only by what comes before them.
  ///   - rerun: finished tasks that the operator wants to run again.
  ///   - accepted: what the operator wants to stay as it is.
  ///   - removedHosts: the hosts that the correction takes out of the run. What they have reported can't be read again.
  package init(
    from places: Set<Instance> = [], edited: Set<Instance> = [], rerun: [TaskID],
    accepted: [TaskName] = [], removedHosts: Set<String> = [], in state: RunState
  ) {
    self.init(state)
    (self.edited, self.rerun, self.accepted) = (edited, Set(rerun), accepted)
    self.removedHosts = removedHosts
    decide(from: Stretch(from: places, in: state.index))
  }

  init(afterNewAnswerTo question: TaskID, in state: RunState) {
    self.init(state)
    renewed[question.step] = [question.instance]
    outdated = state.tasks.keys.filter {
      changes.contains($0) && index.follows($0.instance, question.instance)
    }
    decide(from: Stretch(from: [], in: state.index))
  }

  private init(_ state: RunState) {
    self.state = state
    changes = StandingChanges(in: state)
    tasks = Dictionary(grouping: state.tasks.values, by: \.id.instance)
    reached = Stretch.reached(in: state).union(tasks.keys).union(state.rollbacks.keys)
  }

  private mutating func decide(from stretch: Stretch) {
    let places: [String: [Instance]] = Dictionary(grouping: reached.inFixedOrder, by: \.path)
    let again: Set<TaskID> = rerun.filter(changes.contains)
    // Writers come before their readers, so one walk is enough.
    for node in index.nodes {
      let (deciders, writers) = (state.writers(deciding: node), state.writers(readBy: node))
      // What stands before a repeated change in a loop is not about that change, even in a later iteration.
      let earlier: Set<TaskID> = again.filter { index.node(of: $0.step) ?? .max < node.id }
      let afterRerun: Stretch = Stretch(from: earlier.map(\.instance), in: index)
      for place in places[node.name] ?? [] {
        let isDue: Bool = afterRerun.contains(place)
        visit(place, of: node, isRedecided: uses(deciders, at: place))
        visitTasks(at: place, usesNewValue: uses(writers, at: place), followsRerun: isDue)
      }
    }
    forgetTheRest(from: stretch)
  }

  private func uses(_ writers: Set<StepPath>, at place: Instance) -> Bool {
    writers.contains { renewed[$0]?.contains { index.follows(place, $0) } == true }
  }

  // MARK: - Before a change

  private mutating func visit(_ place: Instance, of node: PlanIndex.Node, isRedecided: Bool) {
    let isStep: Bool = index.step(place.path) != nil
    let isEdited: Bool = edited.contains(place) && (!isStep || state.isSkipped(place))
    guard isRedecided || isEdited, !settlesAlternative(around: place), !state.isTakenBack(place)
    else { return }
    let isKept: Bool = isAccepted(TaskID(place.path, batch: place.batch))
    if !changes.areInside(place) {
      if isKept { return }
      if state.enteredScopes.contains(place) {
        // The reads in a phase stay, unless they have a reason of their own.
        forgotten.insert(place)
      } else if isRedecided {
        clear(place)
      } else {
        // The adoption decides about an edited skip, since it knows what the edit has left as it was.
        renew(place)
      }
      return
    }
    if let loop = node.loop {
      if loop.items != nil, state.iterations[place] != nil { outdatedLoops.append(place) }
    } else if isStep {
      if !isKept, tasks[place]?.contains(where: { $0.hasSucceeded && $0.isTouched }) != true {
        forgotten.insert(place)
      }
    } else if hasWorkLeft(place, of: node) {
      if isEdited {
        unwanted.append(place)
      } else if !isKept {
        forgotten.insert(place)
        doubted.append(place)
      }
    }
  }

  private func hasWorkLeft(_ phase: Instance, of node: PlanIndex.Node) -> Bool {
    state.phasesUnderway(around: phase).contains(node.id)
      || node.when != nil
        && state.tasks(in: node.id, phase).contains { state.tasks[$0].map(isToDo) == true }
  }

  private func isToDo(_ task: TaskState) -> Bool { task.outcome == nil && !isGone(task.id) }

  private mutating func visitTasks(at place: Instance, usesNewValue: Bool, followsRerun: Bool) {
    guard let step = index.step(place.path) else { return }
    let isGuard: Bool = step.isReadOnlyGuard && step.outputs.isEmpty
    let isDue: Bool = usesNewValue || isGuard && (edited.contains(place) || followsRerun)
    for task in tasks[place] ?? [] where !isGone(task.id) {
      let isNamed: Bool = rerun.contains(task.id)
      guard !changes.contains(task.id) else {
        if isNamed { renew(place) }
        continue
      }
      guard isNamed || isDue && !isAccepted(task.id), !settlesAlternative(around: place),
        !state.isTakenBack(place)
      else { continue }
      if step.askedValue == nil {
        renew(place)
      } else if isNamed {
        // What follows from another answer is decided when that is given. A loop must be refused in advance.
        outdatedLoops += Keeping(afterNewAnswerTo: task.id, in: state).outdatedLoops
      }
      if task.hasSucceeded {
        reopened.append(task.id)
      } else if task.outcome == nil, task.phase != .toCome {
        overtaken.append(task.id)
      }
    }
  }

  /// A `first of` after the last change is tried again from its start, and so is one that holds only guards and
  /// questions. In any other, the choice stands.
  private mutating func settlesAlternative(around place: Instance) -> Bool {
    let ancestry: [Instance] = index.ancestry(of: place)
    for (block, alternative) in zip(ancestry, ancestry.dropFirst())
    where index.node(named: alternative.path).map(index.isAlternative) == true {
      if !changes.bind(block) || holdsOnlyGuards(block), !state.isTakenBack(block),
        !isAccepted(TaskID(place.path, batch: place.batch))
      {
        clear(block)
        return true
      }
      guard alternative == place else { continue }
      if state.isSkipped(place), index.guards(in: place).contains(where: { $0.answerers == nil }) {
        bypassed.append(place)
      }
      return true
    }
    return false
  }

  private func holdsOnlyGuards(_ block: Instance) -> Bool {
    (index.node(named: block.path).map(index.paths) ?? []).compactMap(index.step)
      .allSatisfy { $0.isReadOnlyGuard && $0.outputs.isEmpty }
  }

  private mutating func clear(_ place: Instance) {
    if cleared.insert(place).inserted { renew(place) }
  }

  private mutating func renew(_ place: Instance) {
    let inner: [String] = index.node(named: place.path).map(index.paths) ?? []
    for path in [place.path] + inner where index.step(path)?.outputs.isEmpty == false {
      if renewed[path]?.last != place { renewed[path, default: []].append(place) }
    }
  }

  /// A named approval is never kept.
  private func isAccepted(_ id: TaskID) -> Bool {
    !accepted.isEmpty && index.step(id.step)?.answerers == nil
      && accepted.contains { $0.fits(id) }
  }

  private func isGone(_ id: TaskID) -> Bool {
    id.host.map(removedHosts.contains) == true || Participation(of: id, in: state).isGone
  }

  // MARK: - After the last change

  private mutating func forgetTheRest(from stretch: Stretch) {
    let free: Set<Instance> = reached.filter {
      !changes.bind($0) && !isInRollback($0) && !isAccepted(TaskID($0.path, batch: $0.batch))
    }
    // A failed or waiting step is taken up by any resume, so only a decision, or a result that has come or is on its way,
    // is a reason to go back.
    let starts: [Instance] = free.filter { place in
      let isSettled: Bool =
        state.steps[place] == nil || state.isSkipped(place)
        || tasks[place]?.contains { $0.hasSucceeded || state.isWorking($0) } == true
      return isSettled && stretch.contains(place)
    }.flatMap { index.ancestry(of: $0).filter { state.rollbacks[$0] != nil } + [$0] }
    let rest: Stretch = Stretch(from: starts + cleared + forgotten, in: index)
    for place in reached
    where free.contains(place) && rest.contains(place)
      || !cleared.isEmpty && index.ancestry(of: place).contains(where: cleared.contains)
    {
      if !isAccepted(TaskID(place.path, batch: place.batch)) { forgotten.insert(place) }
    }
    forgotten.subtract(state.questions.map(\.instance).filter(isAskedRegardless))
    for task in state.tasks.values
    where forgotten.contains(task.id.instance) && !changes.areInside(task.id.instance) {
      if isAccepted(task.id) || isGone(task.id) && !task.outputsSet.isEmpty { continue }
      if state.isWorking(task) { overtaken.append(task.id) } else { dropped.append(task.id) }
    }
    let gone: Set<TaskID> = Set(dropped)
    reopened.removeAll(where: gone.contains)
    overtaken = overtaken.withoutRepeats.filter { !gone.contains($0) }
    let again: Set<TaskID> = gone.union(reopened)
    repeated = state.tasks { again.contains($0.id) && $0.hasSucceeded }.map(\.id)
  }

  /// Whether an open question would come up again as it is. It then stays open, so that the same command can answer it.
  private func isAskedRegardless(_ place: Instance) -> Bool {
    guard let node = index.node(of: place.path).map({ index[$0] }) else { return false }
    return forgotten.isDisjoint(with: index.ancestry(of: place).dropLast())
      && state.writers(deciding: node).isEmpty && state.writers(readBy: node).isEmpty
  }

  /// A rollback that is not over, or that has undone a change, keeps the failure that has caused it.
  private func isInRollback(_ place: Instance) -> Bool {
    !state.rollbacks.isEmpty
      && index.ancestry(of: place).contains { scope in
        state.rollbacks[scope].map { $0 != .succeeded || changes.bind(scope) } == true
      }
  }
}

extension RunState {
  /// Whether an answer from the task's host is still to come.
  fileprivate func isWorking(_ task: TaskState) -> Bool {
    if case .polling = task.phase { return true }
    return task.attempts.last.map(inFlight.contains) == true
  }
}
