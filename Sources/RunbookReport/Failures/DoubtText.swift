import RunbookCore

/// Tasks whose outcome can't be known: what is known, what its check says, what to decide.
package struct DoubtText {
  let state: RunState
  let clock: ClockText
  let commands: Commands
  /// Lines of output in the journal of each task in doubt, where they were counted.
  var lineCounts: [TaskID: Int] = [:]

  package var lines: [Line] {
    state.openDoubts.flatMap { open in
      ([.changed, .backupLost, .edited].contains(open.doubt)
        ? changed(open.tasks) : block(open.tasks, open.doubt)) + decisions(open)
    }
  }

  /// Tasks whose results were changed by someone else, or whose backups are gone.
  private func changed(_ ids: [TaskID]) -> [Line] {
    var lines: [Line] = []
    for id in ids {
      let found = state.tasks[id].map(state.changedFiles) ?? []
      if found.isEmpty, state.tasks[id]?.doubt == .backupLost {
        lines.append(Line("! \(id.step)\(Words.place([id.host])): its backup is gone", .attention))
      }
      for text in found.prefix(Self.mostFiles) {
        var line = Line()
        line.append(ShownState.inDoubt.glyph)
        line.append(" " + id.step + (state.delegation([id], ReportWords(.en)) ?? Words.place([id.host])), .strong)
        line.append(": " + Printable.text(bytes: text))
        lines.append(line)
      }
      if found.count > Self.mostFiles {
        lines.append(Line("    and \(found.count - Self.mostFiles) more"))
      }
    }
    return lines
  }

  private static let mostFiles = 8

  private func block(_ ids: [TaskID], _ doubt: Doubt) -> [Line] {
    let id = ids[0]
    guard let task = state.tasks[id], let step = state.index.step(id.step) else { return [] }
    var head = Line()
    head.append(ShownState.inDoubt.glyph)
    var isRollback = false
    if case .inDoubt = task.undo { isRollback = true }
    head.append(
      " " + (isRollback ? "the rollback of " : "") + id.step + state.place(ids), .strong)
    if doubt == .valueLost, let mixed = MixedRollback(of: id, in: state) {
      head.append(": not started, because it would mix two versions")
      return [head, Detail.cause.line(mixed.text)] + lostValues(id)
    }
    if doubt == .valueLost {
      head.append(": not started, because it needs a value that is lost")
      return [head] + lostValues(id)
    }
    if doubt == .undrainsLostHost {
      let lost = Words.list(state.hostsDrainedTogether(by: id)?.lost ?? [])
      head.append(": not started, because it would put \(lost) back into service")
      return [head, Detail.cause.line("the action names a group, but the rollback can't be told to leave a host out")]
    }
    if doubt == .actionUnfinished {
      head.append(": not started, because it may destroy what was there before")
      let cause = "the action " + (task.hasFailed ? "did not succeed" : "may not have succeeded")
      return [head, Detail.cause.line(cause + ", and the step has no `unless` or `require`")]
        + Detail.code.lines(RollbackCode(of: id, in: state).lines)
    }
    head.append(": unknown whether it completed")
    return [head] + known(task, doubt) + Detail.check.lines(evidence(task, step, isRollback: isRollback))
      + Detail.answer.lines(state.unreadOutputs(of: task).map { "the output \($0) may be incomplete, and --accept uses it as it is" })
  }

  private func lostValues(_ id: TaskID) -> [Line] {
    let lost = TaskValues(of: id, in: state).lostOutputs
    let known = lost.prefix(Self.mostFiles).map { output in
      let name = "\(output.name) of \(output.writer)"
      return switch output.cause {
      case .unread: "the output \(name) could not be read after the action"
      case .neverSet: "the action failed, so the output \(name) has no value"
      case .changed: "the secret output \(name) has changed, and its old value was not stored"
      }
    }
    return known.map { Detail.cause.line($0) }
  }

  private func decisions(_ open: OpenDoubt) -> [Line] {
    Detail.decide.lines(open.choices.map { (commands.text(of: $0, state), open.meaning(of: $0, in: state, ReportWords(.en))) })
  }

  private func known(_ task: TaskState, _ doubt: Doubt) -> [Line] {
    let cause: Line = Detail.cause.line(FailureWords.of(doubt, host: state.site(of: task.id).name))
    guard let attempt = state.attemptInDoubt(of: task) else { return [cause] }
    let bytes: Int = attempt.output.kept + attempt.error.kept
    let count: Int = lineCounts[task.id] ?? 0
    let amount: String = count > 0 ? Words.count(count, "line") : Words.size(bytes)
    let command: String = commands.logs(state.runID, state.commandName(of: task.id))
    return [
      cause, Detail.started.line(clock.time(attempt.startedAt)),
      Detail.output.line(count + bytes == 0 ? "none" : "\(amount):  \(command)"),
    ]
  }

  /// What the checks have answered, which proves nothing: half of a backup passes `test -s`.
  private func evidence(_ task: TaskState, _ step: Step, isRollback: Bool) -> [String] {
    let checks = isRollback ? step.rollbackChecks : step.checks
    if checks.isEmpty { return isRollback ? [] : ["the step has no check"] }
    return (isRollback ? task.undoAnswers : task.lastAnswers)
      .filter { $0.stage == .check && $0.index < checks.count }.sorted { $0.index < $1.index }.map { answer in
        let verdict =
          switch answer.answer {
          case .holds: "passes, but can't show that it finished"
          case .doesNotHold: "fails"
          case .cannotTell: "inconclusive"
          }
        return KnownValues(of: [task.id], step, in: state).text(of: checks[answer.index]) + " (\(verdict))"
      }
  }
}
