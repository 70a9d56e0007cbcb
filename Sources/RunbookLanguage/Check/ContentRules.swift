import RunbookCore

/// Warns about `content` code whose failure the host's shell may not notice.
struct ContentRules: FilePass {
  let scope: FileScope

  func checkPipelines(in code: Code, at range: SourceRange) {
    guard code.isShell, !code.text.contains("o pipefail") else { return }
    let shell = ShellCode(code.text, wantsCommands: true)
    let called = shell.commands.compactMap { library.reach[$0.name]?.pipeline }.first
    guard !shell.pipelines.isEmpty || called != nil else { return }
    loader.report(
      Diagnostic(
        .contentPipeline, "a pipeline can hide a failure and leave this file empty or incomplete",
        at: Place(scope.file, range),
        help: "capture the output first, `x=$(command …)`, or use bash with `set -eo pipefail`",
        notes: called.map { [.init(text: "the pipeline is here", place: $0.place)] } ?? [],
        severity: .warning))
  }
}
