import RunbookPlan

/// Which forms of a step go together.
struct StepRules: FilePass {
  let scope: FileScope

  func checkForms(of step: StepSyntax, _ lowered: Action?) {
    let isEmpty =
      step.action == nil && step.requires.isEmpty && step.checks.isEmpty && step.rollback == nil
      && step.outputs.isEmpty && step.unless.isEmpty
    if isEmpty {
      return report(
        .emptyBlock, "step `\(step.name.text)` does nothing", step.name.range,
        help: "add a `run` or a `check`")
    }
    // Unterminated code may have swallowed the `rollback`.
    if case .run(let code, let keyword)? = step.action, step.rollback == nil, !code.isDamaged,
      position.rollbackBlock == nil || step.onFailure == .rollback
    {
      report(
        .missingRollback, "step `\(step.name.text)` has no rollback", keyword,
        help: "add `rollback` with the code that undoes it, or `no rollback \"why\"`")
    }
    FlowRules(scope: scope).check(step)
    checkRollback(of: step, undoesItself: lowered?.rollback != nil)
    if let apply = step.apply, lowered?.changesFiles != true {
      reportNothingToApply(apply, "this step changes no files")
    }
    if let action = step.action {
      if case .run = action { return }
      if lowered?.handover != nil { HandoverRules(scope: scope).check(step, action) }
      if let rerun = step.rerunIfInterrupted {
        report(
          .needsAction, "`if interrupted rerun` needs `run`", rerun,
          help: "remove it; other actions are always safe to restart")
      }
      if case .confirm = action { checkConfirm(step) }
      return
    }
    var forms: [(String, SourceRange)] = []
    if let retry = step.retry, step.outputs.allSatisfy({ $0.agreed == nil }) {
      forms.append(("retry", retry.keyword))
    }
    if let timeout = step.timeout, step.rollback == nil {
      forms.append(("timeout", timeout.keyword))
    }
    if let rerun = step.rerunIfInterrupted { forms.append(("if interrupted rerun", rerun)) }
    if let first = step.unless.first { forms.append(("unless", first.range)) }
    for (form, range) in forms {
      report(
        .needsAction, "`\(form)` needs an action, but this step has none", range,
        help: form == "retry" ? "to poll until it holds, write `check … within 30s`" : "remove it")
    }
  }

  /// Rejects `retry` and `as` with `confirm`: the question is asked once and runs on no host.
  private func checkConfirm(_ step: StepSyntax) {
    let isAlone =
      step.requires.isEmpty && step.unless.isEmpty && step.checks.isEmpty && step.outputs.isEmpty
    var forms: [(String, SourceRange)] = []
    // If the step also has checks or outputs, `retry` and `as` apply to those.
    if isAlone, let retry = step.retry { forms.append(("retry", retry.keyword)) }
    if isAlone, let user = step.user { forms.append(("as", user.range)) }
    for (form, range) in forms {
      report(
        .needsAction, "`\(form)` does not apply to `confirm`", range,
        help: "remove it, or move it to the step that it is meant for")
    }
  }

  private func checkRollback(of step: StepSyntax, undoesItself: Bool) {
    guard let rollback = step.rollback, let keyword = rollback.keyword else { return }
    if case .noReturn = rollback { return }
    var isRefused = false
    if case .refused = rollback { isRefused = true }
    if case .byAction(let checks, _) = rollback {
      if undoesItself, let anytime = step.rollbackAnytime {
        report(
          .needlessRollback, "`anytime` needs rollback code", anytime,
          help: "remove it; a built-in rollback is always safe")
      }
      if undoesItself { return }
      guard checks.isEmpty else {
        return report(.emptyBlock, "this `rollback` runs nothing", keyword, help: "add `run CODE`")
      }
      return report(
        .missingRollback, "this `rollback at end` has no code", keyword,
        help: "write `rollback at end CODE`")
    }
    switch step.action {
    case nil:
      guard isRefused else { return }
      report(
        .needlessRollback, "there is nothing to undo in a read-only step", keyword,
        help: "remove it")
    case .confirm?:
      report(
        .needlessRollback, "there is nothing to undo in a `confirm`", keyword, help: "remove it")
    case _?:
      guard undoesItself, !isRefused else { return }
      report(
        .needlessRollback,
        "`\(scope.file.text(step.action?.keyword ?? keyword))` has a built-in rollback",
        keyword,
        help: "put any other cleanup in a separate step that has only a `rollback`")
    }
  }

  func checkSource(of output: OutputSyntax, _ step: StepSyntax) {
    if case .ask? = step.action { return }
    if case .run? = step.action, let keyword = step.keepsNothing {
      return report(
        .outputSource, "`\(output.name.text)` would capture output that this step discards",
        output.name.range,
        help: "read it separately: `output \(output.name.text) from CODE`",
        notes: [.init(text: "this step keeps nothing", place: Place(scope.file, keyword))])
    }
    guard case .run? = step.action else {
      return report(
        .outputSource, "output `\(output.name.text)` has no source", output.name.range,
        help: "in a step without `run`, write `output \(output.name.text) from CODE`")
    }
  }

  func reportNothingToApply(_ apply: ApplySyntax, _ summary: String) {
    report(
      .needsAction, summary + ", so there is nothing to apply", apply.keyword,
      help: "`apply` follows `write`, `upload` and `stash`; write the command as a step with `run`")
  }
}
