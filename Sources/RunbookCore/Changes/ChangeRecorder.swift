/// Makes the `ChangeRecord`s of one step's tasks. It refers to the state, so don't keep it while events are applied.
struct ChangeRecorder {
  private let step: Step
  private let state: RunState
  private let names: [String]

  init(_ step: Step, in state: RunState) {
    self.step = step
    self.state = state
    let table = state.plan.environments[step.environment]
    let reads = StepReads(step, table)
    let secrets = Set(state.index.secretFlow.readings(of: step.path).map(\.name))
    let own = Set(step.outputs.map(\.name))
    // A script may read any variable of its environment. Lists of hosts are long, so they count only if it names them.
    names = table.meanings.flatMap { name, meaning -> [String] in
      switch meaning {
      case .literal, .input, .item, .joined: [name]
      case .group: [name, name + "_addresses"].filter(reads.mentions)
      case .output where own.contains(name): []
      case .output: [name] + [name + "_by_host"].filter(reads.mentions)
      case .secret: []
      }
    }.filter { !secrets.contains($0) }
  }

  /// What the task's last attempt got, without the outputs that it set.
  func arguments(of id: TaskID) -> ChangeRecord {
    if let pinned = state.tasks[id]?.changeLog.pinned { return pinned }
    let seen = state.asSeen(by: id) ?? state
    var record = ChangeRecord(
      user: seen.user(of: id), action: step.action, rollback: step.rollback, apply: step.apply,
      phaseApplies: phaseApplies)
    let columns = seen.hostVariables(of: id.host)
    record.values = columns.mapValues(Value.string)
    for name in names {
      record.values[name] = seen.evaluate(
        .name(name), environment: step.environment, at: id.instance, on: id.host, columns, for: id)
    }
    return record
  }

  private var phaseApplies: [StepPath: Code]? {
    state.index.applies[step.path]?.reduce(into: [:]) {
      $0[$1] = state.index.step($1)?.action?.code
    }
  }

  /// A record for each attempt that may have acted, oldest first.
  func records(of task: TaskState) -> [ChangeRecord] {
    var records = task.changeLog.earlier
    guard step.changesHost || task.isTouched else {
      var record = arguments(of: task.id)
      record.attempts = ["0.\(records.map(\.attempts.count).reduce(0, +))"]
      return records + [record]
    }
    guard let last = state.lastForwardAttempt(of: task) else { return records }
    if last.mayHaveActed {
      var record = arguments(of: task.id)
      record.attempts = [last.id]
      for output in step.outputs where record.values[output.name] == nil {
        add(output, of: task, to: &record)
      }
      return records + [record]
    }
    // An attempt that `unless` has stopped may still read the outputs of the action before it, if it has its values.
    guard var newest = records.popLast() else { return [] }
    guard arguments(of: task.id).values.allSatisfy({ newest.values[$0] ?? $1 == $1 }) else {
      return records + [newest]
    }
    for output in step.outputs
    where task.outputsSet.contains(output.name) && !newest.hasRead(output.name) {
      add(output, of: task, to: &newest)
    }
    return records + [newest]
  }

  private func add(_ output: OutputDeclaration, of task: TaskState, to record: inout ChangeRecord) {
    let name = output.name
    record.values[name] = nil
    record.unset.remove(name)
    record.unknown.remove(name)
    switch ValueStatus(ofOutput: name, of: task.id, in: state) {
    case .current:
      record.values[name] = state.outputs[state.slot(of: name, by: task.id)]
      if record.values[name] == nil { record.unknown.insert(name) }
    case .stale, .lost: record.unknown.insert(name)
    case .absent:
      // Another alternative may declare the default.
      record.values[name] =
        output.defaultValue
        ?? state.outputReference(name, environment: step.environment)?.defaultValue
      record.unset.insert(name)
    }
  }
}

extension ChangeRecord {
  /// The task's records; none while the run's state is all the record that it needs.
  package static func all(of id: TaskID, in state: RunState) -> [ChangeRecord] {
    guard let task = state.tasks[id], task.changeLog.hasRecords,
      let step = state.index.step(id.step)
    else { return [] }
    return ChangeRecorder(step, in: state).records(of: task)
  }

