import RunbookCore
import RunbookEngine
import RunbookSystem

extension RunStore {
  /// The state of a run: its snapshot if it has one, with all later events applied.
  @MainActor package func state(of run: String) async throws(JournalError) -> RunState {
    var known: StoredSnapshot = try await start(of: run)
    try await forEachFact(of: run, after: known.sequence) { known.state.apply($0.fact) }
    return known.state
  }

  private func start(of run: String) async throws(JournalError) -> StoredSnapshot {
    if let snapshot = await snapshot(of: run) { return snapshot }
    let source: RunSource = try await source(of: run)
    return StoredSnapshot(sequence: 0, state: RunState(plan: source.plan, binding: source.binding))
  }

  /// The facts of a run in order, read in pages. The next page is read while `body` takes this one.
  ///
  /// - Parameter isWanted: asked before each page.
  @MainActor package func forEachFact(
    of run: String, after sequence: Int = 0, while isWanted: () -> Bool = { true },
    _ body: (StoredFact) throws(JournalError) -> Void
  ) async throws(JournalError) {
    var page = try await facts(of: run, after: sequence, limit: 1000)
    while let last = page.last?.sequence, isWanted() {
      async let next = self.page(of: run, after: last)
      for fact in page { try body(fact) }
      page = try await next.get()
    }
  }

  private func page(of run: String, after sequence: Int) async -> Result<[StoredFact], JournalError>
  {
    do {
      return .success(try await facts(of: run, after: sequence, limit: 1000))
    } catch {
      return .failure(error)
    }
  }

  /// Adds the details that only the events provide. Skips runs that have none to add, or very many events.
  ///
  /// - Parameter known: the run's state, if the caller has read it already.
  @MainActor package func detailed(
    _ run: RunSummary, state known: RunState? = nil
  ) async throws(JournalError) -> RunSummary {
    var run = run
    if let known {
      run.addDetails(of: known)
    } else if run.hasDetails, run.eventCount <= 100_000 {
      do throws(JournalError) {
        run.addDetails(of: try await state(of: run.id))
      } catch .newerVersion {
        run.needsNewerVersion = true
      } catch {
        // The summary of a run that is over is still worth listing.
        if !run.isOver { throw error }
      }
    }
    return run
  }
}

extension RunSummary {
  /// Whether the run's events may say more than its summary.
  package var hasDetails: Bool { !isOver || state == .ended(.rolledBack) }

  package mutating func addDetails(of state: RunState) {
    guard hasDetails else { return }
    isWaiting = owner != nil && !state.questions.isEmpty
    isRollingBack = !isOver && state.isRollingBack
    isDeadEnd = state.isDeadEnd
    isPartlyRolledBack = isOver && state.hasLeftChanges
    limit = state.limitWords
    without = state.namesLeftBehind
  }

  /// Whether a process drives the run or a standby soon may. Noticing a lost machine takes a while.
  package var mayGoOnByItself: Bool {
    switch state {
    case .stopped(.queued), .stopped(.deferred): true
    case .stopped(.answered): Caller.current != nil && SystemClock.wall < lastEvent + 60_000
    case .interrupted: owner?.machine != nil || SystemClock().now() < lastEvent + 60_000
    default: owner != nil
    }
  }

  /// The error for an operation that is not possible while another process owns the run.
  package func isOwned(by owner: RunOwner) -> JournalError {
    .owned(
      run: id, process: owner.process, isStopped: owner.isStopped, machine: owner.machine)
  }
}

extension Journal {
  /// For a process that owns a run only to record something.
  func appendAndRelease(_ facts: [Fact]) async throws(JournalError) {
    do throws(JournalError) {
      try await append(facts.map { JournalEntry($0) })
    } catch {
      await release()
      throw error
    }
    await release()
  }
}
