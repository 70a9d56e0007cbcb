import RunbookCore

/// The links to a run's hosts: made, lost, made again and closed.
final class HostConnections {
  /// A connection to a host, with its per-connection state.
  private struct Link {
    var link: any HostLink
    var number: Int
    var directoryID: String
    /// Keys of ended exchanges whose files the host may discard.
    var finished: [String] = []
  }

  /// Trying to reach a host.
  private struct Reconnection {
    /// When the current series of tries began.
    var since: Timestamp
    var tries: Int = 0
    /// The try that is underway.
    var dial: DialTimer?
    var nextTry: Timestamp?
    var lastFailure: (reason: String, until: Timestamp)?

    var isTrying: Bool { dial != nil }
  }

  /// A host that the run has never reached is given up sooner than one that went away.
  private static let firstContact: Int = 15_000
  /// Milliseconds to wait for pending connections before the run stops, and after a takeover.
  private static let lastWord: Int = 10_000
  private static let mostOffences: Int = 3
  /// Discard after this many exchanges, so that checks polled for hours do not fill the host's disk.
  private static let mostFinished: Int = 100
  static let floods: String = "unexpected response from the host"

  /// Called when a link is gone, along with all exchanges on it.
  var onLoss: (Target) -> Void = { _ in }
  private var links: [Target: Link] = [:]
  private var connecting: [Target: Reconnection] = [:]
  /// Links that are no longer used and only need closing: the host misbehaved or has lost the run's state.
  private var retiredLinks: [any HostLink] = []
  /// Hosts that an earlier owner reached and that have not answered yet.
  private var hostsToMeet: Set<Target> = []
  /// The hosts of coming batches that the transport has been told of.
  private var expected: Set<String> = []
  private var linkCount: Int = 0
  /// Distinguishes this owner from an owner with the same epoch that drives a copy of the journal.
  private let ownerNonce: String = String(UInt64.random(in: .min ... .max), radix: 36)
  /// The number of protocol violations per host.
  private var violations: [Target: Int] = [:]
  private let context: DriverContext
  private let run: RunRecorder

  init(_ context: DriverContext, _ run: RunRecorder) {
    self.context = context
    self.run = run
  }

  subscript(host: Target) -> (any HostLink)? { links[host]?.link }

  func directoryID(of host: Target) -> String? { links[host]?.directoryID }

  /// False for a link that has been lost or replaced.
  func isCurrent(_ number: Int, to host: Target) -> Bool { links[host]?.number == number }

  /// Whether a new owner still waits for the hosts that earlier owners reached.
  var awaitsKnownHosts: Bool {
    let now = context.clock.now()
    return hostsToMeet.contains { host in
      guard let dial = connecting[host]?.dial else { return false }
      return dial.startedAt.map { now < $0 + Self.lastWord } ?? true
    }
  }

  // A retry whose time has passed is not counted: no effect asks for that host.
  func nextRetry(after now: Timestamp) -> Timestamp? {
    connecting.values.compactMap(\.nextTry).filter { $0 > now }.min()
  }

  /// Connections are still pending. The run waits for them before it stops, so that the operator learns of
  /// all unreachable hosts at once.
  var isMeetingHosts: Bool {
    let now = context.clock.now()
    return connecting.values.contains { $0.isTrying && now < $0.since + Self.lastWord }
  }

  /// The hosts that earlier owners reached, and that still have state of the run.
  var knownHosts: Set<Target> {
    let met = run.state.hosts.filter { host, known in
      known.directoryID != nil && !known.isCleanedUp
        && !Participation(of: host, in: run.state).isLeftBehind
        && (try? run.state.destination(of: host)) != nil
    }
    return Set(met.keys)
  }

  /// A new owner first connects to all hosts that earlier owners reached, because any of them may know that
  /// this journal is an old copy. Each gets ten seconds from its own dial; a silent host does not block the run.
  func reconnectKnownHosts(_ group: inout DiscardingTaskGroup) {
    hostsToMeet = knownHosts
    for host in hostsToMeet { connect(host, &group) }
  }

