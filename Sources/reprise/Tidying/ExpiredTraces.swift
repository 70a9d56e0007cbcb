import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookSystem

/// `archive --clean-hosts`: removes the directories and backups of the runs that are about to be archived.
@MainActor struct ExpiredTraces {
  private(set) var status: ExitStatus = .done
  private let store: any RunStore
  private let traces: RunTraces
  private var obstacles: [String: ArchiveObstacle] = [:]
  /// The logins that could not be cleaned up; nil is this machine.
  private var missed: Set<String?> = []

  init(
    removing candidates: ArchiveCandidates, in store: any RunStore, isDryRun: Bool,
    hosts: HostOptions, common: CommonOptions, progress: ProgressNotice?
  ) async throws(JournalError) {
    let traces = try await RunTraces(
      of: candidates.query, where: candidates.isMovable, in: store,
      asksSudoPassword: hosts.askSudoPassword, progress: progress)
    (self.store, self.traces) = (store, traces)
    if traces.count == 0 { return }
    var (obstacles, missed) = (obstacles, Set(traces.places.map(\.host?.account)))
    let visits = HostVisits(
      hosts: hosts.completed(by: traces.connection ?? []), common: common, purpose: "gc",
      patience: progress)
    status = await visits.forEach(traces.places) { (place, host) throws(TransportError) in
      for run in traces.stashing where obstacles[run] == nil {
        if try await Self.hasStash(run, at: place, host, store) { obstacles[run] = .setAside }
      }
      let listing = HostListing(host: host, store: store)
      for user in traces.users {
        try await listing.forEachPageOfBackups(of: user, olderThan: 0) {
          page throws(TransportError) in
          for (file, run) in page where file.isSetAside { obstacles[run.id] = .setAside }
          let expired = page.filter { candidates.isMovable($0.run) && obstacles[$0.run.id] == nil }
          if isDryRun || expired.isEmpty { return }
          try await RemoteState.remove(expired.map(\.file), of: user, isOver: true, host)
        }
      }
      try await listing.forEachPageOfDirectories { page throws(TransportError) in
        for case (_, let run?, true) in page { obstacles[run.id] = obstacles[run.id] ?? .owned }
        let expired = page.filter {
          $0.run.map { candidates.isMovable($0) && obstacles[$0.id] == nil } == true
        }
        if isDryRun || expired.isEmpty { return }
        try await RemoteState.remove(expired.map(\.entry.path), host)
      }
      missed.remove(place.host?.account)
    }
    (self.obstacles, self.missed) = (obstacles, missed)
  }

  /// - Parameter isOverdue: it has waited long enough for a host that may be gone for good.
  func obstacle(for run: RunSummary, isOverdue: Bool) async throws(JournalError) -> ArchiveObstacle?
  {
    if let known = obstacles[run.id] { return known }
    guard !missed.isEmpty, !isOverdue || traces.stashing.contains(run.id) else { return nil }
    let logins: [String?] =
      [nil] + (try await store.bindings(of: run.id)).flatMap(\.hosts).map(\.account)
    return missed.isDisjoint(with: logins) ? nil : .hostUnreachable
  }

  /// True also if the run can't be read.
  private static func hasStash(
    _ run: String, at place: Destination, _ host: HostInquiry, _ store: any RunStore
  )
    async throws(TransportError) -> Bool
  {
    guard let state = try? await store.state(of: run) else { return true }
    for id in state.stashes {
      guard let own = try? state.destination(of: id.target),
        own.host?.account == place.host?.account
      else { continue }
      if try await !RemoteState.stash(of: id, state, host).isEmpty { return true }
    }
    return false
  }
}

extension RemoteState.KeptFile {
  /// Somebody's version that a rollback has replaced.
  fileprivate var isSetAside: Bool { path.contains("/\(directory)/replaced") }
}
