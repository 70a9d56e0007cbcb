import RunbookCore
import RunbookEngine
import Synchronization

/// The shell of an early login. It has read the supervisor's program, and has written nothing on its host.
///
/// A class because the channel's thread shares it.
final class WaitingShell: Sendable {
  private struct State {
    /// The end of the output so far, in which the shell's mark may begin.
    var tail: [UInt8] = []
    var isClosed: Bool = false
    var receive: (@Sendable (ByteChannelEvent) -> Void)?
  }

  /// Gets the channel's events: until a link takes over, it only looks for the mark.
  private final class Listener: Sendable {
    let state: Mutex<State> = Mutex(State())
    /// Yields when the shell waits, and ends when the channel does.
    let marks: (stream: AsyncStream<Void>, continuation: AsyncStream<Void>.Continuation) =
      AsyncStream.makeStream()
    private let mark: [UInt8]

    init(mark: [UInt8]) { self.mark = mark }

    func take(_ event: ByteChannelEvent) {
      let receive: (@Sendable (ByteChannelEvent) -> Void)? = state.withLock { state in
        if let receive = state.receive { return receive }
        switch event {
        case .output(let bytes):
          let text: [UInt8] = state.tail + bytes
          if text.firstRange(of: mark) != nil { marks.continuation.yield() }
          state.tail = Array(text.suffix(mark.count - 1))
        case .error: break
        case .closed:
          state.isClosed = true
          marks.continuation.finish()
        }
        return nil
      }
      receive?(event)
    }
  }

  /// With a patience of its own: the host has answered before, so a long silence means that the connection is dead.
  private struct Channel: ByteChannel {
    let inner: any ByteChannel
    let patience: Duration

    func write(_ bytes: [UInt8]) { inner.write(bytes) }
    func drained(to limit: Int) async { await inner.drained(to: limit) }
    func close() { inner.close() }
  }

  private let login: EarlyLogin
  private let listener: Listener
  private let start: ContinuousClock.Instant
  private let loginTime: Duration

  /// Nil if the host is not for an early login, or its shell does not answer.
  init?(on host: Host, by dialer: any Dialer, shell: String, nonce: String, timing: LinkTiming)
    async throws(TransportError)
  {
    let (listener, start) = (Listener(mark: Array("\(nonce) W\n".utf8)), ContinuousClock.now)
    let command: String = SupervisorProgram.command(shell: shell)
    guard
      let login = try await dialer.dialEarly(host, command: command, receive: { listener.take($0) })
    else { return nil }
    login.channel.write(SupervisorProgram.waiting(nonce: nonce))
    let timer: Task<Void, Never> = Task {
      try? await Task.sleep(for: max(timing.handshake, login.channel.patience))
      listener.marks.continuation.finish()
    }
    defer { timer.cancel() }
    var marks: AsyncStream<Void>.Iterator = listener.marks.stream.makeAsyncIterator()
    guard await marks.next() != nil else {
      login.channel.close()
      return nil
    }
    (self.login, self.listener, self.start, loginTime) = (login, listener, start, .now - start)
  }

  /// Since the login began, rounded up.
  var ageInSeconds: Int { Int((ContinuousClock.now - start).components.seconds) + 1 }

  /// The channel, whose events go to `receive` from now on. Nil if it has ended, or a new login would lead elsewhere.
  func handOver(to receive: @escaping @Sendable (ByteChannelEvent) -> Void) async -> (
    any ByteChannel
  )? {
    let isUsable: Bool =
      await login.leadsToHost()
      && listener.state.withLock { state in
        state.receive = receive
        return !state.isClosed
      }
    if isUsable { return Channel(inner: login.channel, patience: loginTime) }
    close()
    return nil
  }

  /// The shell reads the end of its input, and exits.
  func close() { login.channel.close() }
}
