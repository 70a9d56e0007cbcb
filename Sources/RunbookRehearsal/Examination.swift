import RunbookCore
import RunbookReport

/// Runs a test with all its interruptions, and finds wrong endings and steps that are unsafe to interrupt.
package struct Examination: Sendable {
  package let rehearsal: Rehearsal
  /// The run without interruptions.
  package private(set) var run: Rehearsal.Run
  package private(set) var findings: [RehearsalFinding] = []
  /// The number of interrupted runs.
  package private(set) var interruptions = 0
  /// The number of events at which no interruption was tried, because the run is too long.
  package private(set) var leftOut = 0
  /// The number of events that all interrupted runs added.
  package private(set) var events = 0
  package private(set) var coverage: Coverage
  /// For each standing seen so far, how the run that reached it ended.
  private var known: [Standing: Rehearsal.End] = [:]
  /// The findings of the current run.
  private var found: [RehearsalFinding] = []

  /// - Parameter only: the step whose interruptions are tried; nil for all.
  package init(_ rehearsal: Rehearsal, of only: StepPath? = nil) async throws {
    self.rehearsal = rehearsal
    let commits: [Rehearsal.Commit]
    (run, commits) = try await rehearsal.run()
    coverage = Coverage(run.facts)
    findings = Expected(run).findings(rehearsal.test)
    guard run.missing.isEmpty else { return }
    rehearsal.plan.forEachStep { step in
      guard step.changesHost, step.unless.contains(where: \.alwaysHolds) else { return }
      findings.append(.neverRuns(step.path))
    }
    judge(run, after: nil)
    let events = Dictionary(grouping: ofSteps.filter { only == nil || $0.place?.step == only }) {
      $0.event
    }
    leftOut = run.facts.count - commits.reduce(0) { $0 + $1.entries.count }
    // Go in event order: a rollback after one step then soon reaches a standing that is known from the
    // rollback after the previous step.
    var last: TestCase.Place?
    for commit in commits {
      let end = commit.first + commit.entries.count
      func kill(after event: Int) async throws {
        guard only == nil, event > 0, event < run.facts.count else { return }
        try await interrupt(.init(kind: .kill, place: last, event: event), commit)
      }
      // A commit is atomic, so it is enough to kill before and after it.
      try await kill(after: commit.first)
      for event in commit.first..<end {
        if case .attemptStarted(let id, _) = run.facts[event].event {
          last = TestCase.Place(id, in: run.state)
        }
        for interruption in events[event + 1] ?? [] { try await interrupt(interruption, commit) }
      }
      try await kill(after: end)
    }
    known = [:]
  }

  private mutating func interrupt(
    _ interruption: Rehearsal.Interruption, _ commit: Rehearsal.Commit
  ) async throws {
    let interrupted = try await rehearsal.run(interruption, in: commit, known: known)
    interruptions += 1
    events += interrupted.facts.count
    coverage.formUnion(Coverage(interrupted.facts))
    judge(interrupted, after: interruption)
  }

  private func step(_ path: StepPath) -> Step? { run.state.index.step(path) }

  // MARK: - Interruptions

  /// The interruptions to try for each step.
  private var ofSteps: [Rehearsal.Interruption] {
    var result: [Rehearsal.Interruption] = []
    var first: [StepPath: TestCase.Place] = [:]
    var ends: [StepPath: Int] = [:]
    let once = Set(rehearsal.test.answers.filter(\.runsOnce).map(\.step))
    for (event, fact) in run.facts.enumerated() {
      switch fact.event {
      case .attemptStarted(let id, let attempt):
        guard attempt.purpose == .forward, first[id.step] == nil,
          step(id.step)?.changesHost ?? false
        else { break }
        let place = TestCase.Place(id, in: run.state)
        first[id.step] = place
        var kinds: [Rehearsal.Interruption.Kind] = [
          .powerCut(isDone: false), .powerCut(isDone: true), .cancel,
        ]
        if once.contains(id.step) { kinds.append(.failure) }
        result += kinds.map { Rehearsal.Interruption(kind: $0, place: place, event: event) }
      case .taskEnded(let id, _): ends[id.step] = event + 1
      default: break
      }
    }
    // A run that ended rolled back has nothing left to undo.
    guard run.end.ending != .rolledBack else { return result }
    for (path, end) in ends.sorted(by: { ($0.value, $0.key) < ($1.value, $1.key) }) {
      let place = first[path] ?? TestCase.Place(path)
      var kinds = [Rehearsal.Interruption.Kind.rollback]
      if run.end.done.contains(place), step(path)?.canBeUndone ?? false {
        kinds += [.rollbackPowerCut(isDone: false), .rollbackPowerCut(isDone: true)]
      }
      result += kinds.map {
        Rehearsal.Interruption(kind: $0, place: place, event: min(end, run.facts.count - 1))
      }
    }
    return result
  }

  // MARK: - What is wrong

  private mutating func add(_ finding: RehearsalFinding) { found.append(finding) }

  private mutating func judge(_ other: Rehearsal.Run, after interruption: Rehearsal.Interruption?) {
    found = []
    judgeStarts(other)
    judgeDoubts(other, after: interruption)
    if let interruption {
      judgeRollback(other)
      // What an action had printed when its host failed may be cut short, which has a warning of its own.
      let hasLostOutput = other.asked.keys.contains { step($0.step)?.outputs.contains { $0.source == nil && $0.defaultValue == nil } == true }
      if !hasLostOutput { judgeEnd(other.end, after: interruption) }
    }
    for finding in found where !findings.contains(finding) { findings.append(finding) }
    var end = other.end
    end.isExplained = end.isExplained || found.contains(where: \.isError)
    for standing in other.standings where known[standing] == nil { known[standing] = end }
  }

  private mutating func judgeEnd(
    _ end: Rehearsal.End, after interruption: Rehearsal.Interruption
  ) {
    // An error that is already reported explains a different ending.
    guard !end.isExplained, !found.contains(where: \.isError) else { return }
    let expected: String
    switch interruption.kind {
    case _ where end.isEndless:
      return add(.differs(interruption, "the run never finishes"))
    case .rollback, .rollbackPowerCut:
      guard end.ending != .rolledBack, !hasPlannedFailure else { return }
      expected = TestCase.Ending.rolledBack.rawValue
    case .failure: return
    case .kill, .powerCut, .cancel:
      if end.ending == run.end.ending {
        guard run.end.ending == .done,
          let place = end.done.symmetricDifference(run.end.done).min(by: {
            $0.description < $1.description
          })
        else { return }
        let what =
          end.done.contains(place) ? "\(place) unexpectedly took effect" : "\(place) was not done"
        return add(.differs(interruption, "the run succeeds, but \(what)"))
      }
      expected = run.end.text
    }
    add(.differs(interruption, end.text(insteadOf: expected)))
  }

  /// Whether the test itself sets the outcome of a rollback, or makes a host unreachable.
  private var hasPlannedFailure: Bool {
    !rehearsal.test.silentHosts.isEmpty
      || rehearsal.test.answers.contains { !$0.rollbacks.isEmpty }
  }

  /// Finds `run once` actions that were restarted without an operator's decision.
  private mutating func judgeStarts(_ other: Rehearsal.Run) {
    let once = Set(rehearsal.test.answers.filter(\.runsOnce).map(\.step))
    var purposes: [TaskID: Attempt.Purpose] = [:]
    for fact in other.facts {
      switch fact.event {
      case .attemptStarted(let id, let attempt): purposes[id] = attempt.purpose
      case .retryScheduled(let id, _, .action) where once.contains(id.step):
        add(.startsAgain(id.step, "retry"))
      case .doubtSettled(let id, .rerun, by: .runbook)
      where once.contains(id.step) && purposes[id] == .forward:
        add(.startsAgain(id.step, Decider.runbook.rawValue))
      default: break
      }
    }
  }

  /// Examines the doubts that an operator had to settle. Asking is fine if a `check` gives them evidence.
  private mutating func judgeDoubts(
    _ other: Rehearsal.Run, after interruption: Rehearsal.Interruption?
  ) {
    for (id, question) in other.asked.sorted(by: { $0.key.description < $1.key.description }) {
      guard question.doubt != .changed, let step = step(id.step) else { continue }
      if question.doubt == .actionUnfinished {
        if interruption == nil { add(.rollbackAsks(id.step)) }
        continue
      }
      if case .rollbackPowerCut? = interruption?.kind {
        if case .code(_, let checks) = step.rollback, checks.isEmpty {
          add(.rollbackInDoubt(id.step))
        }
        continue
      }
      // A simulated output is the same before and after the action, so a check that reads it can't be judged.
      if question.isMisleading, !step.checks.contains(where: \.readsOwnOutputs) { add(.misleads(id.step)) }
      if !step.checks.isEmpty, !question.isDone { continue }
      if let printed = step.outputs.first(where: { $0.source == nil && $0.defaultValue == nil }) {
        add(.losesOutput(id.step, printed.name))
      } else if step.checks.isEmpty, !step.rerunIfInterrupted {
        add(.inDoubt(id.step))
      }
    }
  }

  private mutating func judgeRollback(_ other: Rehearsal.Run) {
    guard !hasPlannedFailure else { return }
    for task in other.state.tasks.values {
      if case .ended(.failed(let failure)) = task.undo {
        add(.rollbackFails(task.id.step, FailureWords.of(failure)))
      }
    }
    guard other.end.ending == .rolledBack else { return }
    for place in other.end.done {
      guard let step = step(place.step), step.canBeUndone else { continue }
      add(.notUndone(place.step))
    }
  }
}

