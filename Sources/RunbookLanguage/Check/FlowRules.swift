import RunbookPlan

/// Rules for `ask`, for `lasting`, `fresh` and `agreed` outputs, for checks that read their step's outputs, and for `point of no return`.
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
    for output in step.outputs { checkAgreement(on: output, step) }
    if case .noReturn(_, let file?, _)? = step.rollback { checkOverride(file) }
  }

  /// Returns false if the check can't rely on the values of these outputs of its own step.
  func allows(_ check: CheckSyntax, reading outputs: [OutputReference], of step: StepSyntax) -> Bool
  {
    let call: String = "call the output's command in the check itself"
    for output in step.outputs where output.source != nil {
      guard let read = outputs.first(where: { $0.name == output.name.text }) else { continue }
      let problem: (summary: String, range: SourceRange, help: String)
      if let length = check.length {
        problem = (
          "`for` would test one value of `\(read.name)` again and again", length.range, call
        )
      } else if let lasting = output.lasting {
        problem = ("the check of `\(read.name)` would not see its later values", lasting, call)
      } else if check.isLasting {
        problem = (
          "`lasting` would test one value of `\(read.name)` again and again", check.range, call
        )
      } else if let within = check.within, step.outputs.contains(where: { $0.agreed != nil }) {
        problem = (
          "`within` would read the outputs again host by host, but the hosts must agree",
          within.range,
          "repeat the whole step: `retry 30 every 2s`"
        )
      } else {
        continue
      }
      loader.report(
        Diagnostic(
          .outputMissing, problem.summary, at: Place(scope.file, problem.range), help: problem.help)
      )
      return false
    }
    return true
  }

  private func checkAgreement(on output: OutputSyntax, _ step: StepSyntax) {
    guard let agreed = output.agreed else { return }
    if step.action != nil {
      report(
        .lastingOutput, "an `agreed` output needs a read-only step", agreed,
        help: "move it to a step without an action: `output NAME from CODE agreed`")
    } else if step.group == nil || step.isOnAnyHost {
      report(
        .needsHost, "`agreed` compares hosts, but this step runs in one place", agreed,
        help: "write `step \(step.name.text) on \(step.group?.text ?? "GROUP")`, or remove `agreed`"
      )
    } else if let again = output.lasting ?? output.fresh {
      report(
        .lastingOutput, "an `agreed` output is read only once", again,
        help: "remove `\(scope.file.text(again))`, and compare the hosts again in a later step")
    }
  }

  private func checkAsk(_ step: StepSyntax, _ keyword: SourceRange) {
    let others: [SourceRange?] = [
      step.group?.range, (step.requires + step.unless + step.checks).first?.range,
      step.outputs.dropFirst().first?.name.range, step.rollback?.keyword, step.retry?.keyword,
      step.user?.range, step.keepsNothing,
    ]
    if let other = others.compactMap(\.self).first {
      report(
        .askForm, "`ask` needs a step of its own, without hosts", other,
        help: "remove this, or move it to another step")
    }
    if let answer = step.outputs.first, answer.type == .string,
      CredentialName.fits(answer.name.text)
    {
      report(
        .credentialInput,
        "`\(answer.name.text)` is named like a credential, but an answer is stored and shown",
        answer.name.range,
        help: "write `secret \(answer.name.text) from prompt`, or give it another name")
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
