import RunbookCore
import RunbookEngine
import RunbookReport

/// Carrying a decision out.
extension RunDecision {
  /// Whether the decision is available. A step's name stands for all of its tasks.
  func applies(to run: RunSummary, _ state: RunState) -> Bool {
    let all = Self.available(for: run, state)
    switch self {
    case .accept(let task) where !task.fitting(ByHand.tasks(in: state)).isEmpty:
      return all.contains(.resume)
    case .rerun(let task) where !task.fitting(state.leftOutByResume).isEmpty:
      return all.contains { $0.name == "resume" }
    case .rewind(_, let repeatsIrreversible):
      guard let offer = rewindOffer(for: run, state) else { return false }
      return repeatsIrreversible || offer.rewinding?.rerun.isEmpty == true
    case .accept(let task), .rerun(let task):
      return all.contains { $0.name == name } && !task.fitting(state.unsettled).isEmpty
    case .skipRollback(let task):
      return all.contains { $0.name == name } && !task.fitting(state.skippableRollbacks).isEmpty
    case .resume, .resumeAnyway, .resumeOnAllHosts: return all.contains { $0.name == name }
    case .continueWithout(let hosts):
      return all.contains(.stop) && run.owner != nil && state.mayContinue(without: hosts)
    case .stop, .cancel, .rollback, .close: return all.contains(self)
    case .without(_, let decision): return decision.applies(to: run, state)
    }
  }

  /// What a rewind would do; nil if this is none, or the run can't go back there.
  package func rewindOffer(for run: RunSummary, _ state: RunState) -> CorrectionOffer? {
    run.owner == nil && !run.isOver && state.copiedTo == nil ? rewindOffer(in: state) : nil
  }

  private func rewindOffer(in state: RunState) -> CorrectionOffer? {
    guard case .rewind(let step, _) = self else { return nil }
    let review = CorrectionReview(state, adopting: nil, wish: .init(target: step), by: "")
    return review.refusal == nil && review.offer.rewinding != nil ? review.offer : nil
  }

  /// Whether the `overridden by` files decide how far it rolls back. A resume continues a halted rollback if
  /// they exist.
  func obeysOverrideFiles(in state: RunState) -> Bool {
    switch self {
    case .rollback(let isPast): !isPast
    case .resume, .resumeAnyway, .resumeOnAllHosts, .accept, .rerun, .skipRollback:
      state.isRollbackHalted
    case .stop, .cancel, .close, .continueWithout, .rewind: false
    case .without(_, let decision): decision.obeysOverrideFiles(in: state)
    }
  }

  /// The command line that carries the decision out, for a run without an owner.
  func arguments(for state: RunState) -> [String] {
    let limit = state.limitWords.map { "--limit=" + $0 }
    switch self {
    case .stop, .cancel, .close: return [name]
    case .rollback(let isPast): return [name] + (isPast ? ["--past-point-of-no-return"] : [])
    case .resume, .resumeAnyway: return [name] + limit
    case .resumeOnAllHosts: return [name]
    case .accept(let task), .rerun(let task), .skipRollback(let task):
      return ["resume", "--\(name)=\(task)"] + limit
    case .rewind(let step, _):
      let repeated = rewindOffer(in: state)?.rewinding?.rerun ?? []
      return ["resume", "--rewind-to=\(step)", "--yes"] + repeated.map { "--rerun=" + $0 } + limit
    case .continueWithout(let hosts):
      return Self.without(hosts, .resume).arguments(for: state)
    case .without(let hosts, let decision):
      return decision.arguments(for: state) + hosts.map { "--without=" + $0 }
    }
  }
}

extension Safeguard {
  var argument: String { "--override=" + rawValue }

  /// Those that the command of this name takes.
  package static func overridable(by command: String) -> [Safeguard] {
    switch command {
    case "run": [.skippedGuard, .shortList] + collisions + calendar
    case "accept", "rerun", "skip-rollback", "rewind": [.laterRuns] + collisions + calendar
    case "exec": [.overlap] + calendar
    case "resume": allCases
    case "rollback":
      [.reinstalledHost, .replacedHost, .rollbackLock, .lostCopy, .laterRuns] + collisions
    default: []
    }
  }
}
