import RunbookCore

/// A rewind with the operator's decisions about the steps in its way that have no rollback.
struct RewindChoice {
  private(set) var rewind: Rewind
  /// Of the edit, for the run as the rewind leaves it. Nil if nothing was edited.
  private(set) var review: AdoptionReview?
  /// Nil if the run could not take the edit even then.
  private(set) var offer: CorrectionOffer.Rewinding?
  let used: Set<TaskName>
  let isDecided: Bool

  /// - Parameter edit: its review for the run as it is.
  init(
    _ plan: RewindPlan, _ edit: AdoptionReview?, _ wish: CorrectionReview.Wish, in state: RunState,
    by person: String
  ) {
    let earlier = state.corrections.stretch(in: state.index)
    // What the rewind underway keeps stays kept, unless `--rerun` names it now.
    let held = state.corrections.rewind?.kept ?? []
    let open = plan.irreversible.filter { earlier?.contains($0.instance) != true } + held
    // An `--accept` that was meant for keeping the whole run must not turn up in the command that rewinds it.
    let rerun = wish.asksForRewind ? wish.rerun.meaning(open, in: state) : []
    let accepted = wish.asksForRewind ? wish.accepted.meaning(open, in: state) : []
    let kept =
      open.filter { id in
        let stays = accepted.meaning([id], in: state)
        return (!stays.isEmpty || held.contains(id))
          && (rerun.meaning([id], in: state).isEmpty || stays.contains { $0.host != nil })
      }
    let undecided = open.filter { !kept.contains($0) && rerun.meaning([$0], in: state).isEmpty }
    (used, isDecided) = (Set(rerun + accepted), undecided.isEmpty)
    rewind = Rewind(places: plan.stretch.starts, kept: kept, by: person)
    if let edit, !edit.difference.isEmpty {
      review = Self.accepting(edit, in: state.assuming([.rewindStarted(rewind), .rewindEnded]))
      rewind.adoption = review?.adoption
    }
    if review?.isSettled == false {
      // The edit may contradict only the steps that were to be kept.
      let plain = CorrectionReview.Wish(
        rerun: wish.rerun + kept.map(\.step).withoutRepeats.map { TaskName($0) }, rewinds: true)
      if !kept.isEmpty { offer = RewindChoice(plan, edit, plain, in: state, by: person).offer }
      return
    }
    offer = CorrectionOffer.Rewinding(
      plan: plan, kept: kept,
      rerun: rerun.map(\.description) + undecided.map(\.step).withoutRepeats,
      accepted: accepted.map(\.description))
    guard let edit, review != nil, case let again = open.filter({ !kept.contains($0) }),
      !again.isEmpty
    else { return }
    let keeping = Rewind(places: rewind.places, kept: kept + again, by: person)
    offer?.mayKeep =
      Self.accepting(edit, in: state.assuming([.rewindStarted(keeping), .rewindEnded])).isSettled
  }

  /// What is left after a rewind differs in nothing that bears on its result, or was kept by name.
  private static func accepting(_ edit: AdoptionReview, in state: RunState) -> AdoptionReview {
    let first = AdoptionReview(state, edit.adoption, like: edit)
    if first.undecided.isEmpty { return first }
    return AdoptionReview(
      state, edit.adoption, accepted: first.undecided.map { TaskName($0.step) }, like: first)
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
      named = named.filter { state.tasks.contains(TaskID($0.path, host: host, batch: $0.batch)) }
    }
    let paths = Set(named.map(\.path))
    if paths.count > 1 { throw .ambiguous(name, steps: paths.sorted()) }
    if paths.isEmpty { throw .notReached(name) }
    return named
  }
}
