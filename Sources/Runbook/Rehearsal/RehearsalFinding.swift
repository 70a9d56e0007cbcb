/// Something that a rehearsal found, in plain words, with what to do.
package struct RehearsalFinding: Hashable, Sendable {
  /// An error fails the test. Any other finding is a warning.
  package var isError = true
  package var step: StepPath?
  package var text: String
  package var remedy: String?
  /// For an unmet expectation: its location in the test.
  package var origin: Origin?

  package init(
    isError: Bool = true, step: StepPath? = nil, text: String, remedy: String? = nil,
    origin: Origin? = nil
  ) {
    self.isError = isError
    self.step = step
    self.text = text
    self.remedy = remedy
    self.origin = origin
  }

  static func startsAgain(_ step: StepPath, _ cause: String) -> RehearsalFinding {
    RehearsalFinding(
      step: step, text: "it must not run twice, and `\(cause)` starts it again",
      remedy: "take `\(cause)` away, and give it a `check` that tells whether it was done")
  }

  static func falselyDone(_ step: StepPath) -> RehearsalFinding {
    RehearsalFinding(
      step: step,
      text:
        "its host failed before it did anything, and it counts as done: its `check` holds all the same",
      remedy: "have the `check` look at what the step changes")
  }

  static func neverRuns(_ step: StepPath) -> RehearsalFinding {
    RehearsalFinding(
      step: step, text: "it never does anything: its `unless` holds whatever the host is like",
      remedy: "have the `unless` look at what the step changes")
  }

  static func notUndone(_ step: StepPath) -> RehearsalFinding {
    RehearsalFinding(
      step: step, text: "it was rolled back, and what it did is still there",
      remedy: "have its `rollback` undo that, or say `no rollback \"why\"`")
  }

  static func rollbackFails(_ step: StepPath, _ reason: String) -> RehearsalFinding {
    RehearsalFinding(
      step: step, text: "its rollback fails: \(reason)",
      remedy: "mend the `rollback`, or the `check` in it")
  }

  static func inDoubt(_ step: StepPath, hasCheck: Bool) -> RehearsalFinding {
    RehearsalFinding(
      isError: false, step: step,
      text: hasCheck
        ? "when its host fails while it runs, its `check` does not see that it was done: a person is asked"
        : "when its host fails while it runs, nobody can know whether it was done: a person is asked",
      remedy: hasCheck
        ? "see that the `check` holds when it is done"
        : "give it a `check` that tells, or say `if interrupted rerun` where it may run twice")
  }

  static func rollbackInDoubt(_ step: StepPath) -> RehearsalFinding {
    RehearsalFinding(
      isError: false, step: step,
      text:
        "when its host fails while it is undone, nobody can know whether it was: a person is asked",
      remedy: "give its rollback a `check`: rollback { run … check … }")
  }

  static func losesOutput(_ step: StepPath, _ output: String) -> RehearsalFinding {
    RehearsalFinding(
      isError: false, step: step,
      text:
        "when its host fails while it runs, what it printed is lost, and `\(output)` with it: a person is asked",
      remedy: "ask for it by `output \(output) from CODE`, or give it a default")
  }

  static func differs(
    _ interruption: Rehearsal.Interruption, _ what: String
  ) -> RehearsalFinding {
    let when =
      switch interruption.kind {
      case .kill: "when reprise is killed while it runs and the run is resumed"
      case .powerCut: "when its host fails while it runs"
      case .cancel: "when the run is cancelled while it runs and then resumed"
      case .rollback: "when the run is rolled back after it"
      case .rollbackPowerCut: "when its host fails while it is undone"
      case .failure: "when it fails once"
      }
    return RehearsalFinding(step: interruption.place?.step, text: "\(when), \(what)")
  }
}

extension Rehearsal.End {
  /// How it ended.
  var text: String {
    guard ending == .stopped, let stop else { return ending.rawValue }
    return "stopped (\(FailureWords.of(stop)))"
  }

  func text(insteadOf expected: String) -> String {
    "it ends \(text) instead of \(expected)\(reason)"
  }

  /// What failed first.
  static func reason(_ state: RunState) -> String {
    let failed = state.tasks.values.filter(\.hasFailed)
      .min { ($0.endOrder ?? .max) < ($1.endOrder ?? .max) }
    if case .failed(let failure)? = failed?.outcome, let failed {
      return ": \(TestCase.Place(failed.id.step, on: failed.id.host)), "
        + FailureWords.of(failure, failed.lastAnswers)
    }
    for (step, state) in state.steps {
      if let failure = state.failure { return ": \(step.path), \(FailureWords.of(failure))" }
    }
    return ""
  }
}

/// Compares the uninterrupted run with the test's expectations.
struct Expected {
  let run: Rehearsal.Run

  init(_ run: Rehearsal.Run) { self.run = run }

  func findings(_ test: TestCase) -> [RehearsalFinding] {
    var findings: [RehearsalFinding] = run.missing.map { missing in
      RehearsalFinding(
        step: missing.step, text: "nobody says what its output `\(missing.name)` is",
        remedy: "step \(missing.step.split(separator: "/").last ?? "") { \(missing.line) }")
    }
    guard findings.isEmpty else { return findings }
    var hasEnding = false
    for expectation in test.expectations {
      if case .ending = expectation.subject { hasEnding = true }
      guard let text = problem(expectation.subject) else { continue }
      findings.append(RehearsalFinding(text: text, origin: expectation.origin))
    }
    if !hasEnding, let text = problem(.ending(.done)) {
      findings.append(RehearsalFinding(text: text, origin: test.origin))
    }
    return findings
  }

  private func problem(_ subject: TestCase.Expectation.Subject) -> String? {
    switch subject {
    case .ending(let ending):
      if run.end.ending == ending { return nil }
      return run.end.text(insteadOf: ending.rawValue)
    case .ran(let places): return problem(places, .forward, "did not run", "ran before")
    case .undid(let places):
      return problem(places, .rollback, "was not undone", "was undone before")
    case .didNotRun(let places):
      return places.first { first($0, .forward) != nil }.map { "\($0) ran" }
    case .didNotUndo(let places):
      return places.first { first($0, .rollback) != nil }.map { "\($0) was undone" }
    }
  }

  private func problem(
    _ places: [TestCase.Place], _ purpose: Attempt.Purpose, _ missing: String, _ early: String
  ) -> String? {
    var last: (place: TestCase.Place, position: Int)?
    for place in places {
      guard let position = first(place, purpose) else {
        return "\(place) \(missing)\(run.end.reason)"
      }
      if let last, position < last.position { return "\(place) \(early) \(last.place)" }
      last = (place, position)
    }
    return nil
  }

  /// The index of the event that started the task; nil if it needed no action or was never reached.
  private func first(_ place: TestCase.Place, _ purpose: Attempt.Purpose) -> Int? {
    run.facts.firstIndex { fact in
      let task: TaskID
      switch fact.event {
      case .attemptStarted(let id, let attempt) where attempt.purpose == purpose: task = id
      // A task that only asks a person or compares values has no attempt.
      case .taskEnded(let id, _) where purpose == .forward: task = id
      default: return false
      }
      return task.step == place.step && (place.host == nil || place.host == task.host)
        && (purpose == .rollback || run.state.tasks[task]?.outcome != .satisfied)
    }
  }
}
