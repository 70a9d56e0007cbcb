/// After an edit, a change needs one yes from each question with named approvers that comes before it, or might.
///
/// `TaskValues.lapsed` looks after the questions of the change's own iteration. This type asks again in an iteration
/// that the run has left, and finds the questions that were passed over because of something from before the
/// correction. If `count` is kept here after `amount` has changed, nobody knows whether `go` is due, so the next change
/// needs a rewind or an override:
///
///     step count { output rows: int from `count $amount` }
///     step go when rows > 100 { confirm "Purge?" by "dba" }
struct NamedApprovals {
  private let change: Instance
  private let state: RunState
  private var index: PlanIndex { state.index }

  /// The questions that are being asked again.
  private var open: [TaskID] = []
  private var lapsed: [TaskID] = []
  /// The questions that only an override gets past. It holds until the next correction.
  private(set) var bypassed: [MissedStep] = []

  /// Nil if no question can be due.
  init?(before id: TaskID, in state: RunState) {
    let edits: Int = state.proposalEdits.count
    guard edits > 0, !state.index.namedQuestions.isEmpty,
      state.cache.approvedEdits[id.instance] != edits,
      state.index.step(id.step)?.changesHost == true
    else { return nil }
    (change, self.state) = (id.instance, state)
    for node in index.namedQuestions {
      if let question = index.step(index[node].name) { examine(question) }
    }
    if !(open + lapsed).isEmpty { bypassed = [] }
  }

  /// Nil if the change may start.
  var staleness: ValueStatus.Staleness? {
    if !open.isEmpty { return .unanswered(open) }
    if !lapsed.isEmpty { return .proposal(lapsed) }
    if bypassed.isEmpty { return nil }
    let questions: [String] = bypassed.map { missed in
      let names: [String] = index.step(missed.path)?.answerers?.names ?? []
      return "`\(missed.path)` (by \(names.isEmpty ? "another" : names.joined(separator: " or ")))"
    }
    let corrected: [String] = state.proposalEdits.flatMap(\.corrected).withoutRepeats
    let subject: String =
      corrected.isEmpty ? "hosts" : corrected.map { "`\($0)`" }.joined(separator: ", ")
    return .decision(
      "the change of \(subject) may need the approval "
        + "\(questions.joined(separator: ", ")), which this run can no longer ask for"
        + (state.proposedFiles.keys.contains(where: corrected.contains)
          ? "; if the run builds that file, do so with `run`" : ""))
  }

  private mutating func examine(_ question: Step) {
    let own: Instance = Instance(
      question.path, batch: state.sharedBatch(of: change, with: question.path))
    let tasks: [TaskState] = state.tasks { $0.id.step == question.path && !state.isUndone($0.id) }
    let earlier: [TaskState] = tasks.filter { index.follows(change, $0.id.instance) }
    let left: [TaskState] = earlier.filter { $0.id.instance != own }
    open += left.filter { $0.outcome == nil && $0.endOrder != nil }.map(\.id)
    // One yes is enough for a whole loop, because the approver has seen the whole proposal.
    if tasks.contains(where: { $0.confirmedBy != nil && $0.knownEdits == state.proposalEdits.count }
    ) {
      return
    }
    let approved: [TaskID] = left.filter { $0.outcome == .done && $0.confirmedBy != nil }.map(\.id)
    lapsed += approved.filter { $0.batch == approved.last?.batch }
    let hasFailed: Bool =
      left.contains { $0.hasFailed && $0.hasLapsed }
      || state.hasLostHosts
        && earlier.contains { if case .failed(.output)? = $0.outcome { true } else { false } }
    let missed: MissedStep = MissedStep(
      path: question.path, safeguard: .skippedGuard, correction: state.lastCorrection)
    if hasFailed || mayBeDue(question, at: own), !state.waivedSteps.contains(missed) {
      bypassed.append(missed)
    }
  }

