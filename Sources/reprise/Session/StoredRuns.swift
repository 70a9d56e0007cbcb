import Runbook

extension CommonOptions {
  @MainActor func openStore(forNewRun: Bool = false) async throws(CommandError) -> any RunStore {
    try await Self.openStore(state, forNewRun: forNewRun)
  }

  /// Opens the store. The only place in the command line that knows its concrete type.
  ///
  /// - Parameter forNewRun: create the store if it is missing.
  /// - Throws: `noRuns` if there is no state yet.
  @MainActor static func openStore(
    _ state: String, forNewRun: Bool = false
  ) async throws(CommandError) -> any RunStore {
    do throws(JournalError) {
      if !isDatabase(state) {
        guard !state.lowercased().hasPrefix("postgres"), !state.contains("://") else {
          throw JournalError.other(
            "\(shown(state)) is no address: write postgres://USER@HOST/DATABASE")
        }
        try TrackedState.refuse(state)
      }
      return try await DatabaseStore.open(forWriting: forNewRun, at: state)
    } catch {
      if case .notFound = error, !forNewRun { throw .noRuns(directory: shown(state)) }
      throw .journal(error)
    }
  }
}

extension CommonOptions {
  /// Whether the state is in a database server, not in a directory.
  var isDatabase: Bool { Self.isDatabase(state) }

  static func isDatabase(_ state: String) -> Bool { PostgresAddress(state) != nil }

  /// The state's location without a password, safe to display.
  static func shown(_ state: String) -> String { PostgresAddress.shown(state) }

  /// The hosts of a run that also store its state. Trouble on such a host may take the journal down with it.
  func hostsOfState(among hosts: [Host]) -> [String] {
    let servers = PostgresAddress(state)?.hosts ?? []
    return hosts.filter { servers.contains($0.name) || servers.contains($0.address) }.map(\.name)
  }
}

extension RunStore {
  /// The state of a run, computed from all its events.
  @MainActor func state(of run: String) async throws(JournalError) -> RunState {
    let source = try await source(of: run)
    var state = RunState(plan: source.plan, binding: source.binding)
    try await forEachFact(of: run) { state.apply($0.fact) }
    return state
  }

  /// The facts of a run in order, read in pages.
  @MainActor func forEachFact(
    of run: String, _ body: (StoredFact) throws(JournalError) -> Void
  ) async throws(JournalError) {
    var sequence = 0
    while true {
      let page = try await facts(of: run, after: sequence, limit: 1000)
      for fact in page { try body(fact) }
      guard let last = page.last else { return }
      sequence = last.sequence
    }
  }

  /// Adds the details that only the events provide. Skips runs that are over or have very many events.
  @MainActor func detailed(_ run: RunSummary) async throws(JournalError) -> RunSummary {
    if run.isOver || run.eventCount > 100_000 { return run }
    let state = try await state(of: run.id)
    var run = run
    run.isWaiting = run.owner != nil && !state.questions.isEmpty
    run.isRollingBack = state.isRollingBack
    run.isDeadEnd = state.isDeadEnd
    run.limit = state.limitWords
    return run
  }
}

extension RunSummary {
  /// Whether a process drives the run or a standby soon may. Noticing a lost machine takes a while.
  var mayGoOnByItself: Bool {
    switch state {
    case .stopped(.queued): true
    case .interrupted: owner?.machine != nil || SystemClock().now() < lastEvent + 60_000
    default: owner != nil
    }
  }

  /// The error for an operation that is not possible while another process owns the run.
  func isOwned(by owner: RunOwner) -> JournalError {
    .owned(
      run: id, process: owner.process, isStopped: owner.isStopped, machine: owner.machine)
  }
}
