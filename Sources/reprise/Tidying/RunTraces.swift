import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// Where some runs may have left files, and under which users.
@MainActor struct RunTraces {
  /// A login, with the details of the newest run that has used it.
  struct Place {
    let destination: Destination
    fileprivate let connection: [String]
    /// Backups are in the state directory of the user who replaced the file. True for a user as whom a step has
    /// succeeded there; another need not exist. Nil is the login's own.
    fileprivate(set) var users: [String?: Bool] = [nil: true]
    /// The runs that may have stashed files there.
    fileprivate(set) var stashing: Set<String> = []

    /// Nil for this machine.
    var account: String? { destination.host?.account }
  }

  private(set) var count: Int = 0
  /// This machine comes first.
  private var places: [Place] = [Place(destination: .local, connection: [])]
  private var positions: [String?: Int] = [nil: 0]
  /// Most runs are like the one of their runbook before.
  private var last: [RunIdentity: (plan: Plan, bindings: [Binding], isPlain: Bool)] = [:]

  init(
    of query: RunQuery, where isWanted: (RunSummary) -> Bool = { _ in true },
    in store: any RunStore, asksSudoPassword: Bool, progress: ProgressNotice?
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

  /// Visits the places, each with the options of its own runs.
  ///
  /// - Returns: the accounts whose visit has failed.
  func visit(
    except skipped: Set<String?> = [], _ hosts: HostOptions, _ common: CommonOptions,
    _ progress: ProgressNotice?, _ body: (Place, HostInquiry) async throws(TransportError) -> Void
  ) async -> Set<String?> {
    let wanted = places.filter { !skipped.contains($0.account) }
    var failed = Set(wanted.map(\.account))
    var before = 0
    for connection in wanted.map(\.connection).withoutRepeats {
      let visits = HostVisits(
        hosts: hosts.completed(by: connection), common: common, purpose: "gc", patience: progress,
        round: (before, wanted.count))
      let destinations = wanted.filter { $0.connection == connection }.map(\.destination)
      before += destinations.count
      _ = await visits.forEach(destinations) { (destination, host) throws(TransportError) in
        guard let position = positions[destination.host?.account] else { return }
        try await body(places[position], host)
        failed.remove(destination.host?.account)
      }
    }
    return failed
  }

  private mutating func add(_ run: RunSummary, from store: any RunStore, asksSudoPassword: Bool)
    async throws(JournalError)
  {
    let (bindings, source) = (
      try await store.bindings(of: run.id), try await store.source(of: run.id)
    )
    if last[run.identity]?.plan != source.plan || last[run.identity]?.bindings != bindings {
      for host in bindings.flatMap(\.hosts) where positions[host.account] == nil {
        positions[host.account] = places.count
        places.append(Place(destination: .remote(host), connection: source.description.connection))
      }
      let start = RunState(plan: source.plan, binding: source.binding)
      let isPlain =
        bindings.count == 1 && start.keepingUsers.allSatisfy { $0 == nil }
        && !start.index.steps.contains(where: \.isStash)
      last[run.identity] = (source.plan, bindings, isPlain)
      await SudoLogin.prepareVisit(source, asks: asksSudoPassword)
    }
    // Reading a whole run is costly.
    if last[run.identity]?.isPlain == true { return }
    let state = try await store.state(of: run.id)
    for id in state.keeping {
      // An adoption may have given the host another address.
      let name = state.site(of: id).name
      let accounts: [String?] =
        name == nil ? [nil] : bindings.flatMap(\.hosts).filter { $0.name == name }.map(\.account)
      let hasActed =
        state.tasks[id]?.attempts.contains { state.attempts[$0]?.end?.status == 0 } == true
      for position in accounts.compactMap({ positions[$0] }) {
        for user in state.users(of: id) where places[position].users[user] != true {
          places[position].users[user] = hasActed && user == state.user(of: id)
        }
        if state.index.step(id.step)?.isStash == true { places[position].stashing.insert(run.id) }
      }
    }
  }
}

extension Step {
  var isStash: Bool { action?.rollback?.list != nil }
}
