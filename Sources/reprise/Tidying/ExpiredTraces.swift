import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookSystem

/// `archive --clean-hosts`: removes the directories and backups of the runs that are about to be archived.
///
/// It asks all hosts before it removes anything, so that a run which has to stay keeps all of them.
@MainActor final class ExpiredTraces {
  private let candidates: ArchiveCandidates
  private let store: any RunStore
  /// A run that has been idle since then has waited long enough for a host that may be gone for good.
  private let overdue: Timestamp
  private var obstacles: [String: ArchiveObstacle] = [:]
  /// The logins that could not be cleaned up; nil is this machine.
  private var missed: Set<String?> = []
  private var removed: RemovedBackups = RemovedBackups()

  init(of candidates: ArchiveCandidates, in store: any RunStore, overdue: Timestamp) {
    (self.candidates, self.store, self.overdue) = (candidates, store, overdue)
  }

  func remove(
    isDryRun: Bool, _ hosts: HostOptions, _ common: CommonOptions, _ progress: ProgressNotice?
  )
    async throws(JournalError) -> ExitStatus
  {
    let traces = try await RunTraces(
      of: candidates.query, where: candidates.isMovable, in: store,
      asksSudoPassword: hosts.askSudoPassword, progress: progress)
    if traces.count == 0 { return .done }
    missed = await traces.visit(hosts, common, progress, survey)
    if !isDryRun {
      missed.formUnion(await traces.visit(except: missed, hosts, common, progress, clean))
      await removed.record(in: store)
    }
    return missed.isEmpty ? .done : .unreachable
  }

  func obstacle(for run: RunSummary) async -> ArchiveObstacle? {
    if let known = obstacles[run.id] { return known }
    if missed.isEmpty || run.lastEvent <= overdue { return nil }
    guard let bindings = try? await store.bindings(of: run.id) else { return .damaged }
    let logins: [String?] = [nil] + bindings.flatMap(\.hosts).map(\.account)
    return missed.isDisjoint(with: logins) ? nil : .hostUnreachable
  }

  private func survey(_ place: RunTraces.Place, _ host: HostInquiry) async throws(TransportError) {
    for run in place.stashing where obstacles[run] == nil {
      if try await hasStash(run, at: place, host) { obstacles[run] = .setAside }
    }
    let listing = HostListing(host: host, store: store)
    try await listing.forEachPageOfBackups(at: place, olderThan: 0) {
      page, _ throws(TransportError) in
      for (file, run) in page where file.isSetAside { obstacles[run.id] = .setAside }
    }
    for name in try await RemoteState.running(host) {
      for id in HostListing.ids(named: name) { obstacles[id] = obstacles[id] ?? .owned }
    }
  }

  private func clean(_ place: RunTraces.Place, _ host: HostInquiry) async throws(TransportError) {
    let listing = HostListing(host: host, store: store)
    try await listing.forEachPageOfBackups(at: place, olderThan: 0) {
      page, user throws(TransportError) in
      var expired: [RemoteState.KeptFile] = []
      for (file, run) in page where await isLeaving(run) {
        expired.append(file)
        removed.add(file.mark, of: run.id)
      }
      if !expired.isEmpty { try await RemoteState.remove(expired, of: user, isOver: true, host) }
    }
    try await listing.forEachPageOfDirectories { page throws(TransportError) in
      var expired: [String] = []
      for case (let entry, let run?, _) in page where await isLeaving(run) {
        expired.append(entry.path)
      }
      if !expired.isEmpty { try await RemoteState.remove(expired, host) }
    }
  }

  private func isLeaving(_ run: RunSummary) async -> Bool {
    candidates.isMovable(run) ? await obstacle(for: run) == nil : false
  }

  /// True also if the run can't be read.
  private func hasStash(_ run: String, at place: RunTraces.Place, _ host: HostInquiry)
    async throws(TransportError) -> Bool
  {
    guard let state = try? await store.state(of: run) else { return true }
    for id in state.keeping where state.index.step(id.step)?.isStash == true {
      guard let own = try? state.destination(of: state.site(of: id)),
        own.host?.account == place.account
      else { continue }
      if try await !RemoteState.stash(of: id, state, host).isEmpty { return true }
    }
    return false
  }
}
