import RunbookCore

/// A host that is asked questions outside the loop of a run, one at a time.
package struct HostInquiry: Sendable {
  package struct Reply: Hashable, Sendable {
    package var end: ExchangeEnd
    package var answers: [ProbeAnswer]
  }

  let link: any HostLink
  let clock: any RunClock
  /// Waits for the host's reports since the last call. `wake` makes it return even if there are none.
  let reports: @Sendable () async -> [HostReport]
  let wake: @Sendable () -> Void
  /// What the host reported when `open` connected to it.
  var facts: HostFacts?
  package var bootID: String? { facts?.bootID }
  var isContainer: Bool = false
  /// Milliseconds that the host may take beyond the probes' time limits.
  private static let grace = 30_000

  /// Connects to a host. The supervisor gets a temporary state directory, which `close` removes.
  ///
  /// - Parameter name: for the state directory; must not be a run's id.
  package static func open(
    _ transport: any Transport, to destination: Destination, name: String, clock: any RunClock
  ) async throws(TransportError) -> HostInquiry {
    let mailbox = Mailbox<HostReport?>()
    let handshake = Handshake(
      run: name, hostName: Handshake.directory(of: destination.target), epoch: 1)
    let made = try await transport.connect(to: destination, handshake: handshake) {
      mailbox.put($0)
    }
    return HostInquiry(
      link: made.link, clock: clock, reports: { await mailbox.takeAll().compactMap(\.self) },
      wake: { mailbox.put(nil) }, facts: made.facts,
      isContainer: destination.host?.containerClient != nil)
  }

  /// - Parameter limit: the timeout in milliseconds; nil means the sum of the probes' limits plus `grace`.
  /// - Throws: `unreachable` where the host goes away or does not answer in time.
  package func ask(
    _ exchange: Exchange, within limit: Int? = nil
  ) async throws(TransportError) -> Reply {
    let limits = exchange.items.reduce(Self.grace) { sum, item in
      if case .probe(let probe) = item { return sum + probe.limit }
      return sum
    }
    let deadline = clock.now() + (limit ?? limits)
    let result = await withTaskGroup(of: Void.self) { group in
      group.addTask {
        // A sleep may end a little early.
        while clock.now() < deadline, !Task.isCancelled { await clock.sleep(until: deadline) }
        wake()
      }
      defer { group.cancelAll() }
      link.send(.exchange(exchange))
      return await reply(to: exchange, until: deadline)
    }
    return try result.get()
  }

  private func reply(
    to exchange: Exchange, until deadline: Timestamp
  ) async -> Result<Reply, TransportError> {
    var inquiry = Inquiry(exchange, now: clock.now())
    while clock.now() < deadline {
      for report in await reports() {
        if case .lost(let error) = report { return .failure(error) }
        if case .stale(let known) = report { return .failure(.stale(knownEpoch: known)) }
        switch inquiry.take(report, now: clock.now()) {
        case .wait: break
        case .send(let frame): link.send(frame)
        case .ended(let end): return .success(Reply(end: end, answers: inquiry.answers))
        case .orphaned: return .failure(.unreachable("the query was killed on the host"))
        case .floods: return .failure(.unreachable("unexpected response from the host"))
        }
      }
    }
    return .failure(.unreachable("it did not respond in time"))
  }

  /// Leaves nothing of ours on the host.
  package func close() async {
    link.send(.cleanUp(mark: nil))
    await link.close()
  }
}
