/// Who settled a doubt.
package enum Decider: Codable, Hashable, Sendable {
  /// The step's `if interrupted rerun`.
  case runbook
  /// An operator, as `user@machine`.
  case person(String)
}

/// The form that is stored and displayed.
extension Decider: RawRepresentable {
  package init(rawValue: String) {
    self = rawValue == Self.runbook.rawValue ? .runbook : .person(rawValue)
  }

  package var rawValue: String {
    switch self {
    case .runbook: "if interrupted rerun"
    case .person(let name): name
    }
  }
}
