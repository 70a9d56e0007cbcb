import Foundation
import RunbookTestSupport
import Synchronization

@testable import GeneratedRuns
@testable import Harness
@testable import RunbookRehearsal

/// Lets real scripts act on `DependentHosts`: the shell function `world` sends its arguments through a pipe, and ends as
/// the answer says. File actions change real files, which are read into the cells. A class, because it owns a directory
/// and a thread.
final class LoopbackWorld: Sendable {
  let hosts = DependentHosts()
  let directory: String
  private let requests: Int32
  /// A process to kill once so many more scripts have run.
  private let victim = Mutex<(process: pid_t, countdown: Int)?>(nil)

  init() throws {
    directory = try LoopbackSSHD.makeDirectory()
    mkfifo("\(directory)/requests", 0o600)
    // Also for writing, so that it does not end with the first script.
    requests = open("\(directory)/requests", O_RDWR | O_CLOEXEC)
    if requests < 0 { throw TestFailure("can't make a pipe in \(directory)") }
    Thread.detachNewThread { self.serve() }
  }

  var shell: String {
    """
    world() {
      reply='\(directory)/reply-'$$
      mkfifo "$reply"
      exec 7<> "$reply"
      words=$(printf '%s|' $$ "$(printenv host || echo local)" "$@")
      echo "$words" > '\(directory)/requests'
      read -r status words <&7
      rm "$reply"
      for word in $words; do echo "$word"; done
      return "$status"
    }
    """
  }

  func end() throws {
    _ = write(requests, "\n", 1)
    try FileManager.default.removeItem(atPath: directory)
  }

  /// The script that is running then has acted, and ends without its engine.
  func kill(_ process: pid_t, afterScripts count: Int) { victim.withLock { $0 = (process, count) } }
  func spare() { victim.withLock { $0 = nil } }

  func readFiles() {
    var contents: [HostCells.Key: String] = [:]
    for name in (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? [] {
      guard let key = HostCells.Key(fileName: name) else { continue }
      contents[key] = try? String(contentsOfFile: "\(directory)/\(name)", encoding: .utf8)
    }
    hosts.world.withLock { $0.cells.replaceFiles(with: contents) }
  }

  /// An empty line ends it.
  private func serve() {
    defer { close(requests) }
    var (line, byte) = ([UInt8](), UInt8(0))
    while read(requests, &byte, 1) == 1 {
      guard byte == UInt8(ascii: "\n") else {
        line.append(byte)
        continue
      }
      if line.isEmpty { return }
      let text = String(decoding: line, as: UTF8.self).replacing(" ", with: ",")
      answer(text.split(separator: "|").map(String.init))
      line = []
    }
  }

  /// - Parameter request: the script's process, its host, and the arguments of `world`.
  private func answer(_ request: [String]) {
    readFiles()
    let result = hosts.run(Array(request.dropFirst(2)), on: request[1])
    victim.withLock { victim in
      if let (process, countdown) = victim, countdown == 0 { Glibc.kill(process, SIGKILL) }
      victim?.countdown -= 1
    }
    // No power can be cut here, so the action fails after it has acted.
    let line =
      "\(result.isCutShort ? 1 : result.status) \(result.output.replacing("\n", with: " "))\n"
    let reply = open("\(directory)/reply-\(request[0])", O_RDWR | O_CLOEXEC)
    guard reply >= 0 else { return }
    _ = write(reply, line, line.utf8.count)
    close(reply)
  }
}
