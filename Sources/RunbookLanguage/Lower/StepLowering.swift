import RunbookPlan

/// Lowers a step with its rollback and outputs.
struct StepLowering: FilePass {
  let scope: FileScope

  func lower(_ syntax: StepSyntax) -> Step {
    let path = position.prefix + syntax.name.text
    let origin = origin(syntax.name.range)
    let title = syntax.title.flatMap { valueLowering.plainText($0) }
    let when = syntax.when.flatMap { typeChecker.condition($0, .init(place: .statement)) }
    // Keep the name of an unknown group, so that `$host` does not cause a second error.
    let group = syntax.group.map { nameResolver.group($0)?.id ?? $0.text }
    position.enter(syntax.keyword, .step(continues: false))
    let context = ReadingContext(place: .step, group: group)
    let selection = syntax.condition.flatMap {
      typeChecker.condition($0, .init(place: .hosts, group: group))
    }
    let requires = checkLowering.lower(syntax.requires, role: .check, context)
    let unless = checkLowering.lower(syntax.unless, role: .openGuard, context)
    let action = syntax.action.map { actionLowering.lower($0, context) }
    let validate = syntax.action?.validate.map { code in
      let lowered = codeLowering.lower(code, .init(role: .action, group: group))
      if !code.isDamaged { ContentRules(scope: scope).checkValidation(lowered, at: code.range) }
      return lowered
    }
    let checks = checkLowering.lowerChecks(of: syntax, at: path, context)
    var rollbackChecks: [Check]?
    let (rollback, readInRollback) = position.readingOutputs(of: path) {
      if case .byAction(let checks, _)? = syntax.rollback, !checks.isEmpty {
        rollbackChecks = checkLowering.lower(checks, role: .check, context)
      }
      return lower(syntax.rollback, of: action, context)
    }
    let outputs = syntax.outputs.map { lower($0, of: syntax, path: path, context) }
    let retry = syntax.retry.map { retry in
      Retry(
        attempts: valueLowering.count(retry.attempts),
        every: retry.every.map { valueLowering.time($0) },
        upTo: retry.upTo.map { valueLowering.time($0) })
    }
    let timeout = syntax.timeout.map { valueLowering.time($0.amount) }
    let user =
      syntax.user.map { valueLowering.template($0, context) }
      ?? (group == nil || syntax.isDelegatedToEngine ? nil : position.user)
    literalRules.checkUser(syntax.user)
    if user != nil, case .secret? = symbols.values[SecretDeclaration.sudoPassword]?.kind {
      _ = symbols.use(SecretDeclaration.sudoPassword)
    }
    if !syntax.isDamaged { stepRules.checkForms(of: syntax, action) }
    position.leave()
    var step = Step(
      path: path, name: syntax.name.text, title: title, documentation: syntax.documentation,
      group: group, when: when, requires: requires, unless: unless, action: action,
      checks: checks, rollback: rollback, outputs: outputs, retry: retry, timeout: timeout,
      user: user, rerunIfInterrupted: syntax.rerunIfInterrupted != nil,
      onFailure: syntax.onFailure ?? .stop, environment: scope.environment, origin: origin)
    if syntax.keepsNothing != nil { step.keepsNothing = true }
    step.condition = selection
    step.delegate = DelegationRules(scope: scope).delegate(of: syntax)
    if syntax.isDelegatedToEngine { step.isDelegatedToEngine = true }
    if syntax.isOnAnyHost { step.isOnAnyHost = true }
    let withoutDefault = readInRollback.filter { $0.defaultValue == nil }.map(\.name)
    if !withoutDefault.isEmpty { step.outputsInRollback = withoutDefault }
    (step.validate, step.builtInRollbackChecks) = (validate, rollbackChecks)
    step.parentsMode = syntax.action?.parents.map { literalRules.mode(of: $0) }
    if case .write(let write)? = syntax.action, case .file(let path, _)? = write.content {
      step.sourceMode = path.literal.flatMap(loader.text)?.privateMode
    }
    for mode in (step.jinjaTemplate?.files ?? []).compactMap({ loader.text($0.path)?.privateMode })
    {
      step.sourceMode = mode & (step.sourceMode ?? mode)
    }
    if case .write(_, .code(let code), _, _)? = action {
      let own: Int? = code.file.flatMap(codeFiles.file)?.privateMode
      let used: Int? = code.isShell ? library.privateNames.mode(of: code.text) : nil
      step.sourceMode = (own ?? used).map { $0 & (used ?? $0) }
    }
    if syntax.rollbackAtEnd != nil { step.isUndoneAtEnd = true }
    if syntax.isUndoneOnFailure { step.isUndoneOnFailure = true }
    if syntax.rollbackAnytime != nil { step.isUndoneAnytime = true }
    step.apply = syntax.apply.map {
      codeLowering.lower($0.code, .init(role: .action, group: group))
    }
    if case .run? = action, syntax.rollback == nil, let block = position.rollbackBlock {
      step.rollback = .code(Code(text: ":", origin: origin), checks: [])
      step.undoneBy = block
    }
    HostInfluence(scope: scope).note(step)
    return step
  }

  func lower(
    _ rollback: RollbackSyntax?, of action: Action?, _ context: ReadingContext
  ) -> Rollback {
    switch rollback {
    case .code(let code, let checks, _)?:
      let lowered = codeLowering.lower(code, CodeContext(role: .action, group: context.group))
      return .code(lowered, checks: checkLowering.lower(checks, role: .check, context))
    case .refused(let reason, _)?:
      literalRules.checkText(reason, "the reason")
      return .refused(valueLowering.plainText(reason) ?? "")
    case .noReturn(let reason, let file, _)?:
      literalRules.checkText(reason, "the reason")
      return .noReturn(
        PointOfNoReturn(
          reason: valueLowering.plainText(reason) ?? "",
          overrideFile: file.map {
            valueLowering.template($0, ReadingContext(place: .step, group: nil))
          }))
    case .damaged?: return .notNeeded
    case .byAction?, nil: return action?.rollback == nil ? .notNeeded : .byAction
    }
  }

  func lower(
    _ output: OutputSyntax, of step: StepSyntax, path: StepPath, _ context: ReadingContext
  ) -> OutputDeclaration {
    let name = output.name.text
    let type = output.type ?? output.defaultValue?.value.type ?? .string
    if !output.isUntyped { declarer.checkDefault(output.defaultValue, type) }
    let source = output.source.map {
      codeLowering.lower($0, CodeContext(role: .text, group: context.group))
    }
    if output.source == nil, !step.isDamaged { stepRules.checkSource(of: output, step) }
    compilation.secretOutputs.add(
      writing:
        .init(
          step: path, name: name, hasSource: source != nil, type: type,
          place: Place(scope.file, output.name.range), isLasting: output.lasting != nil,
          isFresh: output.fresh != nil, isResult: output.isResult, isAgreed: output.agreed != nil,
          isNotSecret: output.isNotSecret))
    var isByHost = false
    if let group = step.group, case .group(let symbol)? = symbols.values[group.text]?.kind {
      isByHost = !symbol.isOneByName && !step.isOnAnyHost && output.agreed == nil
    }
    var declaration = OutputDeclaration(
      name: name, type: type, defaultValue: output.defaultValue?.value, source: source,
      isByHost: isByHost, origin: origin(output.name.range),
      isLasting: output.lasting == nil ? nil : true)
    if output.fresh != nil { declaration.isFresh = true }
    if output.isResult { declaration.isResult = true }
    if output.agreed != nil { declaration.isAgreed = true }
    if output.isNotSecret { declaration.isNotSecret = true }
    return declaration
  }
}
