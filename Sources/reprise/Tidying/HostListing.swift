import RunbookApp
import RunbookCore
import RunbookEngine

/// Goes through what runs have left on one host, a page at a time, and finds the run of each entry.
///
/// A run is read when its entry is reached. Visiting hosts takes minutes, and its rollback may have begun since.
@MainActor struct HostListing {
  typealias Directory = (entry: RemoteState.Entry, run: RunSummary?, isBusy: Bool)
  typealias Backup = (file: RemoteState.KeptFile, run: RunSummary)

  let host: HostInquiry
  let store: any RunStore

  /// The run is nil if this state doesn't have it.
  func forEachPageOfDirectories(_ body: ([Directory]) async throws(TransportError) -> Void)
    async throws(TransportError)
  {
    var next: String? = ""
    while let name = next {
      let page = try await RemoteState.directories(after: name, host)
      next = page.next
      let (runs, busy) = try await lookUp(page.items.map(\.path))
      try await body(page.items.map { ($0, runs[$0.path], busy.contains($0.path)) })
    }
  }

  /// Only those of this state's runs that have no owner and no running action, which may still need its backups.
  ///
  /// - Parameter days: the age from which a backup counts as old.
  func forEachPageOfBackups(
    at place: RunTraces.Place, olderThan days: Int,
    _ body: ([Backup], _ user: String?) async throws(TransportError) -> Void
  ) async throws(TransportError) {
    for (user, isCertain) in place.users.sorted(by: { $0.key ?? "" < $1.key ?? "" }) {
      var next: String? = ""
      while let name = next {
        let page: RemoteState.Page<RemoteState.KeptFile>
        do throws(TransportError) {
          if name.isEmpty { try await RemoteState.noteSpares(of: user, host) }
          page = try await RemoteState.keptFiles(of: user, olderThan: days, after: name, host)
        } catch {
          guard case .unsuitable = error, !isCertain, name.isEmpty else { throw error }
          break
        }
        next = page.next
        let (runs, busy) = try await lookUp(page.items.map(\.run).withoutRepeats)
        let idle: [Backup] = page.items.compactMap { file in
          runs[file.run].flatMap { $0.owner == nil && !busy.contains(file.run) ? (file, $0) : nil }
        }
        try await body(idle, user)
      }
    }
  }

  /// The ids that a `nameOnHosts` may stand for.
  static func ids(named name: String) -> [String] {
    (name.lastIndex(of: "-").map { [String(name[..<$0])] } ?? []) + [name]
  }

  private func lookUp(_ names: [String]) async throws(TransportError) -> (
    runs: [String: RunSummary], busy: Set<String>
  ) {
    var runs: [String: RunSummary] = [:]
    for name in names {
      for id in Self.ids(named: name) where runs[name] == nil {
        guard let run = try? await store.summary(ifAny: id),
          (try? await store.description(of: id))?.nameOnHosts == name
        else { continue }
        runs[name] = run
      }
    }
    return (runs, runs.isEmpty ? [] : try await RemoteState.running(among: Array(runs.keys), host))
  }
}
