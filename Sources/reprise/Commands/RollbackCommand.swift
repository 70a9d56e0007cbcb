import ArgumentParser
import Runbook
import RunbookApp
import RunbookSystem

/// `reprise rollback RUN`
struct RollbackCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "rollback", abstract: "Undo what a run changed, step by step in reverse.",
    discussion: """
      reprise rollback 7f3c             take a change back, also of a run that is done
      reprise rollback restart-app      of the latest run of that runbook
      reprise rollback 7f3c --dry-run   list what would and would not be undone

      It undoes the run on all of its hosts. \
      What still runs is waited for first (`reprise cancel` ends it); a task in doubt has to be \
      decided before, and stops this with 75. Steps with `no rollback` are listed first and stay as they are. \
      Ends with 0 once everything is undone; a rollback that fails stops there with 1, and \
      `reprise resume` goes on with it, and ends with 0 then. \
      `reprise resume --skip-rollback STEP` continues without a rollback that keeps failing.
      """)

  static let isOutputOnly = false

  @Argument(help: "A run's id, the beginning of one, or a runbook's name.") var run: String?
  @Flag(help: "One JSON object for each event (\(Documents.json)).") var json = false
  @Flag(help: "List what would and would not be undone, without contacting any host.")
  var dryRun: Bool = false
  @Flag(help: "The copy of the run that went on elsewhere is lost.") var copyIsLost = false
  @OptionGroup var hosts: HostOptions
  @OptionGroup var driving: DrivingOptions
  @OptionGroup(visibility: .hidden) var consent: ConsentOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    let manner = WatchedRun.Manner(
      common: common, hosts: hosts, driving: driving, confirmsAll: consent.confirmsAll, isJSON: json
    )
    let store = try await common.location.openStore()
    let summary = try await store.find(run)
    guard run != nil else {
      // A rollback never defaults to the last run: the operator must name it.
      throw CommandError.usage(
        "which run is to be undone?",
        help: "the last one is of \(summary.runbook) (\(summary.word)): "
          + "`\(manner.commands.rollback(summary.id))`")
    }
    if dryRun {
      let preview = RollbackPreview(try await store.state(of: summary.id))
      let note = Line(
        "Dry run: nothing was changed, and the hosts were not checked for newer changes.")
      Output.standard.write(
        json ? preview.json(run: summary.id) : (preview.lines + [note]).rendered(manner.style))
      return .done
    }
    guard
      let session = try await RunSession.end(
        summary.id, as: .undone, in: store, copyIsLost: copyIsLost, options: manner.driveOptions)
    else {
      throw CommandError.rolledBack(
        run: summary.id,
        again: manner.commands.beginAnew(try await store.state(of: summary.id)))
    }
    manner.output.write(RollbackPreview(session.before).warning.rendered(manner.style))
    let earlier = await EarlierRuns.of(summary.runbook, in: store, but: summary.id)
    let status = try await WatchedRun(session: session, expected: earlier.lengths).drive(manner)
    if status == .done, let before = try await changedBefore(summary, store) {
      let lead =
        "Only what run \(summary.id) had changed is undone. Run \(before.id) left changes, too. To undo them:  "
      manner.output.write(
        Line(lead).ending(with: manner.commands.rollback(before.id)).rendered(manner.style))
    }
    return status
  }

  /// The latest earlier run, finished or not, whose changes are still in place. A later run finds that work
  /// done and changes nothing, so its rollback does not undo it. Skips closed runs, whose rollback data `gc`
  /// removes, and examines only the newest 20.
  @MainActor private func changedBefore(
    _ run: RunSummary, _ store: any RunStore
  ) async throws -> RunSummary? {
    let earlier = try await store.runs(limit: 1000).filter {
      $0.runbook == run.runbook && $0.started < run.started && $0.owner == nil
        && ![.ended(.rolledBack), .ended(.closed)].contains($0.state) && $0.eventCount <= 100_000
    }
    for candidate in earlier.prefix(20)
    where try await store.state(of: candidate.id).hasSomethingToUndo { return candidate }
    return nil
  }
}
