import ArgumentParser
import Runbook
import RunbookApp
import RunbookSystem

/// `reprise close RUN`
struct CloseCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "close", abstract: "End a run for good: nothing resumes it any more.",
    discussion: """
      reprise close 7f3c            nobody goes on with it: give its locks back
      reprise close restart-app     the latest run of that runbook that has not ended

      For a run that nobody will go on with. What it still has at work is ended, its locks are \
      released and what it keeps on its hosts is removed. Hosts that can't be reached are named; \
      `reprise gc` sees to them later. What it changed stays, and `reprise rollback` can still undo \
      it. History says who closed it.
      """)

  static let isOutputOnly = false

  @Argument(help: "A run's id, the beginning of one, or a runbook's name.") var run: String
  @Flag(help: "One JSON object with the state of the run (\(Documents.json)).") var json = false
  @Flag(help: "The copy of the run that went on elsewhere is lost.") var copyIsLost = false
  @OptionGroup var hosts: HostOptions
  @OptionGroup var driving: DrivingOptions
  @OptionGroup(visibility: .hidden) var consent: ConsentOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    let store = try await common.location.openStore()
    let summary = try await store.find(run) { !$0.isOver }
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
    return after.isOver ? done : status
  }

  /// Unless `wasOver`, the closing lines have already been printed.
  @MainActor private func conclude(_ run: RunSummary, wasOver: Bool) -> ExitStatus {
    if json {
      Output.standard.write(RunsTable.json(run) + "\n")
    } else if wasOver {
      var line = Line()
      line.append(run.shown.glyph)
      line.append(" Run \(run.id) had ended already (\(run.word)): nothing resumes it.")
      Output.standard.write([line].rendered(common.style))
    }
    return .done
  }
}
