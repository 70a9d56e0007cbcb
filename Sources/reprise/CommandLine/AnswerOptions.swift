import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport

/// `--answer NAME=VALUE`
struct AnswerOptions: ParsableArguments {
  @Option(
    name: .customLong("answer"),
    help: ArgumentHelp(
      "The value for the next `ask` of that name; may be repeated.", valueName: "name=value"))
  var words: [String] = []

  mutating func validate() throws {
    if !words.allSatisfy({ $0.unicodeScalars.contains("=") }) {
      throw ValidationError("--answer takes NAME=VALUE")
    }
  }

  var presets: [PresetAnswer] {
    words.map { word in
      let parts: [String] = word.pieces(between: "=", maxSplits: 1)
      return PresetAnswer(
        .next(name: parts[0]), text: parts.dropFirst().joined(),
        by: Person.current.signature)
    }
  }
}

extension PresetAnswer {
  /// The step that has already got its answer, if no other asks for this value.
  func answeredStep(in state: RunState) -> Step? {
    guard case .next(let name) = target else { return nil }
    let asking: [Step] = state.index.steps.filter { $0.askedValue?.name == name }
    return asking.allSatisfy { state.tasks[TaskID($0.path)]?.confirmedBy != nil }
      ? asking.first : nil
  }

  /// Throws unless the run may still ask this person for such a value.
  func check(against state: RunState, _ commands: Commands) throws(CommandError) {
    guard case .next(let name) = target else { return }
    let open = state.index.steps.filter {
      $0.askedValue != nil && state.tasks[TaskID($0.path)]?.confirmedBy == nil
    }
    let named = open.filter { $0.askedValue?.name == name }
    let waiting = named.first { step in state.questions.contains { $0.step == step.path } }
    guard let step = waiting ?? named.first(where: fits) ?? named.first else {
      if let answered = answeredStep(in: state) {
        let wish = ["--rewind-to", answered.path, "--answer", name + "=" + text].map {
          " " + Commands.quoted($0)
        }.joined()
        throw .usage(
          "`\(state.plan.name)` has no unanswered `ask \(name)`",
          help: "to go back and change the answer: `\(commands.resume(state, wish))`")
      }
      let names = open.compactMap { $0.askedValue?.name }
      throw .usage(
        "`\(state.plan.name)` has no unanswered `ask \(name)`",
        help: names.isEmpty ? "remove --answer" : "it asks for " + Words.list(names, most: 8))
    }
    guard state.mayAnswerHere(step.path) else { throw .mayNotAnswer(step.path, state) }
    try step.askedValue?.check(answer: text)
    for step in state.index.steps where step.askedValue?.name == name {
      try Caller.admit(answer: text, to: step, of: state)
    }
  }
}

extension OutputDeclaration {
  func check(answer: String) throws(CommandError) {
    do {
      _ = try parse(answer: answer)
    } catch {
      throw .usage(
        "invalid answer for `\(name)`: \(error.text)", help: "give a value of type \(type.rawValue)"
      )
    }
  }
}
