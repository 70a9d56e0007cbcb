import RunbookPlan

/// Rules for `on DELEGATE for GROUP`, and for `for GROUP` alone.
struct DelegationRules: FilePass {
  let scope: FileScope

  /// The group that runs the step's code, if the step is delegated to hosts.
  func delegate(of step: StepSyntax) -> GroupID? {
    if step.isDelegatedToEngine { checkAction(of: step, otherwise: "write `on` instead of `for`") }
    guard let name = step.delegate, let group = nameResolver.group(name, hasFound: false) else {
      return nil
    }
    if step.isOnAnyHost {
      report(
        .delegation, "a delegated step can't be `on any`", name.range,
        help: "remove `any`: the step then runs on every host of `\(name.text)`")
    }
    checkAction(of: step, otherwise: "remove `for \(step.group?.text ?? "GROUP")`")
    return group.id
  }

  private func checkAction(of step: StepSyntax, otherwise remedy: String) {
    switch step.action {
    case nil, .run?: break
    case let action?:
      report(
        .delegation, "`\(scope.file.text(action.keyword))` can't be delegated", action.keyword,
        help: "use `run`, or " + remedy)
    }
  }
}
