import RunbookCore

/// Decides how a run takes a correction: it rewinds to the first place that differs, or keeps what is finished.
///
/// A rewind that undoes or repeats a change happens only if the operator asks for it.
package struct CorrectionReview: Sendable {
  package struct Wish: Sendable {
    package var rerun: [TaskName]
    package var accepted: [TaskName]
    /// `--skip-rollback`
    package var skipped: [TaskName] = []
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

    var asksForRewind: Bool { rewinds || target != nil }
  }

  /// Why a run can't rewind as asked.
  package enum Refusal: Error, Hashable, Sendable {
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
  /// The failed actions whose rollback the rewind may run or skip only at the operator's word.
  private(set) var failures: [TaskID] = []
  private var isDecided: Bool = true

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
      (due.map(given.events(adopting:)) ?? []) + given.abandoning(wish.without, by: person)
        + given.scopesToReopen.map(Event.scopeReopened))
    offer = CorrectionOffer(state)
    offer.changedFiles = changedFiles
    offer.rewindWords =
      (edit == nil ? [] : ["--rewind"]) + (wish.target.map { ["--rewind-to", "\($0)"] } ?? [])
    let uploads = changedFiles.flatMap(\.tasks)
    let review = (edit ?? state.corrections.pendingAdoption).map {
      AdoptionReview(state, $0, rerun: wish.rerun, accepted: wish.accepted, uploads: uploads)
    }
    difference =
      review?.difference
      ?? PlanDifference(from: state.plan, state.binding, to: state.plan, state.binding)
    let divergence = review?.divergence
    choose(
      review, places: Set(uploads.map(\.instance)).union(divergence?.places ?? []),
      uploads: uploads,
      onOldColumns: divergence?.onOldColumns ?? [])
    // Only a rewind puts back a host that is removed in the middle of its work. Keeping has to leave it behind.
    let drained: [String] = state.hostsAtWorkUnderDrain(among: review?.removedHosts ?? [])
    guard rewind == nil, !drained.isEmpty else { return }
    var leaving: Wish = wish
    leaving.without += drained
    let other: CorrectionOffer = CorrectionReview(
      given, adopting: edit, changedFiles: changedFiles, wish: leaving, by: person
    ).offer
    offer.keeping = other.isAutomatic ? .init(rerun: [], accepted: [], mixed: []) : other.keeping
    offer.keeping?.without = drained
    offer.keeping?.isExact = false
    isDecided = false
  }

  /// What `--seen` must say.
  package func mark(of edit: String) -> String {
    rewind == nil ? edit : offer.rewindMark(editMark: edit)
  }

  private mutating func choose(
    _ review: AdoptionReview?, places: Set<Instance>, uploads: [TaskID], onOldColumns: [TaskID]
  ) {
    let underway = state.corrections.rewind
    let mustRewind = wish.asksForRewind || underway != nil
    // With nothing new to go back to, `--rewind` takes the choice that an earlier correction has passed up.
    let isSecondThought =
      wish.rewinds && wish.target == nil && underway == nil && difference.isEmpty && places.isEmpty
    let kept = isSecondThought ? CorrectionLedger.outdatedPlaces(in: state) : []
    let starts = Array(places) + kept + (underway?.places ?? [])
    var plan = possiblePlan(to: starts, isAsked: mustRewind)
    // A resume does the same, without the words.
    let isNeedless =
      plan.map { $0.undone.isEmpty && $0.dropsNoResult } == true && review?.isSettled == true
    var rewinding =
      isNeedless && !mustRewind
      ? nil : plan.map { RewindChoice($0, review, uploads: uploads, wish, in: state, by: person) }
    // What the edit contradicts can be taken back as well.
    if rewinding?.offer == nil, refusal == nil, case let contradicted = review?.contradicted ?? [],
      !contradicted.isEmpty
    {
      plan = possiblePlan(to: starts + contradicted, isAsked: mustRewind)
      rewinding = plan.map {
        RewindChoice($0, review, uploads: uploads, wish, in: state, by: person)
      }
    }
    offer.rewinding = rewinding?.offer
    if let review, offer.rewinding != nil {
      let old = RewindRepair(of: state, from: review.adoption).oldRollbacks
      offer.rewinding?.oldRollbacks = old
    }
    let isNamed =
      review?.used.isEmpty == false
      || !(wish.rerun + wish.accepted).meaning(uploads + onOldColumns, in: state).isEmpty
    offer.isAutomatic =
      !mustRewind && !isNamed && plan?.isHarmless == true && offer.rewinding != nil
    if let rewinding, mustRewind || offer.isAutomatic {
      (rewind, adoption, used) = (rewinding.rewind, rewinding.review, rewinding.used)
      failures = rewinding.failures
      if offer.isAutomatic { unnamed = review?.undecided ?? [] }
      // `--adopt` alone may replace the edit that a rewind is for, but not take it further back.
      let isCovered = underway.map { Set($0.places) == Set(rewinding.rewind.places) } ?? true
      isDecided = rewinding.isDecided && (wish.asksForRewind || isCovered)
      repair = review.flatMap { RewindRepair(of: state, from: $0.adoption).adoption(by: person) }
    } else if let review {
      let unkept = uploads.filter { !state.corrections.outdatedTasks.contains($0) }
      let keeping = KeepChoice(review, from: places, naming: unkept + onOldColumns, wish, in: state)
      (adoption, used, unnamed) = (review, keeping.used, keeping.unnamed)
      (outdated, isDecided, offer.keeping) = (keeping.outdated, keeping.isDecided, keeping.offer)
    }
  }

  private mutating func possiblePlan(to differing: [Instance], isAsked: Bool) -> RewindPlan? {
    var places = differing
    do {
      if let name = wish.target { places += try RewindChoice.places(named: name, in: state) }
    } catch {
      refusal = error
    }
    if places.isEmpty { return nil }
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
}

extension [TaskName] {
  /// Those that name one of the tasks.
  func meaning(_ ids: [TaskID], in state: RunState) -> [TaskName] {
    if isEmpty { return [] }
    let steps = state.stepNames
    return filter { name in ids.contains { name.means($0, among: steps) } }
  }
}

extension AdoptionReview {
  /// - Parameter other: an earlier review of the same edit, whose comparison of the plans need not be repeated.
  init(
    _ state: RunState, _ edit: Adoption, rerun: [TaskName] = [], accepted: [TaskName] = [],
    uploads: [TaskID] = [], isRewound: Bool = false, like other: AdoptionReview? = nil
  ) {
    self.init(
      state, plan: edit.plan, binding: edit.binding, sources: edit.sources,
      inventory: edit.inventory,
      rerun: rerun, accepted: accepted, uploads: uploads, isRewound: isRewound, like: other,
      by: edit.by)
    note(edit.provenance)
  }
}
