import RunbookCore
import RunbookEngine
import RunbookSystem

/// Continues the scheduled runs that lost their process before this server started, as in a shutdown.
///
/// A class because it tries each run only once.
@MainActor final class InterruptedRuns {
  private let store: any RunStore
  private let launcher: RunLauncher
  private let serverStart: Timestamp = SystemClock.wall
  private var tried: Set<String> = []

  /// After this many milliseconds a person must decide, as with a standby.
  private static let memory: Int = 24 * 3_600_000

  init(store: any RunStore, launcher: RunLauncher) {
    (self.store, self.launcher) = (store, launcher)
  }

  func resumeAll(of schedule: Schedule) async throws {
    for run in try await store.openRuns() { _ = try await isCatchingUp(run, of: schedule) }
  }

  /// Resumes the run if it is one of them. Returns whether it is at work again.
  func isCatchingUp(_ run: RunSummary, of schedule: Schedule) async throws -> Bool {
    if tried.contains(run.id) { return run.owner != nil }
    guard run.operator == schedule.person, run.owner == nil, !run.needsNewerVersion,
      [.interrupted, .stopped(.detached)].contains(run.state),
      (serverStart + -Self.memory..<serverStart).contains(run.lastEvent)
    else { return false }
    guard try await isUnattended(run, of: schedule), tried.insert(run.id).inserted else {
      return false
    }
    try await launcher.takeOver(run, ["resume"], as: schedule.person)
    return true
  }

  /// A person who has stopped a run, or has taken it over, decides when it goes on.
  private func isUnattended(_ run: RunSummary, of schedule: Schedule) async throws -> Bool {
    var isUnattended = false
    try await store.forEachFact(of: run.id) { stored in
      switch stored.fact.event {
      case .ownerTook(_, _, let name, _, let isStandby):
        isUnattended = isStandby || name.hasPrefix(schedule.person + "@")
      case .stopRequested, .closeRequested: isUnattended = false
      default: break
      }
    }
    return isUnattended
  }
}
