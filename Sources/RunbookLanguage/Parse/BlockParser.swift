import RunbookPlan

/// The contents of runbooks, parts, phases and other blocks of statements.
struct BlockParser: Grammar {
  let parser: Parser

  /// A block of declarations and statements with its braces.
  func block(_ kind: BlockKind, title: BlockTitle) -> BlockSyntax {
    var block = BlockSyntax()
    block.range =
      braceParser.braces(kind, title: title) {
        parseItems(of: kind, into: &block)
      } ?? SourceRange(0, 0)
    if block.range.isEmpty { block.isDamaged = true }
    return block
  }

  /// The declarations and statements up to the closing brace or the end of the file.
  func parseItems(of kind: BlockKind, into block: inout BlockSyntax) {
    while let form = formParser.nextForm(in: kind, isDamaged: &block.isDamaged) {
      if kind.allows(form) {
        parseWhole(form, of: kind, into: &block)
        continue
      }
      if form == .rollback, let phase = RollbackBlockParser(parser: parser).block(in: kind) {
        block.statements.append(.phase(Shared(phase)))
        continue
      }
      let start = cursor.index
      formParser.reportMisplaced(form, in: kind)
      var lost = BlockSyntax()
      parseWhole(form, of: kind, into: &lost)
      block.isDamaged = true
      for token in cursor.tokens[start..<max(start, cursor.index)] { errors.lose(token) }
    }
  }

  /// Parses one item. After an error, skips to the next form.
  private func parseWhole(
    _ form: Keyword, of kind: BlockKind, into block: inout BlockSyntax
  ) {
    let wasDamaged = block.isDamaged
    block.isDamaged = false
    parseItem(form, of: kind, into: &block)
    if block.isDamaged, !current.isFirstOnLine || !cursor.beginsForm { errors.recover() }
    if wasDamaged { block.isDamaged = true }
  }

  /// Parses one declaration or statement into `block`. Marks the block as damaged if that fails.
  func parseItem(
    _ form: Keyword, of kind: BlockKind, into block: inout BlockSyntax
  ) {
    let start = cursor.index
    switch form {
    case .inventory:
      declare(declarationParser.inventory().map(DeclarationSyntax.inventory), in: &block)
    case .input: declare(declarationParser.input().map(DeclarationSyntax.input), in: &block)
    case .secret: declare(declarationParser.secret().map(DeclarationSyntax.secret), in: &block)
    case .shell: declare(declarationParser.shell(), in: &block)
    case .lock: declare(declarationParser.lock().map(DeclarationSyntax.lock), in: &block)
    case .report:
      declare(declarationParser.reportDeclaration().map(DeclarationSyntax.report), in: &block)
    case .notify:
      let keyword = current.range
      advance()
      let isForFailures = cursor.isWord("on") && cursor.isWord("failure", cursor.peek(1))
      if isForFailures { for _ in 0..<2 { advance() } }
      let address = stringParser.requiredString("a URL such as \"https://…\"")
      declare(
        address.map { .notify($0, keyword: keyword, isForFailures: isForFailures) }, in: &block)
    case .hosts: declareHosts(in: &block, of: kind)
    case .step: state(stepParser.step().map { .step($0) }, in: &block)
    case .phase: state(phase().map { .phase(Shared($0)) }, in: &block)
    case .use: state(useParser.use().map { .use(Shared($0)) }, in: &block)
    case .rolling: state(loopParser.rolling().map { .rolling(Shared($0)) }, in: &block)
    case .for: state(loopParser.loop().map { .forEach(Shared($0)) }, in: &block)
    case .parallel:
      let keyword = current.range
      advance()
      let body = self.block(.parallel, title: "`parallel`")
      block.statements.append(.parallel(Shared(body), keyword: keyword))
    case .first:
      let keyword = current.range
      advance()
      guard optionParser.require("of") else {
        block.isDamaged = true
        return
      }
      let body = self.block(.alternatives, title: "`first of`")
      block.statements.append(.firstOf(Shared(body), keyword: keyword))
    case .on:
      guard let (policy, mayFail) = declarationParser.onFailure(in: kind) else {
        block.isDamaged = true
        break
      }
      if block.onFailure != nil {
        formParser.reportRepeated(form, cursor.tokens[start].range, in: kind.shown)
      }
      block.onFailure = policy
      block.mayFail = mayFail
    case .apply:
      if block.apply != nil {
        formParser.reportRepeated(form, cursor.tokens[start].range, in: kind.shown)
      }
      if let apply = apply() { block.apply = apply } else { block.isDamaged = true }
    case .as:
      if block.user != nil {
        formParser.reportRepeated(form, cursor.tokens[start].range, in: kind.shown)
      }
      advance()
      if let user = stringParser.requiredString("the name of a user") {
        block.user = user
      } else {
        block.isDamaged = true
      }
    case .require, .unless, .run, .write, .stash, .upload, .confirm, .check, .rollback, .no, .point,
      .ask,
      .output, .keep, .retry, .timeout, .if, .download, .reboot, .reconnect, .content, .line,
      .validate, .mode, .owner, .parents:
      // Already reported as misplaced; parsed to know where it ends.
      stepParser.skipStepForm(form)
    }
    if block.isDamaged { for token in cursor.tokens[start..<cursor.index] { errors.lose(token) } }
  }

