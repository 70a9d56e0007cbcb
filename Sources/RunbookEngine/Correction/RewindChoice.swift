import RunbookCore

/// A rewind with the operator's decisions about the steps in its way that have no rollback, or may be their backup.
struct RewindChoice {
  private(set) var rewind: Rewind
  /// Of the edit, for the run as the rewind leaves it. Nil if nothing was edited.
  private(set) var review: AdoptionReview?
  /// Nil if the run could not take the edit even then.
  private(set) var offer: CorrectionOffer.Rewinding?
  let used: Set<TaskName>
  let isDecided: Bool
  /// The failed actions in its way whose rollback needs a reason.
  let failures: [TaskID]

  /// - Parameters:
  ///   - edit: its review for the run as it is.
  ///   - uploads: the tasks whose file has changed.
  init(
    _ plan: RewindPlan, _ edit: AdoptionReview?, uploads: [TaskID], _ wish: CorrectionReview.Wish,
    in state: RunState, by person: String
  ) {
    failures = plan.undone.filter { id in
      state.tasks[id].map { $0.hasFailed && $0.undo == .none } == true && !state.isLeftBehind(id)
        && !state.reinstated.contains(id) && state.rollbackLacksReason(id)
    }
    let earlier = state.corrections.stretch(in: state.index)
    // What the rewind underway keeps stays kept, unless `--rerun` names it now.
    let held = state.corrections.rewind?.kept ?? []
    let target: [TaskName] = wish.target.map { [$0] } ?? []
    let backups: [TaskID] = plan.possibleBackups.filter { target.meaning([$0], in: state).isEmpty }
    let open =
      (backups + plan.irreversible).withoutRepeats.filter { earlier?.contains($0.instance) != true }
      + held
    // An `--accept` that was meant for keeping the whole run must not turn up in the command that rewinds it.
    let rerun = wish.asksForRewind ? wish.rerun.meaning(open + failures, in: state) : []
    let accepted = wish.asksForRewind ? wish.accepted.meaning(open, in: state) : []
    let kept =
      open.filter { id in
        let stays = accepted.meaning([id], in: state)
        return (!stays.isEmpty || held.contains(id))
          && (rerun.meaning([id], in: state).isEmpty || stays.contains { $0.host != nil })
      }
    let unsettled = open.filter { !kept.contains($0) && rerun.meaning([$0], in: state).isEmpty }
    let undecided = unsettled.filter { state.index.step($0.step)?.reasonForNoRollback != nil }
    // To repeat every step without a rollback is to ask for all of the work again.
    (used, isDecided) = (
      Set(rerun + accepted), kept.isEmpty ? undecided.isEmpty : unsettled.isEmpty
    )
    rewind = Rewind(places: plan.stretch.starts, kept: kept, by: person)
    let rewound: RunState = state.assuming([.rewindStarted(rewind), .rewindEnded])
    if let edit, !edit.difference.isEmpty {
      review = Self.accepting(edit, in: rewound)
      rewind.adoption = review?.adoption
    }
    if review?.isSettled == false {
      // The edit may contradict only the steps that were to be kept.
      let plain = CorrectionReview.Wish(
        rerun: wish.rerun + kept.map(\.step).withoutRepeats.map { TaskName($0) }, rewinds: true)
      if !kept.isEmpty {
        offer = RewindChoice(plan, edit, uploads: uploads, plain, in: state, by: person).offer
      }
      return
    }
    offer = CorrectionOffer.Rewinding(
      plan: plan, kept: kept,
      rerun: rerun.map(\.description) + unsettled.map(\.step).withoutRepeats,
      accepted: accepted.map(\.description))
    let unnamed = failures.filter { (rerun + wish.skipped).meaning([$0], in: state).isEmpty }
    offer?.failures = unnamed
    offer?.dropped = plan.dropped(from: state, rewound: rewound, adopting: review?.adoption)
    offer?.skipped = plan.undone.filter { !wish.skipped.meaning([$0], in: state).isEmpty }
    let (places, isEdited) = (rewind.places, review != nil)
    func mayKeep(_ ids: [TaskID]) -> Bool {
      guard let edit, isEdited, !ids.isEmpty else { return true }
      let keeping = Rewind(places: places, kept: kept + ids, by: person)
      return Self.accepting(edit, in: state.assuming([.rewindStarted(keeping), .rewindEnded]))
        .isSettled
    }
    func differs(_ id: TaskID) -> Bool {
      uploads.contains(id) || edit?.changesAction(of: id) == true
    }
    // A correction that changes a failed action was probably meant for that, and not for what has succeeded.
    let mendsFailure = plan.stretch.tasks(in: state).contains {
      $0.hasFailed && $0.isTouched && differs($0.id)
    }
    let wanted = Set(
      undecided.filter { id in
        !mendsFailure && differs(id)
          || state.index.step(id.step).map { $0.isSafeToRepeat || !$0.unless.isEmpty } == true
      }.map(\.step))
    let spared = undecided.filter { !wanted.contains($0.step) }
    let suspects = Set(
      spared.filter { differs($0) || state.tasks[$0]?.hasFailed == true }.map(\.step))
    let mayKeepAll = mayKeep(open.filter { !kept.contains($0) })
    offer?.mayKeep = mayKeepAll
    // A step without a rollback that is still to come needs the corrected script, if it is corrected too or has failed without it.
    let isStillToCome: Bool =
      plan.irreversible.isEmpty
      || (edit?.difference.changed ?? []).contains { change in
        state.index.step(change.step)?.reasonForNoRollback != nil
          && !plan.irreversible.contains { $0.step == change.step }
      }
    if mayKeepAll, !Set(backups).isDisjoint(with: unsettled),
      !(isStillToCome && backups.contains(where: differs))
    {
      offer?.sheltered = unsettled.map(\.step).withoutRepeats
    }
    guard mayKeepAll || mayKeep(spared) else { return }
    offer?.spared = spared.map(\.step).withoutRepeats
    offer?.unaffected = spared.map(\.step).withoutRepeats.filter { !suspects.contains($0) }
  }

