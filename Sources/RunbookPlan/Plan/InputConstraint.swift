/// What an input may be, and who may set it. For a list, the choices and the pattern apply to each item.
package struct InputConstraint: Codable, Hashable, Sendable {
  package enum Access: String, Codable, Hashable, Sendable {
    /// Not for a guest with limited rights.
    case restricted
    /// Only for the command line.
    case reserved
  }

  /// `in ["a", "b"]`
  package var choices: [String]?
  /// `matching "PATTERN"`
  package var pattern: String?
  /// `from LEAST to MOST`
  package var least: Value?
  package var most: Value?
  package var access: Access?

  package init() {}
}
