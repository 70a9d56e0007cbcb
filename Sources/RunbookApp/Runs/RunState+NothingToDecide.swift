import RunbookCore
import RunbookReport

extension RunState {
  /// Nothing can be undone, nothing is in doubt or half done, and no change may still be running.
  var hasLeftNothingToDecide: Bool {
    let mayBeActing: Bool = inFlight.contains { key in
      attempts[key].flatMap { index.step($0.task.step) }?.changesHost != false
    }
    return !mayBeActing && !hasSomethingToUndo && unsettled.isEmpty && HalfDone(self) == nil
  }
}
