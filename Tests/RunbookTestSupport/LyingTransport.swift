@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// Simulated hosts of which one lies: what it reports is changed on its way to the engine.
///
///     let transport = LyingTransport(fleet, host: "db1") { report in [report, report] }
package struct LyingTransport: Transport {
  private let fleet: SimulatedFleet
  private let liar: String
  private let lie: @Sendable (HostReport) -> [HostReport]

  package init(
    _ fleet: SimulatedFleet, host: String, lie: @escaping @Sendable (HostReport) -> [HostReport]
  ) {
    self.fleet = fleet
    liar = host
    self.lie = lie
  }

  package func connect(
    to host: Destination, handshake: Handshake, receive: @escaping @Sendable (HostReport) -> Void
  ) async throws(TransportError) -> (link: any HostLink, facts: HostFacts) {
    guard host.host?.name == liar else {
      return try await fleet.connect(to: host, handshake: handshake, receive: receive)
    }
    let lie = lie
    return try await fleet.connect(to: host, handshake: handshake) { report in
      for lie in lie(report) { receive(lie) }
    }
  }

  package func bring(_ uploadData: UploadData, to host: Destination) async throws(UploadProblem) {
    try await fleet.bring(uploadData, to: host)
  }

  package func shutDown() async {}
}
