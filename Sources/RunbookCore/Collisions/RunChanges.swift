/// What a run has changed, or may be changing, and has not undone.
package struct RunChanges {
  /// When the first of these actions started.
  package private(set) var first: Timestamp?
  package private(set) var hosts: Set<String> = []
  package private(set) var hasLocalChanges: Bool = false
  /// Where it has run commands, whose effects nobody can list.
  private var commanded: Set<Target> = []
  package private(set) var files: [Whereabouts: Set<String>] = [:]
  /// Whether the destination of a directory upload is among the paths.
  package let hasDirectories: Bool

  package init(
    of state: RunState, since: Timestamp = Timestamp(milliseconds: 0), withDirectories: Bool = false
  ) {
    hasDirectories = withDirectories
    for task in state.tasks.values
    where state.mayHaveChangedHost(task) && !task.isUndoneWell && !state.isUnchanged(task) {
      guard let start = state.lastForwardAttempt(of: task)?.startedAt, start >= since else {
        continue
      }
      first = min(first ?? start, start)
      if let host = task.id.host { hosts.insert(host) } else { hasLocalChanges = true }
      guard let step = state.index.step(task.id.step), step.isApply != true else { continue }
      guard step.changesFiles else {
        commanded.insert(task.id.target.subject)
        continue
      }
      addFiles(of: task.id, step, in: state, isAhead: false)
    }
  }

  /// Whether these changes, which `state` has made, include commands of `old`'s runbook on `old`'s hosts.
  package func repeats(_ old: RunState, in state: RunState) -> Bool {
    // A runbook's locks say which of its runs depend on each other.
    guard state.identity.name == old.identity.name, old.plan.locks.isEmpty, old.lockNames.isEmpty
    else { return false }
    let own = Whereabouts.Index(of: old.binding.hosts)
    func isOwn(_ name: String) -> Bool { state.host(named: name).map(own.contains) == true }
    return commanded.contains { target in
      target.name.map(isOwn)
        ?? (state.identity == old.identity && (hosts.isEmpty || hosts.contains(where: isOwn)))
    }
  }

  /// Adds the paths of all file actions, as far as they are known yet.
  package mutating func addPlannedFiles(of state: RunState) {
    let omitted = Set(state.binding.omitted ?? [])
    for step in state.index.steps where step.changesFiles && !omitted.contains(step.path) {
      let targets: [Target] = step.group.map { state.pool(of: $0).map(Target.host) } ?? [.local]
      for target in targets {
        addFiles(of: TaskID(step.path, on: target), step, in: state, isAhead: true)
      }
    }
  }

  private mutating func addFiles(of id: TaskID, _ step: Step, in state: RunState, isAhead: Bool) {
    let templates: [Template] =
      switch step.action {
      case .upload(_, let path, _, _)?: [path]
      case .uploadDirectory(_, let path, _, _, _)? where hasDirectories: [path]
      case .stash(let globs, _)?: globs
      default: [step.action?.file].compactMap(\.self)
      }
    files[Whereabouts(of: id.host.flatMap(state.host(named:))), default: []].formUnion(
      templates.map { state.text($0, for: id, environment: step.environment, isAhead: isAhead) })
  }
}
