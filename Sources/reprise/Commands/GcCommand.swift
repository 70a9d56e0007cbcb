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

      Backups of files replaced by `write` and `upload` are kept for rollback, even after success \
      or `reprise close`. Only --older-than removes them, and then no rollback can restore those \
      files. What a `stash` moved aside is kept: see `reprise stash`.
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
    let patience = ProgressNotice()
    let traces = try await RunTraces(
      of: RunQuery(), in: store, asksSudoPassword: hosts.askSudoPassword, progress: patience)
    var isTold = false
    var gone: RemovedBackups = RemovedBackups()
    let missed = await traces.visit(hosts, common, patience) { (place, host) throws(TransportError) in
      let (listing, target) = (HostListing(host: host, store: store), place.destination.target)
      var report = GcReport(host: target.name, isJSON: json, isDryRun: dryRun)
      // Also after a failure, for what has been removed by then.
      defer {
        Output.standard.write(report.lines.rendered(common.style))
        if report.count > 0 { isTold = true }
      }
      try await listing.forEachPageOfDirectories { page throws(TransportError) in
        try await tidy(page, listing, &report)
        patience.begins("\(Words.host(target)): \(Words.count(report.count, "item")) so far")
      }
      try await listing.forEachPageOfBackups(at: place, olderThan: olderThan ?? 0) { page, user throws(TransportError) in
        for (file, run) in try await tidy(page, of: user, host, &report) where file.isOriginal {
          gone.add(file.mark, of: run.id)
        }
        patience.begins("\(Words.host(target)): \(Words.count(report.count, "item")) so far")
      }
    }
    await gone.record(in: store)
    let status: ExitStatus = missed.isEmpty ? .done : .unreachable
    if !isTold, status == .done, !json {
      Output.standard.write("Nothing to clean up, locally or on the hosts.\n")
    }
    return status
  }

  private var removed: String { dryRun ? "would remove" : "removed" }

  @MainActor private func tidy(
    _ page: [HostListing.Directory], _ listing: HostListing, _ report: inout GcReport
  ) async throws(TransportError) {
    func isOver(_ run: RunSummary?) -> Bool { run?.isOver == true && run?.owner == nil }
    // `reprise shell` leaves its directory if it is killed. The name has the time of its start.
    func isOldShell(_ path: String) -> Bool {
      path.wholeMatch(of: #/shell-(\d+)-\d+/#).flatMap { Int($0.1) }.map { SystemClock.wall.milliseconds - $0 > 86_400_000 } == true
    }
    let ended = page.filter { (isOver($0.run) || isOldShell($0.entry.path)) && !$0.isBusy }.map(\.entry.path)
    if !dryRun, !ended.isEmpty { try await RemoteState.remove(ended, listing.host) }
    for (entry, run, isBusy) in page {
      if isOver(run) || isOldShell(entry.path) {
        report.add(
          entry,
          isBusy
            ? .init(text: "kept, an action is still running:", shown: .inDoubt, rank: 0)
            : .init(text: removed, shown: .done, rank: 1))
      } else if run != nil {
        report.add(entry, .init(text: "kept, can be resumed:", shown: .toCome, rank: 2))
      } else if !entry.path.hasPrefix("gc-"), !entry.path.hasPrefix("shell-") {
        let archive = try? await listing.store.archiveDirectory(of: HostListing.ids(named: entry.path)[0])
        let owner = archive.map { "left to `\(Commands(stateFlags: ["--state", $0]).gc())`" }
        report.add(entry, .init(text: "kept, \(owner ?? "belongs to another state"):", shown: .toCome, rank: 3))
      }
    }
  }

  /// Removes the expired ones among a user's old file versions, and returns them.
  @MainActor private func tidy(
    _ page: [HostListing.Backup], of user: String?, _ host: HostInquiry, _ report: inout GcReport
  ) async throws(TransportError) -> [HostListing.Backup] {
    let old: [HostListing.Backup] = olderThan == nil || dryRun ? [] : page.filter(\.file.isOld)
    if !old.isEmpty { try await RemoteState.remove(old.map(\.file), of: user, isOver: false, host) }
    for (file, _) in page where !file.path.isEmpty {
      report.add(
        RemoteState.Entry(path: file.path, bytes: file.bytes),
        olderThan != nil && file.isOld
          ? .init(text: removed, shown: .done, rank: 4)
          : .init(text: "kept, old versions of files:", shown: .toCome, rank: 5))
    }
    return old
  }
}
