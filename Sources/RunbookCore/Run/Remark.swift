/// The text of a note, or the reason for a run: one line of limited length.
package struct Remark: Hashable, Sendable {
  package static let rule: String = "1 to \(Limits.commentCharacters) characters"

  package let text: String

  /// Nil if the text is blank or too long.
  package init?(_ given: String) {
    let words: [Substring] = given.split { $0.isWhitespace || $0 == "\0" }
    guard !words.isEmpty else { return nil }
    text = words.map { CredentialMask()(String($0)) }.joined(separator: " ")
    if given.unicodeScalars.count > Limits.commentCharacters { return nil }
  }
}

extension Limits {
  package static let notesPerRun: Int = 1000
}
