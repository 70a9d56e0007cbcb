import RunbookCore
import RunbookEngine
import RunbookSystem
import Synchronization

/// A link over one byte channel: does the handshake, encodes frames, decodes reports, pings.
///
/// A class because the engine, the channel's thread and the keep-alive thread (`pulse`) share it. Reports are
/// delivered one at a time and in order, whichever thread produced them.
package final class SupervisorLink: HostLink {
  typealias HandshakeAnswer = CheckedContinuation<Result<HostFacts, TransportError>, Never>

  enum Phase {
    case handshake(HandshakeAnswer?)
    /// The handshake finished before `handshaken()` was called.
    case handshaken(Result<HostFacts, TransportError>)
    case open
    case leaving([CheckedContinuation<Void, Never>])
    case over
  }

  struct State {
    var phase = Phase.handshake(nil)
    var channel: (any ByteChannel)?
    var pulse: IOChannel?
    var encoder = SupervisorEncoder()
    var decoder: SupervisorDecoder
    var pings = 0
    var isAwaitingAnswer = false
    var deadline: Deadline?
    /// The deadline for the answer to the oldest request.
    var patience = Deadline(after: .zero)
    var silentAt: Deadline = .init(after: .zero)
    var outbox: [HostReport] = []
    var isDelivering = false
    /// Reports are held back until the first `send` or ping. Before `connect` has returned, the engine does
    /// not know this link and would drop them.
    var isReleased = false

    /// Records that `frame` is being sent, so that the host may answer it.
    mutating func expect(_ frame: HostFrame, _ timing: LinkTiming) {
      if !decoder.isAsked { (patience, silentAt) = (Deadline(after: timing.status), Deadline(after: timing.silence)) }
      decoder.expect(frame)
    }
  }

  let state: Mutex<State>
  let timing: LinkTiming
  let log: HostLog
  let sudo: SudoCredential?
  let receive: @Sendable (HostReport) -> Void

  init(
    nonce: String, timing: LinkTiming, log: HostLog, sudo: SudoCredential? = nil,
    receive: @escaping @Sendable (HostReport) -> Void
  ) {
    state = Mutex(State(decoder: SupervisorDecoder(nonce: nonce)))
    self.timing = timing
    self.log = log
    self.sudo = sudo
    self.receive = receive
  }

  /// Sends the supervisor program and the handshake, and starts the deadlines.
  func open(_ channel: any ByteChannel, pulse: IOThread, _ opening: [UInt8]) {
    let member = pulse.adopt { KeepAliveMember(link: self) }
    let isOver = state.withLock { state in
      state.channel = channel
      state.pulse = IOChannel(thread: pulse, member: member)
      state.deadline = Deadline(after: max(timing.handshake, channel.patience))
      if case .handshaken = state.phase { return true }
      return false
    }
    channel.write(opening)
    wakeKeepAlive()
    if isOver { channel.close() }
  }

  /// Waits for the answer to the handshake, until its deadline.
  func handshaken() async throws(TransportError) -> HostFacts {
    let result = await withTaskCancellationHandler {
      await withCheckedContinuation { (continuation: HandshakeAnswer) in
        let early: Result<HostFacts, TransportError>? = state.withLock { state in
          guard case .handshaken(let result) = state.phase else {
            state.phase = .handshake(continuation)
            return nil
          }
          begin(&state, result)
          return result
        }
        if let early { continuation.resume(returning: early) }
      }
    } onCancel: {
      settle(.failure(.unreachable("connecting was cancelled")))
    }
    if case .failure = result { abandon() }
    return try result.get()
  }

  package func send(_ frame: HostFrame) {
    let answer: HostReport? = state.withLock { state in
      state.isReleased = true
      guard case .open = state.phase else { return nil }
      if case .requestStatus(let request) = frame, let report = state.decoder.attachedAnswer(to: request) {
        return .status(report)
      }
      do throws(SupervisorEncoder.Refusal) {
        // Write under the lock, so that frames are sent in the order in which they were encoded.
        let bytes = try state.encoder.encode(frame)
        let preparation = state.encoder.preparation(for: frame)
        log.sent(frame, bytes: preparation.count + bytes.count)
        state.channel?.write(SupervisorEncoder.announcingLengths(preparation + (sudo?.prefix(for: frame) ?? []) + bytes))
        state.expect(frame, timing)
        return nil
      } catch {
        return .notStarted(key: error.key, error.reason)
      }
    }
    deliver(answer.map { [$0] } ?? [])
  }

  package var timeUntilLoss: Int? {
    state.withLock { state in
      guard state.decoder.isAsked, state.silentAt.hasPassed, let deadline = state.deadline else { return nil }
      // The next ping has yet to be sent and to time out.
      return Int(deadline.milliseconds) + (state.isAwaitingAnswer ? 0 : Int(timing.answer / .milliseconds(1)))
    }
  }

  package func abort() { abandon() }

  package func close() async {
    await withCheckedContinuation { continuation in
      let isOver = state.withLock { state in
        switch state.phase {
        case .leaving(let others):
          state.phase = .leaving(others + [continuation])
          return false
        case .open:
          state.phase = .leaving([continuation])
          state.outbox = []
          state.deadline = Deadline(after: timing.leave)
          state.channel?.write(SupervisorEncoder.leave)
          return false
        case .handshake, .handshaken, .over: return true
        }
      }
      if isOver { continuation.resume() } else { wakeKeepAlive() }
    }
    abandon()
  }
}