  func connect(_ host: Target, _ group: inout DiscardingTaskGroup) {
    guard links[host] == nil else { return }
    let now = context.clock.now()
    var reconnection = connecting[host] ?? Reconnection(since: now)
    guard !reconnection.isTrying else { return }
    if let next = reconnection.nextTry, now < next { return }
    let timer = DialTimer(context.clock)
    reconnection.dial = timer
    reconnection.nextTry = nil
    reconnection.tries += 1
    connecting[host] = reconnection
    context.observe(.connecting(host: host))
    let dial = dialer(for: host)
    group.addTask { [context] in
      context.mailbox.put(await DialTimer.$current.withValue(timer) { await dial() })
    }
  }

  /// Tells the transport which hosts are next, if a step has started in a `rolling`. Nothing is journaled before their turn.
  func expectComingHosts(after facts: [Fact]) {
    for fact in facts {
      guard case .stepStarted(let step, _) = fact.event, !step.batch.isEmpty else { continue }
      let names: [String] = run.state.comingHosts(at: step).filter { name in
        links[.host(name)] == nil && connecting[.host(name)] == nil
          && expected.insert(name).inserted
      }
      if names.isEmpty { continue }
      context.transport.expect(names.compactMap { try? run.state.login(to: .host($0)).host })
    }
  }

  /// Tries once to connect to each host that has no link, without recording anything.
  nonisolated(nonsending) func connectOnce(to hosts: Set<Target>) async {
    let dialers = hosts.filter {
      links[$0] == nil && !Participation(of: $0, in: run.state).isLeftBehind
    }.map(dialer)
    // Connect concurrently, so that the timeouts of silent hosts do not add up.
    let results = await withTaskGroup(of: DriverContext.Input.self) { group in
      for dial in dialers { group.addTask { await dial() } }
      var results: [DriverContext.Input] = []
      for await result in group { results.append(result) }
      return results
    }
    for case .connected(let host, let link, let facts, let number) in results {
      links[host] = Link(link: link, number: number, directoryID: facts.directoryID)
    }
  }

  private func dialer(for host: Target) -> @Sendable () async -> DriverContext.Input {
    let handshake = nextHandshake(host)
    let number = linkCount
    let destination = Result { () throws(TransportError) in try run.state.login(to: host) }
    let changes = SurvivingChanges(on: host, in: run.state)
    return { [context] in
      do throws(TransportError) {
        var made = try await context.transport.connect(to: destination.get(), handshake: handshake)
        {
          context.mailbox.put(.report(host: host, link: number, $0))
        }
        do throws(TransportError) {
          if let changes {
            made.facts.surviving = try await changes.tasks(
              given: made.facts, context.transport, context.clock)
          }
        } catch {
          await made.link.close()
          throw error
        }
        return .connected(host: host, link: made.link, made.facts, number: number)
      } catch {
        return .notConnected(host: host, error)
      }
    }
  }

  func connected(_ host: Target, _ link: any HostLink, _ facts: HostFacts, number: Int) {
    if let found = facts.place, let meant = row(of: host)?.place, found != meant {
      // Another container of its client was reached meanwhile.
      retiredLinks.append(link)
      return notConnected(host, .unreachable("it was looked for in \(found)"))
    }
    connecting[host] = nil
    hostsToMeet.remove(host)
    if Participation(of: host, in: run.state).isLeftBehind { return retiredLinks.append(link) }
    if run.state.cancelledBy != nil, hasForgotten(host, facts) {
      // A cancel starts nothing, so skip the host. Its new directory must not be journaled as the known one.
      retiredLinks.append(link)
      run.record(
        .hostGivenUp(host: host, reason: "it has nothing left of this run", cause: .stateMissing))
      return
    }
    links[host] = Link(link: link, number: number, directoryID: facts.directoryID)
    // Two copies of one journal give the same keys to different tasks.
    let unknown = facts.claims.filter { run.state.site(ofAttempt: $0) != host }
    if !unknown.isEmpty {
      return run.stopAsOutdated(
        host,
        "has claims that are not in the journal: " + unknown.sorted().joined(separator: ", "))
    }
    if hasForgotten(host, facts) {
      return run.stop(
        .forgotten(run: run.state.description?.id ?? "", host: host.name ?? "this machine"),
        .stateUnusable(
          "\(host.name ?? "this machine") has nothing left of the run", isForgotten: true))
    }
    keepPlace(of: host, facts)
    run.record(
      .hostGreeted(
        host: host, bootID: facts.bootID, directoryID: facts.directoryID,
        freeBytes: facts.freeBytes))
  }

