/// `ask NAME: TYPE "QUESTION" [by …]`. The answer is the step's only output.
struct AskAction: ActionKind {
  let question: Template
  let answerers: Answerers?

  var name: String { "ask" }
  var source: String { question.source + (answerers.map { "\n" + $0.source } ?? "") }
  var line: String { question.source }
  var deed: String? { "asks for a value" }
  var templates: [Template] { [question] }

  var script: ActionProgram? { nil }
  func forecast(_ text: (Template) -> String) -> String? { nil }
  var rollback: BuiltInRollback? { nil }
}

extension Step {
  /// The value that the step's `ask` requests.
  package var askedValue: OutputDeclaration? {
    if case .ask? = action { outputs.first } else { nil }
  }
}

extension OutputDeclaration {
  /// Parses a person's answer to an `ask`.
  package func parse(answer: String) throws(OutputProblem) -> Value {
    let text = answer.trimmed
    if text.isEmpty { throw OutputProblem(text: "the answer is empty") }
    if text.unicodeScalars.count > Limits.answerCharacters {
      throw OutputProblem(text: "the answer is longer than \(Limits.answerCharacters) characters")
    }
    if text.unicodeScalars.contains(where: { $0.properties.generalCategory == .control }) {
      throw OutputProblem(text: "the answer must be one line without control characters")
    }
    if type == .duration, Int(text) != nil {
      throw OutputProblem(text: "a duration needs a unit, as in 30s, 5m or 2h")
    }
    return try Value(output: Array(text.utf8), as: type)
  }
}
