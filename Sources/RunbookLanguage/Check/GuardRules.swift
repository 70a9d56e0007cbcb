import RunbookPlan

/// Finds checks that would fail open, and function calls that are invalid in their context.
struct GuardRules: FilePass {
  let scope: FileScope

  /// `|| exit 1` turns every failure into a no, also that of a missing tool.
  func checkConversion(in text: String, _ code: CodeSyntax, _ role: CodeContext.Role) {
    guard role == .openGuard, let found = text.firstRange(of: #/\|\| *exit 1\s*$/#),
      // These are built into the shell, and can't be missing.
      !text[..<found.lowerBound].contains(
        #/(?:^|[\n;&])\s*(?:test|\[\[?|command -v|type) [^\n;&]*$/#)
    else { return }
    report(
      .guardNegation, "with `|| exit 1`, a missing tool or any other error would count as a no",
      mark(text[..<found.lowerBound].utf8.count, in: code),
      help: "convert only the status that means no, as in `|| exit $(($? == 3 ? 1 : $?))`")
  }

  func checkGuard(_ shell: ShellCode, _ code: CodeSyntax, _ role: CodeContext.Role) {
    guard role == .check || role == .openGuard else { return }
    for offset in shell.negations { reportNegation(mark(offset, in: code)) }
    guard role == .openGuard else { return }
    for offset in shell.bars { reportPipeline(mark(offset, in: code)) }
  }

  private static let example = "`x=$(command …) || exit 2`, then test `$x`"

  private func reportNegation(_ range: SourceRange) {
    report(
      .guardNegation, "with `!`, this check would pass if the tool is missing", range,
      help: "put `not` before the code, or use two commands: \(Self.example)")
  }

  private func reportPipeline(_ range: SourceRange) {
    report(
      .guardPipeline,
      "a pipeline exits with 1 both for a no and for many errors, so an error could count as an answer",
      range,
      help:
        "to search a command's output, write `COMMAND` says \"TEXT\"; otherwise write \(Self.example)"
    )
  }

  func mark(_ offset: Int, in code: CodeSyntax) -> SourceRange {
    let start = CodeText.sourceOffset(scope.file, code: code.range, of: offset)
    return SourceRange(start, start + 1)
  }

  func checkCalls(_ shell: ShellCode, _ code: CodeSyntax, _ context: CodeContext) {
    let own = Set(shell.functions.map(\.name))
    // Report each finding once, even if several calls lead to it.
    var told: Set<Int> = []
    for command in Set(shell.commands.map(\.name)).subtracting(own).sorted() {
      guard let function = library.reach[command] else { continue }
      if context.group != nil, function.host != nil { askColumns(of: command) }
      if context.group == nil, let host = function.host, told.insert(host.start).inserted {
        report(
          .noHost, "there is no host here, but \(host.shown(from: command)) reads a host variable",
          code.range,
          help: "`host` and `host_…` are set only in steps on a group: `step … on GROUP`",
          notes: [.init(text: "read here", place: host.place)])
      }
      guard context.role == .check || context.role == .openGuard else { continue }
      if let negation = function.negation, told.insert(negation.start).inserted {
        report(
          .guardNegation,
          "`!` in \(negation.shown(from: command)) would make this check pass if the tool is missing",
          code.range, help: "use two commands in the function: \(Self.functionExample)",
          notes: [.init(text: "written here", place: negation.place)])
      }
      guard context.role == .openGuard, let pipeline = function.pipeline,
        told.insert(pipeline.start).inserted
      else { continue }
      report(
        .guardPipeline,
        "a pipeline in \(pipeline.shown(from: command)) exits with 1 both for a no and for many errors, "
          + "so an error could count as an answer",
        code.range, help: "use two commands in the function: \(Self.functionExample)",
        notes: [.init(text: "written here", place: pipeline.place)])
    }
  }

  /// Has the binder check the columns read by a function and by the functions it calls, once per file.
  private func askColumns(of command: String) {
    for (column, place) in library.takeColumns(of: command) {
      nameResolver.askColumn(column, at: place.file.origin(at: place.range.start))
    }
  }

  private static let functionExample = "`x=$(command …) || return 2`, then test `$x`"
}
