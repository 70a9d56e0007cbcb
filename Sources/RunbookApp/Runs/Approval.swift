import RunbookCore
import RunbookEngine

/// A person's yes or no to an open question, from the command line or the page.
package struct Approval: Sendable {
  package enum Outcome: Sendable {
    /// The process that drives the run has recorded it.
    case delivered
    /// No process drives the run, so it was written to the journal directly.
    case recorded
    /// The question is no longer open.
    case tooLate
    /// The question is open, but no longer the one that the person saw.
    case changed
    /// The process that drives the run has not responded yet.
    case pending(process: Int)
  }

  private let question: Instance
  /// The mark of the question as the person saw it; nil accepts any.
  private let mark: String?
  private let isGranted: Bool
  /// For a granted `ask`, the value.
  private let comment: String?
  private let person: String
  /// The group in whose name the person answers.
  var group: String?
  /// False keeps a stopped run from going on by itself.
  var continues: Bool = true
  /// The mark of an edit that the person has chosen to do without. A run that is at work goes on without it anyway.
  package var editPassedOver: String?

  package init(
    of question: Instance, mark: String?, isGranted: Bool, comment: String?, by person: String
  ) {
    self.question = question
    self.mark = mark
    self.isGranted = isGranted
    self.comment = comment
    self.person = person
  }

  /// - Parameters:
  ///   - timeout: milliseconds to wait for the process that drives the run.
  ///   - epoch: if given, the answer is too late once another process has taken the run over.
  @MainActor package func submit(
    to run: RunSummary, in store: any RunStore, timeout: Int, epoch: Int? = nil
  ) async throws(JournalError) -> Outcome {
    if run.owner != nil {
      let request = OwnerRequest(store: store, run: run.id, patience: timeout, epoch: epoch)
      let kind: OperatorRequest.Kind =
        isGranted
        ? .approve(question, comment: comment, mark: mark)
        : .deny(question, comment: comment, mark: mark)
      switch try await request.make(kind, by: OperatorRequest.sender(person, of: group)) {
      case .taken: return .delivered
      case .refused: return try await refusal(in: run, store)
      case .none(let process): return .pending(process: process)
      case .ownerLeft: break
      }
    }
    let isRecorded = try await RunSession.answer(
      question, of: run.id, isApproved: isGranted, comment: comment, by: person, in: store,
      epoch: epoch, mark: mark, continues: continues, editPassedOver: editPassedOver)
    return isRecorded ? .recorded : try await refusal(in: run, store)
  }

  private func refusal(in run: RunSummary, _ store: any RunStore) async throws(JournalError)
    -> Outcome
  {
    try await store.state(of: run.id).hasChanged(question, since: mark) ? .changed : .tooLate
  }
}

extension RunState {
  /// What becomes of a run without an owner after a yes. One that an operator has stopped stays stopped; nil leaves it at that.
  func nextAfterAnswer(continues: Bool) -> StopReason? {
    switch owner.stopReason {
    case nil, .waitingForPerson?, .blackout?:
      if isWithStandbys { return nil }
      return !continues ? .detached : isStoppedByOperator ? nil : .answered
    default: return nil
    }
  }
}
