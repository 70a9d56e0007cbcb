/// Which tasks on this machine have to do with a file that the run uploads.
extension RunState {
  /// The guards before a change that have looked at a file, which has changed since. They run again. One with outputs
  /// does not, because later steps have used them.
  func outdatedFileChecks(before id: TaskID) -> [TaskState] {
    guard proposalEdits.contains(where: { $0.changedFile != nil }),
      index.step(id.step)?.changesHost == true
    else { return [] }
    let guards = Set(index.steps.filter(\.mayCheckFiles).map(\.path))
    if guards.isEmpty { return [] }
    return tasks { task in
      guards.contains(task.id.step) && task.hasSucceeded && task.outcome != .satisfied
        && !task.attempts.isEmpty
        && task.id.batch.starts(with: sharedBatch(of: id.instance, with: task.id.step))
        && index.follows(id.instance, task.id.instance) && !isUndone(task.id)
        && namesChangedFile(task.id, since: task.editsAtStart)
    }
  }

  /// What to override if the task runs again for that reason and fails. The run may itself have made one of its checks false.
  func fileRecheck(of id: TaskID) -> MissedStep? {
    guard !proposalEdits.isEmpty, tasks[id]?.attemptsBeforeRerun ?? 0 > 0,
      index.step(id.step)?.mayCheckFiles == true,
      namesChangedFile(id, since: 0)
    else { return nil }
    return MissedStep(
      path: id.step, safeguard: .skippedGuard, correction: proposalEdits.count,
      recheck: tasks[id]?.attempts.last)
  }

  /// An override covers the one failure that the operator was shown, until the next edit.
  func isRecheckWaived(_ id: TaskID) -> Bool {
    fileRecheck(of: id).map(waivedSteps.contains) == true
      && !namesChangedFile(id, since: tasks[id]?.editsAtStart ?? 0)
  }

  /// The files that a named approver has seen, and that no action on this machine names.
  func approvedFilesOfNoLocalAction(among paths: some Sequence<String>) -> Set<String> {
    guard
      tasks.values.contains(where: {
        $0.confirmedBy != nil && index.step($0.id.step)?.answerers != nil
      })
    else { return [] }
    let actions = Set(attempts.values.map(\.task)).filter(actsOnThisMachine)
    return Set(paths.filter { path in !actions.contains { names(path, in: $0) } })
  }

  private func namesChangedFile(_ id: TaskID, since edits: Int) -> Bool {
    proposalEdits.dropFirst(edits).compactMap(\.changedFile).contains { names($0, in: id) }
  }

  /// Whether the task's code has the file's name, once its values are filled in.
  private func names(_ path: String, in id: TaskID) -> Bool {
    guard let step = index.step(id.step), let name = path.split(separator: "/").last else {
      return false
    }
    var texts = step.codes.map(\.text)
    if step.codes.contains(where: \.isShell) {
      texts.append(plan.environments[step.environment].shell)
    }
    if step.changesHost, let action = step.action, action.transfer == nil {
      texts.append(action.source)
    }
    let values = environmentValues(for: id, environment: step.environment, attempt: 1)
    let text = texts.joined(separator: "\n")
    // `${conf:?}`, `$conf`, or another language's `environ["conf"]`.
    let filled = text.replacing(/\$\{(\w+)[^}$]*\}|\$(\w+)|[\[({]["'](\w+)["']/) {
      match -> String in
      let variable: Substring = match.1 ?? match.2 ?? match.3 ?? ""
      return values[String(variable)] ?? ""
    }
    return text.contains(name) || filled.filter { $0 != "\"" }.contains(name)
  }
}

extension Step {
  fileprivate var mayCheckFiles: Bool {
    isGuard && group == nil && outputs.isEmpty && !codes.isEmpty
  }
}

extension ProposalEdit {
  /// No check has passed the content of a file that was missing.
  fileprivate var changedFile: String? {
    if case .file(let path, wasMissing: false) = self { path } else { nil }
  }
}
