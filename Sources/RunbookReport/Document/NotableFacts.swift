import RunbookCore

/// The facts of a run, without the attempts of steps that have only ever succeeded.
///
/// Those are nearly all the facts of a large run, and an `Incident` has no place for them.
struct NotableFacts: Sendable {
  private(set) var facts: [Fact] = []
  /// Whether the run has a story to tell.
  let hasTrouble: Bool
  private var steps: Set<StepPath> = []
  /// The tasks in flight under an owner with `--limit`. They tell whether it has detached or has reached the limit.
  private var limitedWork: Set<TaskID>?

  init(_ all: [Fact]) {
    hasTrouble = all.contains { Self.isTrouble($0.event) }
    for fact in all {
      mark(fact.event)
      markLimitedWork(fact.event)
    }
    var keys: Set<AttemptKey> = []
    for fact in all {
      switch fact.event {
      case .attemptStarted(let id, let attempt):
        guard steps.contains(id.step) else { continue }
        keys.insert(attempt.key)
      case .taskEnded(let id, _), .polled(let id, _, _):
        guard steps.contains(id.step) else { continue }
      case .exchangeEnded(let key, _, _), .probeAnswered(let key, _, _),
        .outputSkipped(let key, _, _, _, _, _):
        guard keys.contains(key) else { continue }
      case .outputReceived, .outputSet, .secretsSealed: continue
      default: break
      }
      facts.append(fact)
    }
  }

  static func isTrouble(_ event: Event) -> Bool {
    switch event {
    case .taskEnded(_, .failed), .rollbackTaskEnded(_, .failed), .retryScheduled, .doubtRaised,
      .stepFailed, .adopted, .hostGivenUp, .hostAbandoned, .rewindStarted, .rollbackStarted,
      .denied, .ownerLeft(.drifted), .cancelRequested, .annotated:
      true
    case .runStarted(let run): run.reason != nil
    case .retired(_, let meaning): meaning.contains(where: isTrouble)
    default: false
    }
  }

  private mutating func markLimitedWork(_ event: Event) {
    switch event {
    case .ownerTook(_, _, _, let only, _): limitedWork = only == nil ? nil : []
    case .attemptStarted(let id, _): limitedWork?.insert(id)
    case .taskEnded(let id, _), .rollbackTaskEnded(let id, _): limitedWork?.remove(id)
    case .ownerLeft(.detached): steps.formUnion((limitedWork ?? []).map(\.step))
    default: break
    }
  }

  private mutating func mark(_ event: Event) {
    switch event {
    case .taskEnded(let id, .failed), .rollbackTaskEnded(let id, _), .retryScheduled(let id, _, _),
      .doubtRaised(let id, _):
      steps.insert(id.step)
    case .stepFailed(let step, _): steps.insert(step.path)
    // An attempt may begin under one name, and fail under another.
    case .adopted(let adoption): steps.formUnion(adoption.renamed.keys)
    case .retired(_, let meaning): for event in meaning { mark(event) }
    default: break
    }
  }
}