/// Incoming events, keep-alive and shutdown.
extension SupervisorLink {
  /// Handles an event of the channel, on the channel's thread.
  func take(_ event: ByteChannelEvent) {
    let (messages, loss): ([SupervisorDecoder.Message], String?) = state.withLock { state in
      state.isAwaitingAnswer = false
      state.silentAt = Deadline(after: timing.silence)
      let answered = state.decoder.answered
      defer {
        if state.decoder.hasRejectedPassword { sudo?.markRejected() }
        if state.decoder.answered != answered { state.patience = Deadline(after: timing.status) }
      }
      switch event {
      case .output(let bytes): return (state.decoder.takeOutput(bytes), nil)
      case .error(let bytes): return (state.decoder.takeErrors(bytes), nil)
      case .closed(let reason):
        // Quote the noise only during the handshake: later, shell messages may contain the runbook's values.
        let words = if case .handshake = state.phase { state.decoder.lastWords } else { "" }
        return ([], words.isEmpty ? reason : "\(reason) (\(words))")
      }
    }
    for message in messages { take(message) }
    if let loss { lose(.unreachable(loss)) }
  }

  private func take(_ message: SupervisorDecoder.Message) {
    switch message {
    case .ready(let facts): settle(.success(facts))
    case .unfit(let what, let detail): settle(.failure(.unfit(what, detail: detail)))
    case .goodbye: leave()
    case .violation(let reason): lose(.distrusted(reason))
    case .report(.pong(let number)) where number < 0: log("← ping reply")  // Our own.
    case .report(.stale(let known)):
      if !settle(.failure(.stale(knownEpoch: known))) { deliver([.stale(knownEpoch: known)]) }
    case .report(let report):
      state.withLock { $0.encoder.note(report) }
      deliver([report])
    }
  }

  enum Beat {
    case at(Deadline)
    case idle, over
  }

  /// Called by the keep-alive thread when a deadline may have passed; returns when to call again.
  func beat() -> Beat {
    enum Act {
      case wait(Beat)
      case giveUp(TransportError)
      case ping(Deadline)
      case leave
    }
    let act: Act = state.withLock { state in
      if case .over = state.phase { return .wait(.over) }
      guard let deadline = state.deadline else { return .wait(.idle) }
      guard deadline.hasPassed else { return .wait(.at(deadline)) }
      if deadline.wasMissed {
        // This process was suspended, and answers may be waiting unread: ping again before giving up.
        state.isAwaitingAnswer = false
        state.patience = Deadline(after: timing.status)
      }
      switch state.phase {
      case .handshake:
        let words = state.decoder.lastWords
        return .giveUp(
          .unreachable(
            "timed out waiting for the shell" + (words.isEmpty ? "" : "; it printed: \(words)")))
      case .leaving: return .leave
      case .open where state.isAwaitingAnswer:
        return .giveUp(.unreachable("ping timed out"))
      case .open where state.decoder.isAsked && state.patience.hasPassed:
        return .giveUp(.distrusted("it is sending data, but no valid response"))
      case .open:
        state.pings += 1
        state.expect(.ping(-state.pings), timing)
        state.isAwaitingAnswer = true
        state.isReleased = true
        log("→ ping")
        state.channel?.write(Array("_p -\(state.pings)\n".utf8))
        let next = Deadline(after: timing.answer)
        state.deadline = next
        return .ping(next)
      case .handshaken, .over: return .wait(.idle)
      }
    }
    switch act {
    case .wait(let beat): return beat
    case .ping(let next):
      deliver([])
      return .at(next)
    case .giveUp(let reason):
      lose(reason)
      return .over
    case .leave:
      leave()
      return .over
    }
  }