  private func mayBeDue(_ question: Step, at own: Instance) -> Bool {
    let narrowing: Narrowing = Narrowing(state)
    guard state.lastCorrection > 0, !narrowing.isRuledOutByInputs(question) else { return false }
    if isUndecidedInEarlierBatch(own) { return true }
    let isConditional: Bool = index.ids(around: question.path).contains { index[$0].when != nil }
    // The change is in a phase that goes on although its `when` is false, perhaps in favor of the question's.
    if isConditional, state.selects(nil, for: change) == false { return true }
    let first: Instance = Instance(own.path, batch: own.batch.map { _ in 1 })
    // A fresh run might not come to this change at all, but to a rival that lies behind the question.
    let mayComeFirst: Bool =
      index.follows(change, own) || index.follows(change, first)
      || index.step(change.path).map(narrowing.isReachedOnCondition) == true
    return mayComeFirst && restsOnOldVersion(question, at: own)
  }

  /// The batch that is out of service goes on before earlier ones are looked at again.
  private func isUndecidedInEarlierBatch(_ own: Instance) -> Bool {
    guard let number = own.batch.last, let node = index.node(of: own.path),
      index.batchDepth(of: node) == own.batch.count,
      !index.ids(around: own.path).contains(where: index.isAlternative)
    else { return false }
    return (1..<number).contains { earlier in
      let place: Instance = Instance(own.path, batch: own.batch.dropLast() + [earlier])
      return state.steps[place] == nil && index.follows(change, place)
        && !index.ancestry(of: place).contains(where: state.isSkipped)
    }
  }

  /// Whether anything that is kept comes no later than the last step with a say in whether the question is asked. Any
  /// such step may have looked at what the kept one has left, or at a local file.
  private func restsOnOldVersion(_ question: Step, at own: Instance) -> Bool {
    let deciders: Set<StepPath> = Set(
      index.ids(around: question.path).flatMap { self.deciders(of: index[$0]) })
    guard let last = deciders.compactMap(index.node(of:)).max() else { return false }
    let fileEdits: Int = state.proposalEdits.lastIndex { $0.file != nil }.map { $0 + 1 } ?? 0
    let isSkipKept: Bool = index.ancestry(of: own).contains {
      state.isSkipped($0) && state.corrections.outdatedDecisions.contains($0)
    }
    return state.tasks.values.contains { task in
      guard let node = index.node(of: task.id.step), node <= last,
        let step = index.step(task.id.step)
      else { return false }
      let hasSay: Bool = step.changesHost || !step.outputs.isEmpty || deciders.contains(step.path)
      let hasReadFiles: Bool =
        step.runsOnEngine && !task.attempts.isEmpty && task.editsAtStart < fileEdits
      return hasSay && (state.corrections.outdatedTasks.contains(task.id) || hasReadFiles)
        || isSkipKept && task.attemptsBeforeRerun > 0 && deciders.contains(step.path)
    }
  }

  /// The steps in an alternative decide about the others, if any has a condition or a guard. Those in a loop keep its items and batches as they are.
  private func deciders(of node: PlanIndex.Node) -> Set<StepPath> {
    let writers: Set<StepPath> = state.writers(deciding: node)
    switch node.kind {
    case .firstOf:
      let paths: [String] = index.paths(in: node.id)
      let isTested: Bool =
        node.children.contains { index[$0].when != nil }
        || paths.compactMap(index.step).contains { $0.isGuard && $0.answerers == nil }
      return isTested ? Set(paths) : []
    case .loop: return writers.isEmpty ? [] : writers.union(index.paths(in: node.id))
    case .step(let step) where !(step.unless + step.requires).isEmpty:
      return writers.union(state.writers(readBy: node)).union(step.codes.isEmpty ? [] : [step.path])
    case .step, .sequence, .parallel: return writers
    }
  }
}

extension RunState {
  /// How many edits there have been up to the last one that has changed an input or a file.
  var lastCorrection: Int { proposalEdits.lastIndex { !$0.corrected.isEmpty }.map { $0 + 1 } ?? 0 }
}

extension ProposalEdit {
  fileprivate var file: String? { if case .file(let path, _) = self { path } else { nil } }

  /// The inputs or the file that it has changed.
  fileprivate var corrected: [String] {
    if case .inputs(let names, _) = self { names } else { [file].compactMap(\.self) }
  }
}
