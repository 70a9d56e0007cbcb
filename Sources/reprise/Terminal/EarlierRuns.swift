import Runbook
import RunbookSystem

/// Facts about a runbook's earlier runs, read when a run starts or resumes. Best effort: a run never fails
/// because they can't be read.
@MainActor struct EarlierRuns {
  /// The latest one.
  var last: RunSummary?
  /// On how many machines actions of the latest run may still be running, according to its journal.
  var busyMachineCount = 0
  /// Milliseconds that each step took in the latest successful run, or else in the latest run.
  var lengths: [StepPath: Int] = [:]

  /// A run with more events is too costly to read just for its step durations.
  private static let mostEvents = 100_000

  /// - Parameter run: the current run, which is left out.
  static func of(
    _ runbook: String, in store: any RunStore, but run: String? = nil
  ) async -> EarlierRuns {
    var result = EarlierRuns()
    guard let all = try? await store.runs(limit: 1000) else { return result }
    let own = all.filter { $0.runbook == runbook && $0.id != run }
    result.last = own.first
    if let last = own.first, !last.isOver, let state = try? await store.state(of: last.id) {
      if last.state == .ended(.failed), state.isDeadEnd { result.last = nil }
      result.busyMachineCount = Set(state.inFlight.map { state.attempts[$0]?.task.host }).count
    }
    let model = own.first { $0.state == .ended(.succeeded) } ?? own.first
    guard let model, model.eventCount <= mostEvents else { return result }
    var facts: [Fact] = []
    _ = try? await store.forEachFact(of: model.id) { facts.append($0.fact) }
    result.lengths = LiveProgress.lengths(of: facts)
    return result
  }

  /// The notice printed first if the last run is not over.
  func notice(_ commands: Commands) -> [Line] {
    guard let last, !last.isOver else { return [] }
    var line = Line("The last run of \(last.runbook), ")
    line.append(last.id, .strong)
    line.append(" (\(last.word), \(ClockText.local.dateAndMinute(last.started))), ")
    line.append(last.isResumable ? "can be resumed:  " : "is not over:  ")
    return line.ending(
      with: last.isResumable ? commands.resume(last.id) : commands.show(last.id))
  }

  enum Choice { case another, goOn, neither }

  /// Asks whether to start another run while the last one is still running, since both would do
  /// the same work.
  ///
  /// - Parameter isSame: whether no inputs or inventory were given, which resuming would ignore.
  func choose(on output: Output, isSame: Bool) -> Choice {
    guard let last, last.owner != nil || busyMachineCount > 0 else { return .another }
    let place = busyMachineCount == 1 ? "one machine" : "\(busyMachineCount) machines"
    output.write(
      last.owner != nil
        ? "It is still at work.\n" : "What it began may still be at work on \(place).\n")
    let mayGoOn = last.isResumable && isSame
    // A whole word, because a user who types `n` means "no", not "new".
    let choices = "another: begin one beside it, Enter: do nothing"
    switch Terminal.answer(
      to: (mayGoOn ? "r: go on with that run, " : "") + choices, on: output)
    {
    case "another": return .another
    case "r" where mayGoOn: return .goOn
    default: return .neither
    }
  }
}
