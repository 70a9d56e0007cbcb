import RunbookPlan

/// Rules for steps with `reboot`, `reconnect` or `download`.
struct HandoverRules: FilePass {
  let scope: FileScope

  func check(_ step: StepSyntax, _ action: ActionSyntax) {
    let word = scope.file.text(action.keyword)
    if step.group == nil {
      report(
        .needsHost, "`\(word)` needs a host, but this step runs locally", action.keyword,
        help: "write `step \(step.name.text) on GROUP`")
    }
    if let timeout = step.timeout {
      report(
        .needsAction, "`timeout` does not apply to `\(word)`", timeout.keyword,
        help: word == "reboot" ? "write `reboot within 10m`" : "remove it")
    }
    if case .download(_, let local, _) = action { checkDestination(local, of: step) }
  }

  private func mayComeFromHost(_ meaning: NameTable.Meaning) -> Bool {
    switch meaning {
    case .literal, .input, .secret: return false
    case .group, .output: return true
    case .joined(let pieces): return pieces.contains(where: mayComeFromHost)
    case .item(let variable):
      for case .items(let source) in position.loops where source.variable == variable {
        guard case .name(let list) = source.list else { return false }
        return symbols.values[list]?.meaning.isKnownBeforeRun != true
      }
      return true
    }
  }

  private func checkDestination(_ path: StringSyntax, of step: StepSyntax) {
    var namesHost = false
    for piece in path.pieces {
      guard case .name(let name) = piece.content else { continue }
      if name == "host" { namesHost = true }
      // Unknown names and secrets are reported with the string.
      if let meaning = symbols.values[name]?.meaning, mayComeFromHost(meaning) {
        report(
          .localPath, "`$\(name)` could let a host choose a path on this machine", piece.range,
          help: "build the path from inputs, `$host` and `$reprise_run`")
      }
    }
    guard !namesHost, !step.isOnAnyHost, let group = step.group,
      case .group(let symbol)? = symbols.values[group.text]?.kind, !symbol.isOneByName
    else { return }
    report(
      .localPath, "all hosts of `\(group.text)` would download to the same file", path.range,
      help: "put `$host` in the path")
  }
}
