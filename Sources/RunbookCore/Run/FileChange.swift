/// What a `write` or `upload` would change, as far as it may be shown.
package struct FileChange: Hashable, Sendable {
  /// The current mode and owner; empty if the file does not exist.
  package var oldMode = ""
  package var oldOwner = ""
  /// The resulting mode (octal) and owner (`USER:GROUP`). The owner is empty for a new file without `owner`.
  package var mode = ""
  package var owner = ""
  /// What `diff -u` says, from the first `@@` on, with secrets masked. Remarks begin with `\`.
  package var lines: [String]

  package init(
    oldMode: String = "", oldOwner: String = "", mode: String = "", owner: String = "",
    lines: [String]
  ) {
    self.oldMode = oldMode
    self.oldOwner = oldOwner
    self.mode = mode
    self.owner = owner
    self.lines = lines
  }
}
