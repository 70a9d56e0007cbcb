import RunbookPlan

/// Lowers a piece of code, and marks the names that it uses.
struct CodeLowering: FilePass {
  let scope: FileScope

  func lower(_ syntax: CodeSyntax, _ context: CodeContext) -> Code {
    guard let path = syntax.path else { return lowerText(syntax, context) }
    let origin = origin(syntax.range)
    var code =
      codeFiles.withCode(at: path) { lowerText($0, context) } ?? Code(text: "", origin: origin)
    code.origin = origin
    code.file = path.literal
    if code.file.flatMap(codeFiles.file)?.isPrivate == true { code.isPrivate = true }
    return code
  }

  private func lowerText(_ syntax: CodeSyntax, _ context: CodeContext) -> Code {
    let (named, isShell) = ShellCode.interpreter(of: syntax.text)
    let interpreter = named ?? (context.role == .secret ? nil : compilation.shell.interpreter)
    let code = Code(
      text: syntax.text, interpreter: interpreter, isShell: isShell,
      origin: origin(syntax.range))
    guard !syntax.isDamaged else { return code }
    if let late = ShellCode.lateInterpreter(of: syntax.text) {
      let start = guardRules.mark(late, in: syntax).start
      report(
        .fenceLine,
        "this `#!` is not on the first line, so `\(compilation.shell.program)` would run the code",
        SourceRange(start, start + 2), help: "remove the whitespace before it")
    }
    if context.role == .secret {
      variableRules.checkAlone(code, syntax)
      if isShell { ShellRules(scope: scope).check(code, ShellCode(code.text), syntax, .secret) }
      return code
    }
    if context.role != .shell { checkDialect(of: syntax) }
    useWords(of: syntax.text, isShell: isShell, context.role)
    if position.mayReadOwnOutputs {
      if isShell {
        noteOwnReads(inFunctionsOf: syntax.text)
      } else {
        noteOwnReads(inScript: syntax.text)
      }
    }
    let wantsCommands = !library.reach.isEmpty && context.role != .shell
    guard isShell else { return code }
    let shell = ShellCode(syntax.text, wantsCommands: wantsCommands || named != nil)
    ShellRules(scope: scope).check(code, shell, syntax, context.role)
    AnswerRules(scope: scope).checkPipelines(shell, syntax)
    variableRules.checkReads(shell, syntax, context)
    guardRules.checkGuard(shell, syntax, context.role)
    guardRules.checkConversion(in: code.text, syntax, context.role)
    if wantsCommands { guardRules.checkCalls(shell, syntax, context) }
    return code
  }

  private func noteOwnReads(inFunctionsOf text: String) {
    if library.text.isEmpty { return }
    lazy var words: Set<String> = SecretFlow.words(of: text)
    // This runs for every piece of code, so it must not visit every name of a long runbook.
    let shared =
      library.mentions.count < symbols.values.count
      ? library.mentions.keys.filter { symbols.values[$0] != nil }
      : symbols.values.keys.filter { library.mentions[$0] != nil }
    for name in shared.sorted() {
      guard case .output(let output)? = symbols.values[name]?.kind,
        !library.assigned.contains(name),
        !words.isDisjoint(with: library.callers(of: name)), library.expands(name)
      else { continue }
      _ = position.noteOwnRead(of: output.reference)
    }
  }

  /// Code in another language is not parsed, so look for the usual ways in which it reads its environment.
  private func noteOwnReads(inScript text: String) {
    let readers: [(String, String)] =
      ["\"", "'"].flatMap { quote in
        ["environ[", "environ.get(", "getenv(", "ENV[", "ENV{"].map { ($0 + quote, quote) }
      } + [("ENV{", "}")]
    symbols.words.forEach(in: text) { word, _ in
      guard case .output(let output)? = symbols.values[word]?.kind,
        readers.contains(where: { text.contains($0 + word + $1) })
      else { return }
      _ = position.noteOwnRead(of: output.reference)
    }
  }

  /// A library runs in the shell of the code that it is prepended to, whatever its own `#!` line says.
  private func checkDialect(of code: CodeSyntax) {
    let usual = compilation.shell.program
    for (shell, place) in library.takeDialects(otherThan: ShellCode.shell(of: code.text, or: usual))
    {
      loader.report(
        Diagnostic(
          .fenceLine, "this file is written for \(shell), but another shell will run it", at: place,
          help: "write it for `#!/bin/sh`, or "
            + (shell == "bash" && usual != shell
              ? "declare `shell is \"bash\"`"
              : "start all shell code with `#!/usr/bin/env \(shell)`"),
          notes: [.init(text: "it is prepended here", place: Place(scope.file, code.range))]))
    }
  }

  /// Marks every declared name that appears in the code as a word as used.
  private func useWords(of text: String, isShell: Bool, _ role: CodeContext.Role) {
    var takesSecret = isShell && library.takesSecret
    var unused: [String] = []
    symbols.words.forEach(in: text) { word, number in
      if number == 1 { takesSecret = true }
      if !symbols.used.contains(word) { unused.append(word) }
    }
    for word in unused { _ = symbols.use(word) }
    guard takesSecret else { return }
    switch role {
    case .action, .text: compilation.secretOutputs.noteSecret()
    case .shell: library.noteSecret()
    case .check, .openGuard, .secret: break
    }
  }
}

/// The purpose of a piece of code. It decides which names the code sees and what its exit status means.
struct CodeContext {
  enum Role {
    /// The exit status means success or failure.
    case action
    /// Like `action`, but it runs for what it prints: an output, or the content of a file.
    case text
    /// A check that fails safe: a wrong "does not hold" starts nothing.
    case check
    /// `unless`, or under `not`: a wrong "does not hold" would let the action run.
    case openGuard
    /// A `shell` declaration, which is prepended to all shell code in its scope.
    case shell
    /// The command of a secret: it runs before anything of the runbook has a value.
    case secret
  }
  var role: Role
  var group: GroupID? = nil
}
