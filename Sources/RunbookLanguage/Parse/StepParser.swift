import RunbookPlan

/// The header and the forms of a step.
struct StepParser: Grammar {
  let parser: Parser

  /// `step NAME ["title"] [on [any] GROUP] [for GROUP] [where EXPR] [after A, B] [when EXPR] { … }`
  func step() -> StepSyntax? {
    let documentation = cursor.documentation(before: cursor.index)
    let keyword = current.range
    advance()
    guard
      let name = nameParser.stepName("the name of a step", before: "on", "where", "after", "when")
    else {
      while current.kind != .leftBrace, current.kind != .rightBrace, current.kind != .end,
        !cursor.beginsForm
      {
        advance()
      }
      if current.kind == .leftBrace {
        let lost = StepSyntax(
          keyword: keyword, name: Name(text: "", range: keyword), documentation: "")
        stepBody(of: lost)
      }
      return nil
    }
    let step = StepSyntax(keyword: keyword, name: name, documentation: documentation)
    if current.kind == .string { step.title = stringParser.string() }
    header(of: step)
    stepBody(of: step)
    return step
  }

  private func header(of step: StepSyntax) {
    var options = FormOptions.ofStep
    while true {
      if let option = optionParser.option(&options) {
        switch option.name {
        case "on" where step.isDelegatedToEngine:
          errors.report(
            .formOrder, "`on` must come before `for`", option.range,
            help: "write `on DELEGATE for \(step.group?.text ?? "GROUP")`")
          (step.delegate, step.isDelegatedToEngine) = (groupOfStep(), false)
        case "on":
          step.isOnAnyHost = beginsAny
          if step.isOnAnyHost { advance() }
          step.group = groupOfStep()
          // A loop after a header that lacks its block is no part of it.
          if cursor.isWord("for"), !cursor.beginsLoop {
            advance()
            (step.delegate, step.group) = (step.group, groupOfStep())
          }
        case "where":
          step.condition = expressionParser.expression()
          if step.group == nil {
            errors.report(
              .formOrder, "`where` filters a group, but this step has none",
              option.range,
              help: "write `on GROUP where …`, or use `when` to skip the whole step")
          }
        case "after": step.after += afterNames()
        case _: step.when = expressionParser.expression()
        }
      } else if cursor.isWord("for"), !cursor.beginsLoop, step.group == nil {
        advance()
        (step.group, step.isDelegatedToEngine) = (groupOfStep(), true)
      } else if current.kind == .word, !current.isFirstOnLine, cursor.currentForm == nil,
        step.group == nil, options.seen == 0
      {
        // Names of groups have no capital letters.
        if cursor.isBareTitle, !isLowerLetter(cursor.bytes[current.start]) {
          errors.expected("`on` or `{`", help: BraceParser.titleHelp)
          while current.kind == .word, !current.isFirstOnLine,
            !FormOptions.ofStep.names.contains(where: { cursor.isWord($0, current) })
          {
            errors.lose(current)
            advance()
          }
          continue
        }
        errors.expected("`on` or `{`", help: "write `on \(cursor.text(current))`")
        step.group = groupOfStep()
      } else if let title = blockParser.lateTitle() {
        step.title = title
      } else {
        return
      }
    }
  }

  /// Whether `any` stands before the name of a group, and is not that name itself.
  private var beginsAny: Bool {
    cursor.isWord("any") && next.kind == .word && (!next.isFirstOnLine || next.form == nil)
      && !FormOptions.ofStep.names.contains { cursor.isWord($0, next) }
  }

  /// Parses the group after `on`. A missing one becomes a placeholder, to avoid "no host" errors as well.
  private func groupOfStep() -> Name {
    let quoted = current.kind == .string ? String(cursor.text(current).dropFirst().dropLast()) : nil
    if let group = nameParser.reference(
      "the name of a group", before: "where", "after", "when", beforeBlock: true,
      help: quoted.flatMap(NameParser.help(forHost:)).map {
        "write the group without quotes; " + $0
      }
    ) {
      return group
    }
    if quoted != nil { _ = stringParser.stepsOverLiteral() }
    errors.lose(word: "")
    return Name(text: "", range: current.range)
  }

