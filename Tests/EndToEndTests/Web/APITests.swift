import Foundation
import RunbookTestSupport
import Testing

/// The API and the guards of `reprise serve`, as scripts use them. The tests are in `Fixtures/web`.
@Suite("The API", .serialized, .timeLimit(.minutes(15)))
struct APITests {
  static func run(_ module: String, state: String = "") async throws {
    let log = NSTemporaryDirectory() + "api-" + UUID().uuidString
    defer { unlink(log) }
    let variables = ["REPRISE": RepriseProcess.binary, "SHARED_STATE": state]
    let process = try SpawnedProcess(
      "/usr/bin/python3", ["-B", "-m", "unittest", module], log: log,
      directory: ReverseProxy.fixtures,
      environment: ProcessInfo.processInfo.environment.merging(variables) { $1 })
    defer { process.end(SIGINT) }
    await waitUntil(.seconds(840)) { !process.isRunning }
    let text = try String(contentsOfFile: log, encoding: .utf8)
    #expect(process.exitStatus == 0 && !text.contains("Ran 0 tests"), "\(text)")
  }

  @Test(arguments: [
    "test_incident", "test_decisions", "test_starting", "test_proxy", "test_access", "test_limits",
    "test_alertmanager", "test_schema", "test_stored", "test_server_paths",
    "test_seen", "test_without", "test_situation",
  ])
  func scripts(module: String) async throws { try await Self.run(module) }

  @Test(
    .enabled(if: PostgresServer.isInstalled, "needs PostgreSQL"),
    arguments: ["test_shared", "test_stored"])
  func scriptsWithPostgreSQL(module: String) async throws {
    try await Self.run(module, state: PostgresServer.shared.database(module))
  }
}
