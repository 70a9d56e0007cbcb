import RunbookCore
import RunbookEngine

/// Finds the place of a container that has none yet, before entering it. The driver journals the answer.
struct PlaceFinder: Transport {
  private let transport: SessionTransport

  init(_ transport: SessionTransport) { self.transport = transport }

  func connect(
    to destination: Destination, handshake: Handshake,
    receive: @escaping @Sendable (HostReport) -> Void
  ) async throws(TransportError) -> (link: any HostLink, facts: HostFacts) {
    guard var host = destination.host, let client = host.containerClient, host.place == nil else {
      return try await transport.connect(to: destination, handshake: handshake, receive: receive)
    }
    host.place = try await transport.place(of: client)
    var made = try await transport.connect(
      to: .remote(host), handshake: handshake, receive: receive)
    made.facts.place = host.place
    transport.notice(
      host.place.map { "\(host.name) is in \($0)" }
        ?? "\(host.name): \(client.program.rawValue) can't tell where it leads, so this run follows its current settings"
    )
    return made
  }

  func expect(_ hosts: [Host]) { transport.expect(hosts) }

  func bring(_ uploadData: UploadData, to destination: Destination) async throws(UploadProblem) {
    try await transport.bring(uploadData, to: destination)
  }

  func shutDown() async { await transport.shutDown() }
}