extension Step {
  /// Whether the step has rollback code, or an action that undoes itself.
  package var canBeUndone: Bool {
    switch rollback {
    case .code, .byAction: true
    case .notNeeded, .refused, .noReturn: false
    }
  }
}

/// Which steps were run, and which were undone.
package struct Coverage: Sendable {
  package private(set) var ran: Set<StepPath> = []
  package private(set) var undone: Set<StepPath> = []

  package init() {}

  init(_ facts: [Fact]) {
    for fact in facts {
      switch fact.event {
      case .attemptStarted(let id, let attempt) where attempt.purpose == .rollback:
        undone.insert(id.step)
      // A task that only asks a person or compares values has no attempt.
      case .attemptStarted(let id, _), .taskEnded(let id, _): ran.insert(id.step)
      default: break
      }
    }
  }

  package mutating func formUnion(_ other: Coverage) {
    ran.formUnion(other.ran)
    undone.formUnion(other.undone)
  }

  /// Steps, alternatives and rollbacks of a plan that no test has run.
  package func missing(
    in plan: Plan
  ) -> (steps: [StepPath], alternatives: [String], rollbacks: [StepPath]) {
    var alternatives: [String] = []
    var covered: Set<StepPath> = []
    func visit(_ statements: [Statement]) {
      for statement in statements {
        switch statement {
        case .step, .group: break
        case .scope(let scope): visit(scope.body)
        case .parallel(let block): visit(block.branches.map(\.statement))
        case .rolling(let rolling): visit(rolling.body)
        case .forEach(let loop): visit(loop.body)
        case .firstOf(let block):
          for scope in block.alternatives {
            var steps: Set<StepPath> = []
            Plan.forEachStep(in: scope.body) { steps.insert($0.path) }
            if ran.isDisjoint(with: steps) {
              alternatives.append(scope.path)
              covered.formUnion(steps)
            } else {
              visit(scope.body)
            }
          }
        }
      }
    }
    visit(plan.body)
    var steps: [StepPath] = []
    var rollbacks: [StepPath] = []
    plan.forEachStep { step in
      if covered.contains(step.path) || plan.neverRuns(step) { return }
      if !ran.contains(step.path) { return steps.append(step.path) }
      if step.canBeUndone, !undone.contains(step.path) { rollbacks.append(step.path) }
    }
    return (steps, alternatives, rollbacks)
  }
}

extension Plan {
  /// Whether the step's `when` is always false, given the literal arguments of its part.
  fileprivate func neverRuns(_ step: Step) -> Bool {
    let truth = step.when?.evaluate { reference in
      guard case .name(let name) = reference,
        case .literal(let value)? = environments[step.environment].meanings[name]
      else { return nil }
      return value
    }
    return truth == .bool(false)
  }
}
