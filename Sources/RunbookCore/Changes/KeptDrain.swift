/// A host that is left behind stays drained. Nobody knows in what state it is, so the end of a temporary change that
/// was made for it on another machine must not put it back into service:
///
///     rolling web by 2 {
///       step drain on lb { run `disable $web` rollback at end `enable $web` }
///       step upgrade on web { … }
///     }
///
/// Without web-2, `enable` gets only web-1. Without both, it does not run. A rollback that can't be told which hosts
/// to leave out, such as that of a `write` which lists the batch, would put back both or neither. A person decides then.
extension RunState {
  /// The hosts for which a temporary change was made elsewhere: its batch or, outside a `rolling`, each group that its
  /// rollback names. Empty for any other task.
  private func groupsDrained(by id: TaskID) -> [[String]] {
    guard index.part(of: id.step, { $0.isUndoneAtEnd }) == true,
      !index.undoneOnFailure.contains(id.step),
      let step = index.step(id.step)
    else { return [] }
    let groups: [[String]] =
      batchHosts(of: id).map { [$0] }
      ?? plan.groups(namedBy: step, inRollback: true).keys.compactMap { name -> [String]? in
        // Under `--limit`, the variable has more hosts than the run.
        evaluate(.name(name), environment: step.environment, at: id.instance)?
          .environmentText
          .split(separator: " ").map(String.init)
      }
    return groups.filter { id.host.map($0.contains) != true }
  }

  /// Whether the action or the rollback code of the task's step names a group with one of these hosts.
  private func names(_ hosts: [String], in id: TaskID, inRollback: Bool) -> Bool {
    guard let step = index.step(id.step), !inRollback || step.rollbackText != nil else {
      return false
    }
    return plan.groups(namedBy: step, inRollback: inRollback).values.contains {
      pool(of: $0).contains(where: hosts.contains)
    }
  }

  /// Those of the hosts that are under a temporary change, and on which the work inside it has begun. Ending that change
  /// without the rest of the work would put a half-changed host back into service.
  package func hostsAtWorkUnderDrain(among hosts: Set<String>) -> [String] {
    guard !hosts.isEmpty, rollbacks[Instance("")] == nil else { return [] }
    // A local step works for the hosts of its batch.
    func served(by id: TaskID) -> [String] {
      (id.host.map { [$0] } ?? batchHosts(of: id) ?? []).filter {
        hosts.contains($0) && abandonedHosts[$0] == nil
      }
    }
    let work: [TaskState] = tasks { task in
      !served(by: task.id).isEmpty
        && (task.hasFailed || mayHaveChangedHost(task) && !task.isUndoneWell)
        && index.step(task.id.step)?.isUndoneAtEnd != true
    }
    let found: [String] = owedAtEnd.filter { !index.undoneOnFailure.contains($0.step) }.flatMap {
      drain -> [String] in
      let drained: [String] = [drain.host].compactMap(\.self) + groupsDrained(by: drain).joined()
      return work.filter { index.isMade($0.id.instance, inside: drain.instance) }
        .flatMap { served(by: $0.id) }.filter(drained.contains)
    }
    return Set(found).sorted()
  }

  /// Who has left behind all hosts of a temporary change that is in place.
  func keeper(ofDrain id: TaskID) -> String? {
    guard !abandonedHosts.isEmpty, tasks[id].map({ $0.outcome != nil && $0.undo == .none }) == true
    else { return nil }
    let keepers: [String?] = groupsDrained(by: id).joined().map { abandonedHosts[$0] }
    return keepers.contains(nil) ? nil : keepers.compactMap(\.self).min()
  }

  /// The hosts of a temporary change that can only be taken back for all of them, if some were left behind.
  package func hostsDrainedTogether(by id: TaskID) -> (lost: [String], others: [String])? {
    guard !abandonedHosts.isEmpty, let first = tasks[id]?.attempts.first?.ordinal else {
      return nil
    }
    // A batch does not list a host that was left behind before it began.
    let hosts: [String] = Array(groupsDrained(by: id).joined()).withoutRepeats.sorted().filter {
      batchHosts(of: id) == nil || !wasLeftBehind($0, beforeAttempt: first)
    }
    let lost: [String] = hosts.filter { abandonedHosts[$0] != nil }
    guard !lost.isEmpty, lost != hosts, names(lost, in: id, inRollback: false),
      !names(lost, in: id, inRollback: true)
    else { return nil }
    return (lost, hosts.filter { !lost.contains($0) })
  }

  /// Whether the task is a temporary change that was made for this host, and has not been undone for it.
  func keepsDrained(_ host: String, _ task: TaskState) -> Bool {
    let hosts: [String] = Array(groupsDrained(by: task.id).joined())
    guard task.isTouched, hosts.contains(host) else { return false }
    guard task.isUndoneWell, task.rollbackSkippedBy == nil, let undo = task.attempts.last?.ordinal
    else { return true }
    // The rollback has run for the other hosts. If there were none, it has run for this one, as it did before 2.0.
    let gone: [String] = hosts.filter { wasLeftBehind($0, beforeAttempt: undo) }
    return gone.contains(host) && gone.count < hosts.count
      && names([host], in: task.id, inRollback: true)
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

extension Plan {
  /// The groups whose variables the step's code reads, by their names there.
  func groups(namedBy step: Step, inRollback: Bool = false) -> [String: GroupID] {
    let table: NameTable = environments[step.environment]
    let reads: StepReads = StepReads(step, table, isRollback: inRollback)
    var groups: [String: GroupID] = [:]
    for case (let name, .group(let group)) in table.meanings
    where reads.mentions(name) || reads.mentions(name + "_addresses") {
      groups[name] = group
    }
    return groups
  }
}
