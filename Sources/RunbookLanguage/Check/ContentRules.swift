import RunbookPlan

/// Warns about `content` and `validate` code that would let a bad file through.
struct ContentRules: FilePass {
  let scope: FileScope

  func checkValidation(_ code: Code, at range: SourceRange) {
    let ways =
      code.isShell
      ? ["$1", "${1", "$@", "${@", "$*", "${*", "getopts"]
      : ["argv", "ARGV", "ARGF", "<>", "shift", "Args"]
    if ways.contains(where: { code.text.contains($0) }) { return }
    loader.report(
      Diagnostic(
        .idleValidation, "this code never reads the new file, so it can only test the old one",
        at: Place(scope.file, range),
        help: code.isShell
          ? "pass it `\"$1\"`, which is the new file"
          : "read its first argument, which is the new file",
        severity: .warning))
  }

  func checkPipelines(in code: Code, at range: SourceRange) {
    guard code.isShell else { return }
    let shell = ShellCode(code.text, wantsCommands: true)
    let called = shell.commands.compactMap { library.reach[$0.name]?.pipeline }.first
    guard !shell.pipelines.isEmpty || called != nil,
      !ShellRules(scope: scope).hasPipefail(code, shell)
    else { return }
    loader.report(
      Diagnostic(
        .contentPipeline, "a pipeline can hide a failure and leave this file empty or incomplete",
        at: Place(scope.file, range),
        help: "capture the output first, `x=$(command …)`, or use bash with `set -eo pipefail`",
        notes: called.map { [.init(text: "the pipeline is here", place: $0.place)] } ?? [],
        severity: .warning))
  }
}
