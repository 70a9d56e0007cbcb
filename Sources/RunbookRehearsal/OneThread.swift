import Dispatch
import RunbookCore

/// Runs all jobs of a simulated run serially, in the order in which they became ready. On several threads, a timer
/// could move the `ManualClock` past a deadline while an answer that takes no time is still on its way.
package final class OneThread: TaskExecutor {
  private let queue: DispatchQueue = .init(label: "simulation")

  package init() {}

  package static func run<Value: Sendable>(_ work: @escaping @Sendable () async throws -> Value)
    async throws -> Value
  {
    try await Task(executorPreference: OneThread(), operation: work).value
  }

  package func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    queue.async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
  }
}
