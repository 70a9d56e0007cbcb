import RunbookCore

/// Journals which hosts the run is waiting for, so that other processes can show it.
struct HostWatch {
  /// Milliseconds.
  private static let scanInterval: Int = 500

  /// The hosts with work underway whose connection is open, but brings no answer.
  private var silent: Set<Target> = []
  private var lastScan: Timestamp = .init(milliseconds: 0)
  private let run: RunRecorder
  private let inquiries: InquiryTracker
  private let hosts: HostConnections

  init(_ run: RunRecorder, _ hosts: HostConnections, _ inquiries: InquiryTracker) {
    self.inquiries = inquiries
    self.run = run
    self.hosts = hosts
  }

  /// Call it after the scheduler's pass, whose effects say which hosts are needed.
  ///
  /// - Parameter awakeSince: the end of the driver's last stall, during which it has read no answers.
  mutating func update(for effects: Set<Effect>, at now: Timestamp, awakeSince: Timestamp) {
    if now >= max(lastScan, awakeSince) + Self.scanInterval { scan(at: now) }
    let silent = silent.reduce(into: [Target: Int]()) { $0[$1] = hosts[$1]?.timeUntilLoss }
    var needed = Set(silent.keys)
    for case .connect(let host) in effects { needed.insert(host) }
    for host in run.state.owner.awaited.keys.sorted() where !needed.contains(host) {
      run.record(.hostNoLongerAwaited(host: host))
    }
    for host in needed.filter({ silent[$0] != nil || hosts.lastFailure(of: $0) != nil }).sorted() {
      let known = run.state.owner.awaited[host]
      if let failure = hosts.lastFailure(of: host) {
        if known?.until != failure.until { record(host, failure.reason, until: failure.until) }
      } else if known == nil, let rest = silent[host] {
        record(host, "it has stopped responding", until: now + rest + hosts.patience(for: host))
      }
    }
  }

  private mutating func scan(at now: Timestamp) {
    lastScan = now
    let busy = run.state.inFlight.compactMap(run.state.site(ofAttempt:)) + inquiries.askedHosts
    silent = Set(busy.filter { $0 != .local && hosts[$0]?.timeUntilLoss != nil })
  }

  private func record(_ host: Target, _ reason: String, until: Timestamp) {
    // A `reboot` step is meant to lose its host.
    guard run.state.expectedOutage(of: host) == nil else { return }
    run.record(.hostAwaited(host: host, reason: reason, until: until))
  }
}
