import Foundation
import Glibc
import Synchronization

/// A PostgreSQL server of the tests' own, on a socket and a port of loopback.
package final class PostgresServer: Sendable {
  package let directory: String
  package let port: Int
  private let server: Mutex<SpawnedProcess>

  package static let programs = "/usr/lib/postgresql/15/bin/"
  package static var isInstalled: Bool {
    FileManager.default.isExecutableFile(atPath: programs + "initdb")
  }

  /// One for all tests of a process, which ends with it.
  package static let shared: PostgresServer = {
    let server = try! PostgresServer()
    atexit { PostgresServer.shared.end() }
    return server
  }()

  package init() throws {
    directory = NSTemporaryDirectory() + "postgres-" + UUID().uuidString.prefix(8)
    port = Int.random(in: 20_000..<32_000)
    // The server refuses to run as root.
    let made = try SpawnedProcess.shell(
      """
      mkdir -m 755 \(directory) && cd \(directory) && mkdir -m 700 data && {
        test "$(id -u)" != 0 || chown -R postgres: . ; } &&
      \(Self.asServer)\(Self.programs)initdb -D data -U reprise -A trust -E UTF8 --locale=C -N
      """)
    guard made.status == 0 else { throw TestFailure("initdb: \(made.text)") }
    server = Mutex(try Self.start(directory, port))
    try waitUntilReady()
  }

  deinit { end() }

  package static var asServer: String {
    getuid() == 0 ? "setpriv --reuid=postgres --regid=postgres --init-groups " : ""
  }

  private static func start(_ directory: String, _ port: Int) throws -> SpawnedProcess {
    let words = (asServer + programs + "postgres").split(separator: " ").map(String.init)
    let settings = [
      "-D", "data", "-p", "\(port)", "-k", directory, "-c", "listen_addresses=127.0.0.1",
      "-c", "max_connections=200",
    ]
    return try SpawnedProcess(
      words.count == 1 ? words[0] : "/usr/bin/" + words[0], words.dropFirst() + settings,
      log: directory + "/log", directory: directory)
  }

  private func waitUntilReady() throws {
    let isReady = waitUntil(.seconds(60)) {
      (try? SpawnedProcess.shell(
        "\(Self.programs)pg_isready -q -h 127.0.0.1 -p \(port) -U reprise"))?.status == 0
    }
    if !isReady {
      throw TestFailure((try? String(contentsOfFile: directory + "/log", encoding: .utf8)) ?? "")
    }
  }

  /// The address of a database of that name, which is made.
  package func database(_ name: String) throws -> String {
    _ = try sql("CREATE DATABASE \(name)", in: "postgres")
    return address(of: name)
  }

  package func address(of name: String) -> String {
    "postgres://reprise@127.0.0.1:\(port)/\(name)"
  }

  package func sql(_ text: String, in database: String) throws -> String {
    let done = try SpawnedProcess.shell(
      "psql -XAtq -v ON_ERROR_STOP=1 '\(address(of: database))' -c \"\(text)\"")
    guard done.status == 0 else { throw TestFailure("\(text): \(done.text)") }
    return done.text
  }

  /// As a power cut: nothing is written any more.
  package func kill() {
    server.withLock { server in
      // The postmaster's children end when it is gone.
      server.end(SIGKILL)
    }
  }

  package func startAgain() throws {
    // Its last children hold its memory for a moment.
    let isStarted = waitUntil(.seconds(60)) {
      guard let started = try? Self.start(directory, port) else { return false }
      server.withLock { $0 = started }
      return waitUntil(.seconds(2)) {
        !started.isRunning
          || (try? SpawnedProcess.shell(
            "\(Self.programs)pg_isready -q -h 127.0.0.1 -p \(port) -U reprise"))?.status == 0
      } && started.isRunning
    }
    guard isStarted else { throw TestFailure("PostgreSQL does not start again") }
  }

  package func end() {
    // Fast: it ends its connections.
    server.withLock { $0.end(SIGINT) }
    try? FileManager.default.removeItem(atPath: directory)
  }
}
