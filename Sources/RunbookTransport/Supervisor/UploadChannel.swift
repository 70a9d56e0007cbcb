import RunbookCore
import RunbookEngine
import RunbookSystem
import Synchronization

/// Uploads one file over its own channel: waits for the host to name the start offset, sends pieces as fast
/// as the host takes them, and waits for its confirmation.
struct UploadChannel: Sendable {
  let dialer: any Dialer
  let shell: String
  let nonce: String
  let timing: LinkTiming

  /// Bytes read and sent at a time. As many again may be queued, which bounds the memory of a transfer.
  private static let piece = 256 << 10

  /// From this size on, a faster cipher repays a slower login.
  private static let bulk: Int = 64 << 20

  func bring(_ uploadData: UploadData, to host: Destination) async throws(UploadProblem) {
    guard let run = StateName.encode(uploadData.run),
      let name = StateName.encode(uploadData.hostName),
      let key = StateName.encode(uploadData.key)
    else { throw .refused("the names of the run and the host are too long for a directory") }
    // `bring.sh` prints only a few short lines; events beyond the buffer are dropped.
    let (events, sender) = AsyncStream.makeStream(
      of: ByteChannelEvent.self, bufferingPolicy: .bufferingOldest(256))
    let channel: any ByteChannel
    let command: String = SupervisorProgram.command(shell: shell)
    let receive: @Sendable (ByteChannelEvent) -> Void = { event in
      sender.yield(event)
      if case .closed = event { sender.finish() }
    }
    do throws(TransportError) {
      channel =
        if uploadData.size >= Self.bulk {
          try await dialer.dialForBulk(host, command: command, receive: receive)
        } else {
          try await dialer.dial(host, command: command, receive: receive)
        }
    } catch {
      throw .interrupted(error.reason)
    }
    channel.write(
      SupervisorProgram.bringing(
        run: run, hostName: name, key: key, uploadData.size, version: uploadData.version, nonce: nonce))
    let watch = Watch(Deadline(after: timing.uploadData))
    let result = await withTaskGroup(
      of: Result<Void, UploadProblem>.self, returning: Result<Void, UploadProblem>.self
    ) { group in
      group.addTask { await carry(uploadData, channel, events, watch) }
      group.addTask { await stall(uploadData, channel, watch) }
      let first = await group.next() ?? .failure(.interrupted("it was cancelled"))
      channel.close()
      sender.finish()
      group.cancelAll()
      return first
    }
    try result.get()
  }

  /// The bytes sent so far, and the deadline for further progress.
  private final class Watch: Sendable {
    private let state: Mutex<(deadline: Deadline, sent: Int)>

    init(_ deadline: Deadline) { state = Mutex((deadline, 0)) }

    var isOver: Bool { state.withLock { $0.deadline.hasPassed } }
    var sent: Int { state.withLock { $0.sent } }
    func moved(_ sent: Int, next: Deadline) { state.withLock { $0 = (next, sent) } }
  }

  /// Returns when the transfer is cancelled or has made no progress for too long.
  private func stall(
    _ uploadData: UploadData, _ channel: any ByteChannel, _ watch: Watch
  ) async -> Result<Void, UploadProblem> {
    while !Task.isCancelled {
      try? await Task.sleep(for: .milliseconds(200))
      if watch.isOver { return .failure(.interrupted("the host stopped accepting data")) }
      guard uploadData.progress(watch.sent) else { break }
    }
    return .failure(.interrupted("it was cancelled"))
  }

  private func carry(
    _ uploadData: UploadData, _ channel: any ByteChannel, _ events: AsyncStream<ByteChannelEvent>,
    _ watch: Watch
  ) async -> Result<Void, UploadProblem> {
    do throws(UploadProblem) {
      var answers = Answers(events, nonce: nonce)
      var offset = try await answers.offset(upTo: uploadData.size)
      uploadData.begins(offset)
      while offset < uploadData.size, !Task.isCancelled {
        let count = min(Self.piece, uploadData.size - offset)
        let bytes = try await read(uploadData, offset, count)
        await channel.drained(to: Self.piece)
        channel.write(bytes)
        offset += count
        watch.moved(offset, next: Deadline(after: timing.uploadData))
      }
      await channel.drained(to: 0)
      watch.moved(offset, next: Deadline(after: timing.uploadData))
      try await answers.end()
      return .success(())
    } catch {
      return .failure(error)
    }
  }

  private func read(
    _ uploadData: UploadData, _ offset: Int, _ count: Int
  ) async throws(UploadProblem) -> [UInt8] {
    do throws(LocalFileProblem) {
      let bytes = try await uploadData.read(offset, count)
      if bytes.count == count { return bytes }
    } catch {
      throw .local(error)
    }
    throw .refused("the local file was truncated during the copy")
  }
}

/// Reads the answers of `bring.sh`, line by line.
private struct Answers {
  private var events: AsyncStream<ByteChannelEvent>.Iterator
  private let mark: String
  private var lines = LineBuffer()
  private static let limit = 128 << 10

  init(_ events: AsyncStream<ByteChannelEvent>, nonce: String) {
    self.events = events.makeAsyncIterator()
    mark = nonce + " "
  }

  /// The offset from which the host wants the file.
  mutating func offset(upTo size: Int) async throws(UploadProblem) -> Int {
    let words = try await next().split(separator: " ")
    guard words.count == 2, words[0] == "O", let offset = words[1].number(in: 0...size) else {
      throw .refused("unexpected response from the host")
    }
    return offset
  }

  mutating func end() async throws(UploadProblem) {
    guard try await next() == "D" else { throw .interrupted("the transfer was incomplete") }
  }

  /// The next protocol line other than `G`. Throws on a refusal (`F`).
  private mutating func next() async throws(UploadProblem) -> String {
    var reason = "the channel was closed"
    while true {
      while let line = lines.nextLine() {
        let text = String(decoding: line, as: UTF8.self)
        guard text.hasPrefix(mark) else { continue }
        let words = text.dropFirst(mark.count)
        if words == "G" { continue }
        if words.hasPrefix("F ") { throw .refused(String(words.dropFirst(2))) }
        return String(words)
      }
      guard lines.count <= Self.limit else { throw .refused("its login shell prints too much output") }
      switch await events.next() {
      case .output(let bytes)?: lines.append(bytes)
      case .error?: break
      case .closed(let why)?: reason = why
      case nil: throw .interrupted(reason)
      }
    }
  }
}
