import Foundation
import RunbookTestSupport

/// A real PgBouncer on loopback, in front of a test's server.
struct PgBouncer {
  let port: Int
  private let process: SpawnedProcess

  init(_ server: PostgresServer, mode: String) async throws {
    let port = try LoopbackSSHD.freePort()
    let file = "\(server.directory)/pgbouncer-\(port).ini"
    try """
    [databases]
    * = host=127.0.0.1 port=\(server.port) user=reprise
    [pgbouncer]
    listen_addr = 127.0.0.1
    listen_port = \(port)
    unix_socket_dir =
    auth_type = any
    pool_mode = \(mode)
    default_pool_size = 80

    """.write(toFile: file, atomically: true, encoding: .utf8)
    self.port = port
    process = try SpawnedProcess(
      "/bin/sh", ["-c", "exec \(PostgresServer.asServer)/usr/sbin/pgbouncer \(file)"],
      log: file + ".log")
    guard await waitUntil(.seconds(30), { (try? Loopback.connect(port: port)).map(close) != nil })
    else {
      process.end()
      throw TestFailure(try String(contentsOfFile: file + ".log", encoding: .utf8))
    }
  }

  func stop() { process.end() }
}
