/// After an edit, a change waits for each question with named approvers that might now come before it.
///
/// The way to such a question must be closed for a reason that no correction touches, or by a condition that is false
/// now. Otherwise it is asked. Where the run can't go back to it, one approval since the edit, in any iteration, is
/// enough, because the approver has seen the whole proposal. Without that, the change needs an override.
struct DueQuestions {
  /// What a question needs before the change. Each may make those below it unnecessary.
  private enum Need {
    /// It is open again already.
    case answer(TaskID)
    /// Its `unless` has held for other values.
    case verdict(TaskID)
    /// It was skipped at this step or phase, which can be decided again.
    case decision(Instance)
    /// It was approved for an earlier proposal.
    case approval(TaskID)
    /// The run can't go back to it.
    case override
  }

  /// How the walk from the top of the runbook has come to a place.
  private struct Way {
    var batch: [Int] = []
    /// What is needed because the run has turned off this way, on a decision that is outdated.
    var gap: Need?
    /// In an earlier iteration of a loop that the change is in.
    var isPast: Bool = false
    /// In an iteration that the run does not have.
    var isImagined: Bool = false
  }

  private let id: TaskID
  private let state: RunState
  private let corrections: Corrections
  private var index: PlanIndex { state.index }

  private var answers: [TaskID] = []
  private var verdicts: [TaskID] = []
  private var decisions: [Instance] = []
  private var approvals: [TaskID] = []
  /// The questions that only an override gets past. It holds until the next correction.
  private(set) var bypassed: [MissedStep] = []

  /// Nil if no question can be due.
  init?(before id: TaskID, in state: RunState) {
    let edits = state.proposalEdits.count
    guard edits > 0, !state.index.namedQuestions.isEmpty,
      state.cache.approvedEdits[id.instance] != edits,
      state.index.step(id.step)?.changesHost == true
    else { return nil }
    (self.id, self.state, corrections) = (id, state, Corrections(state))
    let approved = Set(
      state.tasks.values.lazy.filter { $0.confirmedBy != nil && $0.knownEdits == edits }.map(
        \.id.step))
    for question in index.namedQuestions {
      let path = sequence(first: question) { state.index[$0].parent }.reversed()
      let name = index[question].name
      note(walk(path[...], Way()), of: name, isApproved: approved.contains(name))
    }
    if !(answers + verdicts + approvals).isEmpty || !decisions.isEmpty { bypassed = [] }
  }

  /// Nil if the change may start.
  var staleness: ValueStatus.Staleness? {
    if !answers.isEmpty { return .unanswered(answers) }
    if !verdicts.isEmpty { return .approval(verdicts) }
    if !decisions.isEmpty { return .unasked(decisions.withoutRepeats) }
    if !approvals.isEmpty { return .proposal(approvals) }
    if bypassed.isEmpty { return nil }
    let questions = bypassed.map { missed in
      let names = index.step(missed.path)?.answerers?.names ?? []
      return "`\(missed.path)` (by \(names.isEmpty ? "another" : names.joined(separator: " or ")))"
    }
    let corrected = state.proposalEdits.flatMap(\.corrected).withoutRepeats
    let subject = corrected.isEmpty ? "hosts" : corrected.map { "`\($0)`" }.joined(separator: ", ")
    return .decision(
      "the change of \(subject) may need the approval "
        + "\(questions.joined(separator: ", ")), which this run can no longer ask for"
        + (state.proposedFiles.keys.contains(where: corrected.contains)
          ? "; if the run builds that file, do so with `run`" : ""))
  }

  private mutating func note(_ needs: [Need], of question: StepPath, isApproved: Bool) {
    var lapsed: [TaskID] = []
    var isBypassed = false
    for need in needs {
      switch need {
      case .answer(let task): answers.append(task)
      case .verdict(let task): verdicts.append(task)
      case .decision(let place): decisions.append(place)
      case .approval(let task): lapsed.append(task)
      case .override: isBypassed = true
      }
    }
    if isApproved { return }
    // One more yes is enough for a whole loop.
    approvals += lapsed.filter { $0.batch == lapsed.last?.batch }
    let missed = MissedStep(
      path: question, safeguard: .skippedGuard, correction: state.lastCorrection)
    if isBypassed, !state.waivedSteps.contains(missed) { bypassed.append(missed) }
  }