  private func row(of host: Target) -> Host? { host.name.flatMap { run.state.host(named: $0) } }

  /// Gives the place where a container was found to all of its client's. If the run has worked there before, only its
  /// own directory proves that this is the same place.
  private func keepPlace(of host: Target, _ facts: HostFacts) {
    guard let place = facts.place, let client = row(of: host)?.containerClient?.placeKey else {
      return
    }
    let names = run.state.binding.hosts.filter {
      $0.place == nil && $0.containerClient?.placeKey == client
    }.map(\.name)
    guard !names.isEmpty,
      run.state.hosts[host]?.directoryID == facts.directoryID
        || !names.contains(where: { isKnown(.host($0)) })
    else { return }
    run.record(.placesResolved(names.map { PlacedHost($0, container: place) }))
  }

  func notConnected(_ host: Target, _ error: TransportError) {
    let now = context.clock.now()
    guard var reconnection = connecting[host] else { return }
    if reconnection.tries == 1 { reconnection.since = reconnection.dial?.startedAt ?? now }
    reconnection.dial = nil
    if let detail = error.outdated {
      // Closing a run needs nothing from this host, so an outdated journal does not stop it.
      if run.state.closedBy == nil { run.stopAsOutdated(host, detail) }
      return giveUp(host, error)
    }
    if hostsToMeet.remove(host) != nil {
      // If a task needs the host later, it gets the usual retries.
      connecting[host] = nil
      context.observe(.notMet(host: host, reason: error.reason))
      return
    }
    let outage = run.state.expectedOutage(of: host)
    let patience = outage ?? patience(for: host)
    let mayPass: Bool =
      switch error {
      // A booting host may refuse logins (pam_nologin), or not have mounted the home directory yet.
      case .refused, .unsuitable: outage != nil
      default: error.isTransient
      }
    if !mayPass || now >= reconnection.since + patience { return giveUp(host, error) }
    let pause = min(10_000, 250 << min(reconnection.tries, 6))
    reconnection.nextTry = min(now + pause, reconnection.since + patience)
    reconnection.lastFailure = (error.reason, reconnection.since + patience)
    connecting[host] = reconnection
    context.observe(
      .reconnecting(
        host: host, reason: error.reason, after: pause, until: reconnection.since + patience))
  }

  /// Milliseconds for which the host is tried.
  func patience(for host: Target) -> Int {
    isKnown(host)
      ? context.options.reconnectFor : min(context.options.reconnectFor, Self.firstContact)
  }

  /// Why the last try has failed, and when the host is given up.
  func lastFailure(of host: Target) -> (reason: String, until: Timestamp)? {
    connecting[host]?.lastFailure
  }

  /// Sends the host nothing further. The result of a try that is underway is ignored.
  func leaveBehind(_ host: Target) {
    connecting[host] = nil
    links.removeValue(forKey: host)?.link.abort()
    onLoss(host)
  }

  private func giveUp(_ host: Target, _ error: TransportError) {
    connecting[host] = nil
    let cause: GiveUpCause =
      switch error {
      case .distrusted: .distrusted
      case .hostKeyUnknown: .unknownHostKey
      default: .unreachable
      }
    run.record(
      .hostGivenUp(
        host: host, reason: error.reason, remedy: error.remedy, cause: cause))
    context.observe(.unreachable(host: host, error))
  }

