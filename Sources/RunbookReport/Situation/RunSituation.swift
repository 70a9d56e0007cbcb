import RunbookCore

/// Where a run stands: what failed and why, what is still changed, and what a person can do about it.
///
/// The terminal, the page, the API, chat messages and reports all render this value, so they can't disagree.
package struct RunSituation: Sendable {
  package let status: RunSummary.State
  /// Nil while the run is at work.
  package let result: StatedResult?
  /// In the order of the steps.
  package let failures: [TaskFailure]
  /// These two are empty unless the run is running.
  package let awaitedHosts: [AwaitedHost]
  package let waitingChecks: [WaitingCheck]
  package let stillChanged: StillChanged
  package let leftBehind: [HostLeftBehind]
  /// The steps that `--limit` leaves without hosts. They are not done, whatever the outcome.
  package let skippedByLimit: [StepPath]
  /// The steps that the operator did not select. They are not done either.
  package let notSelected: [StepPath]
  /// What the page and the API can carry out.
  package let decisions: [RunDecision]
  /// What to type in a terminal.
  package let next: NextCommands

  package init(
    _ state: RunState, status: RunSummary.State, owner: RunOwner? = nil,
    evidence: RunEvidence? = nil
  ) {
    self.status = status
    let stated = StatedResult(state)
    result = status == .running && state.questions.isEmpty ? nil : stated
    failures = TaskFailure.all(in: state, evidence ?? RunEvidence(), hasResult: stated != nil)
    stillChanged = StillChanged(state, isRunning: status == .running, evidence)
    awaitedHosts = status == .running ? state.awaitedHosts : []
    waitingChecks = status == .running ? WaitingCheck.all(in: state) : []
    leftBehind = state.hostsLeftBehind
    skippedByLimit = Narrowing(state).skippedSteps
    notSelected = state.omittedSteps
    let isOver = if case .ended(let outcome) = status { outcome.isFinal } else { false }
    decisions = RunDecision.available(in: state, isOver: isOver, owner: owner)
    next = NextCommands(state, status: status, newRun: failures.newRun, result: result)
  }

  /// Both kinds of steps that the run leaves out from its start, if it has any.
  package func notRun(_ words: ReportWords) -> [(title: String, reason: String, steps: [StepPath])]
  {
    [
      (
        words.skippedByLimit, words("no host within the limit", "aucun hôte dans la limite"),
        skippedByLimit
      ),
      (
        words("Left out at the start", "Écarté au lancement"),
        words("not selected", "non sélectionné"), notSelected
      ),
    ].filter { !$0.2.isEmpty }
  }

  /// With the status that the events give. They can't tell whether the run's process is alive.
  package init(
    asJournaled state: RunState, isInterrupted: Bool = false, evidence: RunEvidence? = nil
  ) {
    let status: RunSummary.State =
      state.outcome.map { .ended($0) } ?? state.owner.stopReason.map { .stopped($0) }
      ?? (isInterrupted ? .interrupted : .running)
    self.init(state, status: status, evidence: evidence)
  }
}
