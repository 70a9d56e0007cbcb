import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `reprise cancel RUN`
struct CancelCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "cancel", abstract: "Cancel a run and stop its running actions.",
    discussion: """
      reprise cancel 7f3c                               stop its actions now
      reprise cancel 7f3c && reprise rollback 7f3c      and undo what it did

      Actions get SIGTERM, and ten seconds later SIGKILL. The run's changes remain, except those with \
      `rollback at end or failure`: `reprise resume` can still continue it, and `reprise rollback` undoes it. Exits with 0 once the run \
      is cancelled, or 75 if its process does not respond within a minute.
      """)

  static let isOutputOnly = false

  @Argument(help: "A run id, id prefix or runbook name.") var run: String
  @Flag(help: "One JSON object with the state of the run (\(Documents.json)).") var json = false
  @OptionGroup var hosts: HostOptions
  @OptionGroup var driving: DrivingOptions
  @OptionGroup(visibility: .hidden) var consent: ConsentOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    let store = try await common.location.openStore()
    let summary = try await store.lookUp(run) { run in
      if case .ended = run.state { false } else { true }
    }
    try await driving.admitCaller(to: summary, in: store, for: "cancelling run \(summary.id)")
    if case .ended = summary.state { return try await conclude(summary, store) }
    let request = OwnerRequest(store: store, run: summary.id)
    if let owner = summary.owner {
      if owner.isStopped || driving.expectedEvents != nil { throw summary.isOwned(by: owner) }
      switch try await request.make(.cancel) {
      case .taken, .refused, .ownerLeft: break
      case .none(let process): return try await late(summary.id, process, store)
      }
      let isOver = try await request.wait { () async throws(JournalError) in
        try await store.summary(of: summary.id).owner == nil
      }
      if !isOver { return try await late(summary.id, owner.process, store) }
    }
    let left = try await store.find(summary.id)
    if case .ended = left.state { return try await conclude(left, store) }
    return try await takeOver(left, store)
  }

  /// Takes over a run that has no owner, and drives it until the actions in flight have ended.
  @MainActor private func takeOver(
    _ summary: RunSummary, _ store: any RunStore
  ) async throws -> ExitStatus {
    let manner = WatchedRun.Manner(
      common: common, hosts: hosts, driving: driving, confirmsAll: consent.confirmsAll,
      isJSON: json, isQuiet: json)
    guard
      let session = try await RunSession.end(
        summary.id, as: .cancelled, in: store, options: manner.driveOptions)
    else {
      return try await conclude(try await store.find(summary.id), store)
    }
    let status = try await WatchedRun(session: session, expected: [:]).drive(manner)
    let after = try await store.find(summary.id)
    guard case .ended = after.state else {
      if json { Output.standard.write(RunRow(after).json + "\n") }
      return status
    }
    return try await conclude(after, store, isSaid: true)
  }

  /// - Parameter isSaid: whether the run's ending has already been printed.
  @MainActor private func conclude(
    _ run: RunSummary, _ store: any RunStore, isSaid: Bool = false
  ) async throws -> ExitStatus {
    if json {
      Output.standard.write(RunRow(run).json + "\n")
    } else if case .ended(.cancelled) = run.state {
      if !isSaid { try await say(run, store) }
    } else {
      var line = Line()
      line.append(run.shown.glyph)
      line.append(" Run \(run.id) had already ended (\(run.word)): nothing is running.")
      Output.standard.write([line].rendered(common.style))
    }
    return .done
  }

  @MainActor private func say(
    _ run: RunSummary, _ store: any RunStore
  ) async throws {
    let state = try await store.state(of: run.id)
    let text = ClosingText(
      state, status: .ended(.cancelled), clock: .local, commands: commands, now: SystemClock().now(),
      evidence: await store.evidence(of: state))
    Output.standard.write(text.lines.rendered(common.style))
  }

  @MainActor private func late(
    _ run: String, _ process: Int, _ store: any RunStore
  ) async throws -> ExitStatus {
    if json { Output.standard.write(RunRow(try await store.find(run)).json + "\n") }
    Output.error.write(
      "Cancellation of run \(run) was requested; process \(process) has not responded yet.\n"
        + "To see its status:  \(commands.show(run))\n")
    return .stopped
  }

  private var commands: Commands {
    Commands(stateFlags: common.location.stateFlags, hostFlags: hosts.flags, remote: Caller.reader)
  }
}
