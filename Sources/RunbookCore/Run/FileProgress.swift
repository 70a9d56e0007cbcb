/// How far a file action with an `apply` got before it failed.
package enum FileProgress: Hashable, Sendable {
  /// The file is in place, so the `apply` has failed.
  case written
  /// The new content was refused, so there is nothing to apply.
  case unchanged

  /// Reads the lines that `write.sh` and `upload.sh` print. Stored runs have them too, so they can't be reworded.
  ///
  /// - Parameter output: the start of standard output.
  package init?(output: String, lastLine: String?) {
    let lines = output.split(separator: "\n")
    if lines.contains(where: {
      $0.hasPrefix("wrote /") || $0.hasPrefix("created /")
        || $0.hasSuffix(" already has this content")
    }) {
      self = .written
    } else if lastLine?.hasSuffix(" was not changed") ?? false {
      self = .unchanged
    } else {
      return nil
    }
  }
}
