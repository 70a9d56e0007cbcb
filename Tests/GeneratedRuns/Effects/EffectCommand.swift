@testable import RunbookCore
@testable import RunbookEngine

/// One command of the operator of an `EffectRunbook`, and when it is killed.
package struct EffectCommand: Sendable, CustomStringConvertible {
  package enum Verb: String, Sendable { case run, resume, rollback, cancel }

  package var verb: Verb
  /// What `run` starts, or `resume` adopts.
  package var runbook: EffectRunbook?
  var options = ResumeOptions()
  /// `--yes`, and an answer for each `ask`.
  var agrees = false
  var passesNoReturn = false
  /// The engine is killed so many events after those with which it takes the run over.
  package var killedAfter: Int?

  /// - Parameter asked: the names of the runbook's `ask` steps.
  package func arguments(answering asked: [String]) -> [String] {
    var words = [verb.rawValue, EffectRunbook.name]
    if verb == .cancel { return words }
    if verb == .resume, runbook != nil { words.append("--adopt") }
    if agrees || verb == .rollback { words.append("--yes") }
    if passesNoReturn { words.append("--past-point-of-no-return") }
    let lists = [
      ("--without", options.without), ("--limit", options.only ?? []),
      ("--override", options.overrides.map(\.rawValue).sorted()), ("--approve", options.approved),
      ("--accept", options.accepted.map { "\($0)" }),
      ("--rerun", options.rerun.map { "\($0)" }),
      ("--skip-rollback", options.skippedRollbacks.map { "\($0)" }),
      ("--answer", agrees ? asked.map { $0 + "=1" } : []),
    ]
    return words + lists.flatMap { option, values in values.flatMap { [option, $0] } }
  }

  package var description: String {
    arguments(answering: []).joined(separator: " ")
      + (killedAfter.map { "  # killed after \($0) events" } ?? "")
  }

  /// The events with which the command takes the run over; nil if the engine refuses it.
  ///
  /// - Parameter state: for `run`, the one before the first event.
  package func opening(in state: RunState, at now: Timestamp) -> RunOpening? {
    let opener = RunOpening.Opener(
      process: 1, epoch: state.owner.epoch + 1, operator: "test", now: now)
    return switch verb {
    case .run:
      RunOpening(
        beginning: RunDescription(
          id: "sim", runbook: EffectRunbook.name, title: nil, operator: "test", machine: "here"),
        in: state, overrides: options.overrides, by: opener)
    case .resume: try? RunOpening(resuming: state, options, by: opener)
    case .rollback:
      try? RunOpening(
        rollingBack: state, override: passesNoReturn ? .flag : nil, without: options.without,
        by: opener)
    case .cancel: try? RunOpening(cancelling: state, by: opener)
    }
  }
}
