/// A host that is left behind stays drained. Nobody knows in what state it is, so the end of a temporary change that
/// was made for it on another machine must not put it back into service:
///
///     rolling web by 2 {
///       step drain on lb { run `disable $web` rollback at end `enable $web` }
///       step upgrade on web { … }
///     }
///
/// Without web-2, `enable` gets only web-1. Without both, it does not run. Nor does a rollback that can't be told which
/// hosts to leave out, such as that of a `write` which lists the batch.
extension RunState {
  /// The hosts for which a temporary change was made elsewhere: its batch or, outside a `rolling`, each group that its
  /// rollback names. Empty for any other task.
  private func groupsDrained(by id: TaskID) -> [[String]] {
    guard index.part(of: id.step, { $0.isUndoneAtEnd }) == true, let step = index.step(id.step)
    else { return [] }
    let table: NameTable = plan.environments[step.environment]
    let reads: StepReads = StepReads(step, table, isRollback: true)
    let groups: [[String]] =
      batchHosts(of: id).map { [$0] }
      ?? table.meanings.compactMap { name, meaning -> [String]? in
        guard case .group = meaning,
          reads.mentions(name) || reads.mentions(name + "_addresses")
        else { return nil }
        // Under `--limit`, the variable has more hosts than the run.
        return evaluate(.name(name), environment: step.environment, at: id.instance)?
          .environmentText
          .split(separator: " ").map(String.init)
      }
    return groups.filter { id.host.map($0.contains) != true }
  }

  /// Whether the action or the rollback code of the task's step names a group.
  private func namesGroup(_ id: TaskID, inRollback: Bool) -> Bool {
    guard let step = index.step(id.step), !inRollback || step.rollbackText != nil else {
      return false
    }
    let table: NameTable = plan.environments[step.environment]
    let reads: StepReads = StepReads(step, table, isRollback: inRollback)
    return table.meanings.contains { name, meaning in
      guard case .group = meaning else { return false }
      return reads.mentions(name) || reads.mentions(name + "_addresses")
    }
  }

  /// Who has left behind the hosts of a temporary change that is in place; nil if it can be undone for the others.
  func keeper(ofDrain id: TaskID) -> String? {
    guard !abandonedHosts.isEmpty, tasks[id].map({ $0.outcome != nil && $0.undo == .none }) == true
    else { return nil }
    let keepers: [String?] = groupsDrained(by: id).joined().map { abandonedHosts[$0] }
    guard let keeper = keepers.compactMap(\.self).min() else { return nil }
    let mustBeWhole: Bool = namesGroup(id, inRollback: false) && !namesGroup(id, inRollback: true)
    return keepers.contains(nil) && !mustBeWhole ? nil : keeper
  }

  /// Whether the task is a temporary change that was made for this host, and has not been undone for it.
  func keepsDrained(_ host: String, _ task: TaskState) -> Bool {
    let hosts: [String] = Array(groupsDrained(by: task.id).joined())
    guard task.isTouched, hosts.contains(host) else { return false }
    guard task.isUndoneWell, task.rollbackSkippedBy == nil, let undo = task.attempts.last?.ordinal
    else { return true }
    // The rollback has run for the other hosts. If there were none, it has run for this one, as it did before 2.0.
    let gone: [String] = hosts.filter { wasLeftBehind($0, beforeAttempt: undo) }
    return gone.contains(host) && gone.count < hosts.count && namesGroup(task.id, inRollback: true)
  }

  /// The variables for a task's rollback, with the hosts that stay drained taken out of its groups.
  package func keepingDrained(_ variables: [String: String], of id: TaskID) -> [String: String] {
    guard !abandonedHosts.isEmpty, let step = index.step(id.step) else { return variables }
    let kept: [String] = groupsDrained(by: id).joined().filter { abandonedHosts[$0] != nil }
    var variables: [String: String] = variables
    for case (let name, .group) in plan.environments[step.environment].meanings {
      let all: [String] = variables[name]?.split(separator: " ").map(String.init) ?? []
      let rest: [String] = all.filter { !kept.contains($0) }
      if rest == all { continue }
      variables[name] = rest.joined(separator: " ")
      variables[name + "_addresses"] =
        rest.map { host(named: $0)?.address ?? "" }.joined(separator: " ")
    }
    return variables
  }
}
