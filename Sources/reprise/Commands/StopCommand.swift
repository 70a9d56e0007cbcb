import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `reprise stop RUN`
struct StopCommand: Command {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "stop", abstract: "Stop a run; its running actions continue.",
    discussion: """
      reprise stop 7f3c      like Ctrl-C in the terminal that runs it

      Nothing new starts, and `reprise resume` reattaches to the actions that were running. To end \
      those too, use `reprise cancel`. Exits with 0 once no process is running the run, or 75 if its \
      process does not respond within a minute.
      """)

  static let isOutputOnly: Bool = false

  @Argument(help: "A run id, id prefix or runbook name.") var run: String
  @Flag(help: "One JSON object with the state of the run (\(Documents.json)).")
  var json: Bool = false
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    let store = try await common.location.openStore()
    let before = try await store.lookUp(run) {
      $0.owner != nil || [.stopped(.answered), .stopped(.waitingForPerson)].contains($0.state)
    }
    try await Caller.require(.operate, on: before, in: store, for: "stopping run \(before.id)")
    if let owner = before.owner {
      if owner.isStopped { throw before.isOwned(by: owner) }
      let request = OwnerRequest(store: store, run: before.id)
      if case .taken = try await request.make(.stop) {
        _ = try await request.wait { () async throws(JournalError) in
          try await store.summary(of: before.id).owner == nil
        }
      }
    }
    let isHeld = try await RunSession.hold(store.summary(of: before.id), in: store)
    let after = try await store.summary(of: before.id)
    Output.standard.write(
      json
        ? RunRow(after).json + "\n"
        : lines(after, hasStopped: isHeld || before.owner != nil).rendered(common.style))
    // A standby may still take up a run that had no process to ask.
    return after.mayGoOnByItself
      && (after.owner != nil || after.dueAt != nil || common.location.isDatabase)
      ? .stopped : .done
  }

  private func lines(_ after: RunSummary, hasStopped: Bool) -> [Line] {
    if let owner = after.owner {
      return Line("Process \(owner.process) has not stopped run \(after.id) yet. To see it:  ")
        .ending(with: common.commands.show(after.id))
    }
    if let due = after.dueAt {
      return Line(
        "Run \(after.id) has no process to stop, and still starts at \(ClockText.local.withOffset.dateAndMinute(due)). Use:  "
      )
      .ending(with: common.commands.cancel(after.id))
    }
    if after.mayGoOnByItself, common.location.isDatabase {
      return Line("Run \(after.id) has no process to stop, and a standby may resume it. Use:  ")
        .ending(with: common.commands.cancel(after.id))
    }
    guard hasStopped, after.isResumable else {
      return [Line("No process is running run \(after.id) (\(after.word)).")]
    }
    return Line("Run \(after.id) is stopped; actions that were running continue. To resume:  ")
      .ending(with: common.commands.resume(after.id))
  }
}