  /// Whether the host, on this owner's first contact, has no state of the run left. Either it was
  /// reinstalled, or a newer copy of this journal has ended the run there and steps would start twice. False
  /// if an action is in flight there: recovery puts that action in doubt anyway. A container can be replaced within
  /// seconds, so it is checked at every contact.
  private func hasForgotten(_ host: Target, _ facts: HostFacts) -> Bool {
    let isFirst = run.state.owner.connections[host] == nil
    guard let known = run.state.hosts[host], isFirst || run.state.isContainer(host),
      !known.isCleanedUp,
      // If the previous owner ran on another machine, a new local directory is expected.
      host != .local || known.machine == run.state.owner.machine,
      let directoryID = known.directoryID, directoryID != facts.directoryID, facts.claims.isEmpty,
      !isFirst || !run.state.owner.overrides.contains(.reinstalledHost)
    else { return false }
    if known.isReaddressed { return !run.state.owner.overrides.contains(.replacedHost) }
    if isReplaceable(host, facts) { return false }
    // A check or a rerun may settle that doubt, but brings back no earlier step.
    if run.state.isContainer(host),
      run.state.tasks.values.contains(where: {
        $0.hasSucceeded && run.state.site(of: $0.id) == host && run.state.hasChangedHost($0)
          && !facts.surviving.contains($0.id)
      })
    {
      return true
    }
    return !run.state.inFlight.contains { key in
      guard let attempt = run.state.attempts[key], run.state.site(of: attempt.task) == host else {
        return false
      }
      return attempt.attempt.purpose == .rollback
        || run.state.index.step(attempt.task.step)?.changesHost ?? true
    }
  }

  /// Whether it is a container that has lost no change and no lock of the run. Without a place, a container of the same
  /// name could be in another daemon or cluster.
  private func isReplaceable(_ host: Target, _ facts: HostFacts) -> Bool {
    guard let name = host.name, run.state.host(named: name)?.containerPlace != nil,
      run.state.lockNames(on: name).isEmpty
    else { return false }
    return !run.state.tasks.values.contains {
      run.state.site(of: $0.id) == host && run.state.hasChangedHost($0) && !$0.isUndoneWell
        && !facts.surviving.contains($0.id)
    }
  }

  /// Whether any owner of the run has reached the host. A resume may find such a host still rebooting.
  private func isKnown(_ host: Target) -> Bool { run.state.hosts[host]?.directoryID != nil }

  func lost(_ host: Target, _ error: TransportError) {
    links[host] = nil
    onLoss(host)
    guard error.isTransient else { return giveUp(host, error) }
    run.record(.hostLost(host: host, reason: error.reason))
  }

  /// Stops using a link that is still open.
  func drop(_ host: Target, _ error: TransportError) {
    if let link = links[host] { retiredLinks.append(link.link) }
    lost(host, error)
  }

  /// Drops the link to a host that violated the supervisor protocol.
  func misbehaved(_ host: Target, _ reason: String) {
    violations[host, default: 0] += 1
    drop(host, violations[host] == Self.mostOffences ? .distrusted(reason) : .unreachable(reason))
    context.requestTurn()
  }

  /// Lets the host discard an exchange's files once its end is committed.
  func discardFiles(of key: String, on host: Target) {
    run.afterCommit {
      self.links[host]?.finished.append(key)
      guard let link = self.links[host], link.finished.count >= Self.mostFinished else { return }
      link.link.send(.discard(keys: link.finished))
      self.links[host]?.finished = []
    }
  }

  nonisolated(nonsending) func close(after end: DriveEnd) async {
    var isOver = false
    if case .ended(let outcome) = end { isOver = outcome.isFinal }
    for link in links.values {
      if isOver {
        link.link.send(.cleanUp(mark: run.state.endMark))
      } else if !link.finished.isEmpty {
        link.link.send(.discard(keys: link.finished))
      }
    }
    let open = retiredLinks + links.values.map(\.link)
    await withTaskGroup(of: Void.self) { group in
      for link in open { group.addTask { await link.close() } }
    }
    (links, retiredLinks) = ([:], [])
  }

  private func nextHandshake(_ host: Target) -> Handshake {
    linkCount += 1
    return Handshake(
      run: run.state.description?.nameOnHosts ?? "", hostName: Handshake.directory(of: host),
      epoch: Handshake.epoch(owner: run.state.owner.epoch, link: linkCount),
      owner: "\(run.state.owner.epoch).\(ownerNonce)",
      endMark: run.state.hadEnded ? "" : run.state.endMark, outputLimit: context.options.outputLimit
    )
  }
}
