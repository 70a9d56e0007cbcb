import RunbookCore

/// Decides how a run takes a correction: it rewinds to the first place that differs, or keeps what is finished.
///
/// A rewind that undoes or repeats a change happens only if the operator asks for it. Keeping needs each finished step
/// that differs to be named, which `AdoptionReview` checks.
package struct CorrectionReview: Sendable {
  package struct Wish: Sendable {
    package var rerun: [TaskName]
    package var accepted: [TaskName]
    package var without: [String]
    package var rewinds: Bool
    /// The step to go back to, even if it has not changed.
    package var target: TaskName?

    package init(
      rerun: [TaskName] = [], accepted: [TaskName] = [], without: [String] = [],
      rewinds: Bool = false, target: TaskName? = nil
    ) {
      (self.rerun, self.accepted, self.without) = (rerun, accepted, without)
      (self.rewinds, self.target) = (rewinds, target)
    }
  }

  /// Why a run can't rewind as asked.
  package enum Refusal: Hashable, Sendable {
    case notReached(TaskName)
    case ambiguous(TaskName, steps: [StepPath])
    case pointOfNoReturn(StepPath)
    case isRollingBack
  }

  package private(set) var offer: CorrectionOffer
  /// What the edit changes; empty without one.
  package let difference: PlanDifference
  /// Of the edit, for the run as it is or as its rewind leaves it. Nil without an edit.
  package private(set) var adoption: AdoptionReview?
  /// Nil if the run keeps what is finished.
  package private(set) var rewind: Rewind?
  package private(set) var refusal: Refusal?
  /// The `--rerun` and `--accept` arguments that have decided something here.
  package private(set) var used: Set<TaskName> = []
  /// What the operator has yet to name, if the run is to keep what is finished.
  package private(set) var unnamed: [AdoptionReview.Undecided] = []
  /// Where the results begin that are kept although they predate the correction.
  private(set) var outdated: [Instance] = []
  /// The run's runbook with the edited code of what has failed in its rewind.
  private(set) var repair: Adoption?
  private var isDecided: Bool = true
  private var outdatedGuards: [TaskID] = []

  private let wish: Wish
  private let person: String
  private var state: RunState { offer.state }

  package var problems: [AdoptionProblem] { adoption?.problems ?? [] }
  package var isSettled: Bool { isDecided && refusal == nil && adoption?.isSettled != false }
  /// Whether a resume would do the same without it.
  package var isEmpty: Bool { rewind == nil && difference.isEmpty && offer.changedFiles.isEmpty }

  /// - Parameter edit: the runbook as it is now; nil if the run keeps its own.
  package init(
    _ given: RunState, adopting edit: Adoption?, changedFiles: [UploadedFile] = [], wish: Wish,
    by person: String
  ) {
    (self.wish, self.person) = (wish, person)
    let due = given.corrections.awaitsAdoption ? given.corrections.pendingAdoption : nil
    let state = given.assuming(
      (due.map { [Event.adopted($0)] } ?? []) + given.abandoning(wish.without, by: person)
        + given.scopesToReopen.map(Event.scopeReopened))
    offer = CorrectionOffer(state)
    offer.changedFiles = changedFiles
    let edit = edit ?? state.corrections.pendingAdoption
    let keeping = edit.map { AdoptionReview(state, $0, rerun: wish.rerun, accepted: wish.accepted) }
    difference =
      keeping?.difference
      ?? PlanDifference(from: state.plan, state.binding, to: state.plan, state.binding)
    var places = Set(changedFiles.flatMap(\.tasks).map(\.instance))
    if let keeping, !difference.isEmpty {
      let divergence = Divergence(of: state, from: keeping.adoption, difference)
      places.formUnion(divergence.places)
      outdatedGuards = divergence.outdatedGuards
    }
    choose(between: keeping, andRewindingTo: places)
  }

  /// What `--seen` must say.
  package func mark(of edit: String) -> String {
    rewind == nil ? edit : offer.rewindMark(editMark: edit)
  }

  private mutating func choose(
    between keeping: AdoptionReview?, andRewindingTo places: Set<Instance>
  ) {
    let underway = state.corrections.rewind
    let isAsked = wish.rewinds || wish.target != nil
    let all = Array(places) + target() + (underway?.places ?? [])
    let plan = all.isEmpty ? nil : possiblePlan(to: all, isAsked: isAsked || underway != nil)
    // A resume does the same, without the words.
    let isNeedless =
      plan.map { $0.undone.isEmpty && $0.dropsNoResult } == true && keeping?.isSettled == true
    let rewound =
      isNeedless && !isAsked && underway == nil ? nil : plan.map { offerRewind($0, keeping) }
    let isNamed =
      keeping?.used.isEmpty == false
      || !fitting(wish.rerun + wish.accepted, offer.changedFiles.flatMap(\.tasks) + outdatedGuards)
        .isEmpty
    offer.isAutomatic =
      !isAsked && !isNamed && underway == nil && plan?.isHarmless == true
      && offer.rewinding != nil
    guard let plan, let rewound, isAsked || underway != nil || offer.isAutomatic else {
      return keep(keeping, from: places)
    }
    (rewind, adoption) = (rewound.rewind, rewound.review)
    if offer.isAutomatic { unnamed = keeping?.undecided ?? [] }
    used = rewound.used
    // `--adopt` alone may replace the edit that a rewind is for, but not take it further back.
    let isCovered = underway.map { Set($0.places) == Set(plan.stretch.starts) } ?? true
    isDecided = rewound.isDecided && (isAsked || isCovered)
    repair = keeping.flatMap { repair(from: $0.adoption) }
  }

  // MARK: - Rewinding

  /// Without a batch, the step's first occurrence.
  private mutating func target() -> [Instance] {
    guard let name = wish.target else { return [] }
    let reached = Stretch.reached(in: state).map { TaskID($0.path, batch: $0.batch) }
    var wanted = name
    wanted.host = nil
    var named = wanted.fitting(reached).map(\.instance)
    if named.isEmpty, let phase = state.index.nodes(endingIn: name.step).first {
      named = reached.map(\.instance).filter {
        state.index.paths(in: phase.id).contains($0.path) && $0.batch.starts(with: name.batch ?? [])
      }.map {
        Instance(phase.name, batch: Array($0.batch.prefix(state.index.batchDepth(of: phase.id))))
      }
      let others = state.index.nodes(endingIn: name.step).map(\.name)
      if others.count > 1, !others.contains(name.step) { refusal = .ambiguous(name, steps: others) }
    }
    if let host = name.host {
      named = named.filter { state.tasks.contains(TaskID($0.path, host: host, batch: $0.batch)) }
    }
    let paths = Set(named.map(\.path))
    if paths.count > 1 { refusal = .ambiguous(name, steps: paths.sorted()) }
    if paths.isEmpty { refusal = .notReached(name) }
    return named
  }

  private mutating func possiblePlan(to places: [Instance], isAsked: Bool) -> RewindPlan? {
    guard state.rollbacks[Instance("")] == nil else {
      if isAsked { refusal = .isRollingBack }
      return nil
    }
    let plan = RewindPlan(to: places, in: state)
    guard let point = plan.barrier else { return plan }
    offer.barrier = point
    if isAsked { refusal = .pointOfNoReturn(point.path) }
    return nil
  }

  private mutating func offerRewind(_ plan: RewindPlan, _ keeping: AdoptionReview?)
    -> (rewind: Rewind, review: AdoptionReview?, used: Set<TaskName>, isDecided: Bool)
  {
    let isAsked = wish.rewinds || wish.target != nil
    let earlier = state.corrections.stretch(in: state.index)
    let open = plan.irreversible.filter { earlier?.contains($0.instance) != true }
    // An `--accept` that was meant for keeping the whole run must not turn up in the command that rewinds it.
    let (rerun, accepted) =
      isAsked ? (fitting(wish.rerun, open), fitting(wish.accepted, open)) : ([], [])
    let kept =
      open.filter { id in
        let (again, stays) = (fitting(rerun, [id]), fitting(accepted, [id]))
        return !stays.isEmpty && (again.isEmpty || stays.contains { $0.host != nil })
      } + (state.corrections.rewind?.kept ?? [])
    let undecided = open.filter { fitting(rerun + accepted, [$0]).isEmpty }
    var rewind = Rewind(places: plan.stretch.starts, kept: kept, by: person)
    let review = keeping.flatMap { $0.difference.isEmpty ? nil : $0.adoption }.map { edit in
      AdoptionReview.accepting(edit, in: state.assuming([.rewindStarted(rewind), .rewindEnded]))
    }
    rewind.adoption = review?.adoption
    offer.rewindWords =
      (keeping == nil ? [] : ["--rewind"]) + (wish.target.map { ["--rewind-to", "\($0)"] } ?? [])
    if review?.isSettled != false {
      offer.rewinding = CorrectionOffer.Rewinding(
        plan: plan, kept: kept,
        rerun: rerun.map(\.description) + undecided.map(\.step).withoutRepeats,
        accepted: accepted.map(\.description))
    }
    return (rewind, review, Set(rerun + accepted), undecided.isEmpty)
  }

  /// What has failed in a rewind can be corrected, like anything else. A rollback that was edited together with its
  /// action does not count: it belongs to the new action.
  private func repair(from edit: Adoption) -> Adoption? {
    guard state.corrections.rewind != nil else { return nil }
    let index = PlanIndex(edit.plan)
    let notUndone = Set(state.tasks(where: \.isUndoneBadly).map(\.id.step))
    let notMade = Set(state.reinstated.filter { state.tasks[$0]?.hasFailed == true }.map(\.step))
    let shown = PlanIndex(state.corrections.pendingAdoption?.plan ?? state.plan)
    var plan = state.plan
    plan.updateSteps { step in
      guard let edited = index.step(edit.renamed[step.path] ?? step.path) else { return }
      if notMade.contains(step.path), !step.changesFiles, !edited.changesFiles, edited.changesHost {
        (step.requires, step.checks) = (edited.requires, edited.checks)
        (step.action, step.rollback) = (edited.action, edited.rollback)
      }
      guard notUndone.contains(step.path), case .code = step.rollback, edited.rollbackText != nil,
        edited.rollbackText != step.rollbackText,
        edited.action?.source == step.action?.source
          || edited.rollbackText != (shown.step(edited.path) ?? step).rollbackText
      else { return }
      step.rollback = edited.rollback
    }
    return plan == state.plan
      ? nil : Adoption(plan: plan, binding: state.binding, sources: edit.sources, by: person)
  }

  // MARK: - Keeping

  private mutating func keep(_ review: AdoptionReview?, from places: Set<Instance>) {
    guard let review else { return }
    adoption = review
    // A corrected check that is still to pass leaves nothing behind.
    let pending = Set((review.rechecked + review.retriedChecks).map(\.instance)).filter { place in
      !state.tasks.values.contains { $0.id.instance == place && $0.hasSucceeded }
    }
    if state.rollbacks[Instance("")] == nil {
      outdated = Stretch(from: places.subtracting(pending), in: state.index).starts
    }
    let needed = (uploadsToName + outdatedGuards + bypassedGuards(review, places)).withoutRepeats
    used = review.used.union(fitting(wish.accepted, needed))
    let open = needed.filter { id in
      fitting((state.tasks.contains(id) ? wish.rerun : []) + wish.accepted, [id]).isEmpty
    }
    isDecided = open.isEmpty
    unnamed =
      review.undecided
      + open.map(\.step).withoutRepeats.filter { step in
        !review.undecided.contains { $0.step == step }
      }
      .map { step in .init(step: step, tasks: open.filter { $0.step == step }, isGone: true) }
    let (again, stays) = (wish.rerun.map(\.description), wish.accepted.map(\.description))
    let (gone, others) = (
      unnamed.filter(\.isGone).map(\.step), unnamed.filter { !$0.isGone }.map(\.step)
    )
    // A step that has gained an output can't be accepted.
    let ways = [(again, stays + others + gone), (again + others, stays + gone)]
    let complete = ways.first { rerun, accepted in
      unnamed.isEmpty
        ? review.isSettled
        : AdoptionReview(
          state, review.adoption, rerun: rerun.map { TaskName($0) },
          accepted: accepted.map { TaskName($0) }
        ).isSettled
    }
    offer.keeping = complete.map { .init(rerun: $0.withoutRepeats, accepted: $1.withoutRepeats) }
  }

  private var uploadsToName: [TaskID] {
    offer.changedFiles.flatMap(\.tasks).filter { !state.corrections.outdatedTasks.contains($0) }
  }

  /// The skipped places with a question or requirement that a fresh run might pass through, and this one would not.
  /// `DueQuestions` looks after those with named approvers.
  private func bypassedGuards(_ review: AdoptionReview, _ places: Set<Instance>) -> [TaskID] {
    let again = state.tasks.keys.filter { !fitting(wish.rerun, [$0]).isEmpty }
    let guarded = places.union(OutputReaders(of: again, in: state).skips).filter { place in
      (state.leftOutScopes.contains(place) || state.steps[place]?.isLeftOut == true)
        && state.index.guards(in: place).contains {
          $0.answerers == nil && ($0.question != nil || !$0.requires.isEmpty)
        }
        && !review.reopenedPhases.contains(place)
    }
    if guarded.isEmpty || state.rollbacks[Instance("")] != nil { return [] }
    let edited = state.assuming([.adopted(review.adoption)])
    return guarded.filter {
      edited.leftOutScopes.contains($0) || edited.steps[$0]?.isLeftOut == true
    }
    .map { TaskID($0.path, batch: $0.batch) }.sorted { $0.description < $1.description }
  }

  private func fitting(_ names: [TaskName], _ ids: [TaskID]) -> [TaskName] {
    if names.isEmpty { return [] }
    let steps = state.stepNames
    return names.filter { name in ids.contains { name.means($0, among: steps) } }
  }
}

extension AdoptionReview {
  fileprivate init(_ state: RunState, _ edit: Adoption, rerun: [TaskName], accepted: [TaskName]) {
    self.init(
      state, plan: edit.plan, binding: edit.binding, sources: edit.sources,
      inventory: edit.inventory,
      rerun: rerun, accepted: accepted, by: edit.by)
    note(edit.provenance)
  }

  /// What is left after a rewind differs in nothing that bears on its result, or was kept by name.
  fileprivate static func accepting(_ edit: Adoption, in state: RunState) -> AdoptionReview {
    let first = AdoptionReview(state, edit, rerun: [], accepted: [])
    return first.undecided.isEmpty
      ? first
      : AdoptionReview(state, edit, rerun: [], accepted: first.undecided.map { TaskName($0.step) })
  }
}
