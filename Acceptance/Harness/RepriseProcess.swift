import Foundation
import Glibc

/// The real binary, as a person or script runs it: standard input empty, no terminal.
final class RepriseProcess {
  struct Result: Sendable {
    /// Exit status; 128 + signal where a signal ended it.
    var status: Int
    var output: [UInt8]
    var error: [UInt8]

    var text: String { String(decoding: output, as: UTF8.self) }
    var errorText: String { String(decoding: error, as: UTF8.self) }
  }

  private let process: SpawnedProcess
  private let files: String
  let description: String

  /// `$REPRISE`, or else the debug build.
  static let binary: String = {
    let given = ProcessInfo.processInfo.environment["REPRISE"]
    return URL(filePath: given ?? Repository.root + "/.build/debug/reprise").standardized.path
  }()

  init(
    _ arguments: [String], in directory: String, environment: [String: String] = [:],
    input: String = "/dev/null"
  ) throws {
    description = "reprise " + arguments.joined(separator: " ")
    files = NSTemporaryDirectory() + "reprise-\(UUID().uuidString)"
    for end in [".out", ".err"] { try Data().write(to: URL(fileURLWithPath: files + end)) }
    process = try SpawnedProcess(
      Self.binary, arguments, log: files + ".out", errors: files + ".err", directory: directory,
      environment: ProcessInfo.processInfo.environment
        .merging(["LC_ALL": "C.UTF-8", "NO_COLOR": "1"]) { $1 }.merging(environment) { $1 },
      input: input)
  }

  /// Of a test that throws nothing lives on. Others have waited.
  deinit {
    process.end()
    removeFiles()
  }

  private func removeFiles() {
    for end in [".out", ".err"] { try? FileManager.default.removeItem(atPath: files + end) }
  }

  var pid: pid_t { process.pid }
  var isRunning: Bool { process.isRunning }

  func kill(_ signal: Int32 = SIGKILL) { Glibc.kill(pid, signal) }

  /// What it printed so far.
  var outputSoFar: String { String(decoding: output(), as: UTF8.self) }

  /// The same from one byte on.
  func output(from offset: Int = 0) -> Data {
    guard let file = FileHandle(forReadingAtPath: files + ".out") else { return Data() }
    defer { try? file.close() }
    try? file.seek(toOffset: UInt64(offset))
    return (try? file.readToEnd()) ?? Data()
  }

  /// Waits for its end; a process that takes longer than `limit` is killed, and the test fails.
  func wait(_ limit: Duration = .seconds(60)) async throws -> Result {
    let hasEnded = await waitUntil(limit) { !process.isRunning }
    process.end()
    let output = FileManager.default.contents(atPath: files + ".out") ?? Data()
    let error = FileManager.default.contents(atPath: files + ".err") ?? Data()
    removeFiles()
    let result = Result(
      status: process.exitStatus ?? -1, output: Array(output), error: Array(error))
    if !hasEnded {
      throw TestFailure("\(description) did not end: \(result.text) \(result.errorText)")
    }
    return result
  }
}
