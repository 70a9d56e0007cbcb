/// Decides whether the `content` code of a `write` can run with the shell option `pipefail`.
///
/// A reader that exits early kills its writer with SIGPIPE. With `pipefail`, the correct
/// `tr … < /dev/urandom | head -c 32` would fail, and `if … | grep -q x` could take the wrong branch.
package enum Pipefail {
  /// Errs towards false: the text after any `|` counts as a reader, even inside quotes.
  package static func suits(_ script: String) -> Bool {
    let stages = script.replacing("||", with: "\n").split(separator: "|").dropFirst()
    return !stages.contains(where: mayExitEarly)
  }

  private static func mayExitEarly(_ stage: Substring) -> Bool {
    let words = stage.split { !$0.isLetter && $0 != "-" }
    let command = stage.split { $0.isWhitespace || "\\(){;".contains($0) }
      .first { !$0.contains("=") }?.split(separator: "/").last
    switch command {
    case "head", "read", "dd", "cmp", "od": return true
    case "grep", "egrep", "fgrep":
      return words.contains { $0.hasPrefix("-") && $0.contains(where: { "qml".contains($0) }) }
    case "sed": return words.contains("q") || words.contains("Q")
    case "awk", "while": return words.contains("exit") || words.contains("break")
    default: return false
    }
  }
}
