import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `reprise stash [RUN]`
struct StashCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "stash", abstract: "List or purge files that runs moved or replaced.",
    discussion: """
      reprise stash                   of every run
      reprise stash 7f3c
      reprise stash 7f3c --purge      delete them; `rollback` can no longer restore them

      Lists files moved by `stash`, backups made by `write` and `upload`, and files displaced by a \
      rollback. `reprise rollback RUN` restores the originals. `--purge` asks for confirmation, \
      and requires `--yes` without a terminal. `reprise gc` removes backups by age.
      """)

  static let isOutputOnly = false

  @Argument(help: "A run id, id prefix or runbook name.") var run: String?
  @Flag(help: "Permanently delete that run's files.") var purge = false
  @Flag(help: "One JSON object per place (\(Documents.json)).") var json = false
  @OptionGroup var hosts: HostOptions
  @OptionGroup(visibility: .hidden) var driving: DrivingOptions
  @OptionGroup var consent: ConsentOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    let store = try await common.location.openStore()
    var chosen: [RunSummary]
    if let run {
      chosen = [try await store.find(run)]
    } else {
      chosen = try await store.runs(limit: .max)
    }
    if purge { try mayPurge(chosen) }
    let visits = try await visits(to: chosen, store)
    if purge {
      if visits.isEmpty {
        if !json { Output.standard.write("Run \(chosen[0].id) has no files moved aside.\n") }
        return .done
      }
      if let stop = agree(to: chosen[0].id) { return stop }
    }
    for run in chosen where !visits.isEmpty {
      await SudoLogin.prepareVisit(try await store.source(of: run.id), asks: hosts.askSudoPassword)
    }
    var status = ExitStatus.done
    var count = 0
    var gone: RemovedBackups = RemovedBackups()
    for (connection, places) in visits.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
      let visits = HostVisits(
        hosts: hosts.completed(by: connection), common: common, purpose: "stash")
      let visited = await visits.forEach(
        places.values.map(\.place).sorted { $0.target < $1.target }
      ) { (place, host) throws(TransportError) in
        for (id, run, entry) in try await entries(places[Account(place.host)]?.tasks ?? [], host, &gone) {
          count += 1
          write(run, id, entry)
        }
      }
      if visited != .done { status = visited }
    }
    await gone.record(in: store)
    if count == 0, status == .done, !json {
      let who = run == nil ? "No run" : "Run \(chosen.first?.id ?? "")"
      Output.standard.write("\(who) has \(run == nil ? "" : "no ")files moved aside.\n")
    }
    return status
  }

  /// A login on a machine. Several runs may use the same one.
  private struct Account: Hashable {
    let login: String?

    init(_ place: Host?) { login = place?.account }
  }

  private struct Visit {
    var place: Destination
    var tasks: [(run: RunState, id: TaskID)] = []
  }

  /// The accounts that may hold kept files, grouped by the runs' connection options.
  private func visits(
    to chosen: [RunSummary], _ store: any RunStore
  ) async throws -> [[String]: [Account: Visit]] {
    var visits: [[String]: [Account: Visit]] = [:]
    for summary in chosen {
      let state = try await store.state(of: summary.id)
      for id in state.keeping {
        // A host that the run does not know has never been reached, so it keeps nothing.
        guard let place = try? state.destination(of: id.target) else { continue }
        visits[state.description?.connection ?? [], default: [:]][
          Account(place.host), default: Visit(place: place)
        ].tasks.append((state, id))
      }
    }
    return visits
  }

  /// The files that a host keeps for these tasks. With `--purge`, also removes them.
  @MainActor private func entries(
    _ tasks: [(run: RunState, id: TaskID)], _ host: HostInquiry, _ gone: inout RemovedBackups
  ) async throws(TransportError) -> [(TaskID, run: String, RemoteState.Entry)] {
    var found: [(TaskID, run: String, RemoteState.Entry)] = []
    var owners: [String: (id: TaskID, run: String)] = [:]
    var users: Set<String?> = []
    for (run, id) in tasks {
      if run.index.step(id.step)?.action?.rollback?.list != nil {
        let entries = try await RemoteState.stash(of: id, run, host)
        if purge, !entries.isEmpty {
          _ = try await RemoteState.stash(of: id, run, host, purges: true)
          gone.add(run.mark(of: id), of: run.runID)
        }
        found += entries.map { (id, run.runID, $0) }
      } else {
        owners[run.mark(of: id)] = (id, run.runID)
        users.formUnion(run.users(of: id))
      }
    }
    for user in users {
      let files = try await RemoteState.keptFiles(of: user, host).filter {
        !$0.path.isEmpty && owners[$0.mark] != nil
      }
      if purge, !files.isEmpty {
        try await RemoteState.remove(files, of: user, isOver: false, host)
      }
      for file in files {
        guard let owner = owners[file.mark] else { continue }
        if purge, file.isOriginal { gone.add(file.mark, of: owner.run) }
        found.append((owner.id, owner.run, RemoteState.Entry(path: file.path, bytes: file.bytes)))
      }
    }
    return found
  }

  /// Purging is irreversible, so the run must be named explicitly, be over and have no owner.
  private func mayPurge(_ chosen: [RunSummary]) throws(CommandError) {
    guard run != nil, let summary = chosen.first else {
      throw .usage("--purge requires a run", help: "name one: `reprise stash RUN --purge`")
    }
    if let owner = summary.owner { throw .journal(summary.isOwned(by: owner)) }
    guard summary.isOver else {
      throw .usage(
        "run \(summary.id) has not finished: it may need the files again",
        help: "end it with `\(common.commands.resume(summary.id))` or "
          + "`\(common.commands.rollback(summary.id))` first")
    }
  }

  /// Asks before purging. Returns nil to continue, or the exit status.
  @MainActor private func agree(to run: String) -> ExitStatus? {
    if consent.confirmsAll { return nil }
    guard Terminal.isAttended else {
      let command = common.commands.purge(run)
      let lines = Line("Nothing was removed. To remove them permanently:  ").ending(with: command)
      let (output, style): (Output, Style) =
        json ? (.error, common.errorStyle) : (.standard, common.style)
      output.write(lines.rendered(style))
      return .stopped
    }
    if Terminal.isYes(to: "Permanently remove what run \(run) moved aside?") { return nil }
    Output.standard.write("Nothing was removed.\n")
    return .stopped
  }

  @MainActor private func write(_ run: String, _ id: TaskID, _ entry: RemoteState.Entry) {
    if json {
      Output.standard.writeJSON {
        $0.fields(
          ("run", run), ("step", id.step), ("host", id.host), ("place", entry.path),
          ("bytes", entry.bytes), ("removed", purge))
      }
      return
    }
    var line = Line()
    line.append(purge ? ShownState.done.glyph : ShownState.toCome.glyph)
    line.append(" run \(run)  ")
    line.append(id.name, .strong)
    line.append("  \(purge ? "removed " : "")\(entry.path) (\(Words.size(entry.bytes)))")
    Output.standard.write([line].rendered(common.style))
  }
}
