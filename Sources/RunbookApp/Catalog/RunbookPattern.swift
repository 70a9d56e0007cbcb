/// A name from `reprise list`, `DIRECTORY/*` for all in that directory, or `*` for all.
package struct RunbookPattern: Hashable, Sendable, CustomStringConvertible {
  package static let all: RunbookPattern = RunbookPattern(stored: "*")

  package let description: String

  /// Nil for anything else, such as the empty text of an unset variable.
  package init?(argument: String) {
    guard argument.wholeMatch(of: /\*|[\w.\-]+(\/(\*|[\w.\-]+))?/) != nil else { return nil }
    description = argument
  }

  init(stored: String) { description = stored }

  package func matches(_ name: String) -> Bool {
    description.hasSuffix("*") ? name.hasPrefix(description.dropLast()) : name == description
  }
}
