import RunbookCore

/// Keeping what is finished: every change or read that differs and stays must be named, and so must every guard that a
/// fresh run might meet and this one would not.
struct KeepChoice {
  /// Where the results begin that are kept although they predate the correction.
  private(set) var outdated: [Instance] = []
  /// The arguments that name all that must be; nil if the edit contradicts what is finished.
  private(set) var offer: CorrectionOffer.Keeping?
  let used: Set<TaskName>
  let unnamed: [AdoptionReview.Undecided]
  /// Whether all is named that the review of the edit does not know of.
  let isDecided: Bool

  /// - Parameter others: the tasks that differ by their files or columns, which that review does not see.
  init(
    _ review: AdoptionReview, from places: Set<Instance>, naming others: [TaskID],
    _ wish: CorrectionReview.Wish, in state: RunState
  ) {
    // A corrected check that is still to pass leaves nothing behind.
    let pending = Set((review.rechecked + review.onlyChecked).map(\.instance)).filter { place in
      !state.tasks.values.contains { $0.id.instance == place && $0.hasSucceeded }
    }
    if state.rollbacks[Instance("")] == nil {
      outdated = Stretch(from: places.subtracting(pending), in: state.index).starts
    }
    let blocks = (review.keeping.map { $0.bypassed + $0.unwanted } ?? []).map {
      TaskID($0.path, batch: $0.batch)
    }
    let repeated = Set(review.keeping?.repeated ?? [])
    let needed = (others.filter { !repeated.contains($0) } + blocks).withoutRepeats
    let open = needed.filter { id in
      ((state.tasks.contains(id) ? wish.rerun : []) + wish.accepted).meaning([id], in: state)
        .isEmpty
    }
    (used, isDecided) = (review.used.union(wish.accepted.meaning(needed, in: state)), open.isEmpty)
    unnamed =
      review.undecided
      + open.map(\.step).withoutRepeats.filter { step in
        !review.undecided.contains { $0.step == step }
      }
      .map { step in .init(step: step, tasks: open.filter { $0.step == step }, isGone: true) }
    offer = completing(wish, review, state)
  }

  private func completing(
    _ wish: CorrectionReview.Wish, _ review: AdoptionReview, _ state: RunState
  )
    -> CorrectionOffer.Keeping?
  {
    let (again, stays) = (wish.rerun.map(\.description), wish.accepted.map(\.description))
    let gone = unnamed.filter(\.isGone).map(\.step)
    let others = unnamed.filter { !$0.isGone }.map(\.step)
    // A step that has gained an output can't be accepted.
    let ways = [(again, stays + others + gone), (again + others, stays + gone)]
    let stretch = Stretch(from: outdated, in: state.index)
    for (rerun, accepted) in ways {
      let complete =
        unnamed.isEmpty
        ? review
        : AdoptionReview(
          state, review.adoption, rerun: rerun.map { TaskName($0) },
          accepted: accepted.map { TaskName($0) }, like: review)
      guard complete.isSettled else { continue }
      let mixed =
        outdated.isEmpty
        ? []
        : MixedRollback.foreseen(
          in: complete.state.assuming([.resultsKept(from: outdated), .adopted(complete.adoption)]))
      var keeping = CorrectionOffer.Keeping(
        rerun: rerun.withoutRepeats, accepted: accepted.withoutRepeats, mixed: mixed)
      keeping.repeated = complete.keeping?.repeated ?? []
      keeping.unwanted = (complete.keeping?.unwanted ?? []).map(\.path).withoutRepeats
      describe(&keeping, in: stretch, complete.state)
      let renaming = StepRenaming(names: complete.adoption.renamed)
      for id in state.reopenable
      where ActionStanding(of: id, in: state) == .done
        && !complete.difference.removed.contains(id.step)
        && id.host.map(complete.removedHosts.contains) != true
      {
        if state.keepsAction(of: id), !complete.actingAgain.contains(renaming(id)) {
          keeping.rechecked.append(id)
        } else {
          keeping.actingAgain.append(id)
        }
      }
      return keeping
    }
    return nil
  }

  private func describe(
    _ keeping: inout CorrectionOffer.Keeping, in stretch: Stretch, _ state: RunState
  ) {
    let again = keeping.rerun.map { TaskName($0) }
    let finished = stretch.tasks(in: state).filter { $0.hasSucceeded && !$0.isUndoneWell }.map(\.id)
    // Outside the stretch, a name that is needed stands for a skipped guard, or for one behind a point of no return.
    let named = unnamed.filter { $0.isGone || !state.rollbacks.isEmpty }.flatMap(\.tasks)
    for path in (finished + named).filter({ again.meaning([$0], in: state).isEmpty }).map(\.step)
      .withoutRepeats where !keeping.unwanted.contains(path)
    {
      let guards = state.index.guards(in: Instance(path))
      if guards.isEmpty {
        if state.index.step(path)?.isUndoneAtEnd != true { keeping.stays.append(path) }
      } else {
        // Named approvers are always asked again.
        keeping.guardsPassed += guards.filter { $0.answerers == nil }.map(\.path)
      }
    }
    keeping.isExact = outdated.isEmpty
  }
}
