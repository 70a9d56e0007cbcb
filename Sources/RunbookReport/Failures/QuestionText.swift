import RunbookCore

/// Open questions, with the commands that answer them.
struct QuestionText {
  let state: RunState
  let clock: ClockText
  let commands: Commands

  /// For a run whose process is waiting for the answer.
  func asked(_ ids: [TaskID]) -> [Line] {
    answeredTogether(ids).flatMap { ids in
      let step = ids[0].step
      let label: Detail = state.index.step(step)?.askedValue == nil ? .approve : .answer
      return question(ids) + [line(label, .approve(step)), line(.deny, .deny(step))]
    }
  }

  /// For a stopped run. The command that says yes also resumes, so it closes the whole text.
  var waiting: [Line] {
    answeredTogether(state.questions).flatMap { question($0) + [line(.deny, .deny($0[0].step))] }
  }

  private func line(_ label: Detail, _ command: NextCommand) -> Line {
    label.line(commands.text(of: command, state))
  }

  /// One answer counts for all hosts of a step, or of its batch.
  private func answeredTogether(_ ids: [TaskID]) -> [[TaskID]] {
    Dictionary(grouping: ids, by: \.instance).values
      .sorted { $0[0].description < $1[0].description }
  }

  /// Each distinct text once: a question may read differently for each host.
  private func question(_ ids: [TaskID]) -> [Line] {
    Dictionary(grouping: ids) { state.prompt($0) ?? "" }
      .sorted { $0.value[0].description < $1.value[0].description }
      .flatMap { text, ids in
        var line = Line()
        line.append(ShownState.waiting.glyph)
        let all = state.inInventoryOrder(ids, by: \.host)
        line.append(" " + ids[0].step + state.place(all), .strong)
        return line.continued(
          by: ": " + text + (state.answerTerms(ids[0], clock).map { " (\($0))" } ?? ""))
      }
  }
}
