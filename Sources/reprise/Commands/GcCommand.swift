import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `reprise gc`
struct GcCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "gc", abstract: "Remove what finished runs left on their hosts.",
    discussion: """
      reprise gc --dry-run          what would be removed, host by host
      reprise gc
      reprise gc --older-than 30    old versions of files too, after 30 days

      Visits this machine and every host used by a stored run, and removes the state directories \
      of completed and rolled-back runs. Directories of resumable runs, of runs that belong to \
      another state, and those in which an action is still running are kept.

      Backups of files replaced by `write` and `upload` are kept for rollback, even after success, \
      until the run is closed or they exceed --older-than. What a `stash` moved aside is kept: see \
      `reprise stash`.
      """)

  static let isOutputOnly = false

  @Flag(help: "Only show what would be removed.") var dryRun = false
  @Option(
    help: ArgumentHelp(
      "Remove old versions of files after this many days.", valueName: "days"))
  var olderThan: Int?
  @Flag(help: "One JSON object per directory or file (\(Documents.json)).") var json = false
  @OptionGroup var hosts: HostOptions
  @OptionGroup(visibility: .hidden) var driving: DrivingOptions
  @OptionGroup(visibility: .hidden) var consent: ConsentOptions
  @OptionGroup var common: CommonOptions

  func validate() throws {
    if let olderThan, !(0...100_000).contains(olderThan) {
      throw ValidationError("--older-than takes a number of days")
    }
  }

  @MainActor func execute() async throws -> ExitStatus {
    let store = try await common.location.openStore()
    let all = try await store.runs(limit: .max)
    // By their names on hosts.
    var known: [String: RunSummary] = [:]
    let patience = ProgressNotice()
    patience.begins("reading \(Words.count(all.count, "run"))")
    var bindings: [Binding] = []
    // Old versions of files are in the state directory of the user who replaced them.
    var users: Set<String?> = [nil]
    for run in all {
      let own: [Binding] = try await store.bindings(of: run.id)
      bindings += own
      // Only an adoption adds users, and reading a whole run is costly.
      if own.count > 1 { users.formUnion(try await store.state(of: run.id).keepingUsers) }
      let source = try await store.source(of: run.id)
      known[source.description.nameOnHosts] = run
      users.formUnion(RunState(plan: source.plan, binding: source.binding).keepingUsers)
      await SudoLogin.prepareVisit(source, asks: hosts.askSudoPassword)
    }
    let visits = HostVisits(
      hosts: try await reaching(all, store), common: common, purpose: "gc", patience: patience)
    var isTold = false
    let status = await visits.forEach(HostVisits.places(of: bindings)) {
      [stored = known] (place, host) throws(TransportError) in
      let found = try await RemoteState.directories(host)
      let known = await asTheyAreNow(stored, found.map(\.path), store)
      let over = found.filter { known[$0.path].map { $0.isOver && $0.owner == nil } ?? false }
      let running: Set<String> = found.isEmpty ? [] : try await RemoteState.running(host)
      let (ended, busy) = (over.filter { !running.contains($0.path) }, over.filter { running.contains($0.path) })
      let kept = found.filter { entry in !over.contains(entry) && known[entry.path] != nil }
      let foreign = found.filter { known[$0.path] == nil && !$0.path.hasPrefix("gc-") }
      if !dryRun, !ended.isEmpty { try await RemoteState.remove(ended.map(\.path), host) }
      write(place.host?.name, busy, "kept, an action is still running:", .inDoubt)
      write(place.host?.name, ended, dryRun ? "would remove" : "removed", .done)
      write(place.host?.name, kept, "kept, can be resumed:", .toCome)
      write(place.host?.name, foreign, "kept, belongs to another state:", .toCome)
      if !(over + kept + foreign).isEmpty { isTold = true }
      // A running action may still need its backups.
      let idle = running.reduce(into: known) { $0[$1] = nil }
      for user in users.sorted(by: { ($0 ?? "") < ($1 ?? "") })
      where try await tidyFiles(of: user, place, host, idle, store) { isTold = true }
    }
    if !isTold, status == .done, !json {
      Output.standard.write("Nothing to clean up, locally or on the hosts.\n")
    }
    return status
  }

  /// Rereads these runs. Visiting hosts takes minutes, and a run whose rollback has begun since must be kept.
  @MainActor private func asTheyAreNow(
    _ known: [String: RunSummary], _ runs: [String], _ store: any RunStore
  ) async -> [String: RunSummary] {
    var known = known
    for run in Set(runs) {
      if let id = known[run]?.id { known[run] = try? await store.summary(of: id) }
    }
    return known
  }

  /// Lists a user's old file versions on a host and removes the expired ones. Returns whether there were any.
  @MainActor private func tidyFiles(
    of user: String?, _ place: Destination, _ host: HostInquiry, _ known: [String: RunSummary],
    _ store: any RunStore
  ) async throws(TransportError) -> Bool {
    var files: [RemoteState.KeptFile]
    do throws(TransportError) {
      files = try await RemoteState.keptFiles(of: user, olderThan: olderThan ?? 0, host)
    } catch {
      // A user named in a runbook need not exist on every host.
      guard case .unsuitable = error, user != nil else { throw error }
      return false
    }
    let known = await asTheyAreNow(known, files.map(\.run), store)
    files.removeAll { known[$0.run] == nil || known[$0.run]?.owner != nil }
    let closed = files.filter { known[$0.run].map(isClosed) ?? false }
    let old = files.filter { olderThan != nil && $0.isOld && !closed.contains($0) }
    if !dryRun, !closed.isEmpty {
      try await RemoteState.remove(closed, of: user, isOver: true, host)
    }
    if !dryRun, !old.isEmpty { try await RemoteState.remove(old, of: user, isOver: false, host) }
    func entries(_ files: [RemoteState.KeptFile]) -> [RemoteState.Entry] {
      files.filter { !$0.path.isEmpty }.map { RemoteState.Entry(path: $0.path, bytes: $0.bytes) }
    }
    write(place.host?.name, entries(closed + old), dryRun ? "would remove" : "removed", .done)
    let kept = entries(files.filter { !closed.contains($0) && !old.contains($0) })
    write(place.host?.name, kept, "kept, old versions of files:", .toCome)
    return files.contains { !$0.path.isEmpty }
  }

  private func isClosed(_ run: RunSummary) -> Bool {
    if case .ended(let outcome) = run.state { return outcome.rawValue == "closed" }
    return false
  }

  /// The connection options. Those not given come from the newest run that has hosts.
  @MainActor private func reaching(
    _ all: [RunSummary], _ store: any RunStore
  ) async throws -> HostOptions {
    guard let newest = all.first(where: { $0.hostCount > 0 }) else { return hosts }
    let first = try await store.facts(of: newest.id, after: 0, limit: 1).first?.fact.event
    guard case .runStarted(let run)? = first else { return hosts }
    return hosts.completed(by: run.connection)
  }

  @MainActor private func write(
    _ host: String?, _ entries: [RemoteState.Entry], _ what: String, _ shown: ShownState
  ) {
    guard !entries.isEmpty else { return }
    if json {
      for entry in entries {
        Output.standard.writeJSON {
          $0.fields(
            ("host", host), ("directory", entry.path), ("bytes", entry.bytes),
            ("removable", shown == .done), ("removed", shown == .done && !dryRun))
        }
      }
      return
    }
    var line = Line()
    line.append(shown.glyph)
    line.append(" " + Words.host(host), .strong)
    line.append(
      "  \(what) \(Words.list(entries.map(\.path), most: 8)) "
        + "(\(Words.size(entries.reduce(0) { $0 + $1.bytes })))")
    Output.standard.write([line].rendered(common.style))
  }
}
