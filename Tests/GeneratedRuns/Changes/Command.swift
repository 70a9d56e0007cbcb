@testable import RunbookCore
@testable import RunbookEngine

/// One `reprise run`, `resume` or `rollback`, and what happens to it.
package struct Command: Sendable, CustomStringConvertible {
  package enum Verb: String, Sendable { case run, resume, rollback }

  /// The files that `run` or `resume --adopt` reads.
  package struct Sources: Sendable {
    package var model: RunbookModel
    var compiled: RunbookModel.Compiled
    /// The hosts of `run --limit`.
    var limit: [String]
  }

  package var verb: Verb
  package var sources: Sources?
  var limit: [String] = []
  var without: [String] = []
  var accepted: [StepPath] = []
  var rerun: [StepPath] = []
  var skippedRollbacks: [StepPath] = []
  var overrides: [Safeguard] = []
  /// The engine is killed so many events after those with which it takes the run over.
  package var killedAfter: Int?
  /// The world changes so many events after the command starts, or else when it has ended.
  package var change: (after: Int, WorldChange)?
  /// If set, a person at the terminal answers every question. With views, the person answers those
  /// instead of the first question, and detaches.
  var staleViews: [QuestionView]?

  package var arguments: [String] {
    var words = [verb.rawValue, RunbookModel.name]
    if let sources {
      if verb == .resume { words += ["--adopt", "--yes"] }
      words += sources.model.inputs.flatMap { ["--input", "\($0)=\($1)"] }
    }
    let options = [
      ("--limit", limit), ("--without", without), ("--accept", accepted), ("--rerun", rerun),
      ("--skip-rollback", skippedRollbacks), ("--override", overrides.map(\.rawValue)),
    ]
    return words + options.flatMap { option, values in values.flatMap { [option, $0] } }
  }

  package var description: String {
    let notes = [
      staleViews.map { "attended, \($0.count) stale views" },
      change.map { "\($0.1) after \($0.after) events" },
      killedAfter.map { "killed after \($0) events" },
    ]
    return arguments.joined(separator: " ") + notes.compactMap { $0.map { "  # " + $0 } }.joined()
  }

  func review(in state: RunState) -> AdoptionReview? {
    sources.map {
      AdoptionReview(
        state, plan: $0.compiled.plan, binding: $0.compiled.binding, sources: [:],
        rerun: rerun.map { TaskName($0) }, accepted: accepted.map { TaskName($0) },
        without: without, by: "test")
    }
  }

  /// The events with which the command takes the run over.
  ///
  /// - Parameter state: nil for `run`.
  /// - Throws: the engine's reason to refuse the command.
  package func opening(in state: RunState?, at now: Timestamp) throws -> RunOpening {
    let opener = RunOpening.Opener(
      process: 1, epoch: (state?.owner.epoch ?? 0) + 1, operator: "test", now: now)
    guard let state else {
      guard let compiled = sources?.compiled else { preconditionFailure("`run` needs a runbook") }
      return RunOpening(
        beginning: RunDescription(
          id: "sim", runbook: RunbookModel.name, title: nil, operator: "test", machine: "here",
          limit: limit),
        plan: compiled.plan, binding: compiled.binding, overrides: Set(overrides), by: opener)
    }
    if verb == .rollback { return try RunOpening(rollingBack: state, without: without, by: opener) }
    var options = ResumeOptions()
    options.review = review(in: state)
    options.rerun = rerun.map { TaskName($0) }
    options.accepted = accepted.map { TaskName($0) }
    options.skippedRollbacks = skippedRollbacks.map { TaskName($0) }
    options.only = limit.isEmpty ? nil : limit
    options.without = without
    options.overrides = Set(overrides)
    if let problems = options.review?.problems, !problems.isEmpty {
      throw Refusal(problems: problems)
    }
    return try RunOpening(resuming: state, options, by: opener)
  }

  private struct Refusal: Error {
    var problems: [AdoptionProblem]
  }
}
