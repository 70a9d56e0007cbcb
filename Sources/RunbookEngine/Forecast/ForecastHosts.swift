import RunbookCore

/// The hosts that a forecast asks: each connected once.
///
/// An actor because the tasks of a step ask their hosts at the same time.
actor ForecastHosts {
  private let transport: any Transport
  private let clock: any RunClock
  private let name: String
  private let state: RunState
  private var inquiries: [Target: HostInquiry] = [:]
  private(set) var unreachable: [Target: TransportError] = [:]

  init(transport: any Transport, clock: any RunClock, name: String, state: RunState) {
    self.transport = transport
    self.clock = clock
    self.name = name
    self.state = state
  }

  /// No host may be asked twice at once.
  func ask(for id: TaskID, _ exchange: Exchange) async -> Result<HostInquiry.Reply, TransportError>
  {
    let host = state.site(of: id)
    do throws(TransportError) {
      return .success(try await inquiry(host).ask(exchange))
    } catch {
      unreachable[host] = error
      return .failure(error)
    }
  }

  /// Connects to all hosts concurrently, up front, so that the forecast also reports unreachable hosts that
  /// it has no questions for.
  func connect(_ hosts: some Collection<Target>) async {
    await withTaskGroup(of: Void.self) { group in
      for host in hosts { group.addTask { await self.connect(host) } }
    }
  }

  private func connect(_ host: Target) async {
    do throws(TransportError) {
      _ = try await inquiry(host)
    } catch {
      unreachable[host] = error
    }
  }

  private func inquiry(_ host: Target) async throws(TransportError) -> HostInquiry {
    if let known = unreachable[host] { throw known }
    if let open = inquiries[host] { return open }
    let made = try await HostInquiry.open(
      transport, to: state.destination(of: host), name: name, clock: clock)
    inquiries[host] = made
    return made
  }

  func freeBytes(on host: Target) -> Int? { inquiries[host]?.facts?.freeBytes }

  func close() async {
    let open = inquiries.values
    inquiries = [:]
    await withTaskGroup(of: Void.self) { group in
      for inquiry in open { group.addTask { await inquiry.close() } }
    }
  }
}
