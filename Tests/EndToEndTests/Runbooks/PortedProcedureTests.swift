import Foundation
import Glibc
import RunbookTestSupport
import Testing

/// Procedures from the manuals of other software. The runbooks and their lab are in `Fixtures/ports`.
@Suite struct PortedProcedureTests {
  private static let driver: String =
    Repository.root + "/Tests/EndToEndTests/Fixtures/ports/ports.py"

  @Test(
    .enabled(if: Sample.isWhole && getuid() == 0, "make soak, as root"),
    arguments: ["mariadb-switchover", "knot-record", "nats-upgrade"])
  func aKilledRunIsResumedOnTheRealSoftware(_ name: String) async throws {
    let log = NSTemporaryDirectory() + "ports-" + UUID().uuidString + ".log"
    defer { unlink(log) }
    let process = try SpawnedProcess(
      "/usr/bin/python3", ["-B", Self.driver, RepriseProcess.binary, name], log: log)
    defer { process.end(SIGTERM) }
    await waitUntil(.seconds(1800)) { !process.isRunning }
    let text = try String(contentsOfFile: log, encoding: .utf8)
    #expect(process.exitStatus == 0, "\(text)")
    #expect(text.contains("passed: \(name)"), "\(text)")
  }
}
