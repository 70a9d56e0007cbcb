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

  private func checkDestination(_ path: StringSyntax, of step: StepSyntax) {
    var namesHost = false
    for piece in path.pieces {
      guard case .name(let name) = piece.content else { continue }
      if name == "host" { namesHost = true }
      // Unknown names and secrets are reported with the string.
      guard let meaning = symbols.values[name]?.meaning,
        let doubt = HostInfluence(scope: scope).doubt(about: meaning)
      else { continue }
      let problem: String =
        switch doubt {
        case .host: "could let a host choose a path on this machine"
        case .outerLoop: "depends on a loop in another file, whose items a host might choose"
        case .laterStep: "is not set before this step"
        }
      report(
        .localPath, "`$\(name)` \(problem)", piece.range,
        help: "build the path from inputs, `$host` and `$reprise_run`")
    }
    guard !namesHost, !step.isOnAnyHost, let group = step.group,
      case .group(let symbol)? = symbols.values[group.text]?.kind, !symbol.isOneByName
    else { return }
    report(
      .localPath, "all hosts of `\(group.text)` would download to the same file", path.range,
      help: "put `$host` in the path")
  }
}
