/// What the hosts reported in their latest handshakes, under any owner.
struct HostLedger: Codable, Sendable {
  private(set) var hosts: [Target: HostState] = [:]
  /// The hosts that the run continues without, and who decided that.
  private(set) var abandoned: [String: String] = [:]
  /// Hosts that an adoption has taken out of the group of some step or `rolling`, and whose adoption it was.
  private(set) var removed: [String: String] = [:]
  /// For each of these two kinds, how many attempts had started while the run still had the host.
  private var abandonedAfter: [String: Int] = [:]
  private var removedAfter: [String: Int] = [:]
  /// By inventory group, the last rows of the removed hosts. They tell whom a `where` was meant for.
  private(set) var removedRows: [GroupID: Set<Host>] = [:]
  /// Steps that ran nowhere, and that an operator has chosen to do without.
  private(set) var waivedSteps: Set<MissedStep> = []
  /// Where those tasks of each delegated step have run that name no delegate. It outlives a step that an adoption removes.
  private(set) var sites: [StepPath: Target] = [:]

  mutating func waive(_ steps: some Sequence<MissedStep>) { waivedSteps.formUnion(steps) }

  mutating func pin(_ site: Target, of step: StepPath) { sites[step] = site }

  mutating func unpin(_ steps: Set<StepPath>) { for step in steps { sites[step] = nil } }

  mutating func remember(_ rows: [GroupID: Set<Host>]) { removedRows.merge(rows) { $0.union($1) } }

  mutating func rename(_ new: StepRenaming) {
    waivedSteps = Set(
      waivedSteps.map {
        MissedStep(
          path: new($0.path), safeguard: $0.safeguard, correction: $0.correction,
          recheck: $0.recheck)
      })
    sites = Dictionary(sites.map { (new($0), $1) }) { $1 }
  }

  mutating func abandon(_ host: String, by person: String, watermark: Int) {
    abandoned[host] = person
    abandonedAfter[host] = abandonedAfter[host] ?? watermark
  }

  /// With the hosts that the run still had at this attempt; nil if it has lost none since.
  func asOf(attempt ordinal: Int) -> HostLedger? {
    let left = abandonedAfter.filter { $0.value >= ordinal }.keys
    let dropped = removedAfter.filter { $0.value >= ordinal }.keys
    if left.isEmpty, dropped.isEmpty { return nil }
    var past = self
    for host in left { (past.abandoned[host], past.abandonedAfter[host]) = (nil, nil) }
    for host in dropped { (past.removed[host], past.removedAfter[host]) = (nil, nil) }
    return past
  }

  mutating func adopted(
    removing hosts: Set<String>, readdressed: [String], by person: String, watermark: Int
  ) {
    for host in hosts { (removed[host], removedAfter[host]) = (person, watermark) }
    for host in readdressed { self.hosts[.host(host)]?.isReaddressed = true }
  }

  /// - Parameter machine: where the owner's process runs.
  mutating func greeted(
    _ host: Target, bootID: String, directoryID: String, freeBytes: Int, from machine: String
  ) {
    var state = HostState()
    state.bootID = bootID
    state.directoryID = directoryID
    state.machine = machine
    state.freeBytes = freeBytes
    hosts[host] = state
  }

  /// After a final outcome, the hosts are told to remove the run's state directory.
  mutating func runEnded(_ outcome: RunOutcome, under owner: Owner) {
    guard outcome.isFinal else { return }
    for host in hosts.keys where outcome != .closed || owner.connections[host] == .up {
      hosts[host]?.isCleanedUp = true
    }
  }
}
