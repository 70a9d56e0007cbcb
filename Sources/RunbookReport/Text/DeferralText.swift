import RunbookCore

/// When a deferred run starts, and what it will ask.
package struct DeferralText {
  let state: RunState
  let until: Timestamp
  let clock: ClockText
  let commands: Commands

  package init(state: RunState, until: Timestamp, clock: ClockText, commands: Commands) {
    (self.state, self.until, self.clock, self.commands) = (state, until, clock, commands)
  }

  package var lines: [Line] {
    let lead: String = "Run \(state.runID) starts at \(clock.withOffset.dateAndMinute(until)). "
    return state.questionsAhead.flatMap(question) + unknownQuestions
      + Line(lead + "To cancel it:  ").ending(with: commands.cancel(state.runID))
  }

  private func question(of step: Step) -> [Line] {
    let name: String = state.commandName(of: TaskID(step.path))
    let text: [Line] = Line("? \(step.path): ", .attention).continued(
      by: (state.prompt(TaskID(step.path)) ?? "")
        + (state.answerersText(step.path).map { " (\($0))" } ?? ""))
    guard let answer = state.answerAhead(to: step.path) else {
      return text
        + Line("  To approve it beforehand:  ").ending(with: commands.approve(state.runID, name))
    }
    return text + [Line("  \(answer.isApproved ? "Approved" : "Denied") by \(answer.by).")]
  }

  private var unknownQuestions: [Line] {
    let known: Set<StepPath> = Set(state.questionsAhead.map(\.path))
    let others: [StepPath] = state.index.steps.filter { $0.question != nil }.map(\.path).filter {
      !known.contains($0)
    }
    if others.isEmpty { return [] }
    return [Line("Somebody will have to answer then: \(Words.list(others)).", .attention)]
  }
}

extension ClockText {
  /// Its times end with their offset, such as `UTC+5:30`.
  package var withOffset: ClockText {
    var clock: ClockText = self
    clock.zone = { [offset] time in
      let minutes: Int = offset(time) / 60_000
      let (hours, rest) = abs(minutes).quotientAndRemainder(dividingBy: 60)
      return minutes == 0
        ? "UTC" : "UTC\(minutes < 0 ? "-" : "+")\(hours)" + (rest == 0 ? "" : ":\(rest)")
    }
    return clock
  }
}
