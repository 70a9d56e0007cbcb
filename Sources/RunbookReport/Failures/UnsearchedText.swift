import RunbookCore

/// Warns about each `not … says` that held although a failing command may have printed the text.
struct UnsearchedText {
  let state: RunState

  static let inForecast: [Line] =
    Detail.found.lines([
      "a `not … says` holds, but its command fails", "and may have printed the text",
    ])
    + advice

  private static let advice: [Line] = Detail.toDo.lines([
    "to search all its output, add  2>&1 || test $? = 1",
    "if you expect the command to fail, drop `says`",
  ])

  var lines: [Line] {
    let steps: Set<StepPath> = Set(
      state.index.steps.filter {
        ($0.requires + $0.unless + $0.checks + $0.rollbackChecks).contains {
          $0.unwantedText != nil
        }
      }
      .map(\.path))
    if steps.isEmpty { return [] }
    let tasks: [TaskID] = state.tasks { steps.contains($0.id.step) && overlooks($0) }.map(\.id)
    if tasks.isEmpty { return [] }
    let places: [String] = state.inWords(tasks.sorted { $0.description < $1.description })
    return [
      Line(
        "A `not … says` held, but its command failed and may have printed the text:", .attention),
      Line("    " + Words.list(places, most: 4), .strong),
    ] + Self.advice
  }

  private func overlooks(_ task: TaskState) -> Bool {
    task.lastAnswers.contains { state.mayOverlookText($0, of: task.id) }
      || task.undoAnswers.contains { state.mayOverlookText($0, of: task.id, isRollback: true) }
  }
}
