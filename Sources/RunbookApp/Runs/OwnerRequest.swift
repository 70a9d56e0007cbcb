import RunbookCore
import RunbookEngine
import RunbookSystem

/// Sends a request to the process that drives a run, and waits for the answer.
@MainActor
package struct OwnerRequest {
  package let store: any RunStore
  package let run: String
  /// Milliseconds to wait for the answer, and again for its effect.
  package var patience = 60_000
  /// Make the request only of the owner with this epoch, not of its successors.
  package var epoch: Int?

  package init(store: any RunStore, run: String, patience: Int = 60_000, epoch: Int? = nil) {
    self.epoch = epoch
    self.store = store
    self.run = run
    self.patience = patience
  }

  package enum Answer {
    /// The owner recorded the request as an event.
    case taken
    /// The run is not waiting for such a request.
    case refused
    /// The owner went away without an answer; the request is taken back.
    case ownerLeft
    /// The owner is still alive but has not answered.
    case none(process: Int)
  }

  /// Stores the request and waits until the owner has handled it.
  ///
  /// - Parameter name: the person who makes the request.
  package func make(
    _ kind: OperatorRequest.Kind, by name: String = Person.current.signature
  ) async throws(JournalError) -> Answer {
    var answer = Answer.refused
    _ = try await wait { () async throws(JournalError) in
      answer = try await ask(kind, by: name)
      guard case .refused = answer else { return true }
      // Ask again if the request still applies: a new owner refuses requests made to the previous one.
      return try await !isOpen(kind)
    }
    return answer
  }

  /// Whether the request still applies to the run.
  private func isOpen(_ kind: OperatorRequest.Kind) async throws(JournalError) -> Bool {
    let state = try await store.state(of: run)
    if state.outcome != nil || state.owner.epoch != epoch ?? state.owner.epoch { return false }
    switch kind {
    case .annotate: return true
    case .stop: return state.owner.stopReason == nil
    case .continueWithout(let hosts): return state.mayContinue(without: hosts)
    case .cancel: return state.cancelledBy == nil
    case .cancelSeen(let watermark):
      return state.cancelledBy == nil && !state.isChanging(after: watermark)
    case .approve(let asked, _, let mark), .deny(let asked, _, let mark):
      return !state.questions(of: asked).isEmpty && !state.hasChanged(asked, since: mark)
    }
  }

  private func ask(
    _ kind: OperatorRequest.Kind, by name: String
  ) async throws(JournalError) -> Answer {
    let number = try await store.request(kind, of: run, by: name)
    var owner: Int?
    let isOver = try await wait { () async throws(JournalError) in
      if try await store.answer(to: number) != nil { return true }
      owner = try await store.summary(of: run).owner?.process
      return owner == nil
    }
    switch try await store.answer(to: number) {
    case .event?: return .taken
    case .refused?: return .refused
    case nil: if !isOver, let owner { return .none(process: owner) }
    }
    // Withdraw the request, so that a later owner does not mistake it for a current one.
    try await store.withdraw(number)
    if case .event? = try await store.answer(to: number) { return .taken }
    return .ownerLeft
  }

  /// Polls ten times a second until `condition` holds. Returns false on timeout.
  package func wait(
    until condition: () async throws(JournalError) -> Bool
  ) async throws(JournalError) -> Bool {
    let clock = SystemClock()
    let deadline = clock.now() + patience
    while true {
      if try await condition() { return true }
      let now = clock.now()
      guard now < deadline else { return false }
      await clock.sleep(until: now + 100)
    }
  }
}
