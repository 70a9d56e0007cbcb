import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// Continues the scheduled runs that lost their process before this server started, as in a shutdown.
///
/// A class because it continues each run only once.
@MainActor final class InterruptedRuns {
  private let store: any RunStore
  private let launcher: RunLauncher
  private let serverStart: Timestamp = SystemClock.wall
  private var continued: Set<String> = []
  /// When a resume was last refused, as by a freeze.
  private var refused: [String: Timestamp] = [:]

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
    if continued.contains(run.id) { return run.owner != nil }
    let now = SystemClock.wall
    guard run.operator == schedule.person, run.owner == nil, !run.needsNewerVersion,
      [.interrupted, .stopped(.detached)].contains(run.state),
      run.lastEvent < serverStart, now < run.lastEvent + Self.memory,
      refused[run.id].map({ now >= $0 + 30_000 }) ?? true, try await isUnattended(run, of: schedule)
    else { return false }
    do {
      try await launcher.takeOver(run, ["resume"], as: schedule.person)
    } catch {
      if refused.updateValue(now, forKey: run.id) == nil {
        let reason =
          (error as? RunLauncher.Refusal)?.reason ?? CommandError(error).sentence(withHelp: false)
        Output.error.write("run \(run.id) will be resumed later: \(Printable.text(reason))\n")
      }
      return false
    }
    continued.insert(run.id)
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
