import RunbookCore

extension MixedRollback {
  package var text: String {
    name.map { "undoing \(step) would use a different $\($0) than \(earlier) ran with" }
      ?? "undoing \(step) would use the edited code, but \(earlier == step ? "it" : earlier) ran before that edit"
  }
}
