import RunbookCore

/// The `not … says` that held while a failing command had the text on standard error.
///
/// Only their author knows whether that is the answer, as from `nginx -t`, or a complaint that repeats a name, as from `id`.
struct UnsearchedText {
  let state: RunState

  var lines: [Line] {
    let steps: Set<StepPath> = Set(
      state.index.steps.filter {
        ($0.requires + $0.unless + $0.checks).contains { Self.wanted(by: $0) != nil }
      }
      .map(\.path))
    if steps.isEmpty { return [] }
    let tasks: [TaskID] = state.tasks { steps.contains($0.id.step) && overlooks($0) }.map(\.id)
    if tasks.isEmpty { return [] }
    let places: [String] = state.inWords(tasks.sorted { $0.description < $1.description })
    return [
      Line("A `not … says` held, although its text was on standard error:", .attention),
      Line("    " + Words.list(places, most: 4), .strong),
      Detail.toDo.line("add 2>&1 to search that stream, or 2>/dev/null to ignore it"),
    ]
  }

  private func overlooks(_ task: TaskState) -> Bool {
    guard let step = state.index.step(task.id.step) else { return false }
    return task.lastAnswers.contains { answer in
      guard answer.answer == .holds,
        let text = step.check(answer.stage, answer.index).flatMap(Self.wanted)
      else {
        return false
      }
      return String(decoding: answer.errorText, as: UTF8.self)
        .contains(state.text(text, for: task.id, environment: step.environment))
    }
  }

  private static func wanted(by check: Check) -> Template? {
    guard check.isNegated, case .code(_, let says) = check.subject else { return nil }
    return says
  }
}
