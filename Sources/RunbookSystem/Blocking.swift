import Dispatch

/// Runs blocking work on a dispatch queue, off the cooperative thread pool.
package func blocking<Success: Sendable>(
  _ work: @escaping @Sendable () -> Success
) async -> Success {
  await withCheckedContinuation { continuation in
    DispatchQueue.global().async { continuation.resume(returning: work()) }
  }
}
