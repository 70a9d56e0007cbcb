/// Whether a run has ended, is being cancelled, or is being retried.
struct Lifecycle: Codable, Sendable {
  private(set) var outcome: RunOutcome?
  /// Set while the run undoes its changes with `or failure`. An outcome outlives an owner that dies meanwhile.
  private(set) var ending: RunEnding?
  /// The run has reached a final outcome before. Only a rollback of the whole run can reopen it.
  private(set) var hadEnded: Bool = false
  private(set) var cancelledBy: String?
  /// Who asked to close the run. Closing also sets `cancelledBy`.
  private(set) var closedBy: String?
  /// An owner took the run over after it had ended, and nothing has failed since. The earlier failures must
  /// be retried, by the next owner if this one dies at once.
  private(set) var isTriedAgain: Bool = false
  /// The run is left to the standbys: any free machine continues it, without an operator.
  private(set) var isWithStandbys: Bool = false
  private(set) var wasClosed: Bool = false
  /// `serve` continues such a run too, so its next owner does not show that there are standbys.
  private var isAnswered: Bool = false
  /// An operator has stopped the run, and it has been taken over since only to record answers.
  private(set) var isStoppedByOperator: Bool = false
  private var takenWhileStopped: Timestamp?
  private(set) var calendarOverrides: Set<Safeguard> = []
  private(set) var isNoReturnOverridden: Bool = false
  private(set) var allowsShortLists: Bool = false
  private(set) var laterRunsConsent: LaterRunsConsent = .init()
  var deferral: Deferral = .init()
  /// Where the run was copied after its final outcome.
  private(set) var copiedTo: String?

  private mutating func noteEnding(_ event: Event) {
    switch event {
    case .endingBegan(let new): ending = new
    case .ownerTook: if case .stop? = ending { ending = nil }
    // An operator has given the run another way to go.
    case .runEnded, .cancelRequested, .closeRequested, .taskReopened, .checksRetried(_, .some),
      .rollbackStarted,
      .rewindStarted, .adopted, .scopeReopened, .hostAbandoned:
      ending = nil
    default: break
    }
  }

  mutating func apply(_ fact: Fact) {
    laterRunsConsent.apply(fact)
    deferral.apply(fact.event)
    noteEnding(fact.event)
    switch fact.event {
    case .ownerTook(_, _, _, _, let isStandby):
      if isStandby, !isAnswered { isWithStandbys = true }
      isAnswered = false
      (takenWhileStopped, isStoppedByOperator) = (isStoppedByOperator ? fact.time : nil, false)
      // Clear a cancel only if the run has ended. If the owner died while cancelling, finish the cancel first.
      if outcome != nil {
        cancelledBy = nil
        closedBy = nil
        isTriedAgain = true
      }
      outcome = nil
      copiedTo = nil
    case .runCopied(let place): copiedTo = place
    case .ownerLeft(.queued): isWithStandbys = true
    case .ownerLeft(.answered), .ownerLeft(.deferred): isAnswered = true
    case .overridden(let safeguard, _) where Safeguard.calendar.contains(safeguard):
      calendarOverrides.insert(safeguard)
    case .ownerLeft(.detached): (isWithStandbys, isStoppedByOperator) = (false, true)
    case .confirmed, .answered: isStoppedByOperator = takenWhileStopped == fact.time
    case .runEnded(let outcome, _):
      self.outcome = outcome
      if outcome.isFinal { hadEnded = true }
      if outcome == .closed { wasClosed = true }
    case .noReturnOverridden: isNoReturnOverridden = true
    case .cancelRequested(let by):
      cancelledBy = by
    case .closeRequested(let by):
      cancelledBy = by
      closedBy = by
    case .rollbackStarted, .rewindStarted:
      // While a cancel is pending only an operator can start a rollback, and that overrides the cancel.
      cancelledBy = nil
    case .overridden(.shortList, _): allowsShortLists = true
    case .stepFailed, .taskEnded(_, .failed): isTriedAgain = false
    case .taskEnded: isStoppedByOperator = false
    default: break
    }
  }
}
