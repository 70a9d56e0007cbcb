import RunbookPlan

/// Lowers the inventory, secrets, groups, locks, reports and receivers of a file.
struct DeclarationLowering: FilePass {
  let scope: FileScope

  /// Declares all names before it lowers any content, so that their order does not matter.
  func lowerAll() {
    declarer.declareAll()
    let declarations = scope.loaded.tree.body.declarations
    shellLowering.checkSettings(in: declarations)
    shellLowering.checkInheritedTexts()
    for case .shellText(let name, let path, _) in declarations {
      shellLowering.addText(name, from: path)
    }
    for case .shellDirectory(let name, let path, _) in declarations {
      shellLowering.addDirectory(name, from: path)
    }
    for case .shell(let code, _) in declarations { shellLowering.addShell(code) }
    library.resolveCalls()
    var inventory: SourceRange?
    for declaration in declarations {
      switch declaration {
      case .inventory(let syntax):
        if let first = inventory {
          report(
            .repeatedForm, "`inventory` appears twice in this file", syntax.keyword,
            help: "keep one of them",
            notes: [.init(text: "the first one", place: Place(scope.file, first))])
        }
        inventory = inventory ?? syntax.keyword
        builder.setInventory(
          lower(syntax), isDamaged: syntax.isDamaged || syntax.path.literal == nil)
      case .secret(let secret): lower(secret)
      case .hosts(let hosts): lower(hosts)
      case .lock(let lock): lower(lock)
      case .report(let syntax): lower(syntax)
      case .notify(let address, let keyword, let isForFailures):
        notify(address, keyword, isForFailures: isForFailures)
      case .input, .shell, .shellText, .shellDirectory, .shellSetting: break
      }
    }
  }

  private func lower(_ inventory: InventorySyntax) -> InventoryDeclaration {
    literalRules.checkText(inventory.path, "the path of the inventory")
    let path = valueLowering.plainText(inventory.path) ?? ""
    func column(_ role: String) -> String? {
      inventory.columns[role].map { Inventory.cleaned($0.text) }
    }
    return InventoryDeclaration(
      path: path, nameColumn: column("name"), addressColumn: column("address"),
      userColumn: column("user"), portColumn: column("port"), origin: origin(inventory.path.range))
  }

  private func lower(_ secret: SecretSyntax) {
    let source: SecretDeclaration.Source
    switch secret.source {
    case .environment(let variable):
      literalRules.checkVariable(variable)
      source = .environment(valueLowering.plainText(variable) ?? "")
    case .file(let path, let key):
      literalRules.checkText(path, "the path of the file")
      literalRules.checkText(key, "the key")
      source = .file(
        valueLowering.plainText(path) ?? "", key: key.flatMap { valueLowering.plainText($0) })
    case .command(let code): source = .command(codeLowering.lower(code, .init(role: .secret)))
    case .prompt: source = .prompt
    case .damaged: return
    }
    builder.add(
      SecretDeclaration(
        id: scope.filePrefix + secret.name.text, name: secret.name.text, source: source,
        environment: scope.environment, origin: origin(secret.name.range)))
  }

  private func lower(_ hosts: HostsSyntax) {
    let selection: GroupDeclaration.Selection
    switch hosts.selection {
    case .condition(let syntax):
      let isOfSite = scope.loaded.tree.kind == .site && compilation.main.tree.kind != .site
      let resolve = { typeChecker.condition(syntax, .init(place: .inventory)) }
      let condition =
        isOfSite
        ? symbols.deferringUses(to: scope.filePrefix + hosts.name.text, resolve) : resolve()
      guard let condition else { return }
      selection = .condition(condition)
    case .names(let names):
      let texts = names.compactMap { valueLowering.plainText($0) }
      // "?" is the parser's placeholder for a string that it could not read.
      if texts.contains("?") { return }
      selection = .names(texts)
    case .found, .filtered, .damaged: return
    }
    addGroup(hosts, selection)
  }

  /// Remembers a group; it goes into the plan when something uses it.
  func addGroup(_ hosts: HostsSyntax, _ selection: GroupDeclaration.Selection) {
    let id = scope.filePrefix + hosts.name.text
    var group = GroupDeclaration(
      id: id, name: hosts.name.text, selection: selection,
      isOptional: hosts.isOptional ? true : nil, isSingle: hosts.isSingle ? true : nil,
      documentation: hosts.documentation,
      environment: scope.environment, origin: origin(hosts.name.range))
    if hosts.isDispensable { group.isDispensable = true }
    builder.add(group)
  }

  private func lower(_ lock: LockSyntax) {
    literalRules.checkText(lock.text, "the name of the lock")
    let name = valueLowering.template(lock.text, .init(place: .beforeRun))
    let group = lock.group.flatMap { nameResolver.group($0, hasFound: false) }
    var declaration = LockDeclaration(
      name: name, group: group?.id, environment: scope.environment, origin: origin(lock.keyword))
    if lock.isYielding { declaration.isYielding = true }
    builder.add(declaration)
  }

  private func lower(_ syntax: ReportSyntax) {
    literalRules.checkText(syntax.path, "the path of the report")
    literalRules.checkText(syntax.section, "the name of the section")
    let path = valueLowering.template(syntax.path, .init(place: .beforeRun))
    let group = syntax.group.flatMap { nameResolver.group($0, hasFound: false) }
    builder.add(
      ReportDeclaration(
        path: path, section: syntax.section.flatMap { valueLowering.plainText($0) },
        language: syntax.language?.text ?? "en", group: group?.id,
        summary: syntax.summary.isEmpty
          ? nil : syntax.summary.compactMap { valueLowering.plainText($0) },
        environment: scope.environment, origin: origin(syntax.keyword)))
  }

  /// `notify "URL"`: the only string that may contain secrets, since it is never shown.
  private func notify(_ address: StringSyntax, _ keyword: SourceRange, isForFailures: Bool) {
    literalRules.checkText(address, "the address")
    let pieces = address.pieces.map { piece -> Template.Piece in
      switch piece.content {
      case .text(let text): return .text(text)
      case .name(let name):
        if case .secret? = symbols.values[name]?.kind {
          checkReceiverSecret(name, piece.range)
        } else {
          nameResolver.check(name: Name(text: name, range: piece.range), .init(place: .beforeRun))
        }
        return .name(name)
      }
    }
    let rules = ReceiverRules(address) { name in
      if case .secret? = symbols.values[name]?.kind { true } else { false }
    }
    if let mistake = rules.mistake {
      report(.outOfRange, mistake.text, address.range, help: mistake.help)
    }
    builder.add(
      ReceiverDeclaration(
        address: Template(pieces), environment: scope.environment, origin: origin(keyword),
        isForFailures: isForFailures))
  }

  /// Rejects a `prompt` secret: notifications are also sent by processes that have prompted nobody.
  private func checkReceiverSecret(_ name: String, _ range: SourceRange) {
    let trees = [scope.loaded.tree, compilation.site?.tree].compactMap(\.self)
    for case .secret(let secret) in trees.flatMap(\.body.declarations)
    where secret.name.text == name {
      guard case .prompt = secret.source else { continue }
      report(
        .wrongKind, "`notify` can't use `\(name)`: nobody may be present to answer its prompt",
        range,
        help: "declare it with `from env`, `from file` or `from command`")
    }
  }
}
