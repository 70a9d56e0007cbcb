import RunbookCore

/// Simple static analysis of code, since a rehearsal never runs it.
extension Code {
  private static let idle: Set<Substring> = ["true", ":", "echo", "printf", "exit", "return"]

  /// Whether none of its commands changes anything: `true`, or `echo done`.
  var isIdle: Bool { isShell && commands.allSatisfy { Self.isIdle($0[...]) } }

  /// Whether it succeeds on any host: `true`, or `grep x file || true`.
  var alwaysSucceeds: Bool {
    isShell
      && commands.allSatisfy { command in
        let last = command.split(separator: "||", omittingEmptySubsequences: false).last ?? ""
        return Self.isIdle(last)
      }
  }

  private var commands: [String] {
    text.split { $0 == "\n" || $0 == ";" }.map { line in
      let start = line.drop { $0.isWhitespace }
      return String(start)
    }.filter { !$0.isEmpty && !$0.hasPrefix("#") }
  }

  private static func isIdle(_ command: Substring) -> Bool {
    let words = command.split(whereSeparator: \.isWhitespace)
    guard let first = words.first, idle.contains(first) else { return false }
    // Only `exit 0` succeeds. A redirection, pipe or substitution in the arguments may do anything.
    if ["exit", "return"].contains(first), words.count > 1, words[1] != "0" { return false }
    return !command.contains { ">|&`(".contains($0) }
  }
}

extension Check {
  /// Whether the check holds on any host, and so proves nothing.
  var alwaysHolds: Bool {
    guard !isNegated, case .code(let code, says: nil) = subject else { return false }
    return code.alwaysSucceeds
  }
}
