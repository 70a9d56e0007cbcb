import RunbookApp
import RunbookCore
import RunbookReport

extension EarlierRuns {
  /// The notice printed first if the last run is not over.
  func notice(_ commands: Commands) -> [Line] {
    let warning = warning.map { [Line($0, .attention)] } ?? []
    guard let last, !last.isOver else { return warning }
    if let due = last.dueAt {
      let lead: Line = Line("Run \(last.id) of \(last.identity) is queued for \(ClockText.local.dateAndMinute(due)):  ")
      return warning + lead.ending(with: commands.show(last.id))
    }
    var line = Line("The last run of \(last.identity), ")
    line.append(last.id, .strong)
    line.append(" (\(last.word), \(ClockText.local.dateAndMinute(last.started))), ")
    line.append(last.isResumable ? "can be resumed:  " : "has not finished:  ")
    return warning + line.ending(
      with: last.isResumable ? commands.resume(last.id) : commands.show(last.id))
  }
}
