import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// Where some runs may have left files, and under which users.
@MainActor struct RunTraces {
  /// This machine and the hosts. Each login appears once, with the newest run's details.
  private(set) var places: [Destination] = [.local]
  /// Backups are in the state directory of the user who replaced the file.
  private(set) var users: Set<String?> = [nil]
  /// The options with which the newest run that has hosts was started.
  private(set) var connection: [String]?
  /// The runs that may have stashed files.
  private(set) var stashing: Set<String> = []
  private(set) var count: Int = 0

  private var accounts: Set<String> = []
  /// Most runs are like the one of their runbook before.
  private var last: [RunIdentity: (plan: Plan, bindings: [Binding], stashes: Bool)] = [:]

  init(
    of query: RunQuery, where isWanted: (RunSummary) -> Bool = { _ in true },
    in store: any RunStore,
    asksSudoPassword: Bool, progress: ProgressNotice?
  ) async throws(JournalError) {
    var (runs, read) = (try await RunCursor(query, in: store), 0)
    while let run = try await runs.next() {
      if read.isMultiple(of: 100) { progress?.begins("reading run \(read + 1) of \(runs.count)") }
      read += 1
      guard isWanted(run) else { continue }
      count += 1
      guard run.notStarted == nil else { continue }
      do throws(JournalError) {
        try await add(run, from: store, asksSudoPassword: asksSudoPassword)
      } catch .noSuchRun {
        // It has just been archived.
      }
    }
  }

  private mutating func add(_ run: RunSummary, from store: any RunStore, asksSudoPassword: Bool)
    async throws(JournalError)
  {
    let (bindings, source) = (
      try await store.bindings(of: run.id), try await store.source(of: run.id)
    )
    if connection == nil, run.hostCount > 0 { connection = source.description.connection }
    // Only an adoption adds steps, and reading a whole run is costly.
    if bindings.count > 1 {
      let state = try await store.state(of: run.id)
      users.formUnion(state.keepingUsers)
      if !state.stashes.isEmpty { stashing.insert(run.id) }
    }
    let known = last[run.identity]
    if let known, known.plan == source.plan, known.bindings == bindings {
      if known.stashes { stashing.insert(run.id) }
      return
    }
    let state = RunState(plan: source.plan, binding: source.binding)
    let stashes = state.index.steps.contains { $0.action?.rollback?.list != nil }
    last[run.identity] = (source.plan, bindings, stashes)
    if stashes { stashing.insert(run.id) }
    users.formUnion(state.keepingUsers)
    let hosts = bindings.flatMap(\.hosts)
    places += hosts.filter { accounts.insert($0.account).inserted }.map(Destination.remote)
    await SudoLogin.prepareVisit(source, asks: asksSudoPassword)
  }
}

extension RunState {
  /// The tasks that may have moved files aside.
  var stashes: [TaskID] { keeping.filter { index.step($0.step)?.action?.rollback?.list != nil } }
}
