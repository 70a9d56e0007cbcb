import Glibc
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookSystem

extension RunCommand {
  /// Records and announces a refusal that nobody is there to read.
  @MainActor func record(_ error: CommandError) async {
    guard scheduled || isUnattended(error) else { return }
    // Trouble with the state is no refusal: a schedule tries again.
    if case .journal = error, !error.isForAnotherRun { return }
    // So it does if another run is at work, since that will end by itself.
    if scheduled, case .collision(let collision) = error, collision.cause == .atWork { return }
    var start = StartRecord(
      chosen.name, in: chosen.place.directory, environment: chosen.environment.name,
      inputs: (try? chosen.given.values()) ?? [:],
      by: Person.current.name)
    start.choose(
      limit: (try? chosen.limit.words) ?? [], steps: chosen.steps.selection,
      inventory: chosen.given.inventory)
    do {
      let store = try await common.location.openStore(forNewRun: true)
      let id = try await start.write(
        NotStarted(
          .refused, reason: error.sentence(withHelp: false), isPlanned: scheduled && error.isFreeze),
        key: startKey, to: store)
      await Messenger(store, state: common.location.state, for: id) {
        Output.error.write($0 + "\n")
      }.finish(
        id)
    } catch {
      Output.error.write(
        "warning: the refusal was not recorded: \(CommandError(error).sentence(withHelp: false))\n")
    }
  }

  /// A script's other mistakes leave no record, unless it has named an environment or systemd has started it.
  @MainActor private func isUnattended(_ error: CommandError) -> Bool {
    guard isatty(0) == 0, isatty(2) == 0, !Person.isServed else { return false }
    // A timer sets the first since systemd 251. The second is also inherited by whatever a service starts.
    let isUnit =
      Terminal.environment("TRIGGER_UNIT") != nil
      || Terminal.environment("INVOCATION_ID") != nil && getppid() == 1
    return error.isForAnotherRun || isUnit
      || ServiceConfiguration.current?.content.environment(named: chosen.environment.name) != nil
  }
}

extension CommandError {
  fileprivate var isForAnotherRun: Bool {
    switch self {
    case .journal(.lockHeld), .collision: true
    default: false
    }
  }

  fileprivate var isFreeze: Bool {
    guard case .blackout(let blackout) = self else { return false }
    return blackout.safeguards.contains(.freeze) && !blackout.isForMistake
  }
}
