import RunbookPlan

/// Rejects `validate` code that would let a bad file through.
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
          : "read its first argument, which is the new file"))
  }
}