  /// The tasks with a change that no rollback undoes any more, since an adoption has replaced their action.
  package static func orphaned(in state: RunState) -> [TaskID] {
    state.tasks { isOrphaned($0, in: state) }.map(\.id)
  }

  package static func isOrphaned(_ task: TaskState, in state: RunState) -> Bool {
    guard task.changeLog.hasRecords, task.isTouched, let step = state.index.step(task.id.step),
      step.rollback == .byAction || step.rollback == .notNeeded && !task.isUndoneWell
    else { return false }
    return all(of: task.id, in: state).contains { $0.isOrphan(of: step) }
  }

  package static let reasonForOrphans: String =
    "the adopted runbook no longer has the action that ran"
}

extension ChangeRecorder {
  /// The records to pin before the values of `state` change: those of the tasks that a rollback would still undo.
  static func unpinned(in state: RunState, where isMeant: (TaskID) -> Bool) -> [(
    TaskID, ChangeRecord
  )] {
    let open = state.tasks { task in
      (task.isTouched || state.mayBeActing(task) || task.hasSucceeded)
        // Earlier changes, or the `apply` of its phase, may be still to come. A temporary change may be made again.
        && (!task.isUndoneWell || !task.changeLog.earlier.isEmpty
          || state.index.part(of: task.id.step) { $0.isUndoneAtEnd } == true
          || !state.applies(after: task.id).isEmpty)
        && task.changeLog.pinned == nil && isMeant(task.id)
    }
    return Dictionary(grouping: open, by: \.id.step).flatMap {
      path, tasks -> [(TaskID, ChangeRecord)] in
      guard let step = state.index.step(path) else { return [] }
      let recorder = ChangeRecorder(step, in: state)
      return tasks.map { ($0.id, recorder.arguments(of: $0.id)) }
    }
  }

  /// The records that an adoption would falsify, by the new names of their tasks.
  static func outdated(in before: RunState, by after: RunState, _ new: StepRenaming) -> [(
    TaskID, ChangeRecord
  )] {
    var recorders: [StepPath: ChangeRecorder] = [:]
    let acting = Set(before.index.steps.filter(\.changesHost).map { new($0.path) })
    for step in after.index.steps where step.keepsRecords || acting.contains(step.path) {
      recorders[step.path] = ChangeRecorder(step, in: after)
    }
    let changed = unpinned(in: before) { recorders[new($0).step] != nil }.map { (new($0), $1) }
      .filter {
        id, record in
        after.tasks.contains(id) && recorders[id.step]?.arguments(of: id).isAlike(record) == false
      }
    // An output that changes between one value and one for each host is no longer where the run has stored it.
    let moved = before.index.steps.flatMap { step -> [(TaskID, ChangeRecord)] in
      let edited = after.index.step(new(step.path))?.outputs ?? []
      let names = step.outputs.filter { old in
        edited.contains { $0.name == old.name && $0.isByHost != old.isByHost }
      }.map(\.name)
      guard !names.isEmpty else { return [] }
      let ids = before.tasks.keys.filter { $0.step == step.path && after.tasks.contains(new($0)) }
      return keeping(names, of: ids, in: before).map { (new($0), $1) }
    }
    return changed + moved
  }

  /// The records of tasks of one step, with own outputs that the state is about to lose.
  static func keeping(_ names: [String], of ids: [TaskID], in state: RunState) -> [(
    TaskID, ChangeRecord
  )] {
    guard let step = ids.first.flatMap({ state.index.step($0.step) }), step.canBeUndone else {
      return []
    }
    let recorder = ChangeRecorder(step, in: state)
    return ids.compactMap { state.tasks[$0] }.filter(\.isTouched).map { task in
      var record = recorder.arguments(of: task.id)
      for name in names where task.outputsSet.contains(name) && record.values[name] == nil {
        record.values[name] = state.outputs[state.slot(of: name, by: task.id)]
      }
      return (task.id, record)
    }
  }
}
