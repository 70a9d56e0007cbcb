import RunbookPlan

/// Rules for `on DELEGATE for GROUP`.
struct DelegationRules: FilePass {
  let scope: FileScope

  /// The group that runs the step's code, if the step is delegated.
  func delegate(of step: StepSyntax) -> GroupID? {
    guard let name = step.delegate, let group = nameResolver.group(name, hasFound: false) else {
      return nil
    }
    if step.isOnAnyHost {
      report(
        .delegation, "a delegated step can't be `on any`", name.range,
        help: "remove `any`, and name a group with one host")
    }
    switch step.action {
    case nil, .run?: break
    case let action?:
      report(
        .delegation, "`\(scope.file.text(action.keyword))` can't be delegated", action.keyword,
        help: "use `run`, or remove `for \(step.group?.text ?? "GROUP")`")
    }
    return group.id
  }
}
