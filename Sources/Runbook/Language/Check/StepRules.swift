/// Which forms of a step go together.
struct StepRules: FilePass {
  let scope: FileScope

  func checkForms(of step: StepSyntax) {
    let isEmpty =
      step.action == nil && step.requires.isEmpty && step.checks.isEmpty && step.rollback == nil
      && step.outputs.isEmpty && step.unless.isEmpty
    if isEmpty {
      return report(
        .emptyBlock, "step `\(step.name.text)` does nothing", step.name.range,
        help: "write `run` with its code, or a `check`")
    }
    // Unterminated code may have swallowed the `rollback`.
    if case .run(let code, let keyword)? = step.action, step.rollback == nil, !code.isDamaged {
      report(
        .missingRollback, "step `\(step.name.text)` does not say how it is undone", keyword,
        help: "add `rollback` with the code that undoes it, or `no rollback \"why\"`")
    }
    checkRollback(of: step)
    if let apply = step.apply {
      switch step.action {
      case .write?, .upload?, .stash?: break
      case .run?, .confirm?, nil: reportNothingToApply(apply, "this step changes no files")
      }
    }
    if let action = step.action {
      if case .run = action { return }
      if let rerun = step.rerunIfInterrupted {
        report(
          .needsAction, "`if interrupted rerun` needs `run`", rerun,
          help: "other actions can be started again anyway; remove it")
      }
      if case .confirm = action { checkConfirm(step) }
      return
    }
    var forms: [(String, SourceRange)] = []
    if let retry = step.retry { forms.append(("retry", retry.keyword)) }
    if let timeout = step.timeout, step.rollback == nil {
      forms.append(("timeout", timeout.keyword))
    }
    if let rerun = step.rerunIfInterrupted { forms.append(("if interrupted rerun", rerun)) }
    if let first = step.unless.first { forms.append(("unless", first.range)) }
    for (form, range) in forms {
      report(
        .needsAction, "`\(form)` needs an action, and this step has none", range,
        help: form == "retry" ? "to ask until it holds, write `check … within 30s`" : "remove it")
    }
  }

  /// Rejects `timeout`, `retry` and `as` with `confirm`: the question has no time limit, is asked once and
  /// runs on no host.
  private func checkConfirm(_ step: StepSyntax) {
    let isAlone =
      step.requires.isEmpty && step.unless.isEmpty && step.checks.isEmpty && step.outputs.isEmpty
    var forms: [(String, SourceRange)] = []
    if let timeout = step.timeout { forms.append(("timeout", timeout.keyword)) }
    // If the step also has checks or outputs, `retry` and `as` apply to those.
    if isAlone, let retry = step.retry { forms.append(("retry", retry.keyword)) }
    if isAlone, let user = step.user { forms.append(("as", user.range)) }
    for (form, range) in forms {
      report(
        .needsAction, "`\(form)` needs something that runs, and `confirm` asks a person", range,
        help: "remove it, or put it into the step whose action it is about")
    }
  }

  private func checkRollback(of step: StepSyntax) {
    guard let rollback = step.rollback, let keyword = rollback.keyword else { return }
    var isRefused = false
    if case .refused = rollback { isRefused = true }
    if case .byAction = rollback {
      switch step.action {
      case .write?, .stash?, .upload?: return
      case .run?, .confirm?, nil:
        return report(
          .missingRollback, "this `rollback at end` does not say what undoes the step", keyword,
          help: "write the code behind it: `rollback at end` and the code")
      }
    }
    switch step.action {
    case .run?: return
    case nil:
      guard isRefused else { return }
      report(
        .needlessRollback, "there is nothing to undo in a step that only looks", keyword,
        help: "remove it")
    case .confirm?:
      report(
        .needlessRollback, "there is nothing to undo in a `confirm`", keyword, help: "remove it")
    case .write?, .stash?, .upload?:
      guard !isRefused else { return }
      report(
        .needlessRollback, "`\(scope.file.text(step.action?.keyword ?? keyword))` undoes itself",
        keyword,
        help: "put what else is to be undone into a step of its own that only has a `rollback`")
    }
  }

  func checkSource(of output: OutputSyntax, _ step: StepSyntax) {
    if case .run? = step.action, let keyword = step.keepsNothing {
      return report(
        .outputSource, "`\(output.name.text)` would be what was printed, which is not kept",
        output.name.range,
        help: "ask for it with code of its own: `output \(output.name.text) from` and the code",
        notes: [.init(text: "this step keeps nothing", place: Place(scope.file, keyword))])
    }
    guard case .run? = step.action else {
      return report(
        .outputSource, "`\(output.name.text)` has nothing to come from", output.name.range,
        help: "a step without `run` says it: `output \(output.name.text) from` and its code")
    }
  }

  func reportNothingToApply(_ apply: ApplySyntax, _ summary: String) {
    report(
      .needsAction, summary + ", so there is nothing to apply", apply.keyword,
      help: "`apply` follows `write`, `upload` and `stash`; write the command as a step with `run`")
  }
}