  func afterNames() -> [Name] {
    var names: [Name] = []
    while let name = nameParser.reference("the name of a step", before: "when", beforeBlock: true) {
      names.append(name)
      guard current.kind == .comma else { break }
      advance()
      cursor.mark(.softBreak)
    }
    return names
  }

  /// The braces of a step with its forms.
  func stepBody(of step: StepSyntax) {
    var seen = KeywordSet()
    let title =
      step.name.text.isEmpty ? "the step" : BlockTitle("step", step.name.text)
    let range = braceParser.braces(.step, title: title) {
      while let form = formParser.nextForm(in: .step, isDamaged: &step.isDamaged) {
        let start = cursor.index
        guard BlockKind.step.allows(form) else {
          step.isDamaged = true
          formParser.reportMisplaced(form, in: .step)
          skip(form)
          for token in cursor.tokens[start..<cursor.index] { errors.lose(token) }
          continue
        }
        // Only the forms in `repeatable` may occur more than once.
        if !Self.repeatable.contains(form), !seen.insert(form) {
          formParser.reportRepeated(form, current.range, in: "this step")
        }
        if !stepForm(form, into: step) {
          step.isDamaged = true
          errors.recover()
          for token in cursor.tokens[start..<cursor.index] { errors.lose(token) }
        }
      }
    }
    step.range = range ?? SourceRange(0, 0)
    if range == nil { step.isDamaged = true }
  }

  private static let repeatable = KeywordSet([.require, .unless, .check, .output])

  /// Parses a misplaced form only to find its end, then discards it.
  func skip(_ form: Keyword) {
    if BlockKind.write.allows(form) { return skipStepForm(form) }
    var lost = BlockSyntax()
    guard blocks.open.count < Limits.nestingDepth else {
      advance()
      return errors.recover()
    }
    blockParser.parseItem(form, of: .phase, into: &lost)
    if lost.isDamaged { errors.recover() }
  }

  /// Skips a form that belongs in a step or a `write` block but is elsewhere.
  func skipStepForm(_ form: Keyword) {
    if BlockKind.write.allows(form) {
      advance()
      return errors.recover()
    }
    let lost = StepSyntax(
      keyword: current.range, name: Name(text: "", range: current.range), documentation: "")
    if !stepForm(form, into: lost) { errors.recover() }
  }

  /// Parses one form of a step. Returns false if it is invalid; the caller must then skip the rest.
  private func stepForm(_ form: Keyword, into step: StepSyntax) -> Bool {
    let keyword = current.range
    switch form {
    case .require:
      advance()
      return add(checkParser.check(.remedy, of: form), to: &step.requires)
    case .unless:
      advance()
      return add(checkParser.check([], of: form), to: &step.unless)
    case .check:
      advance()
      return add(checkParser.check(.all, of: form), to: &step.checks)
    case .run: return actionParser.action(into: step, actionParser.run)
    case .write: return actionParser.action(into: step, actionParser.write)
    case .stash: return actionParser.action(into: step, actionParser.stash)
    case .upload: return actionParser.action(into: step, actionParser.upload)
    case .download: return actionParser.action(into: step, actionParser.download)
    case .reboot: return actionParser.action(into: step, actionParser.reboot)
    case .reconnect: return actionParser.action(into: step, ActionSyntax.reconnect)
    case .confirm: return actionParser.action(into: step, actionParser.confirm)
    case .ask: return actionParser.action(into: step) { actionParser.ask($0, in: step) }
    case .rollback, .no, .point: return rollback(form, into: step)
    case .output: return output(into: step)
    case .retry: return retry(into: step)
    case .timeout:
      advance()
      guard let amount = literalParser.time("a duration") else { return false }
      step.timeout = TimeoutSyntax(keyword: keyword, amount: amount)
    case .as:
      advance()
      guard let user = stringParser.requiredString("the name of a user") else { return false }
      step.user = user
    case .if:
      advance()
      step.rerunIfInterrupted = keyword
      return optionParser.require("interrupted") && optionParser.require("rerun")
    case .keep:
      advance()
      step.keepsNothing = keyword
      return optionParser.require("nothing")
    case .on:
      guard let (policy, _) = declarationParser.onFailure(in: .step) else { return false }
      step.onFailure = policy
    case .apply:
      guard let apply = blockParser.apply() else { return false }
      step.apply = apply
    case .inventory, .input, .secret, .hosts, .shell, .lock, .report, .notify, .step, .phase, .use,
      .parallel, .rolling, .first, .for, .content, .line, .validate, .mode, .owner, .parents:
      preconditionFailure("\(form) is no form of a step")
    }
    return true
  }

