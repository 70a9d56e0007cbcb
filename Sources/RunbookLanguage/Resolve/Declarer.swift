import RunbookPlan

/// Enters the declarations of a file into its symbol table.
struct Declarer: FilePass {
  let scope: FileScope

  /// Makes every name of the file known: inputs, secrets, groups, then outputs.
  func declareAll() {
    let tree = scope.loaded.tree
    for declaration in tree.body.declarations {
      switch declaration {
      case .input(let input): declare(input)
      case .secret(let secret): declare(secret)
      case .hosts(let hosts): declare(hosts)
      case .inventory, .shell, .shellText, .shellDirectory, .shellSetting, .lock, .report, .notify:
        break
      }
    }
    for (hosts, chain) in scope.loaded.outline.found { declare(hosts, at: chain) }
    ExportedGroups(scope: scope).declareAll()
    outputDeclarer.declareOutputs()
    for variable in scope.loaded.outline.loopVariables { declare(loopVariable: variable) }
  }

  private func symbol(
    _ kind: Symbol.Kind, _ meaning: NameTable.Meaning, _ what: String, _ name: Name,
    isUntyped: Bool = false
  ) -> Symbol {
    Symbol(
      kind: kind, meaning: meaning, what: what, place: Place(scope.file, name.range),
      mustBeUsed: scope.loaded.tree.kind != .site, isUntyped: isUntyped)
  }

  private func declare(_ input: InputSyntax) {
    let type = input.type ?? input.defaultValue?.value.type ?? .string
    if !input.isUntyped { checkDefault(input.defaultValue, type) }
    if type == .string || type == .list, input.limits["in"] == nil,
      CredentialName.fits(input.name.text)
    {
      report(
        .credentialInput,
        "`\(input.name.text)` is named like a credential, but an input is stored and shown",
        input.name.range,
        help: "write `secret \(input.name.text) from prompt`, or give it another name")
    }
    symbols.declare(
      input.name,
      symbol(
        .value(type), .input(input.name.text), "input", input.name, isUntyped: input.isUntyped))
    builder.add(
      InputDeclaration(
        name: input.name.text, type: type, defaultValue: input.defaultValue?.value,
        documentation: input.documentation,
        constraint: input.isUntyped
          ? nil : ConstraintRules(scope: scope).constraint(of: input, type),
        origin: origin(input.name.range)))
  }

  func checkDefault(_ value: LiteralSyntax?, _ type: ValueType) {
    guard let value, value.value.type != type else { return }
    report(
      .typeMismatch, "the default is \(value.value.type.noun), not \(type.noun)", value.range,
      help: type.literalHelp)
  }

  private func declare(_ secret: SecretSyntax) {
    let id = scope.filePrefix + secret.name.text
    symbols.declare(secret.name, symbol(.secret, .secret(id), "secret", secret.name))
  }

  private func declare(_ hosts: HostsSyntax, at chain: Chain? = nil) {
    var group = Symbol.Group(hosts, prefix: scope.filePrefix)
    if let chain, group.knownAfter != nil { group.knownAfter = [chain.unfailing.ended] }
    let symbol = symbol(.group(group), .group(group.id), "group", hosts.name)
    symbols.declare(hosts.name, hosts.isExported ? symbol.with(mustBeUsed: false) : symbol)
  }

  /// Loops that follow each other may share a variable.
  private func declare(loopVariable name: Name) {
    let meaning = NameTable.Meaning.item(scope.filePrefix + name.text)
    if symbols.values[name.text]?.meaning == meaning { return }
    symbols.declare(
      name, symbol(.value(.string), meaning, "loop variable", name).with(mustBeUsed: false))
  }
}
