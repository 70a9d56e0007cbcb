import RunbookCore

/// Everything that failed in a run: what was asked, what was found, what to do.
///
///     ✗ precheck/xfs on db-slave-01: the check does not hold
///         asked   findmnt -no FSTYPE /data   says "xfs"     runbooks/parts/precheck.runbook:14
///         found   ext4                                      (exit status 0, 0.1s)
///         do      mount the XFS volume
package struct FailureText {
  let state: RunState
  let commands: Commands
  /// The last lines that failed actions printed, where they are known.
  var tails: [TaskID: [String]] = [:]
  /// Like `tails`, for rollback actions.
  var undoTails: [TaskID: [String]] = [:]
  /// Tasks that wrote their file and then failed in `apply`.
  var written: Set<TaskID> = []
  /// More failures than these are only counted.
  private static let most = 12

  package var lines: [Line] {
    var lines: [Line] = []
    let groups = groups()
    for group in groups.prefix(Self.most) { lines += block(group) }
    if groups.count > Self.most {
      let count = Words.count(groups.count - Self.most, "other failure")
      lines.append(Line("and \(count): \(commands.history(state.runID))"))
    }
    lines += UnreachableText(state: state).lines(unreachable())
    for (path, failure) in stepFailures() {
      lines.append(headline(path, "", FailureWords.of(failure)))
      if let step = state.index.step(path) {
        lines.append(CheckText.line("at", step.origin.place))
      }
    }
    return lines
  }

  /// Tasks of one step that failed in the same way.
  private struct Group {
    var failure: Failure
    var answer: ProbeAnswer?
    var isRollback: Bool
    var tasks: [TaskState]
  }

  private struct GroupKey: Hashable {
    var step: StepPath
    var failure: Failure
    var isRollback: Bool
    var found: [UInt8]
    /// With the host's values filled in, so hosts that need different fixes are not grouped.
    var remedy: String
    var isWritten: Bool
    var tail: [String]
  }

  private func groups() -> [Group] {
    var order: [GroupKey] = []
    var found: [GroupKey: Group] = [:]
    // Steps in the order in which they failed; within a step, hosts in inventory order.
    var ends: [Instance: Int] = [:]
    for task in state.tasks.values where task.hasFailed {
      ends[task.id.instance] = min(ends[task.id.instance] ?? .max, task.endOrder ?? .max)
    }
    let failed = state.tasks.values.filter { $0.hasFailed || $0.isUndoneBadly }
    let ended = state.inInventoryOrder(failed, by: \.id.host).enumerated()
      .sorted { a, b in
        let (first, second) = (
          ends[a.element.id.instance] ?? .max, ends[b.element.id.instance] ?? .max
        )
        return first == second ? a.offset < b.offset : first < second
      }.map(\.element)
    // Failed tasks first, then failed rollbacks.
    for isRollback in [false, true] {
      for task in ended {
        guard let failure = failure(of: task, isRollback: isRollback) else { continue }
        // Unreachable hosts are reported together, by `unreachable()`.
        if !isRollback, case .unreachable = failure { continue }
        let answer = failure.answer(among: isRollback ? task.undoAnswers : task.lastAnswers)
        let likeness = GroupKey(
          step: task.id.step, failure: failure, isRollback: isRollback,
          found: (answer?.text ?? []) + (answer?.errorText ?? []),
          remedy: remedy(of: failure, task, isRollback: isRollback),
          isWritten: written.contains(task.id),
          tail: (isRollback ? undoTails : tails)[task.id] ?? [])
        if found[likeness] == nil { order.append(likeness) }
        found[
          likeness,
          default: Group(failure: failure, answer: answer, isRollback: isRollback, tasks: [])
        ].tasks.append(task)
      }
    }
    return order.compactMap { found[$0] }
  }

  /// The failure of the task or of its rollback. A failed task still counts after it was rolled back.
  private func failure(of task: TaskState, isRollback: Bool) -> Failure? {
    if isRollback {
      guard case .ended(.failed(let failure)) = task.undo else { return nil }
      return failure
    }
    guard case .ended(.failed(let failure)) = task.phase, !isTakenOver(task.id) else { return nil }
    return failure
  }

  /// Whether the task is in a `first of` in which a later alternative has started and not failed.
  private func isTakenOver(_ id: TaskID) -> Bool {
    var node = state.index.node(of: id.step)
    while let position = node, let parent = state.index[position].parent {
      if case .firstOf = state.index[parent].kind {
        let later = state.index[parent].children.filter { $0 > position }
        for alternative in later {
          let tasks = state.tasks.values.filter { task in
            state.index.node(of: task.id.step).map { state.index.contains(alternative, $0) }
              ?? false
          }
          if !tasks.isEmpty, !tasks.contains(where: \.hasFailed) { return true }
        }
      }
      node = parent
    }
    return false
  }

  /// Hosts whose tasks had to be left out, each with its steps.
  private func unreachable() -> [UnreachableText.Entry] {
    var entries: [Target: UnreachableText.Entry] = [:]
    let failed = Dictionary(grouping: state.tasks.values.filter(\.hasFailed), by: \.id.step)
    for step in state.index.steps {
      for task in failed[step.path] ?? [] {
        guard case .unreachable(let reason)? = failure(of: task, isRollback: false) else {
          continue
        }
        let host = task.id.target
        entries[
          host,
          default: UnreachableText.Entry(
            host: host, reason: reason,
            remedy: state.owner.remedy(for: host) ?? "fix the cause; resume retries it"
          )
        ].missed.append(step.path)
      }
    }
    return Array(entries.values)
  }

  private func block(_ group: Group) -> [Line] {
    guard let task = group.tasks.first, let step = state.index.step(task.id.step) else { return [] }
    let what = group.isRollback ? "the rollback of " + task.id.step : task.id.step
    var why = FailureWords.of(group.failure, [group.answer].compactMap { $0 })
    if !group.isRollback, written.contains(task.id) {
      why = why.replacing("the action", with: "the file is written, but its `apply`")
    }
    if !group.isRollback, case .reboot? = step.action, case .action(_, true) = group.failure {
      why = "the host did not go down in time; its boot id is unchanged"
    }
    var lines = [headline(what, state.place(group.tasks.map(\.id)), why)]
    switch group.failure {
    case .require, .unlessCannotTell, .check:
      if let check = group.failure.check(of: step, isRollback: group.isRollback) {
        lines += CheckText(state: state).lines(check, group.answer, of: task)
      }
    case .action: lines += action(task, step, isRollback: group.isRollback)
    case .output(let name, _):
      let origin = step.outputs.first { $0.name == name }?.origin ?? step.origin
      lines.append(CheckText.line("at", origin.place))
      let printed = [group.answer?.text, group.answer?.errorText].flatMap {
        ($0 ?? []).split(separator: 10).suffix(3)
      }
      for (position, bytes) in printed.enumerated() {
        let text = Printable.head(of: Printable.text(bytes: bytes), width: 300)
        lines.append(CheckText.line(position == 0 ? "said" : "", text))
      }
    case .notStarted(let reason): lines += SudoAdvice.lines(for: reason)
    case .download, .group, .unreachable, .cancelled: break
    }
    return lines
  }

  private func remedy(of failure: Failure, _ task: TaskState, isRollback: Bool) -> String {
    guard let step = state.index.step(task.id.step),
      let text = failure.check(of: step, isRollback: isRollback)?.remedy
    else { return "" }
    return state.text(text, for: task.id, environment: step.environment)
  }

  private func action(_ task: TaskState, _ step: Step, isRollback: Bool) -> [Line] {
    var text = step.action?.line ?? ""
    var origin = step.action?.code?.origin ?? step.origin
    if isRollback, case .code(let code, _) = step.rollback {
      (text, origin) = (code.firstLine, code.origin)
    }
    if !isRollback, written.contains(task.id), let code = step.apply {
      (text, origin) = (code.firstLine, code.origin)
    }
    var lines = [CheckText.line("ran", text, remark: origin.place)]
    let tail = (isRollback ? undoTails : tails)[task.id] ?? []
    for (position, said) in tail.enumerated() {
      lines.append(CheckText.line(position == 0 ? "said" : "", said))
    }
    lines.append(
      CheckText.line("all", commands.logs(state.runID, state.commandName(of: task.id))))
    return lines
  }

  private func headline(_ what: String, _ place: String, _ why: String) -> Line {
    var line = Line()
    line.append(ShownState.failed.glyph)
    line.append(" " + what + place, .strong)
    line.append(": " + why)
    return line
  }

  /// Includes blocks: a `first of` fails when it has no alternative left.
  private func stepFailures() -> [(StepPath, Failure)] {
    state.steps.compactMap { instance, known in
      guard let failure = known.failure, state.index.node(named: instance.path) != nil else {
        return nil
      }
      return (instance.path, failure)
    }.sorted { $0.0 < $1.0 }
  }
}
