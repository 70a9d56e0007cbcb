/// Whether a `rollback` block really undoes a task that relies on it.
extension RunState {
  /// Nil if it does, or if the task has a rollback of its own.
  package func reasonThatBlockLeaves(_ id: TaskID) -> String? {
    guard let block = index.part(of: id.step, { $0.undoneBy }), let step = index.step(id.step),
      let node = index.node(named: block)
    else { return nil }
    let batch = id.batch.prefix(index.batchDepth(of: node))
    var isArmed = false
    for member in index.steps where member.rollbackBlock == block {
      if binding.lost != nil, Narrowing(self).removes(member) {
        return "--limit leaves out \(member.path), which undoes it"
      }
      let all = armedTasks(of: member.path, in: batch)
      let own = all.filter { $0.host == id.host }
      if own.isEmpty, haveOneRole(step, member, for: id), hasJoinedLater(id, than: all, of: member)
      {
        return "\(member.path), which undoes it, has an earlier choice of hosts"
      }
      for other in own.isEmpty ? all : own {
        guard let task = tasks[other], task.rollbackSkippedBy == nil, task.outcome != .abandoned
        else {
          return "\(member.path), which undoes it, was skipped"
        }
        isArmed = true
        if task.changeLog.hasRecords, let name = outdatedName(in: other, member, for: id, step) {
          return "\(member.path), which undoes it, has an earlier value of `\(name)`"
        }
      }
    }
    return isArmed ? nil : "no step of \(block) applies"
  }

  func armedTasks(of member: StepPath, in batch: ArraySlice<Int>) -> [TaskID] {
    let depth = index.node(of: member).map(index.batchDepth)
    let places =
      depth == batch.count
      ? [Instance(member, batch: Array(batch))]
      : steps.keys.filter { $0.path == member && $0.batch.starts(with: batch) }
    return places.flatMap { place in
      (steps[place]?.hosts ?? []).map { TaskID(member, on: $0, batch: place.batch) }
    }
  }

  /// Whether the steps share their group, or one output now selects the task's host for both.
  private func haveOneRole(_ step: Step, _ member: Step, for id: TaskID) -> Bool {
    guard let own = step.group, let other = member.group, let host = id.host else { return false }
    return own == other
      || !Set(selectors(of: own)).isDisjoint(with: selectors(of: other))
        && [own, other].allSatisfy { names(in: $0, at: id.instance).contains(host) }
  }

  /// Whether the block's step would act on the task's host, had that been in their group when the block was passed.
  private func hasJoinedLater(_ id: TaskID, than armed: [TaskID], of member: Step) -> Bool {
    guard let group = member.group, plan.group(group)?.within != nil, member.isOnAnyHost != true,
      let place = armed.first?.instance, case .code(let code, _) = member.rollback, code.text != ":"
    else { return false }
    if let condition = member.condition,
      case .success(false) = decide(
        condition, environment: member.environment, at: place, on: id.host)
    {
      return false
    }
    // A `when` may have left out this host's batch. Then only a former member proves that the group has changed.
    let present = Set(names(in: group, at: nil).map(Target.host))
    if !armed.allSatisfy({ present.contains($0.target.subject) }) { return true }
    let outer = member.rollbackBlock.flatMap(index.node(named:)).map(index.batchDepth) ?? 0
    return !loops(around: place).enumerated().dropFirst(outer).contains { depth, node in
      let batches = iterations[Instance(node.name, batch: Array(place.batch.prefix(depth)))] ?? []
      return lineage(of: group).contains { $0.id == node.loop?.group }
        && batches.flatMap { $0.hosts ?? [] }.contains { $0 == id.host }
    }
  }

  /// A name that both read, or `as` for their user, and that had another value in the task than in every pass of the block's step.
  private func outdatedName(in other: TaskID, _ member: Step, for id: TaskID, _ step: Step)
    -> String?
  {
    let (passes, changes) = (
      ChangeRecord.all(of: other, in: self), ChangeRecord.all(of: id, in: self)
    )
    if user(of: other) == user(of: id), !passes.isEmpty {
      let users = changes.isEmpty ? [user(of: id)] : changes.map(\.user)
      if !Set(users).isSubset(of: passes.map(\.user)) { return "as" }
    }
    let undoing = StepReads(member, plan.environments[member.environment], isRollback: true)
    let acting = StepReads(step, plan.environments[step.environment])
    return Set(passes.flatMap(\.values.keys)).filter(undoing.mentions).filter(acting.mentions)
      .sorted().first { name in
        func values(_ records: [ChangeRecord], _ task: TaskID, _ step: Step) -> [Value?] {
          let present = evaluate(
            .name(name), environment: step.environment, at: task.instance, on: task.host)
          return records.isEmpty ? [present] : records.map { $0.values[name] ?? present }
        }
        let known = values(passes, other, member)
        // One that differs between hosts or items is not outdated for that.
        guard values([], other, member) == values([], id, step) else { return false }
        return values(changes, id, step).contains { $0?.type != .duration && !known.contains($0) }
      }
  }
}
