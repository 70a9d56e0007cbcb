import RunbookCore

/// Rules for `ask`, `output … lasting`, `output … fresh` and `point of no return`.
struct FlowRules: FilePass {
  let scope: FileScope

  func check(_ step: StepSyntax) {
    if case .ask(_, _, let keyword)? = step.action { checkAsk(step, keyword) }
    if step.action != nil, let lasting = step.outputs.compactMap(\.lasting).first {
      report(
        .lastingOutput, "a `lasting` output needs a read-only step", lasting,
        help: "move it to a step without an action: `output NAME from CODE lasting`")
    }
    if step.action != nil, let fresh = step.outputs.compactMap(\.fresh).first {
      report(
        .lastingOutput, "a `fresh` output needs a read-only step", fresh,
        help: "move it to a step without an action: `output NAME from CODE fresh`")
    }
    if case .noReturn(_, let file?, _)? = step.rollback { checkOverride(file) }
  }

  private func checkAsk(_ step: StepSyntax, _ keyword: SourceRange) {
    let others: [SourceRange?] = [
      step.group?.range, (step.requires + step.unless + step.checks).first?.range,
      step.outputs.dropFirst().first?.name.range, step.rollback?.keyword, step.retry?.keyword,
      step.timeout?.keyword, step.user?.range, step.keepsNothing,
    ]
    if let other = others.compactMap(\.self).first {
      report(
        .askForm, "`ask` needs a step of its own, without hosts", other,
        help: "remove this, or move it to another step")
    }
    if let type = step.outputs.first?.type, ![.string, .int, .bool, .duration].contains(type) {
      report(
        .askForm, "`ask` can't read a \(type.rawValue)", keyword,
        help: "use `string`, `int`, `bool` or `duration`")
    }
  }

  private func checkOverride(_ file: StringSyntax) {
    if case .text(let text)? = file.pieces.first?.content, text.hasPrefix("/") { return }
    report(
      .dangerousPath, "the override file needs an absolute path", file.range,
      help: "include the run's id, as in \"/var/lib/undo/$reprise_run\"")
  }
}
