import RunbookCore

/// The lines that describe a check: what was asked, what was found, what to do.
struct CheckText {
  let state: RunState
  let commands: Commands
  /// False if the screen leaves it to `show` to say where the whole output is.
  var offersLog: Bool = true

  /// - Parameter values: by default, those of `task` alone.
  func lines(_ check: Check, _ answer: ProbeAnswer?, of task: TaskState, values known: KnownValues? = nil) -> [Line] {
    guard let step = state.index.step(task.id.step) else { return [] }
    let call = NamedCall((answer?.errorText ?? []).split(separator: 10).map { Printable.text(bytes: $0) })
    let question = (check.isNegated ? "not " : "") + (call.asked ?? asked(check, known ?? KnownValues(of: [task.id], step, in: state)))
    var lines = Detail.check.lines(question, remark: check.origin.place) + call.answerLines
    if let answer {
      let isFromErrors: Bool = Self.hasFailedToSay(check, answer) && answer.text.isEmpty && !answer.errorText.isEmpty
      let errors: [UInt8] = call.asked == nil ? answer.errorText : Array(call.others.joined(separator: "\n").utf8)
      let excerpt = CheckExcerpt([answer.text, errors])
      let found: [String] = step.keepsNothing == true ? ["not kept (`keep nothing`)"] : excerpt.lines.unlessEmpty ?? ["no output"]
      let remark: String = "(" + remarks(check, answer, task) + ")"
      let text: String = (isFromErrors ? "on standard error: " : "") + found[0]
      lines +=
        found.count == 1
        ? Detail.found.lines(text, remark: remark)
        : Detail.found.lines([text] + found.dropFirst().dropLast()) + Detail.continued.lines(found[found.count - 1], remark: remark)
      if excerpt.isCut, offersLog { lines.append(Detail.log.line(commands.logs(state.runID, state.commandName(of: task.id)))) }
    }
    if answer == nil, let values = values(in: check, step, task.id) {
      lines.append(Detail.found.line(values))
    }
    if let answer, call.asked == nil, let line = Self.translation(check, answer)?.line {
      lines += Detail.rewrite.lines(line, remark: "if \(answer.status) means no")
    }
    if let answer, answer.answer == .cannotTell, step.user != nil {
      // The runbook's own remedy is for a check that ran.
      let advice = SudoAdvice.lines(for: String(decoding: answer.errorText, as: UTF8.self))
      if !advice.isEmpty { return lines + advice }
    }
    if let remedy = check.remedy {
      lines += Self.lines(remedy: state.text(remedy, for: task.id, environment: step.environment))
    }
    return lines
  }

  static func lines(remedy: String) -> [Line] {
    Detail.toDo.lines(remedy.split(separator: "\n").map(String.init))
  }

  /// Suggests a rewritten check that maps its exit status to 1. Only 1 means "no" here, since any other
  /// status may be a failure of the tool. But many tools have their own: systemctl gives 3 for a stopped
  /// unit, pg_isready 2. Nil if the check gave an answer, or is not a one-line command.
  static func translation(_ check: Check, _ answer: ProbeAnswer) -> (line: String, ending: String)? {
    guard answer.answer == .cannotTell, !answer.timedOut, case .code(let code, let says) = check.subject,
      ((says == nil ? 2 : 1)...125).contains(answer.status), code.isShell, code.isPrivate != true,
      !code.text.contains("\n"), !code.text.contains("exit ")
    else { return nil }
    let keyword: String
    switch answer.stage {
    case .require: keyword = "require"
    case .unless: keyword = "unless"
    case .check: keyword = "check"
    case .output: return nil
    }
    // If a false "no" would let an action run, map only this one status to 1.
    let isOpen = answer.stage == .unless || check.isNegated
    let exit = !isOpen ? "exit 1" : says != nil ? "test $? = \(answer.status)" : "exit $(($? == \(answer.status) ? 1 : $?))"
    let line = keyword + (check.isNegated ? " not" : "") + " `\(code.text) || \(exit)`"
    return (line + (says == nil ? "" : " says …"), "|| " + exit)
  }

  /// Its status has decided a `says`, so the output may well show the wanted text.
  private static func hasFailedToSay(_ check: Check, _ answer: ProbeAnswer) -> Bool {
    guard case .code(_, .some) = check.subject else { return false }
    return answer.status == 1 && answer.answer == (check.isNegated || answer.stage == .unless ? .cannotTell : .doesNotHold)
  }

  /// The check's text without backticks and without a leading `not`, which the caller adds.
  private func asked(_ check: Check, _ known: KnownValues) -> String {
    var text = known.text(of: check)
    if check.isNegated, text.hasPrefix("not ") { text.removeFirst(4) }
    return text
  }

  /// `lag = 50`, for the step's own outputs in an expression.
  private func values(in check: Check, _ step: Step, _ id: TaskID) -> String? {
    guard case .expression(let expression) = check.subject else { return nil }
    let values: [String] = step.outputs.map(\.name).filter(expression.names.contains).compactMap { name in
      state.evaluate(.name(name), environment: step.environment, for: id).map {
        name + " = " + Printable.head(of: Printable.text(Expression.literal($0).text), width: 100)
      }
    }
    return values.isEmpty ? nil : values.joined(separator: ", ")
  }

  /// `exit status 0, 0.1s, asked 3 times in 10s`
  private func remarks(_ check: Check, _ answer: ProbeAnswer, _ task: TaskState) -> String {
    var parts = [
      answer.timedOut ? "timed out" : answer.hasGivenUp ? "it gave up" : FailureWords.statusText(answer.status)
    ]
    if case .code = check.subject, answer.answer == .cannotTell, !answer.timedOut, !answer.hasGivenUp,
      (2...125).contains(answer.status)
    {
      parts[0] += ": only 0 is yes, and only 1 is no"
    }
    if Self.hasFailedToSay(check, answer) { parts[0] += ": `says` needs 0" }
    // The HTTP status was as expected, so the body decided.
    if case .http(_, _, .some) = check.subject, answer.status == 0 { parts = ["the body"] }
    if let duration = answer.duration { parts.append(DurationText.of(duration)) }
    if task.pollCount > 0, !task.isAskingUndo, let last = task.lastPollAt, answer.stage == .check,
      let began = state.lastForwardAttempt(of: task)?.endedAt
    {
      let span = last.milliseconds - began.milliseconds
      let time: String = DurationText.elapsed(span + 500)
      // Such a check shares its polls with the outputs.
      if !check.readsOwnOutputs {
        parts.append("tried \(task.pollCount + 1) times in \(time)")
      } else if check.within != nil {
        parts.append("tried for \(time)")
      }
    }
    return parts.joined(separator: ", ")
  }
}
