/// Which tasks on this machine have to do with a file that the run uploads.
struct FileReaders {
  private let state: RunState

  init(_ state: RunState) { self.state = state }

  /// The local guards before a change that may have looked at a file, which has changed since. They run again, whatever
  /// their code names, because a pattern or a script can find the file too. One with outputs does not, because later
  /// steps have used them.
  func outdatedChecks(before id: TaskID) -> [TaskState] {
    guard state.proposalEdits.contains(where: { $0.changedFile != nil }),
      state.index.step(id.step)?.changesHost == true
    else { return [] }
    let guards = Set(state.index.steps.filter(\.mayCheckFiles).map(\.path))
    if guards.isEmpty { return [] }
    return state.tasks { task in
      guards.contains(task.id.step) && task.hasSucceeded && task.outcome != .satisfied
        && !task.attempts.isEmpty
        && task.id.batch.starts(with: state.sharedBatch(of: id.instance, with: task.id.step))
        && state.index.follows(id.instance, task.id.instance) && !state.isUndone(task.id)
        && hasFileChanged(since: task.editsAtStart)
    }
  }

  /// What to override if a guard that had passed fails when it runs again after an edit. The run may itself have made it false.
  func recheck(of id: TaskID) -> MissedStep? {
    guard !state.proposalEdits.isEmpty, state.tasks[id]?.attemptsBeforeRerun ?? 0 > 0,
      let step = state.index.step(id.step), step.isReadOnlyGuard, step.outputs.isEmpty
    else { return nil }
    return MissedStep(
      path: id.step, safeguard: .skippedGuard, correction: state.proposalEdits.count,
      recheck: state.tasks[id]?.attempts.last)
  }

  /// An override covers the one failure that the operator was shown, until the next edit.
  func isRecheckWaived(_ id: TaskID) -> Bool {
    recheck(of: id).map(state.waivedSteps.contains) == true
      && !hasFileChanged(since: state.tasks[id]?.editsAtStart ?? 0)
  }

  /// The files that a named approver has seen, and that no action on this machine names.
  func approvedFilesOfNoLocalAction(among paths: some Sequence<String>) -> [String] {
    guard
      state.tasks.values.contains(where: {
        $0.confirmedBy != nil && state.index.step($0.id.step)?.answerers != nil
      })
    else { return [] }
    let actions = Set(state.attempts.values.map(\.task)).filter(state.actsOnThisMachine)
    return paths.filter { path in !actions.contains { names(path, in: $0) } }.sorted()
  }

  private func hasFileChanged(since edits: Int) -> Bool {
    state.proposalEdits.dropFirst(edits).contains { $0.changedFile != nil }
  }

  /// Whether the task's code has the file's name, once its values are filled in.
  func names(_ path: String, in id: TaskID) -> Bool {
    guard let step = state.index.step(id.step),
      let name = UploadedDirectory.path(named: path).split(separator: "/").last
    else {
      return false
    }
    var texts = step.codes.map(\.text)
    if step.codes.contains(where: \.isShell) {
      texts.append(state.plan.environments[step.environment].shell)
    }
    if step.changesHost, let action = step.action, action.transfer == nil {
      texts.append(action.source)
    }
    let values = state.environmentValues(for: id, environment: step.environment, attempt: 1)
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
  var mayCheckFiles: Bool {
    isReadOnlyGuard && runsOnEngine && outputs.isEmpty && !codes.isEmpty
  }
}

extension ProposalEdit {
  /// No check has passed the content of a file that was missing.
  fileprivate var changedFile: String? {
    if case .file(let path, wasMissing: false) = self { path } else { nil }
  }
}
