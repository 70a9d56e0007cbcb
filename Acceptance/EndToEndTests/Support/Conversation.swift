import Foundation
import Glibc

@testable import Harness

/// What an editor or an assistant says to `reprise lsp` or `reprise mcp`, and what it hears.
final class Conversation {
  typealias Message = [String: Any]

  private let process: RepriseProcess
  private let isFramed: Bool
  private let pipe: Int32
  private var isOpen = true
  private let place: Workplace
  private var heard = Data()
  private var length = 0
  private var lastID = 0
  /// What was told without having been asked for, and not looked at yet.
  private var told: [Message] = []

  /// - Parameter isFramed: with headers, as editors speak; else a message is a line.
  init(_ arguments: [String], at place: Workplace, isFramed: Bool) throws {
    self.isFramed = isFramed
    self.place = place
    let path = place.directory + "/pipe"
    unlink(path)
    guard mkfifo(path, 0o600) == 0 else { throw TestFailure("\(path) can't be made") }
    // For reading too: else opening it would wait for the other side.
    pipe = open(path, O_RDWR | O_NONBLOCK | O_CLOEXEC)
    process = try place.start(arguments, input: path)
  }

  deinit {
    if isOpen { close(pipe) }
  }

  // MARK: - Speaking

  func write(_ text: String) async throws { try await write(Data(text.utf8)) }

  private func write(_ bytes: Data) async throws {
    var rest = Array(bytes)[...]
    let isTaken = await waitUntil(.seconds(60)) {
      let count = rest.withUnsafeBytes { Glibc.write(pipe, $0.baseAddress, $0.count) }
      rest = rest.dropFirst(max(0, count))
      return rest.isEmpty || !process.isRunning
    }
    if !isTaken || !rest.isEmpty { throw TestFailure("\(process.description) reads nothing") }
  }

  private func send(_ message: Message) async throws {
    let body = try JSONSerialization.data(
      withJSONObject: message.merging(["jsonrpc": "2.0"]) { $1 })
    if isFramed { try await write("Content-Length: \(body.count)\r\n\r\n") }
    try await write(isFramed ? body : body + Data("\n".utf8))
  }

  func tell(_ method: String, _ parameters: Message = [:]) async throws {
    try await send(["method": method, "params": parameters])
  }

  /// The whole answer, be it a result or an error.
  func answer(_ method: String, _ parameters: Message = [:]) async throws -> Message {
    lastID += 1
    try await send(["id": lastID, "method": method, "params": parameters])
    while true {
      let message = try await hear()
      if message["id"] as? Int == lastID { return message }
      told.append(message)
    }
  }

  /// The result; an error is a failure of the test.
  func ask<Result>(
    _ method: String, _ parameters: Message = [:], _ type: Result.Type = Message.self
  ) async throws -> Result {
    let answer = try await answer(method, parameters)
    guard let result = answer["result"] as? Result else {
      throw TestFailure("\(method) was answered with \(answer)")
    }
    return result
  }

  // MARK: - Hearing

  /// The next thing that it says of itself.
  func hearTold() async throws -> Message {
    told.isEmpty ? try await hear() : told.removeFirst()
  }

  func hear() async throws -> Message {
    var message: Message?
    let isThere = await waitUntil(.seconds(60)) {
      message = take()
      return message != nil || !process.isRunning
    }
    guard let message = message ?? take() else {
      throw TestFailure("\(process.description) \(isThere ? "has ended" : "says nothing")")
    }
    return message
  }

  private func take() -> Message? {
    let new = process.output(from: length)
    length += new.count
    heard += new
    var body: Data
    if isFramed {
      guard let end = heard.firstRange(of: Data("\r\n\r\n".utf8)),
        let size = Int(String(decoding: heard[..<end.lowerBound], as: UTF8.self).dropFirst(16)),
        heard.endIndex - end.upperBound >= size
      else { return nil }
      body = heard[end.upperBound..<end.upperBound + size]
    } else {
      guard let end = heard.firstIndex(of: 0x0A) else { return nil }
      body = heard[...end]
    }
    heard = Data(heard[body.endIndex...])
    return (try? JSONSerialization.jsonObject(with: body)) as? Message
  }

  /// What it has taken of the processors: other tests run beside it.
  var processorTime: Duration {
    let text = (try? String(contentsOfFile: "/proc/\(process.pid)/stat", encoding: .utf8)) ?? ""
    let fields = text.split(separator: ")").last?.split(separator: " ") ?? []
    let ticks = fields.count > 12 ? (Int(fields[11]) ?? 0) + (Int(fields[12]) ?? 0) : 0
    return .milliseconds(ticks * 10)
  }

  /// Nothing more is said: how it ends.
  func end() async throws -> RepriseProcess.Result {
    close(pipe)
    isOpen = false
    return try await process.wait()
  }
}
