import RunbookCore

/// Everything that failed in a run: what was asked, what was found, what to do.
///
///     ✗ precheck/xfs on db-slave-01: the check does not hold
///         Check    findmnt -no FSTYPE /data says "xfs"   parts/precheck.runbook:14
///         Found    ext4                                   (exit status 0, 0.1s)
///         To do    mount the XFS volume
package struct FailureText {
  let state: RunState
  let commands: Commands
  private let failures: [TaskFailure]
  /// The commands that look into a failure are left to `show`.
  private let isBrief: Bool
  /// More failures than these are only counted.
  private static let most = 12

  /// - Parameter onlyRollbacks: leaves out the failures that have led to the rollback, if that has failed itself.
  init(
    _ situation: RunSituation, _ state: RunState, commands: Commands, isBrief: Bool = false,
    onlyRollbacks: Bool = false
  ) {
    self.state = state
    self.commands = commands
    self.isBrief = isBrief
    let all: [TaskFailure] = situation.failures.filter {
      state.index.step($0.step.path) != nil && ($0.isRollback || !Self.isTakenOver($0.task.id, state))
    }
    failures = onlyRollbacks ? all.filter(\.isRollback).unlessEmpty ?? all : all
  }

  /// Whether some code has run and failed, so that a person can look into it.
  var hasTrace: Bool { failures.contains(where: Self.hasTrace) }

  private static func hasTrace(_ failure: TaskFailure) -> Bool {
    switch failure.cause {
    case .require, .unlessCannotTell, .check: failure.answer != nil
    case .action, .unfinished, .output: true
    case .notStarted, .download, .group, .unreachable, .cancelled, .unanswered: false
    }
  }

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
        lines.append(Detail.source.line(step.origin.place))
      }
    }
    return lines
  }

  private struct GroupKey: Hashable {
    var step: StepPath
    var failure: Failure
    var isRollback: Bool
    var found: [UInt8]
    /// With the host's values filled in, so hosts that need different fixes are not grouped.
    var remedy: String?
    var isWritten: Bool
    var tail: [String]
  }

  /// Tasks of one step that failed in the same way. Failed tasks come first, then failed rollbacks.
  private func groups() -> [[TaskFailure]] {
    // Steps in the order in which they failed; within a step, hosts in inventory order.
    var ends: [Instance: Int] = [:]
    for task in failures.map(\.task) where task.hasFailed {
      ends[task.id.instance] = min(ends[task.id.instance] ?? .max, task.endOrder ?? .max)
    }
    // Unreachable hosts are reported together, by `unreachable()`.
    let shown = failures.filter { if case .unreachable = $0.cause { $0.isRollback } else { true } }
    let sorted = state.inInventoryOrder(shown, by: \.task.id.host).enumerated()
      .map { (rank: ($1.isRollback ? 1 : 0, ends[$1.task.id.instance] ?? .max, $0), failure: $1) }
      .sorted { $0.rank < $1.rank }.map(\.failure)
    return ReportPage.grouped(sorted) {
      GroupKey(
        step: $0.step.path, failure: $0.cause, isRollback: $0.isRollback,
        found: ($0.answer?.text ?? []) + ($0.answer?.errorText ?? []), remedy: $0.remedy,
        isWritten: $0.isWritten, tail: $0.tail)
    }
  }

  /// Whether the task is in a `first of` in which a later alternative has started and not failed.
  private static func isTakenOver(_ id: TaskID, _ state: RunState) -> Bool {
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
    for failure in failures where !failure.isRollback {
      guard case .unreachable(let reason) = failure.cause else { continue }
      let host = state.site(of: failure.task.id)
      entries[
        host,
        default: UnreachableText.Entry(
          host: host, reason: reason,
          remedy: state.owner.remedy(for: host)
            ?? (failures.isVerdict || state.isDeadEnd ? nil : "fix the cause; resume retries it")
        )
      ].missed.append(failure.step.path)
    }
    return Array(entries.values)
  }

  private func block(_ group: [TaskFailure]) -> [Line] {
    let (failure, step) = (group[0], group[0].step)
    let what = failure.isRollback ? "the rollback of " + step.path : step.path
    var lines = [headline(what, state.place(group.map(\.task.id)), failure.reason)]
    switch failure.cause {
    case .require, .unlessCannotTell, .check:
      if let check = failure.check {
        lines += CheckText(state: state, commands: commands, offersLog: !isBrief)
          .lines(check, failure.answer, of: failure.task, values: values(of: group, in: step))
      } else if let remedy = failure.remedy {
        lines += CheckText.lines(remedy: remedy)
      }
    case .action, .unfinished: lines += action(group)
    case .output(let name, _):
      let origin = step.outputs.first { $0.name == name }?.origin ?? step.origin
      lines.append(Detail.source.line(origin.place))
      let calls = [failure.answer?.text, failure.answer?.errorText].map { bytes in
        NamedCall((bytes ?? []).split(separator: 10).suffix(5).map { Printable.text(bytes: $0) })
      }
      for call in calls {
        if let asked = call.asked { lines += [Detail.ran.line(asked)] + call.answerLines }
      }
      lines += Detail.output.lines(calls.flatMap { $0.others.suffix(3) }.map { Printable.head(of: $0, width: 300) })
    case .notStarted(let reason): lines += SudoAdvice.lines(for: reason)
    case .download, .group, .unreachable, .cancelled, .unanswered: break
    }
    if !isBrief, Self.hasTrace(failure),
      let command = commands.shell(state.runID, state.commandName(of: failure.task.id))
    {
      lines.append(Detail.shell.line(command))
    }
    return lines
  }

  /// The values that the failed code has got. A rollback gets those of the change that it undoes.
  private func values(of group: [TaskFailure], in step: Step) -> KnownValues {
    let ids: [TaskID] = group.map(\.task.id)
    if group[0].isRollback {
      return KnownValues(of: ids, step, in: state) { [state] in
        state.asSeen(by: $0, in: UndoPlan(of: $0, in: state).passes.first)
      }
    }
    return KnownValues(of: ids, step, in: state)
  }

  private func action(_ group: [TaskFailure]) -> [Line] {
    let (failure, task): (TaskFailure, TaskState) = (group[0], group[0].task)
    let undone = failure.isRollback ? UndoPlan(of: task.id, in: state).passes.first?.step : nil
    let step = undone ?? failure.step
    let known: KnownValues = values(of: group, in: step)
    var text = step.action?.line ?? ""
    if case .run(let code)? = step.action { text = known.filled(text, of: code) } else { text = known.filled(text: text) }
    var origin = step.action?.code?.origin ?? step.origin
    if failure.isRollback, case .code(let code, _) = step.rollback {
      (text, origin) = (known.filled(code.firstLine, of: code), code.origin)
    }
    if failure.isWritten, let code = step.apply {
      (text, origin) = (known.filled(code.firstLine, of: code), code.origin)
    }
    let call = NamedCall(failure.tail)
    let typed = state.binding.command.map { _ in [Detail.ran.line(state.plan.title ?? "")] }
    let ran: [Line] = typed ?? Detail.ran.lines(call.asked ?? text, remark: origin.place)
    return ran + call.answerLines + Detail.output.lines(call.others)
      + (isBrief ? [] : [Detail.log.line(commands.logs(state.runID, state.commandName(of: task.id)))])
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
