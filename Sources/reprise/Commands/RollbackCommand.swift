import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `reprise rollback RUN`
struct RollbackCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "rollback", abstract: "Undo what a run changed, step by step in reverse.",
    discussion: """
      reprise rollback 7f3c             undo a run, even a successful one
      reprise rollback restart-app      of the latest run of that runbook
      reprise rollback 7f3c --dry-run   list what would and would not be undone
      reprise rollback 7f3c --without db-2   undo it on all hosts but one that is gone

      Undoes the run on all of its hosts. It waits for running actions first (`reprise cancel` \
      stops them), and exits with 75 if a task in doubt needs a decision. It first lists what it \
      cannot undo, and at a terminal asks whether to go on. If a file's backup is gone, it stops \
      with 75 before it undoes anything. Exits with 0 once everything is undone. If a rollback \
      fails, it exits with 1; `reprise resume` continues the rollback and exits with 0 when it \
      completes. `reprise resume --skip-rollback STEP` continues without a rollback that keeps \
      failing. \
      At a point of no return it exits with 1, and `reprise resume` runs forward again.

      If later runs have held this run's lock or changed its files, it names them and asks. Without a \
      terminal it exits with 75.

      The safeguards of `--override`:
      \(OverrideOption.table(of: "rollback"))
      """)

  static let isOutputOnly = false

  @Argument(help: "A run id, id prefix or runbook name.") var run: String?
  @Flag(help: "One JSON object per event (\(Documents.json)).") var json = false
  @Flag(help: "List what would and would not be undone, without contacting any host.")
  var dryRun: Bool = false
  @Flag(help: "Also undo the steps before a point of no return. This is journaled.")
  var pastPointOfNoReturn: Bool = false
  @Flag(help: "Close a run that was copied elsewhere, if that copy is lost.") var copyIsLost = false
  @OptionGroup var overriding: OverrideOption
  @OptionGroup var without: WithoutOption
  @OptionGroup var hosts: HostOptions
  @OptionGroup var driving: DrivingOptions
  @OptionGroup var consent: ConsentOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    let manner = WatchedRun.Manner(
      common: common, hosts: hosts, driving: driving, confirmsAll: consent.confirmsAll, isJSON: json
    )
    var overrides = try overriding.safeguards(of: "rollback")
    let store = try await common.location.openStore()
    let summary = try await store.findToChange(run)
    guard run != nil else {
      // A rollback never defaults to the last run: the operator must name it.
      throw CommandError.usage(
        "specify the run to roll back",
        help: summary.isOneOff || summary.state == .ended(.rolledBack)
          ? "the last run, \(summary.id), can't be rolled back; `\(manner.commands.runs())` lists the others"
          : "the last run, of \(summary.identity), is \(summary.id) (\(summary.word)). To undo it: "
            + "`\(manner.commands.rollback(summary.id))`")
    }
    if !dryRun {
      try await driving.admitCaller(
        to: summary, in: store, for: "rolling back run \(summary.id)",
        forcing: [
          "--past-point-of-no-return": pastPointOfNoReturn, "--copy-is-lost": copyIsLost, "--override": !overrides.isEmpty,
          "--without": !without.hosts.isEmpty,
        ])
    }
    if let due = summary.dueAt {
      throw CommandError.usage(
        "run \(summary.id) starts at \(ClockText.local.withOffset.dateAndMinute(due)), so there is nothing to undo yet",
        help: "to cancel it: `\(manner.commands.cancel(summary.id))`. `\(manner.commands.runs())` lists the earlier runs")
    }
    if let record = summary.notStarted {
      throw CommandError.usage("run \(summary.id) never started, so there is nothing to undo", help: record.reason)
    }
    var state = try await store.state(of: summary.id)
    if state.binding.command != nil {
      throw CommandError.usage("run \(summary.id) is a command, which has no rollback", help: "undo it with another `reprise exec`")
    }
    try without.check(against: state)
    if !without.hosts.isEmpty, state.rollbacks[Instance("")] == .underway, state.cancelledBy == nil, overrides.isEmpty,
      !dryRun, !json, !pastPointOfNoReturn, driving.expectedEvents == nil,
      let status = try await RunningRun(store: store, summary: summary, manner: manner, wantsRollback: true).proceed(without: without.hosts)
    {
      return status
    }
    let leaving = state.abandoning(without.hosts, by: Person.current.description)
    state = state.assuming(leaving)
    let override = pastPointOfNoReturn ? .flag : state.fileOverride
    let isCopyLost = copyIsLost || overrides.contains(.lostCopy)
    let later = state.copiedTo == nil || isCopyLost ? try await LaterRun.all(after: state, isPreview: dryRun, in: store) : []
    if dryRun {
      question(about: later, manner).show()
      let preview = state.rollbackPreview(pastPointOfNoReturn: override != nil)
      let note = Line(
        "Dry run: nothing was changed, and the hosts were not checked for newer changes.")
      Output.standard.write(
        json ? preview.records(run: summary.id).map { $0.json + "\n" }.joined() : (preview.lines + [note]).rendered(manner.style))
      return .done
    }
    // With an override file the attempt is journaled, so that `resume` can continue it.
    if override == nil, state.outcome != nil, !state.barrier().isEmpty, !state.hasSomethingToUndo,
      state.overrideFiles.isEmpty
    {
      manner.output.write(
        NoReturnText(state, commands: manner.commands).refusal.rendered(manner.style))
      return .failed
    }
    let isOverridden = overrides.contains(.laterRuns)
    var (unseen, seen): ([LaterRun], Set<String>) = (later, [])
    while !unseen.isEmpty {
      guard Caller.has(.force, on: state) else { throw CommandError.lacksForce(despite: unseen) }
      guard agrees(despite: unseen, to: summary.id, isOverridden: isOverridden, manner) else { return .stopped }
      overrides.insert(.laterRuns)
      seen.formUnion(unseen.map(\.name))
      // Another run may have acted while the question was open.
      unseen = try await LaterRun.all(after: state, in: store).filter { !seen.contains($0.name) }
    }
    guard
      let session = try await RunSession.end(
        summary.id, as: .undone, in: store, copyIsLost: isCopyLost, override: override,
        without: without.hosts, overrides: overrides,
        options: manner.driveOptions)
    else {
      throw CommandError.rolledBack(
        run: summary.id,
        again: manner.commands.beginAnew(try await store.state(of: summary.id)))
    }
    let preview: RollbackPreview = session.before.assuming(leaving).rollbackPreview(pastPointOfNoReturn: override != nil)
    manner.output.write((preview.warning + preview.decisions).rendered(manner.style))
    if !preview.isComplete, manner.isAttended, !manner.confirmsAll,
      !Terminal.isYes(to: "Start the rollback of run \(summary.id) anyway?", on: manner.output)
    {
      await session.journal.release()
      let lead: Line = Line("Nothing was undone. To see all that it would do:  ")
      manner.output.write(lead.ending(with: manner.commands.rollback(summary.id + " --dry-run")).rendered(manner.style))
      return .stopped
    }
    let earlier = await EarlierRuns.of(summary.identity, in: store, but: summary.id)
    let status = try await WatchedRun(session: session, expected: earlier.lengths).drive(manner)
    if status == .done, let before = try await changedBefore(summary, store) {
      let lead =
        "Only what run \(summary.id) had changed is undone. Run \(before.id) left changes, too. To undo them:  "
      manner.output.write(
        Line(lead).ending(with: manner.commands.rollback(before.id)).rendered(manner.style))
    }
    return status
  }

  @MainActor private func question(about later: [LaterRun], _ manner: WatchedRun.Manner) -> LaterRunsQuestion {
    LaterRunsQuestion(
      runs: later, heading: "Later runs may have built on this one. A rollback can undo their work too:", manner: manner)
  }

  @MainActor private func agrees(
    despite later: [LaterRun], to run: String, isOverridden: Bool, _ manner: WatchedRun.Manner
  ) -> Bool {
    let flags =
      (pastPointOfNoReturn ? " --past-point-of-no-return" : "") + (copyIsLost ? " --copy-is-lost" : "")
      + Commands.without(without.hosts) + overriding.given.map { " --override " + $0 }.joined() + Safeguard.flag([.laterRuns])
    let lead = Line("Nothing was undone. Roll those back first, newest first, or:  ")
    return question(about: later, manner).isAgreed(
      "Roll back run \(run) anyway?", isOverridden: isOverridden,
      refusal: lead.ending(with: manner.commands.rollback(run + flags)))
  }

  /// The latest earlier run, finished or not, whose changes are still in place. A later run finds that work
  /// done and changes nothing, so its rollback does not undo it. Skips closed runs, whose changes an operator
  /// has chosen to leave, and examines only the newest 20.
  @MainActor private func changedBefore(
    _ run: RunSummary, _ store: any RunStore
  ) async throws -> RunSummary? {
    let query = RunQuery(limit: 100, before: run.id) { $0.identity == run.identity && ![.rolledBack, .closed].contains($0.outcome) && Caller.sees($0) }
    let earlier = try await store.runs(query).filter {
      $0.started < run.started && $0.owner == nil && $0.eventCount <= 100_000
    }
    for candidate in earlier.prefix(20) {
      let state = try await store.state(of: candidate.id)
      if state.hasSomethingToUndo, state.copiedTo == nil { return candidate }
    }
    return nil
  }
}
