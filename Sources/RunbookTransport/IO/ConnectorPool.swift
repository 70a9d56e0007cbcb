import RunbookCore
import RunbookSystem
import Synchronization

/// Threads for blocking work: name look-up, connecting, handshakes, agents, processes.
///
/// Threads start on demand and exit when idle; jobs beyond the limit are queued. A class because dialers
/// share the queue and the limit.
final class ConnectorPool: Sendable {
  private struct State: Sendable {
    var waiting: [@Sendable () -> Void] = []
    var running = 0
  }

  private let limit: Int
  private let state = Mutex(State())

  /// - Parameter limit: the most threads; lowered if the limit on open files is low.
  init(limit: Int) {
    precondition(limit > 0, "connectors: a limit of \(limit)")
    self.limit = min(limit, ProcessLimits.connectors)
  }

  /// Runs `work` on a connector thread. If the caller is cancelled, this throws `cancelled` at once; the work
  /// continues until its own deadline, and its result goes to `discard`.
  func run<Value: Sendable, Failure: Error>(
    cancelled: Failure, discard: @escaping @Sendable (Value) -> Void,
    work: @escaping @Sendable () -> Result<Value, Failure>
  ) async throws(Failure) -> Value {
    let answer = FirstAnswer<Result<Value, Failure>>()
    let result = await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        answer.wait(continuation)
        submit {
          guard answer.isAwaited else { return }
          let result = work()
          if !answer.give(result), case .success(let value) = result { discard(value) }
        }
      }
    } onCancel: {
      _ = answer.give(.failure(cancelled))
    }
    return try result.get()
  }

  private func submit(_ job: @escaping @Sendable () -> Void) {
    let needsThread = state.withLock { state in
      state.waiting.append(job)
      guard state.running < limit else { return false }
      state.running += 1
      return true
    }
    guard needsThread, !OperatingSystemThread.start({ self.drain() }) else { return }
    // No thread could be started. A running connector will take the job; if there is none, run it here.
    let isAlone = state.withLock { state in
      state.running -= 1
      return state.running == 0
    }
    if isAlone { drainOnce() }
  }

  private func drain() {
    while let job = next(orLeave: true) { job() }
  }

  private func drainOnce() {
    while let job = next(orLeave: false) { job() }
  }

  private func next(orLeave: Bool) -> (@Sendable () -> Void)? {
    state.withLock { state in
      guard !state.waiting.isEmpty else {
        if orLeave { state.running -= 1 }
        return nil
      }
      return state.waiting.removeFirst()
    }
  }
}

/// A continuation that is resumed once, with the first value given.
private final class FirstAnswer<Value: Sendable>: Sendable {
  private enum State: Sendable {
    case idle
    case waiting(CheckedContinuation<Value, Never>)
    case given(Value)
    case over
  }
  private let state = Mutex(State.idle)

  var isAwaited: Bool {
    state.withLock { state in
      if case .waiting = state { true } else { false }
    }
  }

  func wait(_ continuation: CheckedContinuation<Value, Never>) {
    let early: Value? = state.withLock { state in
      if case .given(let value) = state {
        state = .over
        return value
      }
      state = .waiting(continuation)
      return nil
    }
    if let early { continuation.resume(returning: early) }
  }

  /// False: a value was already given.
  func give(_ value: Value) -> Bool {
    let (isFirst, continuation): (Bool, CheckedContinuation<Value, Never>?) = state.withLock {
      state in
      switch state {
      case .idle:
        state = .given(value)
        return (true, nil)
      case .waiting(let continuation):
        state = .over
        return (true, continuation)
      case .given, .over:
        return (false, nil)
      }
    }
    continuation?.resume(returning: value)
    return isFirst
  }
}
