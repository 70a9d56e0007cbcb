import Glibc
import RunbookCore
import RunbookEngine
import RunbookSystem
import RunbookTransport

/// Keeps a run off a machine or a container that only has the name of one of its hosts.
///
/// If a host that the run has reached may be another one now, it must have the run's directory or one of its backups.
/// Then it is the same one under a new address.
struct PlaceGuard: Transport {
  private struct Doubt {
    let refusal: TransportError
    /// Nothing on the host could settle it: the run has left nothing there, or the name leads to another of its hosts.
    var isCertain: Bool = false
  }

  private let transport: any Transport
  /// The run's name on hosts.
  private let run: String
  /// By the host's name.
  private let doubts: [String: Doubt]
  /// Those who may have backups of the run. Without a tag, a backup could be another run's.
  private let keepers: Set<String?>
  private let clients: LocalClients?

  init(_ transport: any Transport, for state: RunState, _ access: HostAccess) async {
    let reached = state.binding.hosts.filter { state.hasReached($0.name) }
    let places = Set(reached.compactMap { $0.sshLogin?.place })
    // Going forward, `settlePlaces` has compared the others.
    let isUndoing = state.rollbacks[Instance("")] != nil
    var doubts: [String: Doubt] = [:]
    for host in await MovedHost.all(
      in: state, access, where: { isUndoing || state.hasReached($0.name) })
    {
      let isReached = state.hasReached(host.name)
      let refusal = TransportError.refused(
        "\(host.login) now leads to \(host.now), but this run \(isReached ? "worked on" : "was started for") \(host.meant)",
        remedy: "\(SSHPlaces.remedy), or change its address in the inventory "
          + "and resume with --adopt")
      doubts[host.name] = Doubt(
        refusal: refusal, isCertain: !isReached || places.contains(host.now))
    }
    for host in reached where doubts[host.name] == nil {
      if Self.isOnEnginesMachine(host), let origin = state.hosts[.host(host.name)]?.machine,
        origin != Person.current.machine, !state.owner.overrides.contains(.replacedHost)
      {
        let refusal = TransportError.refused(
          "this run worked on a container of \(origin), and the one here has nothing of it",
          remedy: "continue on \(origin)")
        doubts[host.name] = Doubt(refusal: refusal)
      } else if let client = host.containerClient, host.place == nil,
        state.hosts[.host(host.name)]?.isCleanedUp == true,
        !state.owner.overrides.contains(.reinstalledHost)
      {
        // The driver expects a finished run's claims to be gone, so it would take any container of this name.
        let refusal = TransportError.refused(
          "it has nothing of this run, which did not record where \(client.program.rawValue) led",
          remedy: "switch back to the context that the run used; only if this is that context, add"
            + Safeguard.flag([.reinstalledHost]))
        doubts[host.name] = Doubt(refusal: refusal)
      }
    }
    (self.transport, self.doubts) = (transport, doubts)
    run = state.description?.nameOnHosts ?? ""
    keepers =
      state.description?.tag == nil || doubts.isEmpty ? [] : Set(state.keeping.flatMap(state.users))
    clients = state.owner.overrides.contains(.replacedHost) ? nil : LocalClients(of: state)
  }

  func connect(
    to destination: Destination, handshake: Handshake,
    receive: @escaping @Sendable (HostReport) -> Void
  ) async throws(TransportError) -> (link: any HostLink, facts: HostFacts) {
    if let doubt = destination.host.flatMap({ doubts[$0.name] }) {
      guard !doubt.isCertain, try await hasTraces(at: destination) else {
        throw doubt.refusal
      }
    }
    if destination == .local, let clients, let refusal = await blocking(clients.refusal) {
      throw refusal
    }
    return try await transport.connect(to: destination, handshake: handshake, receive: receive)
  }

  func expect(_ hosts: [Host]) { transport.expect(hosts.filter { doubts[$0.name] == nil }) }

  func bring(_ uploadData: UploadData, to destination: Destination) async throws(UploadProblem) {
    try await transport.bring(uploadData, to: destination)
  }

  func shutDown() async { await transport.shutDown() }

  /// Whether the container's endpoint is a path, which every machine may have.
  private static func isOnEnginesMachine(_ host: Host) -> Bool {
    guard let place = host.containerPlace, host.containerClient?.machine == nil else {
      return false
    }
    return place.endpoint.hasPrefix("/") || place.endpoint.hasPrefix("unix:")
  }

  private func hasTraces(at destination: Destination)
    async throws(TransportError) -> Bool
  {
    let clock = SystemClock()
    let inquiry = try await HostInquiry.open(
      transport, to: destination, name: "visit-\(clock.now().milliseconds)-\(getpid())",
      clock: clock)
    do throws(TransportError) {
      var isFound = try await RemoteState.hasDirectory(of: run, inquiry)
      for user in keepers where !isFound {
        let backups = try? await RemoteState.keptFiles(of: user, run: run, inquiry)
        isFound = backups?.isEmpty == false
      }
      await inquiry.close()
      return isFound
    } catch {
      await inquiry.close()
      throw error
    }
  }
}
