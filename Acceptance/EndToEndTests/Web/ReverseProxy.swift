import Foundation
import Glibc

@testable import Harness

/// `reprise serve` behind Debian's nginx: TLS with a self-signed certificate, a port of its own, and a sub-path.
final class ReverseProxy {
  static let fixtures =
    Repository.root + "/Acceptance/web"

  /// `https://localhost:PORT/reprise`
  let address: String
  private let server: RepriseProcess
  private let nginx: SpawnedProcess

  /// Also installs the runbook `incident`: a question, a step that fails once, and a task in doubt.
  init(in place: Workplace) async throws {
    try FileManager.default.copyItem(
      atPath: Self.fixtures + "/incident.runbook",
      toPath: place.directory + "/runbooks/incident.runbook")
    let (outer, inner) = (try Loopback.listen(), try Loopback.listen())
    close(outer.descriptor)
    close(inner.descriptor)
    address = "https://localhost:\(outer.port)/reprise"
    let server = try place.start(["serve", "--listen", "127.0.0.1:\(inner.port)", "--url", address])
    self.server = server
    nginx = try SpawnedProcess(
      Self.fixtures + "/proxy",
      [place.directory, "\(outer.port)", "http://127.0.0.1:\(inner.port)/"],
      log: place.directory + "/nginx.log")
    let isUp = await waitUntil(.seconds(60)) {
      server.outputSoFar.contains("/enter/")
        && (try? Loopback.connect(port: outer.port)).map { close($0) } != nil
    }
    if !isUp { throw TestFailure("the server or nginx did not start: \(server.outputSoFar)") }
  }

  deinit {
    nginx.end(SIGTERM)
    server.kill(SIGTERM)
  }
}
