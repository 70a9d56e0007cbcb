/// `run CODE`
struct RunAction: ActionKind {
  let body: Code

  var name: String { "run" }
  var source: String { body.text }
  var line: String { body.firstLine }
  var deed: String? { nil }
  var code: Code? { body }
  var templates: [Template] { [] }

  var script: ActionProgram? { .runbook(body) }
  func forecast(_ text: (Template) -> String) -> String? { line }
  var rollback: BuiltInRollback? { nil }
}