  /// What is left after a rewind differs in nothing that bears on its result, or was kept by name.
  private static func accepting(_ edit: AdoptionReview, in state: RunState) -> AdoptionReview {
    let first = AdoptionReview(state, edit.adoption, isRewound: true, like: edit)
    if first.undecided.isEmpty { return first }
    return AdoptionReview(
      state, edit.adoption, accepted: first.undecided.map { TaskName($0.step) }, isRewound: true,
      like: first)
  }

  /// The step or phase of `--rewind-to`; without a batch, in all of them.
  static func places(named name: TaskName, in state: RunState) throws(CorrectionReview.Refusal)
    -> [Instance]
  {
    let reached = Stretch.reached(in: state).map { TaskID($0.path, batch: $0.batch) }
    var wanted = name
    wanted.host = nil
    var named = wanted.fitting(reached).map(\.instance)
    if named.isEmpty, case let phases = state.index.nodes(endingIn: name.step),
      let phase = phases.first
    {
      if phases.count > 1, !phases.map(\.name).contains(name.step) {
        throw .ambiguous(name, steps: phases.map(\.name))
      }
      named = reached.filter {
        state.index.paths(in: phase.id).contains($0.step) && $0.batch.starts(with: name.batch ?? [])
      }.map {
        Instance(phase.name, batch: Array($0.batch.prefix(state.index.batchDepth(of: phase.id))))
      }
    }
    if let host = name.host {
      named = named.filter { !state.tasks(of: $0, for: host).isEmpty }
    }
    let paths = Set(named.map(\.path))
    if paths.count > 1 { throw .ambiguous(name, steps: paths.sorted()) }
    if paths.isEmpty { throw .notReached(name) }
    return named
  }
}
