import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

/// `reprise close RUN`
struct CloseCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "close", abstract: "Close a run permanently and release its locks.",
    discussion: """
      reprise close 7f3c            abandon it and release its locks
      reprise close restart-app     the latest unfinished run of that runbook

      Use this for a run that will never be resumed. It stops running actions, releases locks and \
      removes the run's state from its hosts. Unreachable hosts are listed; `reprise gc` cleans \
      them up later. The run's changes remain, except those with `rollback at end or failure`, and \
      `reprise rollback` can still undo them. The history records who closed it.
      """)

  static let isOutputOnly = false

  @Argument(help: "A run id, id prefix or runbook name.") var run: String
  @Flag(help: "One JSON object with the state of the run (\(Documents.json)).") var json = false
  @Flag(help: "Close a run that was copied elsewhere, if that copy is lost.") var copyIsLost = false
  @OptionGroup var hosts: HostOptions
  @OptionGroup var driving: DrivingOptions
  @OptionGroup(visibility: .hidden) var consent: ConsentOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    let store = try await common.location.openStore()
    let summary = try await store.lookUp(run) { !$0.isOver }
    try await driving.admitCaller(to: summary, in: store, for: "closing run \(summary.id)", forcing: ["--copy-is-lost": copyIsLost])
    if summary.isOver { return conclude(summary, wasOver: true) }
    if let owner = summary.owner { throw summary.isOwned(by: owner) }
    var driving = driving
    // Closing works without the hosts, so don't wait minutes for one that is gone.
    driving.reconnectFor = driving.reconnectFor ?? "15s"
    let manner = WatchedRun.Manner(
      common: common, hosts: hosts, driving: driving, confirmsAll: consent.confirmsAll,
      isJSON: json, isQuiet: json)
    guard
      let session = try await RunSession.end(
        summary.id, as: .closed, in: store, copyIsLost: copyIsLost, options: manner.driveOptions)
    else {
      return conclude(try await store.find(summary.id), wasOver: true)
    }
    let status = try await WatchedRun(session: session, expected: [:]).drive(manner)
    let after = try await store.find(summary.id)
    let done = conclude(after, wasOver: false)
    // A script must not take a grant for revoked.
    let isExposed: Bool = try await !store.state(of: summary.id).standingFailSafeChanges.isEmpty
    return after.isOver ? (isExposed ? .failed : done) : status
  }

  /// Unless `wasOver`, the closing lines have already been printed.
  @MainActor private func conclude(_ run: RunSummary, wasOver: Bool) -> ExitStatus {
    if json {
      Output.standard.write(RunRow(run).json + "\n")
    } else if wasOver {
      var line = Line()
      line.append(run.shown.glyph)
      line.append(" Run \(run.id) had already ended (\(run.word)): it can't be resumed.")
      Output.standard.write([line].rendered(common.style))
    }
    return .done
  }
}
