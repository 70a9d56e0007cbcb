/// The process that drives the run now or drove it last, and the state that is valid only for that process.
///
/// Each owner starts afresh: it has no connections, and asks people and hosts again.
package struct Owner: Codable, Sendable {
  package enum Connection: Codable, Hashable, Sendable {
    case up
    case lost(since: Timestamp, reason: String)
    /// - Parameter remedy: what the operator can do, if known.
    case givenUp(reason: String, remedy: String?)
  }

  package struct Denial: Codable, Sendable {
    package var task: TaskID
    package var by: String
  }

  enum FilesRead: Codable, Sendable {
    /// Or not since the last wait for a person.
    case never
    case beforeLastAttempt, sinceLastAttempt
  }

  /// Higher than that of every owner before; 0 before the first one.
  package private(set) var epoch = 0
  /// The id of its process, on its machine.
  package private(set) var process: Int = 0
  package private(set) var since: Timestamp?
  /// Who took the run over: `ada@desk`.
  package private(set) var name = ""
  /// The machine that its process is on: `desk`.
  package var machine: String { Self.machine(of: name) }
  package static func machine(of name: String) -> String {
    name.lastIndex(of: "@").map { String(name[name.index(after: $0)...]) } ?? ""
  }
  /// The owner starts tasks only on these hosts; nil means all hosts.
  package private(set) var only: Set<String>?
  /// Why the owner stopped before the end of the run.
  package private(set) var stopReason: StopReason?
  /// Hosts that were not tried yet have no entry.
  package private(set) var connections: [Target: Connection] = [:]
  package private(set) var awaited: [Target: AwaitedHost] = [:]
  /// Why each host was given up.
  package private(set) var giveUpCauses: [Target: GiveUpCause] = [:]
  /// A `confirm` was denied: nothing starts until another owner asks again.
  package private(set) var denied: Denial?

  /// Hosts on which this owner has taken or confirmed the run's locks.
  package private(set) var lockedHosts: Set<String> = []
  /// Hosts on which this owner has released the locks at the end. It never takes them again.
  private(set) var unlockedHosts: Set<String> = []
  /// Hosts that refused a lock, with the lock's holder. The run then releases its other locks and stops.
  package private(set) var refusedLocks: [String: String] = [:]

  /// Secret outputs whose values this owner has in memory.
  package private(set) var heldOutputs: Set<OutputSlot> = []
  /// Secret outputs that this owner failed to reload, with the reason.
  package private(set) var lostOutputs: [OutputSlot: String] = [:]
  /// Secret outputs of earlier owners that are not reloaded yet, with the tasks that wrote them.
  private(set) var outputsToReload: [OutputSlot: TaskID] = [:]

  /// Tasks whose lasting checks must be repeated before anything new starts.
  package private(set) var toRecheck: Set<TaskID> = []
  package private(set) var drifted: [TaskID: [ProbeAnswer]] = [:]
  var isHeldByDrift: Bool { !drifted.isEmpty && !overrides.contains(.lastingCheck) }
  package private(set) var overrides: Set<Safeguard> = []

  /// How recent this owner's knowledge of the local files is.
  private(set) var filesRead: FilesRead = .never
  /// The files that this owner has found changed, and that nobody has approved since.
  package private(set) var unapprovedFiles: Set<String> = []

  /// The `fresh` outputs that were read again since the last attempt or task.
  package private(set) var refreshed: [TaskID: [String: Value]] = [:]

  init() {}

  init(epoch: Int, process: Int = 0, since: Timestamp, name: String, only: [String]? = nil) {
    self.epoch = epoch
    self.process = process
    self.name = name
    self.only = only.map(Set.init)
    self.since = since
  }

  mutating func apply(_ fact: Fact) {
    switch fact.event {
    case .ownerLeft(let reason): stopReason = reason
    case .closeRequested: toRecheck = []
    case .hostGreeted(let host, _, _, _): (connections[host], awaited[host]) = (.up, nil)
    case .hostAwaited(let host, let reason, let until):
      awaited[host] = AwaitedHost(host: host, reason: reason, since: awaited[host]?.since ?? fact.time, until: until)
    case .hostNoLongerAwaited(let host): awaited[host] = nil
    case .hostLocked(let host):
      lockedHosts.insert(host)
    case .hostUnlocked(let host, _):
      lockedHosts.remove(host)
      unlockedHosts.insert(host)
    case .hostLockRefused(let host, let holder):
      refusedLocks[host] = holder
    case .hostLost(let host, let reason):
      connections[host] = .lost(since: fact.time, reason: reason)
    case .hostGivenUp(let host, let reason, let remedy, let cause):
      connections[host] = .givenUp(reason: reason, remedy: remedy)
      giveUpCauses[host] = cause
      awaited[host] = nil
    case .rechecked(let id, let end, let answers):
      toRecheck.remove(id)
      if end.verdict != .complete { drifted[id] = answers }
    case .denied(let id, let by, _):
      denied = Denial(task: id, by: by)
    case .overridden(let safeguard, _): overrides.insert(safeguard)
    case .filesRead(_, let reading): if reading != .upload { filesRead = .sinceLastAttempt }
    case .waitEnded: filesRead = .never
    case .attemptStarted: if filesRead == .sinceLastAttempt { filesRead = .beforeLastAttempt }
    case .confirmed, .answered: unapprovedFiles = []
    case .refreshed(let id, let values): refreshed[id] = values
    default: break
    }
  }

  /// Queues the lasting checks and secret outputs that this owner must ask for again before anything starts.
  mutating func askAgain(checks: Set<TaskID>, outputs: [OutputSlot: TaskID]) {
    toRecheck = checks
    outputsToReload = outputs
  }

  /// Treats the host as given up, though not as a reason to stop.
  mutating func leaveBehind(_ host: String) {
    connections[.host(host)] = .givenUp(reason: "the run continues without it", remedy: nil)
    giveUpCauses[.host(host)] = nil
    awaited[.host(host)] = nil
  }

  mutating func foundChanged(_ paths: [String]) { unapprovedFiles.formUnion(paths) }

  mutating func forgetRefreshed() { refreshed = [:] }

  mutating func addRechecks(of ids: Set<TaskID>) { toRecheck.formUnion(ids) }

  mutating func dropRechecks(of ids: Set<TaskID>) { toRecheck.subtract(ids) }

  mutating func forgetDrift(of ids: Set<TaskID>) { drifted = drifted.filter { !ids.contains($0.key) } }

  mutating func hold(_ slot: OutputSlot) {
    heldOutputs.insert(slot)
    lostOutputs[slot] = nil
    outputsToReload[slot] = nil
  }

  mutating func lose(_ slot: OutputSlot, problem: String) {
    lostOutputs[slot] = problem
    outputsToReload[slot] = nil
  }

  mutating func rename(_ new: StepRenaming) {
    drifted = Dictionary(drifted.map { (new($0), $1) }) { $1 }
  }

  /// What the operator can do about a host that was given up, if known.
  package func remedy(for host: Target) -> String? {
    if case .givenUp(_, let remedy)? = connections[host] { remedy } else { nil }
  }
}
