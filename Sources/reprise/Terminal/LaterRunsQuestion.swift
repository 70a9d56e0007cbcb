import RunbookApp
import RunbookReport
import RunbookSystem

/// Names the later runs whose work a command may undo, and asks whether to go on.
@MainActor struct LaterRunsQuestion {
  let runs: [LaterRun]
  let heading: String
  let manner: WatchedRun.Manner

  func show() {
    if runs.isEmpty { return }
    let rows = runs.map { run in
      guard run.summary.map({ Caller.sees($0.kind) }) ?? true else {
        return Line("  a run that you may not see")
      }
      var line = Line("  ")
      line.append(run.name, .strong)
      let start: String? = run.summary.map {
        "\($0.identity), \(ClockText.local.dateAndMinute($0.started)): "
      }
      line.append("  " + (start ?? "") + run.reason(ReportWords(.en)))
      return line
    }
    manner.output.write(([Line(heading, .attention)] + rows).rendered(manner.style))
  }

  /// - Parameter refusal: what to print without a yes.
  func isAgreed(_ question: String, isOverridden: Bool = false, refusal: [Line]) -> Bool {
    show()
    if isOverridden || manner.confirmsAll { return true }
    if manner.isAttended, Terminal.isYes(to: question, on: manner.output) { return true }
    manner.output.write(refusal.rendered(manner.style))
    return false
  }
}
