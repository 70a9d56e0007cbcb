import RunbookCore
import RunbookEngine

/// A stretch of a simulated run in which only failing checks are polled, and nothing can change their answers.
///
/// The undisturbed run makes every poll, and is interrupted at each. If all those runs then polled to the end as well,
/// a check with 300 tries would cost 180,000. So they move the clock to the last try.
enum FutileWait {
  /// Nil unless the run is in such a stretch after this commit.
  static func end(in state: RunState, after commit: [JournalEntry], _ test: TestCase) -> Timestamp?
  {
    guard commit.allSatisfy({ if case .polled = $0.fact.event { true } else { false } }),
      state.inFlight.isEmpty, state.question == nil, state.owner.toRecheck.isEmpty,
      test.silentHosts.allSatisfy({ state.owner.giveUpCauses[.host($0)] != nil })
    else { return nil }
    var deadlines: [Timestamp] = []
    for task in state.tasks(where: { $0.outcome == nil && $0.phase != .toCome || $0.isBeingUndone })
    {
      guard task.lastPoll != nil, let waiting = WaitingCheck(task, in: state),
        !test.answers.contains(where: {
          $0.fits(task.id.step, task.id.host) && $0.checks.contains { $0.milliseconds > 0 }
        })
      else { return nil }
      deadlines.append(waiting.deadline)
    }
    return deadlines.min()
  }
}
