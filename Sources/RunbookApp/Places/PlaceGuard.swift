import Glibc
import RunbookCore
import RunbookEngine
import RunbookSystem
import RunbookTransport

/// Keeps a run off a machine or a container that only has the name of one of its hosts.
///
/// If a host that the run has reached may be another one now, it must have the run's directory. Then it is the same
/// one under a new address.
struct PlaceGuard: Transport {
  private struct Doubt {
    let refusal: TransportError
    /// The name leads to another host of the run, which has the directory too.
    var isCertain: Bool = false
  }

  private let transport: any Transport
  /// The run's name on hosts.
  private let run: String
  /// By the host's name.
  private let doubts: [String: Doubt]

  init(_ transport: any Transport, for state: RunState, _ access: HostAccess) async {
    let reached = state.binding.hosts.filter { state.hosts[.host($0.name)]?.directoryID != nil }
    let moved = await MachinePlaces.moved(among: reached, access)
    let places = Set(reached.compactMap { $0.sshLogin?.place })
    var doubts: [String: Doubt] = [:]
    for host in reached {
      if let now = moved[host.name], let login = host.sshLogin, let meant = login.place {
        let refusal = TransportError.refused(
          "\(login.name) now leads to \(now), but this run worked on \(meant)",
          remedy: "\(SSHPlaces.remedy), or change its address in the inventory "
            + "and resume with --adopt")
        doubts[host.name] = Doubt(refusal: refusal, isCertain: places.contains(now))
      } else if Self.isOnEnginesMachine(host), let origin = state.hosts[.host(host.name)]?.machine,
        origin != Person.current.machine, !state.owner.acceptsOtherMachines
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
  }

  func connect(
    to destination: Destination, handshake: Handshake,
    receive: @escaping @Sendable (HostReport) -> Void
  ) async throws(TransportError) -> (link: any HostLink, facts: HostFacts) {
    if let doubt = destination.host.flatMap({ doubts[$0.name] }) {
      guard !doubt.isCertain, try await hasDirectory(at: destination) else {
        throw doubt.refusal
      }
    }
    return try await transport.connect(to: destination, handshake: handshake, receive: receive)
  }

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

  private func hasDirectory(at destination: Destination)
    async throws(TransportError) -> Bool
  {
    let clock = SystemClock()
    let inquiry = try await HostInquiry.open(
      transport, to: destination, name: "visit-\(clock.now().milliseconds)-\(getpid())",
      clock: clock)
    do throws(TransportError) {
      let directories = try await RemoteState.directories(inquiry)
      await inquiry.close()
      return directories.contains { $0.path == run }
    } catch {
      await inquiry.close()
      throw error
    }
  }
}

extension Owner {
  /// `--ignore-drift` is given for other reasons, so it accepts only a machine that an adoption has shown.
  var ignoresDrift: Bool { overrides.isSuperset(of: Safeguard.drift) }

  fileprivate var acceptsOtherMachines: Bool { overrides.contains(.replacedHost) && !ignoresDrift }
}
