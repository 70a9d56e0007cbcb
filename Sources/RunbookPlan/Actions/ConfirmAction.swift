/// `confirm "QUESTION" [by …]`
struct ConfirmAction: ActionKind {
  let question: Template
  let answerers: Answerers?

  var name: String { "confirm" }
  var source: String { question.source + (answerers.map { "\n" + $0.source } ?? "") }
  var line: String { question.source }
  var deed: String? { "asks for approval" }
  var templates: [Template] { [question] }

  var script: ActionProgram? { nil }
  func forecast(_ text: (Template) -> String) -> String? { nil }
  var rollback: BuiltInRollback? { nil }
}
