@testable import RunbookCore
@testable import RunbookEngine

/// A defect of the simulated engine or its transport. Each proves that an oracle can fail.
package enum PlantedBug: Sendable, CaseIterable {
  case dialsAnotherMachine
  case keepsRemovedHosts
  case ignoresWithout
  case ignoresLimit
  case rerunsWhatIsAccepted
  case overlooksAddedHosts
  case overridesUnasked
  case emptiesAbsentValues
  case keepsTheOldInput
  case ignoresTheView
  case reopensSkippedSteps
  case adoptsWhatItRefuses
  case reportsEndEarly
  case dropsRollbacks
  case neverConnects

  /// The oracle that has to notice it.
  package var oracle: Finding.Oracle {
    switch self {
    case .dialsAnotherMachine: .machine
    case .keepsRemovedHosts, .ignoresWithout, .ignoresLimit: .departed
    case .rerunsWhatIsAccepted: .repeated
    case .overlooksAddedHosts: .skipped
    case .overridesUnasked: .missed
    case .emptiesAbsentValues: .absent
    case .keepsTheOldInput: .outdated
    case .ignoresTheView: .approval
    case .reopensSkippedSteps: .finishedItem
    case .adoptsWhatItRefuses: .refusal
    case .reportsEndEarly: .running
    case .dropsRollbacks: .notUndone
    case .neverConnects: .endless
    }
  }

  /// Whether the runbook of this seed has what the bug needs. Most don't, for the rarer bugs.
  package func mayShow(in seed: UInt64) -> Bool {
    let model = RunbookModel(seed: seed)
    return model.steps.contains { step in
      switch self {
      case .reopensSkippedSteps:
        guard case .output(_, is: "h2")? = step.condition else { return false }
        return step.undo != nil && step.itemLoop != nil && step.place != .head
      case .ignoresTheView:
        return step.undo != nil && model.questions(before: step).contains { !$0.reads.isEmpty }
      case .emptiesAbsentValues:
        return step.reads.compactMap(model.step).contains { $0.place == .head && !$0.hasDefault }
      case .overridesUnasked: return step.undo != nil && step.place == .head
      case .keepsRemovedHosts: return step.undo != nil && step.place == .all() && step.isInRolling
      default: return true
      }
    }
  }

  /// The command as the defective engine understands it.
  ///
  /// - Parameter current: the model that the run follows; nil before it starts.
  func distort(_ given: Command, from current: RunbookModel?, _ setting: Setting) throws -> Command
  {
    var command = given
    if self == .ignoresWithout { command.without = [] }
    if self == .ignoresLimit, command.verb == .resume { command.limit = [] }
    if self == .overridesUnasked { command.overrides = [.missedStep, .skippedGuard] }
    if self == .rerunsWhatIsAccepted { swap(&command.rerun, &command.accepted) }
    guard var sources = command.sources else { return command }
    let old = current ?? sources.model
    var text: String?
    switch self {
    case .keepsRemovedHosts where sources.model.members.count < old.members.count,
      .overlooksAddedHosts where sources.model.members.count > old.members.count:
      sources.model.members = old.members
    case .keepsTheOldInput: sources.model.input = old.input
    case .emptiesAbsentValues:
      text = sources.model.text(setting).replacing(#/output (o\d+) from/#) {
        "output \($0.1) = \"\" from"
      }
    case .dropsRollbacks:
      text = sources.model.text(setting).replacing(
        #/rollback (?:anytime )?`[^`]*`/#, with: "no rollback \"a\"")
    default: return command
    }
    sources.compiled = try sources.model.compile(setting, limit: sources.limit, text: text)
    command.sources = sources
    return command
  }

  func distort(_ opening: inout RunOpening, at now: Timestamp) {
    guard self == .reopensSkippedSteps else { return }
    let skipped = opening.state.steps.filter(\.value.isLeftOut).keys
    for step in skipped.sorted(by: { "\($0)" < "\($1)" }) {
      let fact = Fact(time: now, event: .conditionReopened(step))
      opening.state.apply(fact)
      opening.facts.append(fact)
    }
  }
}
