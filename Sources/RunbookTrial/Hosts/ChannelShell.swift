import RunbookCore
import RunbookEngine
import RunbookTransport

/// A shell that stays open on a host, beside the run's supervisor. It is started again after a reboot.
actor ChannelShell: HostShell {
  private let dialer: any Dialer
  private let destination: Destination
  private var open: (channel: any ByteChannel, events: AsyncStream<ByteChannelEvent>)?
  private var latest: Task<Result<[UInt8], TrialError>, Never>?

  /// As root, where sudo needs no password.
  private static let start: String =
    #"exec /bin/sh -c '[ "$(id -u)" = 0 ] || { sudo -n true </dev/null 2>/dev/null && exec sudo -n /bin/sh; }; exec /bin/sh'"#
  private static let mostBytes: Int = 512 << 20
  private static let patience: Duration = .seconds(600)

  init(_ dialer: any Dialer, to destination: Destination) {
    (self.dialer, self.destination) = (dialer, destination)
  }

  func run(_ code: String) async throws(TrialError) -> [UInt8] {
    let task = Task { [earlier = latest] in
      _ = await earlier?.value
      let wasOpen = open != nil
      let result = await attempt(code)
      if wasOpen, case .failure = result { return await attempt(code) }
      return result
    }
    latest = task
    return try await task.value.get()
  }

  func close() {
    open?.channel.close()
    open = nil
  }

  private func attempt(_ code: String) async -> Result<[UInt8], TrialError> {
    do throws(TransportError) {
      if open == nil {
        let (events, sender) = AsyncStream.makeStream(of: ByteChannelEvent.self)
        let channel = try await dialer.dial(destination, command: Self.start) { sender.yield($0) }
        open = (channel, events)
        // Its answer includes whatever the login has printed.
        _ = try await exchange(Survey.prelude)
      }
      return .success(try await exchange(code))
    } catch {
      close()
      return .failure(.incomparable(destination.target, error.reason))
    }
  }

  private func exchange(_ code: String) async throws(TransportError) -> [UInt8] {
    guard let (channel, events) = open else { throw .unreachable("its shell was closed") }
    let mark = "reprise-end-" + String(UInt64.random(in: 0...UInt64.max), radix: 36)
    channel.write(Array("{\n\(code)\n} </dev/null 2>/dev/null; printf %s \(mark)\n".utf8))
    let reading = Task { () -> Result<[UInt8], TransportError> in
      var (output, errors) = ([UInt8](), [UInt8]())
      for await event in events where output.count < Self.mostBytes {
        switch event {
        case .output(let bytes): output += bytes
        case .error(let bytes): errors = Array((errors + bytes).suffix(1000))
        case .closed(let reason):
          let said = String(decoding: errors, as: UTF8.self).trimmed
          return .failure(.unreachable(said.isEmpty ? reason : said))
        }
        if output.suffix(mark.utf8.count).elementsEqual(mark.utf8) {
          return .success(output.dropLast(mark.utf8.count))
        }
      }
      return .failure(
        .unreachable("its files could not be listed in ten minutes; name fewer with --compare"))
    }
    let timer = Task {
      try await Task.sleep(for: Self.patience)
      reading.cancel()
    }
    defer { timer.cancel() }
    return try await reading.value.get()
  }
}
