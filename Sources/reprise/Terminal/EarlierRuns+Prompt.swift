import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

extension EarlierRuns {
  /// The notice printed first if the last run is not over.
  func notice(_ commands: Commands) -> [Line] {
    let warning = warning.map { [Line($0, .attention)] } ?? []
    guard let last, !last.isOver else { return warning }
    var line = Line("The last run of \(last.identity), ")
    line.append(last.id, .strong)
    line.append(" (\(last.word), \(ClockText.local.dateAndMinute(last.started))), ")
    line.append(last.isResumable ? "can be resumed:  " : "has not finished:  ")
    return warning + line.ending(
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
        ? "It is still running.\n" : "Its actions may still be running on \(place).\n")
    let mayGoOn = last.isResumable && isSame
    // A whole word, because a user who types `n` means "no", not "new".
    let choices = "another: start a separate run, Enter: do nothing"
    switch Terminal.answer(
      to: (mayGoOn ? "r: resume that run, " : "") + choices, on: output)
    {
    case "another": return .another
    case "r" where mayGoOn: return .goOn
    default: return .neither
    }
  }
}
