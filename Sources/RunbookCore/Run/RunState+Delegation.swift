/// A delegated task belongs to one host and runs on another. Here `drain@web-1` has the columns, outputs, failures
/// and `--limit` of web-1, but the connection, boot id and files of the load balancer:
///
///     step drain on lb for web { run `disable "$host"` rollback at end `enable "$host"` }
extension RunState {
  /// Where the task's code runs.
  package func site(of id: TaskID) -> Target {
    if index.delegates.isEmpty, pinnedSites.isEmpty { return id.target }
    return pinnedSites[id.step] ?? delegate(of: id.step) ?? id.target
  }

  package func site(ofAttempt key: AttemptKey) -> Target? {
    corrections.formerSites[key] ?? attempts[key].map { site(of: $0.task) }
  }

  /// The host that the plan gives a delegated step; nil for any other step.
  package func delegate(of step: StepPath) -> Target? {
    index.delegates[step].flatMap { binding.groups[$0]?.first ?? binding.lost?[$0]?.first }.map(
      Target.host)
  }

  /// Whether the task is for the host, or runs on it.
  func involves(_ id: TaskID, _ host: String) -> Bool {
    id.host == host || site(of: id).name == host
  }

  /// Whether the run continues without a host that the task needs.
  package func isLeftBehind(_ id: TaskID) -> Bool {
    Participation(of: id, for: .recheck, in: self).isLeftBehind
  }
}
