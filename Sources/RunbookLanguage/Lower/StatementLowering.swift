import RunbookPlan

/// Lowers phases and blocks.
struct StatementLowering: FilePass {
  let scope: FileScope

  /// Lowers the statements of a block. The last link of `position.chain` must be that block.
  func statements(of block: BlockSyntax) -> [Statement] {
    let outer = position.user
    defer { position.setUser(outer) }
    if let name = block.user {
      literalRules.checkUser(name)
      position.setUser(valueLowering.plainText(name).map { Template(text: $0) })
    }
    let outerBlock = position.rollbackBlock
    defer { position.setRollbackBlock(outerBlock) }
    if block.onFailure == .rollback { position.setRollbackBlock(nil) }
    let statements = block.statements
    var result: [Statement] = []
    // Statements are large values, so avoid reallocation.
    result.reserveCapacity(statements.count)
    for (index, syntax) in statements.enumerated() {
      position.move(to: index)
      guard builder.countStatement(at: syntax.keyword, scope.reporter) else { break }
      if let statement = statement(syntax) { result.append(statement) }
    }
    RollbackBlockLowering(scope: scope).checkPointsOfNoReturn(in: result, of: block)
    return result
  }

  private func statement(_ syntax: StatementSyntax) -> Statement? {
    switch syntax {
    case .step(let step): .step(stepLowering.lower(step))
    case .phase(let phase): .scope(lower(phase.value))
    case .use(let use): partExpander.lower(use.value).map { .scope($0) }
    case .parallel(let block, let keyword): parallel(block.value, keyword)
    case .rolling(let rolling): LoopLowering(scope: scope).lower(rolling.value)
    case .forEach(let loop): LoopLowering(scope: scope).lower(loop.value)
    case .firstOf(let block, let keyword): firstOf(block.value, keyword)
    case .found(let hosts): SelectionLowering(scope: scope).lower(hosts.value)
    }
  }

  private func lower(_ phase: PhaseSyntax) -> Scope {
    let path = position.prefix + phase.name.text
    var result = Scope(
      path: path, name: phase.name.text, title: phase.title.flatMap { valueLowering.plainText($0) },
      when: phase.when.flatMap { typeChecker.condition($0, .init(place: .statement)) },
      environment: scope.environment, origin: origin(phase.name.range))
    result.documentation = phase.documentation
    result.onFailure = phase.body.onFailure ?? .stop
    let kind = Chain.Kind.sequence(continues: result.onFailure == .continue)
    if phase.isRollback { position.setRollbackBlock(path) }
    result.body = position.within(phase.keyword, kind, prefix: path + "/") {
      let body = statements(of: phase.body)
      guard let apply = phase.body.apply,
        let step = step(of: apply, after: body, in: phase.body)
      else { return body }
      return body + [.step(step)]
    }
    return phase.isRollback
      ? RollbackBlockLowering(scope: scope).lower(result, at: phase.keyword) : result
  }

  /// Turns a phase's `apply` into its last step, with the hosts and the user of the steps that change files.
  private func step(
    of apply: ApplySyntax, after body: [Statement], in phase: BlockSyntax
  ) -> Step? {
    var changing: [Step] = []
    var isTaken = false
    let path = position.prefix + "apply"
    Plan.forEachStep(in: body) { step in
      if step.changesFiles { changing.append(step) }
      if step.path == path || step.path.hasPrefix(path + "/") { isTaken = true }
    }
    if let later = phase.statements.first(where: { $0.keyword.start > apply.keyword.start }) {
      report(
        .formOrder, "this follows `apply`, which runs after all steps of its phase",
        later.keyword,
        help: "put `apply` at the end of the phase, and check the result after the phase")
    }
    if isTaken {
      report(
        .duplicateStep, "`apply` is already the name of a statement here", apply.keyword,
        help: "give that statement another name")
    }
    position.move(to: body.count)
    position.enter(apply.keyword, .step(continues: false))
    defer { position.leave() }
    let group = changing.first?.group
    let code = codeLowering.lower(apply.code, CodeContext(role: .action, group: group))
    guard let first = changing.first else {
      if !phase.isDamaged {
        stepRules.reportNothingToApply(apply, "no step of this phase changes files")
      }
      return nil
    }
    let user = first.user
    if let other = changing.first(where: {
      $0.group != group || $0.user != user || userMeanings(of: $0) != userMeanings(of: first)
    }) {
      report(
        .needsAction,
        "`\(first.name)` and `\(other.name)` change files on different hosts or as "
          + "different users", apply.keyword,
        help: "put `apply` in each step, or move these steps to separate phases")
    }
    var step = Step(
      path: path, name: "apply", group: group, action: .run(code),
      rollback: .code(code, checks: []), user: user, environment: scope.environment,
      origin: origin(apply.keyword))
    step.isApply = true
    if first.environment != step.environment { step.userEnvironment = first.environment }
    return step
  }

  /// Resolves the names in `as "$who"`. Equal text is not enough: each use of a part has its own `who`.
  private func userMeanings(of step: Step) -> [NameTable.Meaning?] {
    (step.user?.names ?? []).map { name in
      step.environment == scope.environment
        ? symbols.values[name]?.meaning : builder.plan.environments[step.environment].meanings[name]
    }
  }

  private func parallel(_ block: BlockSyntax, _ keyword: SourceRange) -> Statement {
    let edges = scope.loaded.outline.edges[keyword.start] ?? []
    var branches: [Parallel.Branch] = []
    // Maps statement index to branch index. They differ after a statement that could not be lowered.
    var places: [Int?] = []
    position.within(keyword, .parallel) {
      for (index, syntax) in block.statements.enumerated() {
        position.move(to: index)
        guard builder.countStatement(at: syntax.keyword, scope.reporter),
          let statement = statement(syntax)
        else {
          places.append(nil)
          continue
        }
        places.append(branches.count)
        branches.append(.init(statement))
      }
    }
    for (index, place) in places.enumerated() {
      guard let place, index < edges.count else { continue }
      var after: [Int] = []
      for edge in edges[index] {
        if let target = places[edge], !after.contains(target) { after.append(target) }
      }
      branches[place].after = after
    }
    return .parallel(Parallel(branches: branches, origin: origin(keyword)))
  }

  private func firstOf(_ block: BlockSyntax, _ keyword: SourceRange) -> Statement {
    let outerBlock = position.rollbackBlock
    defer { position.setRollbackBlock(outerBlock) }
    position.setRollbackBlock(nil)
    let alternatives = position.within(keyword, .alternatives(block.statements.count)) {
      statements(of: block).compactMap { statement -> Scope? in
        if case .scope(let scope) = statement { scope } else { nil }
      }
    }
    return .firstOf(FirstOf(alternatives: alternatives, origin: origin(keyword)))
  }
}