  private func walk(_ path: ArraySlice<Int>, _ way: Way) -> [Need] {
    guard let first = path.first, let question = path.last else { return [] }
    let (node, rest) = (index[first], path.dropFirst())
    let place = Instance(node.name, batch: way.batch)
    let decision = Decision(of: node, at: place, in: state)
    var way = way
    if way.gap == nil, let parent = node.parent, index.isAlternative(first), !isChosen(node, place)
    {
      guard corrections.choices.contains(parent) else { return [] }
      way.gap = .override
    } else if way.gap == nil, decision.wasSkipped {
      guard corrections.decisions.contains(place) else { return [] }
      way.gap = canReopen(node, place, decision, way) ? .decision(place) : .override
    } else if way.gap == nil, !decision.wasMade, !corrections.canDecide(first, at: place) {
      way.gap = .override
    } else if way.gap == nil, !way.isPast, !precedes(question),
      corrections.affectsDecision(of: first, at: place)
    {
      way.gap = .override
    }
    if way.gap != nil, corrections.canDecide(first, at: place),
      way.isImagined ? decision.whenHolds == false : decision.hosts?.isEmpty == true
    {
      return []
    }
    if case .step(let step) = node.kind { return needs(of: step, node, place, decision, way) }
    guard node.loop != nil else { return walk(rest, way) }
    return iterations(of: node, place, way).flatMap { walk(rest, $0) }
  }

  private func iterations(of loop: PlanIndex.Node, _ place: Instance, _ way: Way) -> [Way] {
    let count = state.iterations[place]?.count
    func iteration(_ number: Int, isPast: Bool = false) -> Way {
      Way(
        batch: way.batch + [number], gap: way.gap, isPast: way.isPast || isPast,
        isImagined: way.isImagined)
    }
    let own = index.encloses(place, id.instance) ? id.batch.dropFirst(way.batch.count).first : nil
    var all = (0..<(count ?? 0)).map { iteration($0 + 1) }
    if let own {
      let earlier = loop.loop?.width == nil ? 1..<own : own..<own
      all = earlier.map { iteration($0, isPast: true) } + [iteration(own)]
    }
    guard count == nil || corrections.decisions.contains(place) else { return all }
    // A new run may have another item or host, and have it first.
    var other = iteration((count ?? 0) + 1, isPast: own != nil)
    other.isImagined = true
    if count != nil { other.gap = way.gap ?? .override }
    return all + [other]
  }

  private func needs(
    of step: Step, _ node: PlanIndex.Node, _ place: Instance, _ decision: Decision, _ way: Way
  ) -> [Need] {
    guard way.isPast || precedes(node.id) else {
      return way.gap != nil && isOnOutdatedRoute ? [.override] : []
    }
    lazy var isSatisfied =
      !way.isImagined && decision.isSatisfied && corrections.canDecide(node.id, at: place)
      && corrections.hasCurrentValues(step, at: place)
    if let gap = way.gap {
      guard case .override = gap else { return [gap] }
      return isSatisfied ? [] : [.override]
    }
    // `TaskValues.lapsed` looks after the approvals of the change's own iteration.
    let isOwn = place.batch == state.sharedBatch(of: id.instance, with: step.path)
    let tasks = (state.steps[place]?.hosts ?? []).compactMap {
      state.tasks[TaskID(step.path, on: $0, batch: place.batch)]
    }
    return tasks.filter { !state.isUndone($0.id) }.flatMap { task -> [Need] in
      switch task.outcome {
      case nil: task.hasLapsed && !isOwn ? [.answer(task.id)] : []
      case .done?: task.confirmedBy != nil && !isOwn ? [.approval(task.id)] : []
      case .failed(.output)? where state.hasLostHosts: [.override]
      case .failed?:
        task.hasLapsed && way.isPast || corrections.hasOutdatedResult(node.id) ? [.override] : []
      case .satisfied? where task.knownEdits < state.lastCorrection && !way.isPast:
        [.verdict(task.id)]
      case .satisfied?: corrections.hasOutdatedResult(node.id) && !isSatisfied ? [.override] : []
      default: []
      }
    }
  }

  private func precedes(_ question: Int) -> Bool {
    let path = index[question].name
    return index.follows(
      id.instance, Instance(path, batch: state.sharedBatch(of: id.instance, with: path)))
  }

  /// Whether a new run might not come to this change, but to a rival that lies behind a question.
  private var isOnOutdatedRoute: Bool {
    index.ancestry(of: id.instance).contains { place in
      guard let node = index.node(named: place.path) else { return false }
      return corrections.choices.contains(node)
        || index[node].when != nil && corrections.decisions.contains(place)
    }
  }

  private func isChosen(_ alternative: PlanIndex.Node, _ place: Instance) -> Bool {
    let chosen = index[alternative.parent ?? index.root].children.first {
      let scope = Instance(index[$0].name, batch: place.batch)
      return !state.leftOutScopes.contains(scope) && state.rollbacks[scope] == nil
    }
    return chosen == alternative.id
  }

  private func canReopen(
    _ node: PlanIndex.Node, _ place: Instance, _ decision: Decision, _ way: Way
  ) -> Bool {
    guard !way.isPast, decision.hosts?.isEmpty == false,
      state.knownEdits(at: place) < state.proposalEdits.count,
      !index.ancestry(of: place).contains(where: { state.rollbacks[$0] != nil })
    else { return false }
    // The outputs of a finished iteration may be gone, so its changes must not start on those of a later one.
    return place.batch == state.sharedBatch(of: id.instance, with: place.path)
      || !index.paths(in: node.id).contains { index.step($0)?.changesHost == true }
  }
}
