import RunbookPlan

/// Finds the commands whose status 1 is an answer, where it would be taken for a failure.
struct AnswerRules: FilePass {
  let scope: FileScope

  func checkPipelines(_ shell: ShellCode, _ syntax: CodeSyntax) {
    guard !syntax.text.contains("set +e") else { return }
    checkPipelines(shell, text: syntax.text, in: syntax, at: nil)
  }

  /// - Parameter word: where the code stands, if it is a word for another shell.
  private func checkPipelines(
    _ shell: ShellCode, text: String, in syntax: CodeSyntax, at word: Int?
  ) {
    for (offset, inner) in shell.nestedCode(in: text) {
      checkPipelines(ShellCode(inner), text: inner, in: syntax, at: word ?? offset)
    }
    if shell.bars.isEmpty { return }
    let bytes: [UInt8] = Array(text.utf8)
    for stages in shell.pipelineStages {
      let commands: [[String]] = stages.map { Self.words(of: bytes[$0]) }
      guard let finding = Self.finding(among: commands), Self.hasEffect(stages, in: bytes) else {
        continue
      }
      warnOrReject(
        finding.summary, at: word ?? stages[finding.stage].lowerBound, in: syntax,
        help: "write `{ \(commands[finding.stage][0]) … || test $? = 1; } | …`",
        severity: finding.severity)
    }
  }

  /// For the code of `not … says` and `unless … says`.
  func checkDenial(_ syntax: CodeSyntax) {
    guard Self.words(of: ArraySlice(syntax.text.utf8)).first == "pgrep",
      !syntax.text.contains(where: "|;\n".contains)
    else { return }
    warnOrReject(
      "if `pgrep` finds no process, this check is inconclusive", at: 0, in: syntax,
      help: "append `|| test $? = 1`", severity: .warning)
  }

  /// The program and its arguments, without a `sudo` before them.
  private static func words(of command: ArraySlice<UInt8>) -> [String] {
    var words: ArraySlice<String> = command.split { $0 <= 0x20 }.map {
      String(decoding: $0, as: UTF8.self)
    }[...]
    guard words.first == "sudo" else { return Array(words) }
    words = words.dropFirst()
    while let option = words.first, option.hasPrefix("-") {
      words = words.dropFirst(option.hasSuffix("u") ? 2 : 1)
    }
    return Array(words)
  }

  /// A search of the differences can never succeed. A count fails only if it is 0, which the author may want.
  private static func finding(among commands: [[String]])
    -> (stage: Int, summary: String, severity: Diagnostic.Severity)?
  {
    let programs: [String] = commands.map { $0.first ?? "" }
    // With `-s`, `diff` also prints something if the files are the same.
    if programs.first == "diff", !commands[0].contains("-s"),
      programs.contains(where: ["grep", "egrep"].contains)
    {
      return (0, "`diff` fails this pipeline whenever there is a difference to search", .error)
    }
    guard let counter = programs.lastIndex(of: "wc"),
      let search = programs[..<counter].firstIndex(where: ["grep", "egrep", "pgrep"].contains)
    else { return nil }
    return (
      search, "without a match, `\(programs[search])` fails this pipeline instead of counting 0",
      .warning
    )
  }

  /// The status has no effect before `||`, or in a substitution that is an argument.
  private static func hasEffect(_ stages: [Range<Int>], in bytes: [UInt8]) -> Bool {
    let after: ArraySlice<UInt8> = bytes[stages[stages.count - 1].upperBound...]
    if after.drop(while: " \t\n\\;)}\"`".utf8.contains).starts(with: "||".utf8) { return false }
    let before: [UInt8] = Array(
      bytes[..<stages[0].lowerBound].reversed().lazy.drop { $0 <= 0x20 }.prefix(4))
    guard let opening = ["($", "`"].first(where: { before.starts(with: $0.utf8) }) else {
      return true
    }
    return before.dropFirst(opening.utf8.count).first { $0 != UInt8(ascii: "\"") }
      == UInt8(ascii: "=")
  }

  private func warnOrReject(
    _ summary: String, at offset: Int, in syntax: CodeSyntax, help: String,
    severity: Diagnostic.Severity
  ) {
    let place: Place = Place(scope.file, guardRules.mark(offset, in: syntax))
    loader.report(Diagnostic(.answerAsFailure, summary, at: place, help: help, severity: severity))
  }
}