  func apply() -> ApplySyntax? {
    let keyword = current.range
    advance()
    return codeParser.requiredCode("code").map { ApplySyntax(keyword: keyword, code: $0) }
  }

  private func declare(_ declaration: DeclarationSyntax?, in block: inout BlockSyntax) {
    if let declaration {
      block.declarations.append(declaration)
    } else {
      block.isDamaged = true
    }
  }

  private func state(_ statement: StatementSyntax?, in block: inout BlockSyntax) {
    if let statement { block.statements.append(statement) } else { block.isDamaged = true }
  }

  /// A group that outputs select is a statement. Every other group is a declaration of the file.
  private func declareHosts(in block: inout BlockSyntax, of kind: BlockKind) {
    let keyword = current.range
    guard let hosts = declarationParser.hosts() else {
      block.isDamaged = true
      return
    }
    if hosts.isExported, kind != .part {
      errors.report(
        .misplacedForm, "`exported` is not allowed in \(kind.shown)", hosts.name.range,
        help: "only a group at the top level of a part can be exported")
    }
    switch hosts.selection {
    case .found, .filtered:
      if hosts.isDispensable {
        errors.report(
          .misplacedForm, "a group from an output can't be `dispensable`", hosts.name.range,
          help: "write it on the group from the inventory")
      }
      if kind == .site {
        let form = if case .found = hosts.selection { "`from output`" } else { "`in GROUP where`" }
        errors.report(
          .misplacedForm, "\(form) is not allowed here", keyword,
          help: "the site file has no outputs; declare the group in the runbook")
        errors.lose(word: hosts.name.text)
      } else {
        block.statements.append(.found(Shared(hosts)))
      }
    case .condition, .names:
      if kind == .phase || kind == .rolling || kind == .forEach {
        errors.report(
          .misplacedForm, "groups must be declared at the top level of the file", keyword,
          help: "move it there; only `hosts NAME in GROUP …` is allowed here")
        errors.lose(word: hosts.name.text)
      } else {
        block.declarations.append(.hosts(hosts))
      }
    case .damaged: errors.lose(word: hosts.name.text)
    }
  }

  private func phase() -> PhaseSyntax? {
    let documentation = cursor.documentation(before: cursor.index)
    let keyword = current.range
    advance()
    guard let name = nameParser.stepName("the name of a phase", before: "when") else {
      return nameless(block: .phase, "the phase")
    }
    var phase = PhaseSyntax(keyword: keyword, name: name, documentation: documentation)
    if current.kind == .string { phase.title = stringParser.string() }
    var options = FormOptions("when")
    repeat {
      while optionParser.option(&options) != nil { phase.when = expressionParser.expression() }
    } while skipOn("a phase")
    skipAfter("a phase")
    if let title = lateTitle() { phase.title = title }
    phase.body = block(.phase, title: BlockTitle("phase", name.text))
    return phase
  }

  /// Parses the block of a nameless statement to report the mistakes in it, then discards it.
  func nameless<Lost>(block kind: BlockKind, _ title: BlockTitle) -> Lost? {
    while current.kind != .leftBrace, current.kind != .rightBrace, current.kind != .end,
      !cursor.beginsForm
    {
      advance()
    }
    if current.kind == .leftBrace { _ = block(kind, title: title) }
    return nil
  }

  /// Reports and skips `on GROUP` on something that is not a step. Returns false if there is none.
  func skipOn(_ what: String, help: String = "write it on its steps") -> Bool {
    guard cursor.isWord("on"), !cursor.isWord("failure", next), !current.isFirstOnLine else {
      return false
    }
    errors.report(.misplacedForm, "\(what) does not accept `on`", current.range, help: help)
    advance()
    if current.kind == .word, !current.isFirstOnLine, !cursor.isWord("when"),
      !cursor.isWord("after")
    {
      errors.lose(current)
      advance()
    }
    return true
  }

  func lateTitle() -> StringSyntax? {
    guard current.kind == .string, !current.isFirstOnLine else { return nil }
    errors.report(
      .formOrder, "the title is out of order", current.range,
      help: "put it right after the name")
    return stringParser.string()
  }

  /// Reports and skips `after` on something that is not a step.
  func skipAfter(_ what: String) {
    guard cursor.isWord("after"), !current.isFirstOnLine else { return }
    errors.report(
      .misplacedForm, "\(what) does not accept `after`", current.range,
      help:
        "only steps in a `parallel` block use `after`; elsewhere statements run in the order written"
    )
    advance()
    for name in stepParser.afterNames() { errors.lose(word: name.text) }
  }
}
