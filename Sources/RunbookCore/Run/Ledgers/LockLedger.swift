/// The locks that any owner of the run has taken.
struct LockLedger: Codable, Sendable {
  private(set) var names: [String] = []
  /// Hosts on which any owner may have taken the run's locks. These are released before the run ends.
  private(set) var unreleasedHosts: Set<String> = []
  /// Hosts on which the run's locks could not be released, with the reason.
  private(set) var keptLocks: [String: String] = [:]

  mutating func took(_ names: [String]) { self.names = names }
  mutating func willLock(_ host: String) { unreleasedHosts.insert(host) }
  mutating func locked(_ host: String) { keptLocks[host] = nil }

  mutating func unlocked(_ host: String, problem: String?) {
    unreleasedHosts.remove(host)
    keptLocks[host] = problem
  }
}

/// The locks of a run: names in the journal, and files on the hosts that `on GROUP` says.
extension RunState {
  /// The names that the run holds in the journal. Each environment has its own; on a host, all environments share a name.
  package var lockNamesOfPlan: [String] {
    let suffix = description?.environment.map { "@" + $0 } ?? ""
    return declaredLockNames.map { $0 + suffix }
  }

  package var declaredLockNames: [String] {
    plan.locks.map { name(of: $0) }
  }

  /// The names that the run holds on a host.
  package func lockNames(on host: String) -> [String] {
    plan.locks.filter { lock in
      lock.group.map { members(of: $0, at: nil).contains(host) } ?? false
    }.map { name(of: $0) }
  }

  /// Every host that a lock is held on.
  package var hostsWithLocks: [String] { hostIndex.withLocks }

  /// The hosts on which this owner has yet to take the locks. After a refusal or a cancel, only those where
  /// locking may be in progress: it must finish before the locks can be released.
  package var hostsToLock: [String] {
    guard owner.lockedHosts.count < hostsWithLocks.count else { return [] }
    return hostsWithLocks.filter { owner.only?.contains($0) ?? true }.filter {
      !owner.lockedHosts.contains($0) && !owner.unlockedHosts.contains($0)
        && owner.refusedLocks[$0] == nil
        && (owner.refusedLocks.isEmpty && cancelledBy == nil || unreleasedHosts.contains($0))
        && !(Participation(of: .host($0), in: self).isGivenUp && mayProceedWithoutLocking($0))
    }
  }

  /// An unreachable host may still have the locks of an earlier owner. Or an operator has chosen to roll back
  /// the run without it.
  private func mayProceedWithoutLocking(_ host: String) -> Bool {
    unreleasedHosts.contains(host) || Participation(of: .host(host), in: self).isLeftBehind
      || rollbacks[Instance("")] != nil
        && (owner.overrides.contains(.rollbackLock)
          || tasks.values.contains { site(of: $0.id).name == host && $0.rollbackSkippedBy != nil })
  }

  /// Whether the run's rollback needs these hosts for nothing but their locks.
  package func rollbackNeedsOnlyLocks(on hosts: [Target]) -> Bool {
    guard rollbacks[Instance("")] == .underway, cancelledBy == nil else { return false }
    let pending = permittedUndoOrder(index.root, Instance(""), isForecast: true).joined()
      .filter { tasks[$0]?.isUndoneWell != true }
    let unlocked = hostsToLock.map(Target.host)
    return Set(unlocked).subtracting(pending.map(site(of:))).isSuperset(of: hosts)
  }

  private func name(of lock: LockDeclaration) -> String {
    guard plan.environments.indices.contains(lock.environment) else { return "" }
    return text(lock.name, for: TaskID(""), environment: lock.environment)
  }
}
