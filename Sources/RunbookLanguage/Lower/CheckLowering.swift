import RunbookPlan

/// Lowers `require`, `unless` and `check`.
struct CheckLowering: FilePass {
  let scope: FileScope

  func lower(
    _ syntax: [CheckSyntax], role: CodeContext.Role, _ context: ReadingContext
  ) -> [Check] {
    if syntax.isEmpty { return [] }
    var checks: [Check] = []
    // Checks are large values, so avoid reallocation.
    checks.reserveCapacity(syntax.count)
    for check in syntax {
      if let lowered = lower(check, role: role, context) { checks.append(lowered) }
    }
    return checks
  }

  /// The `check` forms of a step, which may read its outputs.
  func lowerChecks(of step: StepSyntax, at path: StepPath, _ context: ReadingContext) -> [Check] {
    if step.outputs.isEmpty { return lower(step.checks, role: .check, context) }
    return step.checks.compactMap { syntax in
      let (lowered, own) = position.readingOutputs(of: path) {
        lower(syntax, role: .check, context)
      }
      guard var check = lowered else { return nil }
      // The engine evaluates an expression after the outputs anyway.
      if !own.isEmpty, FlowRules(scope: scope).allows(syntax, reading: own, of: step),
        check.isAskedOnHost || check.within != nil
      {
        check.ownOutputs = own.map(\.name)
      }
      return check
    }
  }

  func lower(
    _ syntax: CheckSyntax, role: CodeContext.Role, _ context: ReadingContext
  ) -> Check? {
    let subject: Check.Subject
    switch syntax.subject {
    case .code(let code, let says):
      let role = syntax.isNegated ? CodeContext.Role.openGuard : role
      let lowered = codeLowering.lower(code, CodeContext(role: role, group: context.group))
      literalRules.checkText(says, "the text to match")
      if says != nil, role == .openGuard { AnswerRules(scope: scope).checkDenial(code) }
      subject = .code(lowered, says: says.map { valueLowering.template($0, context) })
    case .tcp(let address):
      literalRules.checkAddress(address)
      subject = .tcp(valueLowering.template(address, context))
    case .http(let url, let status, let says):
      literalRules.checkURL(url)
      literalRules.checkText(says, "the text to match")
      subject = .http(
        valueLowering.template(url, context), status: literalRules.checkedStatus(status),
        says: says.map { valueLowering.template($0, context) })
    case .expression(let expression):
      guard let condition = typeChecker.condition(expression, context) else { return nil }
      subject = .expression(condition)
    case .damaged: return nil
    }
    literalRules.checkText(syntax.remedy, "the advice for the operator")
    checkLength(syntax)
    var check = Check(
      subject: subject, isNegated: syntax.isNegated,
      length: syntax.length.map { valueLowering.time($0) },
      within: syntax.within.map { valueLowering.time($0) },
      every: syntax.every.map { valueLowering.time($0) },
      isLasting: syntax.isLasting,
      remedy: syntax.remedy.map { valueLowering.template($0, context) }, text: text(of: syntax),
      origin: origin(syntax.range))
    if syntax.isVerdict { check.isVerdict = true }
    return check
  }

  /// Reports a `for` on an expression, or one that is longer than `within`. Only literals are checked.
  private func checkLength(_ check: CheckSyntax) {
    guard case .literal(let length)? = check.length else { return }
    if case .expression = check.subject {
      return report(
        .outOfRange, "an expression does not change over time", length.range,
        help: "`for` applies only to code, `tcp` and `http`")
    }
    guard case .literal(let within)? = check.within, case .duration(let most) = within.value,
      case .duration(let least) = length.value, least > most
    else { return }
    report(
      .outOfRange, "`for` is longer than `within`", length.range,
      help: "`within` limits the total time, so it must be at least as long")
  }

  /// The source text of the check on one line. Multi-line code is cut to its first line.
  private func text(of check: CheckSyntax) -> String {
    guard case .code(let code, let says) = check.subject else { return check.words }
    let text = code.path.map { "file " + ($0.literal ?? "") } ?? code.text
    let isPlain = !check.isNegated && says == nil && !text.hasByte { $0 < 0x20 }
    if isPlain { return text }
    let lines = text.utf8.split(separator: 0x0A).map { oneLine(String(Substring($0))) }
      .filter { !$0.isEmpty && !$0.hasPrefix("#!") }
    let words =
      (check.isNegated ? "not " : "") + (lines.first ?? "") + (lines.count > 1 ? " …" : "")
    return words + (says.map { " says " + scope.file.text($0.range) } ?? "")
  }

  private func oneLine(_ text: String) -> String {
    // Most code is one plain line already.
    var last: UInt8 = 0x20
    let isPlain = text.utf8.allSatisfy { byte in
      defer { last = byte }
      return byte < 0x80 && byte >= 0x20 && !(byte == 0x20 && last == 0x20)
    }
    if isPlain, last != 0x20 { return text }
    return text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
  }
}
