import Foundation
import RunbookApp
import RunbookCore

@testable import Harness

/// The built program with a directory of its own, and a real sshd for each machine. A class, because it owns that
/// directory.
final class LoopbackEngine {
  let servers: [LoopbackSSHD]
  let directory: String
  private var lost: Set<Int> = []

  init(_ servers: [LoopbackSSHD]) throws {
    self.servers = servers
    directory = try LoopbackSSHD.makeDirectory()
    try write("known_hosts", servers.map { try $0.knownHostsLine("ed25519") }.joined())
  }

  var connectionOptions: [String] {
    [
      "--identity", servers[0].identity, "--known-hosts", "\(directory)/known_hosts",
      "--reconnect-for", "100ms",
    ]
  }

  var hasState: Bool { FileManager.default.fileExists(atPath: "\(directory)/state") }

  func lose(server index: Int) {
    servers[index].stop()
    lost.insert(index)
  }

  /// Starts the lost servers again, and removes the directory and any lock that the run has left.
  func restore() async throws {
    for index in lost { try await servers[index].start() }
    let files = FileManager.default
    for name in try files.contentsOfDirectory(atPath: "/var/tmp")
    where name.hasPrefix("reprise-lock-") {
      let text = try? String(contentsOfFile: "/var/tmp/\(name)", encoding: .utf8)
      if text?.contains(directory) == true { try files.removeItem(atPath: "/var/tmp/\(name)") }
    }
    try files.removeItem(atPath: directory)
  }

  func state() async throws -> RunState {
    let store = try await StateLocation.openStore("\(directory)/state")
    return try await store.state(of: store.find(nil).id)
  }

  func eventCount() async throws -> Int {
    hasState ? try await StateLocation.openStore("\(directory)/state").find(nil).eventCount : 0
  }

  /// Waits until no script and no supervisor of the run is left.
  func waitForScripts() async throws {
    let marks = ["XDG_STATE_HOME=\(directory)"] + servers.map { "HOME=\($0.home)" }
    let isQuiet = await waitUntil(.seconds(20)) {
      !ProcessTable.parents().keys.contains { pid in
        let text = try? String(contentsOfFile: "/proc/\(pid)/environ", encoding: .utf8)
        return text?.split(separator: "\0").contains { marks.contains(String($0)) } ?? false
      }
    }
    if !isQuiet { throw TestFailure("a script or a supervisor outlives its engine") }
  }

  /// - Parameter started: is told the process.
  @discardableResult
  func reprise(
    _ arguments: [String], crashAfter event: Int? = nil, started: (pid_t) -> Void = { _ in }
  ) async throws -> RepriseProcess.Result {
    var environment = ["XDG_STATE_HOME": directory, "SSH_CONNECTION": "", "TOKEN": "a-long-token"]
    environment["REPRISE_CRASH_AFTER_EVENT"] = event.map(String.init)
    let all = arguments + ["--state", "\(directory)/state"]
    let process = try RepriseProcess(all, in: directory, environment: environment)
    started(process.pid)
    return try await process.wait()
  }

  /// Runs a command that drives the run. Throws if it ends in a way that no such command should.
  func drive(_ arguments: [String], crashAfter event: Int?) async throws -> (
    isRefused: Bool, text: String
  ) {
    let result = try await reprise(arguments + connectionOptions, crashAfter: event)
    let text = "exit \(result.status)\n" + result.text + result.errorText
    guard [0, 1, 64, 65, 69, 73, 75, 128 + Int(SIGKILL)].contains(result.status) else {
      throw TestFailure("reprise \(arguments.joined(separator: " ")): \(text)")
    }
    return ([64, 65].contains(result.status), text)
  }

  func write(_ name: String, _ text: String) throws {
    try text.write(toFile: "\(directory)/\(name)", atomically: true, encoding: .utf8)
  }
}
