import RunbookCore

/// The data of a run's report, independent of language and markup: a fold over the run's events.
package struct RunDocument: Sendable {
  package struct TaskRow: Sendable {
    package var task: TaskID
    package var title: String?
    package var state: RowState
    package var started: Timestamp?
    package var ended: Timestamp?
    /// Milliseconds; see `RunState.length`.
    package var length: Int?
    package var attempts: Int
    /// Of the last action; nil where none ran.
    package var exitStatus: Int?
    package var undo: RowState?
    var hasRemainder: Bool = false
    package var noRollback: String?
    /// Bytes that its actions printed and that are not in the journal.
    package var outputNotKept = 0
    /// The step has a `check`.
    package var isChecked = false
    /// The items of the enclosing `for` loops.
    package var items: [String] = []
    /// Its action ran, and found its files as they should be. Its state is `satisfied`.
    package var isUnchanged: Bool = false
    /// The step moved to another host after this attempt, so the row is not the step's result.
    var hasMovedAway: Bool = false
    /// Who has denied its question, unless it has been asked again since.
    var deniedBy: String?
    /// The attempts that a rewind or a correction has taken out of `attempts`.
    var forgottenAttempts: Int = 0
  }

  package enum RowState: Hashable, Sendable {
    case toCome, running, waiting
    /// Started, and no engine has seen its end.
    case unwatched
    /// The run ended before it reached the task.
    case notReached
    case doubt(Doubt)
    case done, satisfied, byCheck
    case accepted(by: String)
    /// - Parameter isUnknown: the check answered "can't tell" rather than "does not hold".
    case failed(Failure, isUnknown: Bool)
    case leftOut
    /// - Parameter hasStarted: the action ran, or may have.
    case abandoned(hasStarted: Bool)
  }

  package struct CheckRow: Sendable {
    package var task: TaskID
    /// The step's title, or its path.
    package var name: String
    package var stage: ProbeStage
    package var text: String
    package var answer: Answer
    package var status: Int
    /// The beginning of the check's output.
    package var found: String
    /// Nil unless the check has failed.
    var excerpt: CheckExcerpt?
  }

  package struct OutputRow: Sendable {
    package var step: StepPath
    package var title: String?
    package var name: String
    package var host: String?
    package var value: String
  }

  package struct Decision: Sendable {
    package enum Kind: Sendable {
      case confirmed, denied, accepted, rerun, reopened, cancelled, closed, adopted
      /// The operator requested a rollback of the run.
      case rolledBack
      case rollbackSkipped, answered, noReturnOverridden, stopped
      /// The comment names the steps that it went back to.
      case rewound
      case rechecked
      /// A resume with `--limit` has left the failed task for later.
      case deferred
      /// The comment is the host.
      case hostAbandoned
      /// The comment is the name of the safeguard.
      case overridden
    }
    package var time: Timestamp
    package var kind: Kind
    package var task: TaskID?
    package var by: String
    package var comment: String?
  }

  /// Collects the operators' decisions from the facts of a run.
  package struct Decisions: Sendable {
    package private(set) var all: [Decision] = []
    package private(set) var owners = 0
    /// The operator who has just taken over the run.
    private var cameFor: String?
    /// The hosts of the owner's `--limit`.
    private var limit: Set<String>?

    package init() {}

    package mutating func take(_ fact: Fact) {
      func decide(
        _ kind: Decision.Kind, _ task: TaskID?, _ by: String, _ comment: String? = nil
      ) {
        all.append(Decision(time: fact.time, kind: kind, task: task, by: by, comment: comment))
      }
      // A rollback right after a takeover was requested by that operator; any other follows a failure.
      let by = cameFor
      if case .locksTaken = fact.event {} else { cameFor = nil }
      switch fact.event {
      case .ownerTook(_, _, let name, let only, _):
        owners += 1
        limit = only.map { Set($0) }
        cameFor = name
      case .rollbackStarted(let scope):
        if scope == Instance(""), let by { decide(.rolledBack, nil, by) }
      case .answered(let id, let name, let value, let by):
        decide(.answered, id, by, "\(name) = \(value.inputText)")
      case .noReturnOverridden(let by, let file): decide(.noReturnOverridden, nil, by, file)
      case .hostAbandoned(let host, let by): decide(.hostAbandoned, nil, by, host)
      case .retired(_, let meaning):
        for event in meaning { take(Fact(time: fact.time, event: event)) }
      case .overridden(let safeguard, let by): decide(.overridden, nil, by, safeguard.rawValue)
      case .confirmed(let id, let by, let comment): decide(.confirmed, id, by, comment)
      case .denied(let id, let by, let comment): decide(.denied, id, by, comment)
      case .doubtSettled(let id, .accept, let by): decide(.accepted, id, by.rawValue)
      case .doubtSettled(let id, .rerun, let by): decide(.rerun, id, by.rawValue)
      case .rollbackSkipped(let id, let by): decide(.rollbackSkipped, id, by)
      case .taskReopened(let id, let by):
        let isDeferred: Bool = id.host.map { limit?.contains($0) == false } ?? false
        decide(isDeferred ? .deferred : .reopened, id, by)
      case .stopRequested(let by): decide(.stopped, nil, by)
      case .cancelRequested(let by): decide(.cancelled, nil, by)
      case .closeRequested(let by): decide(.closed, nil, by)
      case .rewindStarted(let rewind):
        decide(.rewound, nil, rewind.by, rewind.places.map(\.path).withoutRepeats.joined(separator: ", "))
      case .checksRetried(let id, let by?): decide(.rechecked, id, by)
      case .adopted(let adoption): decide(.adopted, nil, adoption.by)
      default: break
      }
    }
  }

  package var description: RunDescription
  package var documentation: String
  /// The language of the runbook's own report, if it has one.
  package var declaredLanguage: String?
  package var hosts: [String]
  package var inputs: [RunInput]
  package var started: Timestamp?
  package var ended: Timestamp?
  package var outcome: RunOutcome?
  package var stopped: StopReason?
  /// Processes that drove the run: more than one means that it was resumed.
  package var owners: Int { decided.owners }
  package var rows: [TaskRow] = []
  package var checks: [CheckRow] = []
  package var outputs: [OutputRow] = []
  package var decisions: [Decision] { decided.all }
  private var decided = Decisions()
  package let situation: RunSituation
  package let failures: [FailureRow]
  /// The state that `situation` is described from.
  let state: RunState
  /// The run has no owner, and the last one recorded no reason for stopping.
  package let isInterrupted: Bool
  /// Hash of the last event, where the caller knows it.
  package var chainHead: String?
  package var events: Int
  package let rollouts: [Rollout]
  private let notable: NotableFacts
  private let began: (plan: Plan, binding: Binding)?
  private let failedAttempts: [AttemptKey: [String]]

  /// Whether anything has gone wrong, even if it was put right.
  var isTroubled: Bool { notable.hasTrouble }

  /// Milliseconds between the stops of the run and the next takeovers.
  var timeStopped: Int {
    var (total, since): (Int, Timestamp?) = (0, nil)
    for fact in notable.facts {
      switch fact.event {
      case .runEnded, .ownerLeft: since = since ?? fact.time
      case .ownerTook: (total, since) = (total + max(0, fact.time.milliseconds - (since ?? fact.time).milliseconds), nil)
      default: break
      }
    }
    return total
  }

  func incident(_ words: ReportWords) -> Incident {
    var history = HistoryRows(words.language, plan: began?.plan, binding: began?.binding)
    for fact in notable.facts { history.take(fact) }
    if situation.stillChanged.isPartial { history.markRollbackAsPartial() }
    return Incident(history.rows, tails: failedAttempts)
  }

  /// Who began it, and where.
  var by: String { "\(description.operator)@\(description.machine)" }

  /// - Parameter began: what the run has started with, which a correction is compared with.
  package init(
    _ state: RunState, facts: [Fact], began: (plan: Plan, binding: Binding)? = nil, chainHead: String? = nil, isInterrupted: Bool = false,
    evidence: RunEvidence? = nil
  ) {
    description =
      state.description
      ?? RunDescription(id: "", runbook: state.plan.name, title: nil, operator: "", machine: "")
    self.state = state
    self.isInterrupted = isInterrupted
    rollouts = Rollout.all(in: state)
    notable = NotableFacts(facts)
    let isCorrected: Bool = notable.facts.contains { if case .adopted = $0.event { true } else { false } }
    self.began = began ?? (isCorrected ? nil : (state.plan, state.binding))
    failedAttempts = evidence?.failedAttempts ?? [:]
    situation = RunSituation(asJournaled: state, isInterrupted: isInterrupted, evidence: evidence)
    failures = situation.failureRows(state)
    documentation = state.plan.documentation
    declaredLanguage = state.plan.reports.first?.language
    hosts = state.binding.hosts.map(\.name)
    inputs = RunInput.all(of: state)
    started = state.startedAt
    ended = state.endedAt ?? (state.owner.stopReason == nil ? nil : state.lastEventAt)
    outcome = state.outcome
    stopped = state.owner.stopReason
    self.chainHead = chainHead
    events = facts.count
    for fact in facts { decided.take(fact) }
    let moved = MovedTasks(state, facts: facts)
    let reached = Dictionary(grouping: state.steps.keys, by: \.path)
    // It visits every task, and is needed only for steps that the run has not reached.
    let picture: RunPicture? = state.index.steps.allSatisfy { reached[$0.path] != nil } ? nil : RunPicture(state)
    // A step that an adopted runbook has removed is reported only if the run had reached it.
    for step in state.index.steps + state.removedSteps.filter({ reached[$0.path] != nil }) {
      add(step, reached[step.path] ?? [], picture, moved)
    }
    markDenials()
    let isRewound: Bool = decisions.contains { $0.kind == .rewound }
    if isCorrected || isRewound { countForgottenAttempts(in: facts) }
  }

  /// A run that goes on asks again, so a denial stands only until the next takeover, or if the run has ended with it.
  private mutating func markDenials() {
    guard let denial = decisions.last(where: { $0.kind == .denied }), let place = denial.task?.instance,
      outcome != nil || state.owner.denied != nil
    else { return }
    for position in rows.indices where rows[position].task.instance == place {
      guard let task = state.tasks[rows[position].task], task.outcome == nil, task.confirmedBy == nil else { continue }
      rows[position].deniedBy = denial.by
    }
  }

  private mutating func countForgottenAttempts(in facts: [Fact]) {
    var counts: [TaskID: Int] = [:]
    for fact in facts {
      switch fact.event {
      case .attemptStarted(let id, let attempt) where attempt.purpose == .forward: counts[id, default: 0] += 1
      case .adopted(let adoption) where !adoption.renamed.isEmpty:
        let renamed: [(TaskID, Int)] = counts.map { id, count in
          (TaskID(adoption.renamed[id.step] ?? id.step, on: id.target, batch: id.batch), count)
        }
        counts = Dictionary(renamed, uniquingKeysWith: +)
      default: break
      }
    }
    for position in rows.indices {
      let forgotten: Int = counts[rows[position].task, default: 0] - rows[position].attempts
      rows[position].forgottenAttempts = max(0, forgotten)
    }
  }

  private mutating func add(
    _ step: Step, _ reached: [Instance], _ picture: RunPicture?, _ moved: MovedTasks
  ) {
    let state = self.state
    let instances = reached.sorted { $0.batch.lexicographicallyPrecedes($1.batch) }
    if instances.isEmpty, let picture {
      rows.append(row(TaskID(step.path), step, nil, Self.unmet(step, picture), state))
    }
    for instance in instances {
      guard let known = state.steps[instance] else { continue }
      let place = TaskID(step.path, batch: instance.batch)
      if known.isLeftOut {
        rows.append(row(place, step, nil, .leftOut, state))
      } else if let failure = known.failure {
        rows.append(row(place, step, nil, .failed(failure, isUnknown: false), state))
      }
      for (task, result) in moved.tasks(of: instance) {
        var earlier = row(task.id, step, task, result.state, state)
        earlier.hasMovedAway = true
        earlier.ended = result.time
        earlier.length = state.lastForwardAttempt(of: task).map {
          max(0, result.time.milliseconds - $0.startedAt.milliseconds)
        }
        rows.append(earlier)
      }
      for task in moved.passedOver(by: instance) {
        var earlier = row(task.id, step, task, task.outcome == .satisfied ? .leftOut : rowState(task), state)
        earlier.hasMovedAway = true
        rows.append(earlier)
      }
      for host in known.hosts {
        let id = TaskID(step.path, on: host, batch: instance.batch)
        guard let task = state.tasks[id].map(state.withPostponedFailure) else { continue }
        rows.append(
          row(id, step, task, outcome == nil && state.asks(task) ? .waiting : rowState(task), state)
        )
        if !task.lastAnswers.isEmpty { checks += Self.checks(of: task, step) }
      }
    }
    for output in step.outputs {
      let slots = [nil] + state.binding.hosts.map { Optional($0.name) }
      for host in slots {
        let slot = state.slot(of: output.name, of: step.path, on: host)
        guard let value = state.outputs[slot] else { continue }
        outputs.append(
          OutputRow(
            step: step.path, title: step.title, name: output.name, host: host,
            value: value.environmentText))
      }
    }
  }

  private func row(
    _ id: TaskID, _ step: Step, _ task: TaskState?, _ rowState: RowState, _ state: RunState
  ) -> TaskRow {
    let last = task.flatMap { state.lastForwardAttempt(of: $0) }
    let now = ended ?? state.lastEventAt ?? Timestamp(milliseconds: 0)
    var undo: RowState?
    switch task?.undo {
    case nil, .some(.none): undo = nil
    case .inFlight?, .polling?, .settling?: undo = atWork
    case .inDoubt(let doubt)?: undo = .doubt(doubt)
    case .ended? where task?.rollbackSkippedBy != nil: undo = .leftOut
    case .ended? where task.flatMap({ state.reasonThatBlockLeaves($0.id) }) != nil: undo = .leftOut
    case .ended(let outcome)?: undo = self.rowState(outcome, task?.undoAnswers ?? [])
    }
    let isOrphaned = task.map { ChangeRecord.isOrphaned($0, in: state) } ?? false
    return TaskRow(
      task: id, title: step.title, state: rowState, started: task?.startedAt,
      ended: task?.endedAt, length: task.flatMap { state.length(of: $0, now: now) },
      attempts: task.map(state.attemptCount) ?? 0,
      exitStatus: last?.end?.status,
      undo: undo,
      hasRemainder: task?.hasRemainder ?? false,
      noRollback: isOrphaned ? ChangeRecord.reasonForOrphans : step.reasonForNoRollback,
      outputNotKept: (task?.attempts ?? []).compactMap { state.attempts[$0] }
        .reduce(0) { $0 + $1.output.skipped + $1.error.skipped },
      isChecked: !step.checks.isEmpty, items: state.items(at: id.instance), isUnchanged: task.map(state.isUnchanged) ?? false)
  }

  private var atWork: RowState { state.isDriven && !isInterrupted ? .running : .unwatched }

  private func rowState(_ task: TaskState) -> RowState {
    switch task.phase {
    case .toCome: outcome == nil ? .toCome : .notReached
    case .inFlight, .polling, .pausing: atWork
    case .inDoubt(let doubt): .doubt(doubt)
    case .ended(.abandoned): .abandoned(hasStarted: task.isTouched)
    case .ended where task.undo == .none && state.standsReady(task): .leftOut
    case .ended(let outcome): state.isUnchanged(task) ? .satisfied : rowState(outcome, task.lastAnswers)
    }
  }

  private func rowState(_ outcome: TaskOutcome, _ answers: [ProbeAnswer]) -> RowState {
    switch outcome {
    case .done, .partlyUndone: .done
    case .doneByCheck: .byCheck
    case .accepted(let by): .accepted(by: by)
    case .satisfied: .satisfied
    case .abandoned: .abandoned(hasStarted: false)
    case .failed(let failure):
      .failed(failure, isUnknown: failure.answer(among: answers)?.answer == .cannotTell)
    }
  }

  /// The latest results of a task's `require`, `unless` and `check`.
  package static func checks(of task: TaskState, _ step: Step) -> [CheckRow] {
    task.lastAnswers.compactMap { answer in
      guard let check = step.check(answer.stage, answer.index) else { return nil }
      let bytes = answer.text.isEmpty ? answer.errorText : answer.text
      // Cut at the end of a line: half a log line misleads.
      let rest = bytes.dropFirst(600).prefix(4000).prefix { $0 != UInt8(ascii: "\n") }
      return CheckRow(
        task: task.id, name: step.title ?? step.path, stage: answer.stage,
        text: check.text, answer: answer.answer, status: answer.status,
        found: String(decoding: bytes.prefix(600 + rest.count), as: UTF8.self),
        excerpt: answer.answer == .holds || answer.stage == .unless ? nil : CheckExcerpt(answer))
    }
  }
}

