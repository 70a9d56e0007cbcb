import RunbookCore

/// Explains the points of no return that a run has crossed.
package struct NoReturnText {
  private let state: RunState
  private let commands: Commands

  package init(_ state: RunState, commands: Commands) {
    self.state = state
    self.commands = commands
  }

  /// For a rollback that can't undo anything.
  package var refusal: [Line] {
    points + [Line("Nothing was rolled back: run \(state.runID) has no later change to undo.")]
      + overrideHint
  }

  var points: [Line] {
    RollbackPreview(state).section("Past the point of no return:", .pointOfNoReturn)
  }

  var overrideHint: [Line] {
    let command = commands.text(of: .rollbackPastPointOfNoReturn, state)
    return Line("To undo the earlier steps anyway:  ").ending(with: command)
      + Set(state.overrideFiles).sorted().map {
        Line("Creating \($0) has the same effect on `rollback` and `resume`.")
      }
  }
}

extension RunState {
  /// The text of a question, with a warning if a point of no return lies ahead.
  package func prompt(_ id: TaskID) -> String? {
    guard let text = questionText(id) else { return nil }
    guard let step = pointOfNoReturn(after: id), let reason = step.reasonForNoRollback else {
      return text
    }
    let gap: String = text.utf8.contains(10) ? "\n" : " "
    return "\(text)\(gap)(point of no return ahead, at \(step.path): \(reason))"
  }
}
