/// The programs that are known to work on standard input alone. Without any, they empty a file or succeed at nothing.
package enum InputReaders {
  /// Words that may stand before a command's name.
  private static let leaders: Set<String> = [
    "{", "!", "if", "then", "else", "do", "exec", "env", "sudo", "timeout", "nice",
  ]

  /// Whether the script would run one of them on its own input. In doubt, it would not.
  package static func occur(in script: String) -> Bool {
    occur(in: script, isKept: false, depth: 0)
  }

  /// Whether the script sends output to a file that it empties first. Any program may compute that output from its input.
  package static func mayEmptyFile(_ script: String) -> Bool {
    // A quoted `>` is text, as in awk, unless another shell gets it.
    let code: QuotedCode = QuotedCode(script)
    let hasInnerShell: Bool = script.contains(/\s-\w*c\s|\b(?:eval|ssh)\s/)
    let bare: [UInt8] = zip(code.bytes, code.quoting).map {
      $1 == .none || hasInnerShell ? $0 : UInt8(ascii: "_")
    }
    return String(decoding: bare, as: UTF8.self).contains(
      /(?:^|[^2>])>\|?\s*+(?!\/dev\/)[^&>(]|\bsponge\s|\bsort\b[^;&|]*\s(?:-\w*o|--output)/)
  }

  /// - Parameter isKept: the script's output goes to a file or a pipe.
  private static func occur(in script: String, isKept: Bool, depth: Int) -> Bool {
    let word =
      /(?:'[^']*+'|"(?:[^"\\]|\\[\s\S])*+"|`[^`]*+`|[$=]\((?:[^()]|\([^()]*+\))*+\)|\\.|[^\s;&|()<>\\])++/
    var rest: Substring = script[...]
    var (command, writes, isFound, subshells): ([String], Bool, Bool, Int) = ([], isKept, false, 0)
    while let next = rest.first {
      if next == "<" || rest.hasPrefix(">(") { return false }
      if let skipped = rest.prefixMatch(of: /\\\n|#.*/) {
        // A continued line, or a comment.
        rest = rest[skipped.range.upperBound...]
      } else if let redirection = rest.prefixMatch(of: /(\d?)>[>&|]?(?:[ \t]|\\\n)*/) {
        writes = writes || redirection.1 != "2"
        rest = rest[redirection.range.upperBound...]
        rest = rest.dropFirst(rest.prefixMatch(of: word)?.count ?? 0)
      } else if let found = rest.prefixMatch(of: word) {
        command.append(unquoted(found.0))
        rest = rest[found.range.upperBound...]
      } else if next == "|", !rest.hasPrefix("||") {
        // Whatever follows may be fed by the pipe.
        return isFound || reads(command, writes: true, depth: depth)
      } else {
        rest = rest.dropFirst(next == "|" ? 2 : 1)
        guard next.isNewline || !next.isWhitespace else { continue }
        let isCasePattern: Bool = next == ")" && subshells == 0
        if !isCasePattern {
          subshells += next == "(" ? 1 : next == ")" ? -1 : 0
          isFound = isFound || reads(command, writes: writes, depth: depth)
        }
        (command, writes) = ([], isKept)
      }
    }
    return isFound || reads(command, writes: writes, depth: depth)
  }

  private static func reads(_ command: [String], writes: Bool, depth: Int) -> Bool {
    var words: ArraySlice<String> = command[...]
    while let first = words.first, leaders.contains(first) || first.contains(/^(?:\w+=|-|\d)/) {
      words = words.dropFirst(first.wholeMatch(of: /-[^ug-]*[ug]/) == nil ? 1 : 2)
    }
    guard let program = words.popFirst()?.split(separator: "/").last else { return false }
    let hasOperand: Bool = words.contains { !$0.hasPrefix("-") }
    switch program {
    case "tee": return hasOperand
    case "cat", "base64", "gunzip", "zcat":
      return writes && !hasOperand || words.contains("/dev/stdin")
    case "cp", "install": return words.contains("/dev/stdin")
    case "dd": return hasOperand && !words.contains { $0.hasPrefix("if=") }
    case "chpasswd": return !words.contains { ["-h", "--help"].contains($0) }
    case "crontab": return words.last == "-"
    case "psql", "mysql": return !words.contains { $0.contains(/^(?:-\w*[ceflV]|--|[$`])/) }
    case "sh", "bash":
      words = words.drop { $0.wholeMatch(of: /-[esux]+/) != nil }
      guard let option = words.popFirst() else { return true }
      return depth < 4 && option.wholeMatch(of: /-[elux]*c/) != nil
        && occur(in: words.first ?? "", isKept: writes, depth: depth + 1)
    default: return false
    }
  }

  private static func unquoted(_ word: Substring) -> String {
    String(word).replacing(/'([^']*+)'|"((?:[^"\\]|\\[\s\S])*+)"|\\(.)/) {
      $0.1 ?? $0.2 ?? $0.3 ?? ""
    }
  }
}
