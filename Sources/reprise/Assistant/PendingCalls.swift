import Dispatch
import RunbookCore
import Synchronization

/// Runs tool calls in the background, so that the server keeps reading pings and cancellations.
final class PendingCalls: Sendable {
  typealias IsCancelled = @Sendable () -> Bool

  /// For each queued or running call, whether it was cancelled.
  private let calls: Mutex<[RPC.Scalar: Bool]> = Mutex([:])
  /// Calls run in order, but a slow one does not delay the quick ones.
  private let quick: DispatchQueue = DispatchQueue(label: "quick calls")
  private let slow: DispatchQueue = DispatchQueue(label: "slow calls")

  /// Queues a call. A cancelled call gets no response, as the protocol requires.
  func start(
    _ id: RPC.Scalar, isSlow: Bool, work: @escaping @Sendable (IsCancelled) -> MCP.CallResult,
    respond: @escaping @Sendable (MCP.CallResult) -> Void
  ) throws(RPC.Failure) {
    try calls.withLock { calls throws(RPC.Failure) in
      guard calls[id] == nil else { throw .request("request \(id.text) is still running") }
      guard calls.count < Limits.assistantCalls else {
        throw .failed("\(Limits.assistantCalls) calls are pending; retry later")
      }
      calls[id] = false
    }
    (isSlow ? slow : quick).async { [self] in
      let isCancelled: IsCancelled = { self.calls.withLock { $0[id] == true } }
      let result = isCancelled() ? nil : work(isCancelled)
      if calls.withLock({ $0.removeValue(forKey: id) }) == false, let result { respond(result) }
    }
  }

  func cancel(_ id: RPC.Scalar) { calls.withLock { $0[id]? = true } }

  func waitForAll() {
    quick.sync {}
    slow.sync {}
  }
}
