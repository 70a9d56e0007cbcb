import RunbookPlan

/// Finds the commands whose status 1 is an answer, where it would be taken for a failure.
struct AnswerRules: FilePass {
  let scope: FileScope

  func checkPipelines(_ shell: ShellCode, _ syntax: CodeSyntax) {
    guard !shell.bars.isEmpty, !syntax.text.contains("set +e") else { return }
    let bytes: [UInt8] = Array(syntax.text.utf8)
    for stages in shell.pipelineStages {
      let programs: [String] = stages.map { Self.program(in: bytes[$0]) }
      guard let finding = Self.finding(among: programs), Self.hasEffect(stages, in: bytes) else {
        continue
      }
      warnOrReject(
        finding.summary, at: stages[finding.stage].lowerBound, in: syntax,
        help: "write `{ \(programs[finding.stage]) … || test $? = 1; } | …`",
        severity: finding.severity)
    }
  }

  /// For the code of `not … says` and `unless … says`.
  func checkDenial(_ syntax: CodeSyntax) {
    guard Self.program(in: ArraySlice(syntax.text.utf8)) == "pgrep",
      !syntax.text.contains(where: "|;\n".contains)
    else { return }
    warnOrReject(
      "if `pgrep` finds no process, this check is inconclusive", at: 0, in: syntax,
      help: "append `|| test $? = 1`", severity: .warning)
  }

  private static func program(in command: ArraySlice<UInt8>) -> String {
    let words: [ArraySlice<UInt8>] = command.split(maxSplits: 2) { $0 <= 0x20 }
    return words.prefix(2).map { String(decoding: $0, as: UTF8.self) }.first { $0 != "sudo" } ?? ""
  }

  /// A search of the differences can never succeed. A count fails only if it is 0, which the author may want.
  private static func finding(among programs: [String])
    -> (stage: Int, summary: String, severity: Diagnostic.Severity)?
  {
    if programs.starts(with: ["diff", "grep"]) {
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