  private func add(_ check: CheckSyntax?, to list: inout [CheckSyntax]) -> Bool {
    guard let check else { return false }
    list.append(check)
    return true
  }

  /// `rollback [at end] [anytime]` with `CODE` or `{ run CODE check CHECK }`, or `no rollback "why"`.
  private func rollback(_ form: Keyword, into step: StepSyntax) -> Bool {
    let keyword = current.range
    advance()
    var rollback = RollbackSyntax.damaged
    if form == .point {
      guard let point = NoReturnParser(parser: parser).point(keyword) else {
        step.rollback = step.rollback ?? .damaged
        return false
      }
      rollback = point
    } else if form == .no {
      // `norollback` is already reported, and counts as both words.
      guard cursor.formWord(keyword) != "no" || optionParser.require("rollback"),
        let reason = stringParser.requiredString("a reason")
      else {
        step.rollback = step.rollback ?? .damaged
        return false
      }
      rollback = .refused(reason, keyword: keyword.through(cursor.tokens[cursor.index - 2].range))
    } else if !rollbackOptions(of: step) {
      step.rollback = step.rollback ?? .damaged
      return false
    } else if step.rollbackAtEnd != nil, !cursor.beginsCode(), current.kind != .leftBrace,
      !cursor.isWord("run")
    {
      rollback = .byAction(keyword: keyword)
    } else if current.kind == .leftBrace || cursor.isWord("run") && braceParser.lacksBraceOnLine {
      rollback = rollbackBlock(keyword)
    } else {
      if cursor.isWord("run"), !current.isFirstOnLine {
        errors.expected("code or `{`", help: "write `rollback CODE`, without `run`")
        advance()
        guard cursor.beginsCode() else { return false }
      }
      guard let code = codeParser.requiredCode("code or `{`") else {
        step.rollback = step.rollback ?? .damaged
        return false
      }
      rollback = .code(code, checks: [], keyword: keyword)
    }
    if let first = step.rollback?.keyword,
      cursor.formWord(first).first != cursor.formWord(keyword).first
    {
      let initials = [first, keyword].map { cursor.formWord($0).first }
      let forms = [Keyword.rollback, .no, .point].filter {
        initials.contains($0.word.description.first)
      }.map(\.shown)
      errors.report(
        .repeatedForm, "a step can't have both " + forms.joined(separator: " and "), keyword,
        help: "keep " + forms.joined(separator: " or "),
        notes: [.init(text: "the first one", place: Place(file, first))])
    }
    step.rollback = rollback
    return true
  }

