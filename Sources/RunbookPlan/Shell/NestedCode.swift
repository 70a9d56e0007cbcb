/// A word that a command runs as shell code, as in `sh -c 'a | b'`, or the code of a `ScriptDocument`.
struct NestedCode: Sendable {
  enum Runner: Sendable, Equatable {
    /// `eval` and `trap`.
    case sameShell
    case shell(String)
    /// `su`, `runuser`, `sudo -i` and `flock -c`, which start a user's own shell.
    case loginShell
  }

  /// The word as it is written, with its quotes.
  var range: Range<Int>
  let runner: Runner
  /// What `xargs -I` replaces in the word.
  var placeholder: Range<Int>?
  /// Whether backticks around the word take some of its backslashes.
  var losesEscapes: Bool = false
  /// Nil for a word.
  var document: QuotedWord.Document?

  func word(in bytes: [UInt8]) -> QuotedWord? {
    guard let document else { return QuotedWord(range, in: bytes) }
    return QuotedWord(range, in: bytes, as: document)
  }
}

/// Follows the words of one command, and recognizes the one that is code. A shell may stand anywhere in the command,
/// because `sudo`, `timeout`, `docker exec` and the author's own functions all pass their last words on.
struct NestedCodeFinder {
  private enum State {
    case command, program, finished
    case shellOptions(String, takesCode: Bool)
    case userOptions, userShell
    case lockOptions, afterLockFile
    case placeholder
    case code(NestedCode.Runner)
  }

  private var state: State = .command
  private var skipsNext: Bool = false
  private var isInXargs: Bool = false
  private var placeholder: Range<Int>?

  /// - Parameter text: nil if the word is quoted or expanded.
  mutating func take(_ text: String?, _ range: Range<Int>, in bytes: [UInt8]) -> NestedCode? {
    if skipsNext {
      skipsNext = false
      // The judge can't stand behind the main shell.
      if text == "lastpipe" { state = .finished }
      return nil
    }
    switch state {
    case .finished: break
    case .command where text == "eval" || text == "trap": state = .code(.sameShell)
    case .command where text == "echo" || text == "printf": state = .finished
    case .command, .program: takeProgram(text, range, in: bytes)
    case .placeholder: (placeholder, state) = (range, .program)
    case .shellOptions(let shell, let takesCode):
      if let text, text.hasPrefix("-") || text.hasPrefix("+") {
        let letters: String = text.hasPrefix("--") ? "" : text
        skipsNext = letters.contains("o") || letters.contains("O")
        state = .shellOptions(shell, takesCode: takesCode || letters.contains("c"))
      } else if takesCode {
        return finish(range, .shell(shell))
      } else {
        takeProgram(text, range, in: bytes)
      }
    case .userOptions:
      for option in ["--command=", "-c'", "-c\""] where bytes[range].starts(with: option.utf8) {
        return finish(range.dropFirst(option.hasSuffix("=") ? option.utf8.count : 2), .loginShell)
      }
      takeUserOption(text)
    case .userShell:
      state = StrictPipelines.shells.contains(Self.name(of: text)) ? .userOptions : .finished
    case .lockOptions:
      skipsNext = ["-w", "-E", "--timeout", "--wait", "--conflict-exit-code"].contains(text)
      if bytes[range.lowerBound] != UInt8(ascii: "-") { state = .afterLockFile }
    case .afterLockFile where text == "-c" || text == "--command": state = .code(.loginShell)
    case .afterLockFile: takeProgram(text, range, in: bytes)
    case .code(let runner): return text == "--" ? nil : finish(range, runner)
    }
    return nil
  }

  private mutating func takeProgram(_ text: String?, _ range: Range<Int>, in bytes: [UInt8]) {
    state = .program
    if isInXargs, bytes[range].starts(with: "-I".utf8) {
      if range.count == 2 { state = .placeholder } else { placeholder = range.dropFirst(2) }
      return
    }
    switch Self.name(of: text) {
    case "su", "runuser": state = .userOptions
    case "flock": state = .lockOptions
    case "xargs": isInXargs = true
    // These join their words and split them anew.
    case "ssh", "watch", "parallel": state = .finished
    // Its `-c` takes SQL, and a database or a user may have the name of a shell.
    case "psql": state = .finished
    case let name where StrictPipelines.shells.contains(name):
      state = .shellOptions(name, takesCode: false)
    default: break
    }
  }

  private mutating func takeUserOption(_ text: String?) {
    switch text {
    case "-c", "-lc", "-mc", "-pc", "--command": state = .code(.loginShell)
    case "-s", "--shell": state = .userShell
    // `runuser -u` runs a program, whose own options follow.
    case let option? where option == "--" || option.hasPrefix("-u") || option.hasPrefix("--user"):
      state = .program
    default: break
    }
  }

  private mutating func finish(_ range: Range<Int>, _ runner: NestedCode.Runner) -> NestedCode {
    state = .finished
    return NestedCode(range: range, runner: runner, placeholder: placeholder)
  }

  private static func name(of path: String?) -> String {
    if path?.contains("=") == true { return "" }
    return path?.utf8.split(separator: UInt8(ascii: "/")).last.map {
      String(decoding: $0, as: UTF8.self)
    }
      ?? ""
  }
}
