/// `reconnect`
struct ReconnectAction: ActionKind {
  var name: String { "reconnect" }
  var source: String { name }
  var line: String { name }
  var deed: String? { "logs in again" }
  var templates: [Template] { [] }

  var script: ActionProgram? {
    .builtIn("reprise_hand_over", library: [Resource.handover])
  }
  var handover: Handover? { .reconnect }
  func forecast(_ text: (Template) -> String) -> String? { line }
  var rollback: BuiltInRollback? { nil }
}
