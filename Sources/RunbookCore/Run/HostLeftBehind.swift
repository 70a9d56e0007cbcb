/// What a run did and did not do on a host that it continues without.
package struct HostLeftBehind: Hashable, Sendable {
  package let name: String
  /// Who decided to continue without it.
  package let by: String
  /// Actions and rollbacks whose outcome never arrived. They may have run in part, or still be running.
  package private(set) var unknown: [TaskID] = []
  /// Tasks whose last attempt failed there, perhaps halfway.
  package private(set) var failed: [TaskID] = []
  /// Actions that ran there, and temporary changes that were made for it elsewhere, which have not been undone.
  package private(set) var changed: [TaskID] = []
  /// Its tasks that never started, and those on other machines in a batch that had no other host.
  package private(set) var notRun: [TaskID] = []
  /// A lock of the run may still be on the host.
  package let keepsLock: Bool

  fileprivate init(_ name: String, by: String, _ state: RunState) {
    self.name = name
    self.by = by
    keepsLock = state.unreleasedHosts.contains(name)
    for task in state.tasks.values {
      guard state.involves(task.id, name) else {
        if task.outcome == .abandoned, !task.isTouched,
          !Participation(of: task.id.target.subject, in: state).isLeftBehind,
          state.batchHosts(of: task.id)?.contains(name) == true
        {
          notRun.append(task.id)
        } else if state.keepsDrained(name, task) {
          changed.append(task.id)
        }
        continue
      }
      let isSkipped = task.rollbackSkippedBy != nil
      let last = task.attempts.last.flatMap { state.attempts[$0] }
      let isCut = last?.attempt.purpose == .rollback ? isSkipped : task.outcome == .abandoned
      if task.isTouched, isCut, last?.isInFlight == true || last?.wasInDoubt == true {
        unknown.append(task.id)
      } else if !task.hasSucceeded, isSkipped || !task.isUndoneWell,
        state.lastForwardAttempt(of: task)?.end?.isFailure == true
      {
        failed.append(task.id)
      } else if !task.isTouched {
        if !task.hasSucceeded { notRun.append(task.id) }
      } else if isSkipped || !task.isUndoneWell {
        changed.append(task.id)
      }
    }
    // A rewind has forgotten these, but could not undo them there.
    changed =
      (state.corrections.remainders.map(\.task).filter { $0.host == name } + changed).withoutRepeats
  }
}

extension ExchangeEnd {
  fileprivate var isFailure: Bool {
    switch verdict {
    case .requireFailed, .unlessCannotTell, .actionFailed, .checkFailed, .outputFailed: true
    case .complete, .satisfied, .notStarted, .alreadyClaimed, .interrupted: false
    }
  }
}

extension HostLeftBehind: JSONWritable {
  package func write(to json: inout JSONWriter) {
    func names(_ ids: [TaskID]) -> [String] { ids.map(\.description) }
    json.object {
      $0.fields(
        ("host", name), ("by", by), ("unknown", names(unknown)), ("changed", names(changed)),
        ("failed", names(failed)), ("notRun", names(notRun)), ("keepsLock", keepsLock))
    }
  }
}

extension RunState {
  /// The hosts that the run continues without, by name.
  package var hostsLeftBehind: [HostLeftBehind] {
    whoLeftBehind.sorted { $0.key < $1.key }.map { HostLeftBehind($0.key, by: $0.value, self) }
  }

  package var namesLeftBehind: [String] { whoLeftBehind.keys.sorted() }

  /// Includes the hosts that an adoption has removed after the run changed them, unless a rollback covers them.
  private var whoLeftBehind: [String: String] {
    guard !removedBy.isEmpty, rollbacks[Instance("")] == nil else { return abandonedHosts }
    let unfinished = Set(tasks.values.filter { $0.outcome == .abandoned }.map(\.id.target))
    // A host that was drained and put back may have missed the work in between.
    let changed = Set(
      tasks.values.filter {
        $0.isTouched && (!$0.isUndoneWell || unfinished.contains($0.id.target))
      }
      .compactMap(\.id.host)
    )
    .subtracting(binding.groups.values.joined())
    return abandonedHosts.merging(removedBy.filter { changed.contains($0.key) }) { first, _ in first
    }
  }

  /// What the run would leave behind on these hosts.
  package func preview(without hosts: [String]) -> [HostLeftBehind] {
    assuming(abandoning(hosts, by: "")).hostsLeftBehind.filter { hosts.contains($0.name) }
  }

  /// The hosts to suggest for `--without`: those that the last owner could not reach or use.
  package var abandonable: [String] {
    owner.giveUpCauses.keys.filter { Participation(of: $0, in: self).isGivenUp }.compactMap(\.name)
      .sorted()
  }

  /// Every host that `--without` may name.
  package var hostNames: [String] {
    let names = binding.hosts.map(\.name)
    return names + Set(formerMembers).subtracting(names).sorted()
  }

  package func abandoning(_ hosts: [String], by person: String) -> [Event] {
    Set(hosts).subtracting(abandonedHosts.keys).sorted().map {
      .hostAbandoned(host: $0, by: person)
    }
  }
}