  /// `at end [or failure]` and `anytime` after `rollback`, in either order.
  private func rollbackOptions(of step: StepSyntax) -> Bool {
    while !current.isFirstOnLine, cursor.isWord("at") || cursor.isWord("anytime") {
      let (start, isAtEnd) = (current.range, cursor.isWord("at"))
      advance()
      guard !isAtEnd || optionParser.require("end") else { return false }
      if isAtEnd, cursor.isWord("or") {
        advance()
        guard optionParser.require("failure") else { return false }
        step.isUndoneOnFailure = true
      }
      let range = start.through(cursor.tokens[cursor.index - 1].range)
      if isAtEnd { step.rollbackAtEnd = range } else { step.rollbackAnytime = range }
    }
    return true
  }

  private func rollbackBlock(_ keyword: SourceRange) -> RollbackSyntax {
    var code: CodeSyntax?
    var checks: [CheckSyntax] = []
    var isDamaged = false
    let range = braceParser.braces(.rollback, title: "`rollback`") {
      while let form = formParser.nextForm(in: .rollback, isDamaged: &isDamaged) {
        var isWhole = true
        if form == .run {
          if code != nil {
            formParser.reportRepeated(.run, current.range, in: "this `rollback`")
          }
          advance()
          code = codeParser.requiredCode("code")
          isWhole = code != nil
        } else if form == .check {
          advance()
          let check = checkParser.check([.length, .within, .every, .remedy], of: .check)
          isWhole = add(check, to: &checks)
        } else {
          isDamaged = true
          formParser.reportMisplaced(form, in: .rollback)
          skip(form)
        }
        guard !isWhole else { continue }
        isDamaged = true
        errors.recover()
      }
    }
    if let code { return .code(code, checks: checks, keyword: keyword) }
    if !isDamaged, !checks.isEmpty { return .byAction(checks: checks, keyword: keyword) }
    if !isDamaged, range != nil {
      errors.report(
        .emptyBlock, "this `rollback` runs nothing", keyword, help: "add `run CODE`")
    }
    return .damaged
  }

  /// `output NAME [: TYPE] [= DEFAULT] [from CODE]`
  private func output(into step: StepSyntax) -> Bool {
    advance()
    let following: [Token.Kind] = [.assign, .colon, .word, .rightBrace, .end]
    guard
      let name = nameParser.valueName("the name of an output", before: "from", following: following)
    else { return false }
    var output = OutputSyntax(name: name)
    (output.type, output.defaultValue, output.isUntyped) = literalParser.typeAndDefault(name)
    var options = FormOptions.ofOutput
    while let option = optionParser.option(&options) {
      if option.name == "lasting" {
        output.lasting = option.range
        continue
      }
      if option.name == "not" {
        guard optionParser.require("secret") else { return false }
        output.isNotSecret = true
        continue
      }
      if option.name == "agreed" {
        output.agreed = option.range
        continue
      }
      if option.name == "fresh" {
        output.fresh = option.range
        continue
      }
      if option.name == "result" {
        output.isResult = true
        continue
      }
      output.source = codeParser.requiredCode("code")
      if output.source == nil { step.isDamaged = true }
    }
    step.outputs.append(output)
    return true
  }

  /// `retry N [every D [up to D]]`
  private func retry(into step: StepSyntax) -> Bool {
    let keyword = current.range
    advance()
    guard let attempts = literalParser.count("the number of attempts") else { return false }
    var retry = RetrySyntax(keyword: keyword, attempts: attempts)
    var options = FormOptions.ofRetry
    while let option = optionParser.option(&options) {
      switch option.name {
      case "every":
        retry.every = literalParser.time("a duration")
        // A bare `to` can only mean `up to`.
        if cursor.isWord("to"), !current.isFirstOnLine {
          errors.expected("`up to`")
          advance()
          retry.upTo = literalParser.time("a duration")
        }
      case _:
        guard optionParser.require("to") else { return false }
        retry.upTo = literalParser.time("a duration")
        if !options.has("every") {
          errors.report(
            .formOrder, "`up to` needs `every`", option.range,
            help: "write `retry 5 every 2s up to 1m`")
        }
      }
    }
    step.retry = retry
    return true
  }
}
