import Dispatch
import RunbookCore
import RunbookEngine

/// A serial queue for work that blocks on the disk, so that the cooperative pool never blocks.
struct JournalThread: Sendable {
  private let queue: DispatchQueue

  init(name: String) { queue = DispatchQueue(label: name) }

  /// Queues `work` and waits for its result.
  func run<Success: Sendable>(
    _ work: @escaping @Sendable () throws(JournalError) -> Success
  ) async throws(JournalError) -> Success {
    let result: Result<Success, JournalError> = await withCheckedContinuation { continuation in
      perform { continuation.resume(returning: Result(catching: work)) }
    }
    return try result.get()
  }

  /// Queues `work` without waiting for it.
  func perform(_ work: @escaping @Sendable () -> Void) { queue.async(execute: work) }
}