extension RunDocument {
  /// The outputs for a reader: without colours.
  var plainOutputs: [OutputRow] {
    outputs.map { row in
      var row: OutputRow = row
      row.value = ColouredText.plain(row.value)
      return row
    }
  }

  /// The steps that were not needed. A scope that was left out entirely is named instead of its steps.
  package var leftOut: [String] {
    func prefixes(of step: StepPath) -> [String] {
      let parts = step.split(separator: "/")
      return parts.indices.map { parts[...$0].joined(separator: "/") }
    }
    let limited = situation.skippedByLimit + situation.notSelected
    let skipped = rows.filter { $0.state == .leftOut }.map(\.task.step).withoutRepeats.filter { !limited.contains($0) }
    if skipped.isEmpty { return [] }
    let others = Set(rows.filter { $0.state != .leftOut }.map(\.task.step) + limited)
    let needed = Set(others.flatMap(prefixes))
    return skipped.map { step in prefixes(of: step).first { !needed.contains($0) } ?? step }
      .withoutRepeats
  }

  /// The state of a step that the run has not reached.
  private static func unmet(_ step: Step, _ picture: RunPicture) -> RowState {
    let state = picture.state
    if let node = state.index.node(of: step.path), picture.nodes[node].state == .leftOut {
      return .leftOut
    }
    switch state.outcome {
    case nil: return .toCome
    // In a successful run, the only steps not reached are alternatives that were not needed.
    case .succeeded?: return .leftOut
    case .failed?, .cancelled?, .rolledBack?, .rollbackFailed?, .closed?: return .notReached
    }
  }
}
