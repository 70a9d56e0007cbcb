import RunbookCore

/// Why a download stopped.
package enum DownloadProblem: Error, Hashable, Sendable {
  /// A retry may help, and keeps the bytes that have arrived.
  case interrupted(String)
  case failed(String)
}

/// The source of a `download`. It is read on a separate connection, as the step's user, and its bytes never
/// reach the journal.
package actor RemoteFile {
  private let connect: @Sendable () async throws(TransportError) -> HostInquiry
  /// Has the step's user and values, and the script's library.
  private var template: Exchange
  /// Gets the number of bytes that have arrived, and the total. Returns false to abort.
  private let progress: @Sendable (Int, Int) -> Bool
  private var host: HostInquiry?
  private var size: Int = 0

  init(
    _ template: Exchange, progress: @escaping @Sendable (Int, Int) -> Bool,
    connect: @escaping @Sendable () async throws(TransportError) -> HostInquiry
  ) {
    self.template = template
    self.progress = progress
    self.connect = connect
  }

  /// The names of the files that the last part of the path matches. Each is safe as the name of a local file.
  func matches() async throws(DownloadProblem) -> [String] {
    let bytes = try await output(of: "reprise_list_sources", limit: 16 << 20)
    let names = bytes.split(separator: UInt8(ascii: "/"))
    guard (1...Limits.downloadMatches).contains(names.count) else {
      throw .failed(
        "the pattern matches \(names.count) files; the limit is \(Limits.downloadMatches): pack them with tar"
      )
    }
    return try names.map { (bytes) throws(DownloadProblem) in
      guard let name = String(validating: bytes, as: UTF8.self), bytes.count <= 240, name != ".",
        name != "..",
        !bytes.contains(where: { $0 < 0x20 || $0 == 0x7F }), !name.hasSuffix(".reprise-part")
      else {
        throw .failed(
          "\(String(decoding: bytes.prefix(80), as: UTF8.self).debugDescription) can't be a local file name"
        )
      }
      return name
    }
  }

  /// From now on, reads that one of the `matches`.
  func select(_ name: String) {
    let path = Array((template.environment["reprise_path"] ?? "").utf8)
    let directory = path.prefix((path.lastIndex(of: UInt8(ascii: "/")) ?? -1) + 1)
    template.environment["reprise_path"] = String(decoding: directory, as: UTF8.self) + name
  }

  package func digest() async throws(DownloadProblem) -> FileDigest {
    let bytes = try await output(of: "reprise_describe_source", limit: 100)
    let words = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace)
    guard words.count == 2, let size = Int(words[0]), (0..<StatusRequest.beyond).contains(size),
      words[1].utf8.count == 64, words[1].allSatisfy(\.isHexDigit)
    else { throw .failed("the host sent an invalid size or checksum") }
    self.size = size
    return FileDigest(size: size, sha256: String(words[1]))
  }

  /// Returns fewer than `count` bytes if the file ends before.
  package func read(at offset: Int, count: Int) async throws(DownloadProblem) -> [UInt8] {
    guard progress(offset, size) else { throw .interrupted("it was cancelled") }
    return try await output(of: "reprise_read_source \(offset) \(count)", limit: count)
  }

  func close() async { await host?.close() }

  private func output(of call: String, limit: Int) async throws(DownloadProblem) -> [UInt8] {
    do throws(TransportError) {
      if host == nil { host = try await connect() }
    } catch {
      throw error.isTransient ? .interrupted(error.reason) : .failed(error.reason)
    }
    guard let host else { preconditionFailure("connected above") }
    var exchange = template
    // An earlier engine may have left claims in the same directory.
    exchange.key = "d" + String(UInt64.random(in: .min ... .max), radix: 36)
    exchange.items = template.scripts.map { .action(.init(text: $0.text + call), timeout: nil) }
    let deadline = host.clock.now() + Limits.checksumMilliseconds
    let timer = Task {
      while host.clock.now() < deadline, !Task.isCancelled {
        await host.clock.sleep(until: deadline)
      }
      host.wake()
    }
    defer { timer.cancel() }
    host.link.send(.exchange(exchange))
    defer { host.link.send(.discard(keys: [exchange.key])) }
    return try await collect(exchange.key, from: host, limit: limit, until: deadline)
  }

  private func collect(
    _ key: String, from host: HostInquiry, limit: Int, until deadline: Timestamp
  ) async throws(DownloadProblem) -> [UInt8] {
    var bytes: [UInt8] = []
    while host.clock.now() < deadline, !Task.isCancelled {
      let reports = await withTaskCancellationHandler(operation: host.reports, onCancel: host.wake)
      for report in reports {
        switch report {
        case .lost(let error): throw .interrupted(error.reason)
        case .notStarted(key, let reason): throw .failed(reason)
        case .ended(key, let end, _, _):
          if case .notStarted(let reason) = end.verdict { throw .failed(reason) }
        case .status(let status) where status.key == key:
          guard status.end?.verdict == .complete else { throw Self.problem(status) }
          guard status.end?.outputEnd != .cut else { throw .failed("the host's disk is full") }
          bytes += status.output
          guard bytes.count <= limit else { throw .failed("the host sent more than requested") }
          if status.output.isEmpty || bytes.count >= status.outputSize { return bytes }
        case .notStarted, .ended, .status, .pong, .stale: continue
        }
        host.link.send(.requestStatus(StatusRequest(key: key, outputOffset: bytes.count)))
      }
    }
    throw .interrupted("the host did not respond in time")
  }

  private static func problem(_ status: StatusReport) -> DownloadProblem {
    guard let line = status.error.split(separator: 10).last else {
      return .interrupted("reading was interrupted on the host")
    }
    return .failed(String(decoding: line.prefix(300), as: UTF8.self))
  }
}
