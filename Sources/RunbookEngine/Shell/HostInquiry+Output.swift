import RunbookCore

extension HostInquiry {
  /// Runs an exchange with one action, and hands over what it prints as that comes, with secrets masked.
  ///
  /// - Parameter isWanted: once this is false, the action is ended and the rest of its output is not fetched.
  /// - Throws: `unreachable` where the host goes away, stops answering or loses the action.
  package func run(
    _ exchange: Exchange, masking redactor: Redactor, isWanted: @Sendable () -> Bool = { true },
    printed: @Sendable (OutputStream, [UInt8]) -> Void
  ) async throws(TransportError) -> ExchangeEnd {
    let ticks: Task<Void, Never> = Task { [clock, wake] in
      while !Task.isCancelled {
        await clock.sleep(until: clock.now() + 50)
        wake()
      }
    }
    defer { ticks.cancel() }
    var follower: Follower = Follower(now: clock.now(), pause: 100)
    var request: StatusRequest = StatusRequest(key: exchange.key)
    func requestStatus() {
      request.isAfterEnd = follower.isOver
      if follower.beginRequest(now: clock.now()) { link.send(.requestStatus(request)) }
    }
    link.send(.exchange(exchange))
    while true {
      for report in await reports() {
        var step: Follower.Step = .wait
        switch report {
        case .lost(let error): throw error
        case .stale(let known): throw .stale(knownEpoch: known)
        case .notStarted(exchange.key, let reason): return ExchangeEnd(verdict: .notStarted(reason))
        case .ended(exchange.key, let end, let hasOutput, _):
          step = follower.ended(end, isRead: !hasOutput)
        case .status(let status) where status.key == exchange.key:
          let isCurrent: Bool = follower.endRequest()
          let isOver: Bool = isCurrent && follower.isOver || status.end != nil
          let before: StatusRequest = request
          request.advance(by: status, isOver: isOver, redactor, printed)
          if request.outputOffset < StatusRequest.beyond, !isWanted() {
            (request.outputOffset, request.errorOffset) = (
              StatusRequest.beyond, StatusRequest.beyond
            )
            cancel(exchange)
          }
          let isRead: Bool =
            request.outputOffset >= status.outputSize && request.errorOffset >= status.errorSize
          step =
            isCurrent
            ? follower.received(
              status, isRead: isRead, isGrown: request != before, now: clock.now())
            : .requestStatus
        default: break
        }
        switch step {
        case .wait: break
        case .requestStatus: requestStatus()
        case .take(.end(let end, _)): return end
        case .recover, .take(.doubt): throw .unreachable("the command was killed on the host")
        }
      }
      if let next = follower.nextPoll, next <= clock.now() { requestStatus() }
      if let deadline = follower.statusDeadline, deadline <= clock.now() {
        throw .unreachable("it did not respond in time")
      }
    }
  }

  /// Ends the script that the exchange is running. The host then reports the end as usual.
  package func cancel(_ exchange: Exchange) {
    link.send(.cancel(key: exchange.key, graceSeconds: 10))
  }
}

extension StatusRequest {
  /// Bytes that may begin a secret are left for the next request.
  fileprivate mutating func advance(
    by status: StatusReport, isOver: Bool, _ redactor: Redactor,
    _ printed: (OutputStream, [UInt8]) -> Void
  ) {
    func take(_ stream: OutputStream, _ raw: [UInt8], at offset: Int, of size: Int) -> Int {
      if let hole = status.holes[stream], hole > 0 {
        printed(.error, Array("[\(hole) bytes are left out]\n".utf8))
        return hole
      }
      let bytes: [UInt8] = redactor.redact(raw, isFinal: isOver && offset + raw.count >= size)
      if !bytes.isEmpty { printed(stream, bytes) }
      return bytes.count
    }
    let output: Int = take(.output, status.output, at: outputOffset, of: status.outputSize)
    let error: Int = take(.error, status.error, at: errorOffset, of: status.errorSize)
    (outputOffset, errorOffset) = (outputOffset + output, errorOffset + error)
  }
}
