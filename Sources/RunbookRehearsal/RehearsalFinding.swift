import RunbookCore
import RunbookReport

/// Something that a rehearsal found, in plain words, with what to do.
package struct RehearsalFinding: Hashable, Sendable {
  /// An error fails the test. Any other finding is a warning.
  package var isError = true
  package var step: StepPath?
  package var text: String
  /// Lines that show it, such as a diff.
  package var details: [String]
  package var remedy: String?
  /// For an unmet expectation: its location in the test.
  package var origin: Origin?

  package init(
    isError: Bool = true, step: StepPath? = nil, text: String, details: [String] = [],
    remedy: String? = nil, origin: Origin? = nil
  ) {
    self.isError = isError
    self.step = step
    self.text = text
    self.details = details
    self.remedy = remedy
    self.origin = origin
  }

  static func startsAgain(_ step: StepPath, _ cause: String) -> RehearsalFinding {
    RehearsalFinding(
      step: step, text: "it must not run twice, but `\(cause)` starts it again",
      remedy: "remove `\(cause)`, so that a person decides whether it runs again")
  }

  static func misleads(_ step: StepPath) -> RehearsalFinding {
    RehearsalFinding(
      step: step,
      text: "its `check` passes even if the host fails before the action, and so misleads the operator",
      remedy: "make the `check` test what the step changes")
  }

  static func neverRuns(_ step: StepPath) -> RehearsalFinding {
    RehearsalFinding(
      step: step, text: "it never runs: its `unless` always passes",
      remedy: "make the `unless` test what the step changes")
  }

  static func notUndone(_ step: StepPath) -> RehearsalFinding {
    RehearsalFinding(
      step: step, text: "its changes remain after the rollback",
      remedy: "make its `rollback` undo them, or write `no rollback \"why\"`")
  }

  static func rollbackFails(_ step: StepPath, _ reason: String) -> RehearsalFinding {
    RehearsalFinding(
      step: step, text: "its rollback fails: \(reason)",
      remedy: "fix the `rollback` or its `check`")
  }

  static func inDoubt(_ step: StepPath) -> RehearsalFinding {
    RehearsalFinding(
      isError: false, step: step,
      text: "if its host fails during the action, the outcome is unknown: an operator must decide",
      remedy: "add `if interrupted rerun` if it is safe to run twice, or else a `check` as evidence for the operator")
  }

  static func rollbackAsks(_ step: StepPath) -> RehearsalFinding {
    RehearsalFinding(
      isError: false, step: step,
      text: "its action fails in this test, so its rollback runs only once an operator agrees",
      remedy: "add the `unless` or `require` that the rollback assumes, or write `rollback anytime`")
  }

  static func rollbackInDoubt(_ step: StepPath) -> RehearsalFinding {
    RehearsalFinding(
      isError: false, step: step,
      text:
        "if its host fails during the rollback, the outcome is unknown: an operator must decide",
      remedy: "write `rollback anytime` if it is safe to run twice, or else give it a `check` as evidence for the operator")
  }

  static func losesOutput(_ step: StepPath, _ output: String) -> RehearsalFinding {
    RehearsalFinding(
      isError: false, step: step,
      text:
        "if its host fails during the action, output `\(output)` is lost: an operator must decide",
      remedy: "read it with `output \(output) from CODE`, or give it a default")
  }

  static func differs(
    _ interruption: Rehearsal.Interruption, _ what: String
  ) -> RehearsalFinding {
    let when =
      switch interruption.kind {
      case .kill: "if reprise is killed during this step and resumed"
      case .powerCut: "if its host fails during the action"
      case .cancel: "if the run is cancelled during this step and resumed"
      case .rollback: "if the run is rolled back after this step"
      case .rollbackPowerCut: "if its host fails during the rollback"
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
    "the run ends \(text) instead of \(expected)\(reason)"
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
    var seen: Set<[String]> = []
    let outputs = run.missing.filter { seen.insert([$0.step, $0.line]).inserted }
    var findings: [RehearsalFinding] = outputs.map { missing in
      RehearsalFinding(
        step: missing.step, text: "the test gives no value for output `\(missing.name)`",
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
    let purpose = run.state.index.step(place.step)?.rollbackBlock == nil ? purpose : .rollback
    return run.facts.firstIndex { fact in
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
