/// The two ways in which a run can take a correction, as they are shown before an operator chooses.
package struct CorrectionOffer: Sendable {
  package struct Rewinding: Sendable {
    package let plan: RewindPlan
    /// The tasks that the operator has chosen not to run again.
    package let kept: [TaskID]
    /// The arguments of `--rerun` and `--accept` that settle every decision in its way.
    package let rerun: [String]
    package let accepted: [String]
    /// False if the edit contradicts those tasks, so that they have to run again.
    package var mayKeep: Bool = true
    /// Those of `rerun` that nobody has named, and that the correction gives no reason to repeat.
    package var spared: [StepPath] = []
    /// Those of `spared` whose action is the same as before, and whose checks have held.
    package var unaffected: [StepPath] = []
    /// All that nobody has named, if a possible backup is among them and the first choice is to keep them.
    package var sheltered: [StepPath] = []
    /// The tasks whose rollback the operator has chosen to skip.
    package var skipped: [TaskID] = []
    /// The failed actions whose rollback needs a reason, and about which nobody has decided.
    package var failures: [TaskID] = []
    /// The tasks that are undone or forgotten, and that the corrected run does not have.
    package var dropped: Set<TaskID> = []
    /// The steps whose rollback is edited, and runs as it was.
    package var oldRollbacks: Set<StepPath> = []

    package init(plan: RewindPlan, kept: [TaskID], rerun: [String], accepted: [String]) {
      (self.plan, self.kept, self.rerun, self.accepted) = (plan, kept, rerun, accepted)
    }
  }

  package struct Keeping: Sendable {
    package let rerun: [String]
    package let accepted: [String]
    package let mixed: [MixedRollback]
    /// The failed tasks whose action had succeeded: those that run it again, and those that only check.
    package var actingAgain: [TaskID] = []
    package var rechecked: [TaskID] = []
    /// From the first place that differs: the steps whose results stay, and the guards that are not passed again.
    package var stays: [StepPath] = []
    package var guardsPassed: [StepPath] = []
    /// The finished reads, guards and questions that are done again.
    package var repeated: [TaskID] = []
    /// The phases that are finished although their `when` does not hold any more.
    package var unwanted: [String] = []
    /// The removed hosts that the command must leave behind, so that they stay drained.
    package var without: [String] = []
    /// Nothing that is finished differs.
    package var isExact: Bool = false

    package init(rerun: [String], accepted: [String], mixed: [MixedRollback]) {
      (self.rerun, self.accepted, self.mixed) = (rerun, accepted, mixed)
    }
  }

  /// The run before the correction.
  package let state: RunState
  package var changedFiles: [UploadedFile] = []
  /// Nil if nothing that the run has reached differs, or if it can't go back.
  package var rewinding: Rewinding?
  /// The point of no return that rules a rewind out.
  package var barrier: Instance?
  /// Nil if the edit contradicts what is finished, or the operator has asked for a rewind.
  package var keeping: Keeping?
  /// The arguments that ask for the rewind.
  package var rewindWords: [String] = []
  /// The rewind needs nobody's word.
  package var isAutomatic: Bool = false

  package init(_ state: RunState) { self.state = state }

  /// Identifies the edit together with the changes that a rewind would reach, for `--seen`.
  package func rewindMark(editMark: String) -> String {
    guard let plan = rewinding?.plan, !isAutomatic else { return editMark }
    let changes = plan.stretch.tasks(in: state).filter(\.isTouched).map(\.id.description)
    return Mark.of([editMark] + changes.sorted())
  }
}
