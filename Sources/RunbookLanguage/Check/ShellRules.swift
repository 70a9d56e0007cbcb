import RunbookPlan

/// Rejects shell code whose failure can go unnoticed in the shell that runs it.
struct ShellRules: FilePass {
  let scope: FileScope

  func check(_ code: Code, _ shell: ShellCode, _ syntax: CodeSyntax, _ role: CodeContext.Role) {
    checkDialect(of: code, shell, syntax, role)
    checkPipelines(in: code, shell, syntax)
    if let offset = shell.paddedDelimiters.first {
      reject(
        .openDocument,
        "this line does not end the here-document, so the code after it would not run",
        at: place(offset, syntax), help: "remove the spaces and tabs before and after the word")
    }
    if role != .shell, role != .secret { checkErrexit(in: code, shell, syntax) }
    if let script = HandedScript(in: code.text) {
      reject(
        .lostErrexit, HandedScript.summary, at: place(script.offset, syntax),
        help: HandedScript.help)
    }
  }

  private func checkDialect(
    of code: Code, _ shell: ShellCode, _ syntax: CodeSyntax, _ role: CodeContext.Role
  ) {
    let own: ShellLibrary.BashUse? = shell.bashSyntax.map { ($0.name, place($0.offset, syntax)) }
    let named: String? = ShellCode.shell(of: code.text)
    if role == .shell {
      // A library runs in the shell of other code. One that names bash has an error of its own.
      if let own, named == "sh" { library.note(own) }
      return
    }
    let isDefault: Bool = !code.text.hasPrefix("#!")
    guard isDefault ? code.interpreter == nil : named == "sh" || named == "dash" else { return }
    let remedy: String =
      role == .secret
      ? "a secret's command always runs in `/bin/sh`; call `bash -c` in it"
      : isDefault ? Self.declaration : "name bash in the `#!` line"
    for use in [own, role == .secret ? nil : library.takeBashUse()].compactMap(\.self) {
      reject(
        .bashSyntax, "\(use.name) needs bash, but `sh` runs this code", at: use.place,
        help: "write it for `sh`, or " + remedy)
    }
  }

  private func checkErrexit(in code: Code, _ shell: ShellCode, _ syntax: CodeSyntax) {
    guard code.text.hasPrefix("#!"), let interpreter = code.interpreter else { return }
    // The status of a single command is that of the code.
    let goesOn: Bool =
      shell.commands.count > 1
      || shell.commands.contains { $0.name == "done" || library.functions[$0.name] != nil }
    guard goesOn, !HandedScript.namesErrexit(interpreter[...]),
      !settings(of: code, shell).contains(where: HandedScript.namesErrexit)
    else { return }
    let start: Int = guardRules.mark(0, in: syntax).start
    reject(
      .lostErrexit, "with this `#!` line, the code continues after a command has failed",
      at: Place(scope.file, SourceRange(start, start + 2)),
      help: "add `set -eu` below it, or `set +e` if the code checks each status itself")
  }

  /// The `set` commands in the code and in what it calls.
  private func settings(of code: Code, _ shell: ShellCode) -> [Substring] {
    let text: String = code.text + "\n" + library.text(reachedBy: shell.commands.map(\.name))
    let keywords: [Substring] = ["do", "else", "then"]
    return text.split(separator: "\n").flatMap { line in
      line.prefix { $0 != "#" }.split(whereSeparator: ";&|(){".contains)
    }.filter { command in
      command.split(whereSeparator: \.isWhitespace).first { !keywords.contains($0) } == "set"
    }
  }

  /// Reports the pipelines whose failures `StrictPipelines` can't bring to light.
  private func checkPipelines(in code: Code, _ shell: ShellCode, _ syntax: CodeSyntax) {
    let hasPipefail: Bool = code.interpreter?.contains("pipefail") == true
    if let found = UncheckedPipeline(
      in: code.text, shell, library: library.text, hasPipefail: hasPipefail)
    {
      reject(.uncheckedPipeline, found.summary, at: place(found.offset, syntax), help: found.help)
    }
    guard let bar = shell.bars.first, let name = ShellCode.shell(of: code.text),
      !StrictPipelines.shells.contains(name), !code.text.contains("pipefail")
    else { return }
    reject(
      .uncheckedPipeline, UncheckedPipeline.hidesFailure, at: place(bar, syntax),
      help: "run it with sh or bash, or add `set -o pipefail` for \(name)")
  }

  private static let declaration: String = "declare `shell is \"bash\"`"

  private func place(_ offset: Int, _ syntax: CodeSyntax) -> Place {
    Place(scope.file, guardRules.mark(offset, in: syntax))
  }

  private func reject(_ code: DiagnosticCode, _ summary: String, at place: Place, help: String) {
    loader.report(Diagnostic(code, summary, at: place, help: help))
  }
}