  /// Completes the handshake. False: it was already complete.
  @discardableResult
  func settle(_ result: Result<HostFacts, TransportError>) -> Bool {
    let (isFirst, waiting): (Bool, HandshakeAnswer?) = state.withLock { state in
      guard case .handshake(let waiting) = state.phase else { return (false, nil) }
      if waiting != nil {
        begin(&state, result)
      } else {
        state.phase = .handshaken(result)
      }
      return (true, waiting)
    }
    waiting?.resume(returning: result)
    wakeKeepAlive()
    return isFirst
  }

  func begin(_ state: inout State, _ result: Result<HostFacts, TransportError>) {
    switch result {
    case .success:
      state.phase = .open
      state.deadline = Deadline(after: timing.ping)
    case .failure: state.phase = .over
    }
  }

  /// Handles the loss of the link: delivers `lost` as the last report, or fails the handshake.
  private func lose(_ error: TransportError) {
    if settle(.failure(error)) { return }
    let wasOpen = state.withLock { state in
      switch state.phase {
      case .open:
        state.phase = .over
        state.outbox.append(.lost(error))
        return true
      case .handshaken(.success):
        state.phase = .handshaken(.failure(error))
        return false
      case .handshake, .handshaken(.failure), .leaving, .over: return false
      }
    }
    if wasOpen {
      deliver([])
      abandon()
    } else {
      leave()
    }
  }

  /// Completes `close`: the loop has exited, or the wait for it timed out.
  private func leave() {
    let waiting: [CheckedContinuation<Void, Never>] = state.withLock { state in
      guard case .leaving(let waiting) = state.phase else { return [] }
      state.phase = .over
      return waiting
    }
    for continuation in waiting { continuation.resume() }
  }

  /// Closes the channel and the keep-alive member. Queued reports are still delivered.
  private func abandon() {
    let (channel, pulse) = state.withLock { state in
      state.phase = .over
      defer { state.channel = nil }
      return (state.channel, state.pulse)
    }
    channel?.close()
    // The `lost` report may still be held back (`isReleased`); then leave the keep-alive member open.
    if state.withLock({ $0.outbox.isEmpty }) { pulse?.close() }
  }

  private func wakeKeepAlive() { state.withLock { $0.pulse }?.write([]) }

  /// Hands reports over, one at a time, in order. Called without the lock; `receive` may call back.
  func deliver(_ reports: [HostReport]) {
    let mayDeliver = state.withLock { state in
      if case .over = state.phase {} else { state.outbox += reports }
      guard state.isReleased, !state.isDelivering else { return false }
      state.isDelivering = true
      return true
    }
    guard mayDeliver else { return }
    while let next = nextReport() {
      log.received(next)
      receive(next)
    }
  }

  private func nextReport() -> HostReport? {
    state.withLock { state in
      guard !state.outbox.isEmpty else {
        state.isDelivering = false
        return nil
      }
      return state.outbox.removeFirst()
    }
  }
}

extension TransportError {
  /// The error for a host that answers the handshake with `U` (unfit).
  static func unfit(_ what: String, detail: String) -> TransportError {
    switch what {
    case "ended": .ended
    case "taken": .taken
    case "setsid":
      .unsuitable(
        "it has no setsid, without which an action can't outlive its connection",
        remedy: "install util-linux (or BusyBox with setsid) there")
    case "head":
      .unsuitable(
        "head and other POSIX utilities are not in its login shell's PATH",
        remedy: "fix the PATH of its non-interactive shell")
    case "logind":
      .unsuitable(
        "it kills a session's processes at logout"
          + " (KillUserProcesses of systemd-logind), so no action would outlive its connection",
        remedy: "set KillUserProcesses=no, or KillExcludeUsers=USER, in logind.conf there")
    case "directory":
      .unsuitable(
        "its state directory can't be created or written: \(detail)",
        remedy: "make ~/.local/state (or XDG_STATE_HOME) writable, with space left; "
          + "a new run can also use /var/tmp, /tmp, /run or /dev/shm")
    default: .unsuitable("it says “\(what)”", remedy: "see docs/supervisor.md")
    }
  }
}
