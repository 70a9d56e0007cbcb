import RunbookPlan

/// `inventory`, `input`, `secret`, `hosts`, `shell`, `lock`, `report`, `on failure`.
struct DeclarationParser: Grammar {
  let parser: Parser

  func inventory() -> InventorySyntax? {
    let keyword = current.range
    advance()
    guard let path = stringParser.requiredString("the path of the inventory") else { return nil }
    var inventory = InventorySyntax(keyword: keyword, path: path)
    inventory.isDamaged = cursor.isDoubtful(cursor.tokens[cursor.index - 1])
    guard current.kind == .leftBrace else {
      if current.kind == .word, !current.isFirstOnLine, Self.roles.contains(cursor.text(current)) {
        inventory.isDamaged = true
        errors.expected("`{`")
        columns(of: &inventory)
        if current.kind == .rightBrace { advance() }
      }
      return inventory
    }
    _ = braceParser.braces(.write, title: "`inventory`") {
      columns(of: &inventory)
    }
    return inventory
  }

  private static let roles = ["name", "address", "user", "port"]

  /// `name hostname  address ip_privee`
  private func columns(of inventory: inout InventorySyntax) {
    while current.kind == .word, !cursor.beginsForm {
      let role = current.range
      cursor.mark([.pair, .softBreak])
      let reported = errors.diagnostics.count
      guard let name = optionParser.oneOf(Self.roles) else {
        inventory.isDamaged = true
        return errors.loseList()
      }
      if errors.diagnostics.count > reported { inventory.isDamaged = true }
      guard current.kind == .word || current.kind == .string else {
        inventory.isDamaged = true
        errors.expected("the column that holds the \(name)")
        return
      }
      let column =
        current.kind == .string
        ? Name(
          text: stringParser.string().literal ?? "", range: cursor.tokens[cursor.index - 1].range)
        : Name(text: cursor.text(current), range: current.range)
      if current.kind == .word, current.range == column.range { advance() }
      if inventory.columns.updateValue(column, forKey: name) != nil {
        errors.report(.repeatedForm, "`\(name)` appears twice", role, help: "keep one of them")
      }
      if current.kind == .comma {
        errors.report(
          .unexpectedToken, "columns are separated by spaces", current.range, help: "remove the `,`"
        )
        advance()
      }
    }
    if current.kind != .rightBrace {
      inventory.isDamaged = true
      if cursor.beginsForm, let open = blocks.open.last, open.title.what == "`inventory`" {
        return errors.report(
          .unclosedBlock, "the block of \(open.shown) is never closed", open.brace,
          help: "close it with `}`")
      }
      errors.expected("`name`, `address`, `user`, `port` or `}`")
      while current.kind != .rightBrace, current.kind != .end, !cursor.beginsForm { advance() }
    }
  }

  func input() -> InputSyntax? {
    let documentation = cursor.documentation(before: cursor.index)
    let keyword = current.range
    advance()
    guard let name = nameParser.valueName("the name of an input") else { return nil }
    var input = InputSyntax(keyword: keyword, name: name, documentation: documentation)
    (input.type, input.defaultValue, input.isUntyped) = literalParser.typeAndDefault(name)
    var options = FormOptions("in", "matching", "from", "to", "restricted", "reserved")
    while let option = optionParser.option(&options) {
      if let access = InputConstraint.Access(rawValue: option.name) {
        input.access = access
      } else if let literal = literalParser.literal() {
        input.limits[option.name] = literal
      } else {
        errors.expected(
          ["in": "a list of choices", "matching": "a pattern"][option.name]
            ?? "a number or a duration")
        errors.recover()
        break
      }
    }
    return input
  }

  func secret() -> SecretSyntax? {
    let keyword = current.range
    advance()
    guard let name = nameParser.valueName("the name of a secret", before: "from") else {
      return nil
    }
    var secret = SecretSyntax(keyword: keyword, name: name, source: .damaged)
    guard optionParser.require("from"),
      let kind = optionParser.oneOf(["env", "file", "command", "prompt"])
    else {
      return lost(secret)
    }
    switch kind {
    case "env":
      guard let variable = stringParser.requiredString("the name of a variable") else {
        return lost(secret)
      }
      secret.source = .environment(variable)
    case "file":
      guard let path = stringParser.requiredString("the path of a file") else {
        return lost(secret)
      }
      var key: StringSyntax?
      var options = FormOptions("key")
      while optionParser.option(&options) != nil {
        key = stringParser.requiredString("the key to look up")
      }
      secret.source = .file(path, key: key)
    case "command":
      guard let code = codeParser.requiredCode("the command that prints the secret") else {
        return lost(secret)
      }
      secret.source = .command(code)
    case _: secret.source = .prompt
    }
    return secret
  }

  /// Recovers from an invalid source. The secret is kept, so that its name is still declared.
  private func lost(_ secret: SecretSyntax) -> SecretSyntax {
    errors.lose(word: secret.name.text)
    errors.recover()
    return secret
  }

  func hosts() -> HostsSyntax? {
    let documentation = cursor.documentation(before: cursor.index)
    let keyword = current.range
    advance()
    guard let name = nameParser.valueName("the name of a group", before: "where", "is", "in") else {
      return nil
    }
    if name.text == "failure" {
      errors.lose(word: name.text)
      errors.report(
        .reservedName, "`failure` can't be a group name", name.range,
        help: "it would conflict with `on failure`; choose another name")
    }
    var hosts = HostsSyntax(
      keyword: keyword, name: name, selection: .damaged, documentation: documentation)
    var attributes = FormOptions("optional", "single", "exported", "dispensable")
    while optionParser.option(&attributes) != nil {}
    hosts.isOptional = attributes.has("optional")
    hosts.isSingle = attributes.has("single")
    hosts.isDispensable = attributes.has("dispensable")
    hosts.isExported = attributes.has("exported")
    switch optionParser.oneOf(["where", "is", "in"]) {
    case "where": hosts.selection = .condition(expressionParser.expression())
    case "is":
      var names: [StringSyntax] = []
      repeat {
        if !names.isEmpty {
          advance()
          cursor.mark(.softBreak)
        }
        guard let name = stringParser.requiredString("the name of a host") else {
          errors.recover()
          break
        }
        names.append(name)
      } while current.kind == .comma
      if !names.isEmpty { hosts.selection = .names(names) } else { errors.lose(word: name.text) }
    case "in":
      let group = nameParser.reference("the group to select from")
      if let group, cursor.isWord("where") {
        cursor.mark(.softBreak)
        advance()
        hosts.selection = .filtered(within: group, expressionParser.expression())
        break
      }
      guard let group, optionParser.oneOf(["from", "where"], before: ["output"]) == "from",
        optionParser.require("output"),
        let output = nameParser.reference("the name of an output")
      else {
        errors.lose(word: name.text)
        errors.recover()
        break
      }
      hosts.selection = .found(within: group, output: output)
    case _:
      errors.lose(word: name.text)
      errors.recover()
    }
    return hosts
  }

  /// `shell CODE`, `shell [NAME] from file "PATH"`, `shell NAME from directory "PATH"` or `shell is "NAME"`
  func shell() -> DeclarationSyntax? {
    let keyword = current.range
    advance()
    let isNamed = current.kind == .word && cursor.isWord("from", next)
    if !isNamed, cursor.isWord("is") { return shellSetting(keyword) }
    guard isNamed || cursor.isWord("from") else {
      return codeParser.requiredCode("code").map { .shell($0, keyword) }
    }
    let name = isNamed ? nameParser.valueName("the name of a variable") : nil
    advance()
    if cursor.isWord("directory") {
      if !isNamed {
        errors.expected("`file`", help: "a directory needs a name: `shell NAME from directory`")
      }
      advance()
      guard let path = stringParser.requiredString("the path of a directory"), let name else {
        return nil
      }
      return .shellDirectory(name, path: path, keyword: keyword)
    }
    guard optionParser.require("file"), let path = stringParser.requiredString("the path of a file")
    else { return nil }
    if let name { return .shellText(name, path: path, keyword: keyword) }
    return .shell(CodeSyntax(text: "", range: path.range, path: path), keyword)
  }

  private func shellSetting(_ keyword: SourceRange) -> DeclarationSyntax? {
    advance()
    guard let name = stringParser.requiredString("the name of a shell") else { return nil }
    var setting = ShellSettingSyntax(keyword: keyword, name: name)
    var options = FormOptions("login")
    while let option = optionParser.option(&options) { setting.login = option.range }
    return .shellSetting(setting)
  }

  func lock() -> LockSyntax? {
    let keyword = current.range
    advance()
    guard let text = stringParser.requiredString("the name of the lock") else { return nil }
    var lock = LockSyntax(keyword: keyword, text: text)
    var options = FormOptions("on", "yielding")
    while !beginsOnFailure, let option = optionParser.option(&options) {
      if option.name == "on" { lock.group = nameParser.reference("the name of a group") }
    }
    lock.isYielding = options.has("yielding")
    return lock
  }

  func reportDeclaration() -> ReportSyntax? {
    let keyword = current.range
    advance()
    guard let path = stringParser.requiredString("the path of the report") else { return nil }
    var report = ReportSyntax(keyword: keyword, path: path)
    var options = FormOptions("section", "language", "on", "summary")
    while !beginsOnFailure, !(cursor.isWord("on") && options.has("on")),
      let option = optionParser.option(&options)
    {
      switch option.name {
      case "section": report.section = stringParser.requiredString("the name of the section")
      case "language":
        let range = current.range
        report.language = optionParser.oneOf(["en", "fr"], before: ["on", "summary"]).map {
          Name(text: $0, range: range)
        }
      case "summary": report.summary = summaryNames()
      case _: report.group = nameParser.reference("the name of a group")
      }
    }
    return report
  }

  private func summaryNames() -> [StringSyntax] {
    var names: [StringSyntax] = []
    while let name = stringParser.requiredString("the name of an output, step or phase") {
      names.append(name)
      guard current.kind == .comma else { break }
      advance()
      cursor.mark(.softBreak)
    }
    return names
  }

  private var beginsOnFailure: Bool { cursor.isWord("on") && cursor.isWord("failure", next) }

  /// `on failure stop | rollback | continue`, in a `rolling` also `continue up to N`
  func onFailure(
    in kind: BlockKind
  ) -> (policy: FailurePolicy, mayFail: RollingSyntax.Size?)? {
    advance()
    guard optionParser.require("failure"),
      let policy = optionParser.oneOf(["stop", "rollback", "continue"]).flatMap(
        FailurePolicy.init(rawValue:))
    else { return nil }
    guard cursor.isWord("up"), !current.isFirstOnLine else { return (policy, nil) }
    let keyword = current.range
    advance()
    guard optionParser.require("to"),
      let count = loopParser.size("the number of hosts that may fail")
    else { return nil }
    if kind == .rolling, policy == .continue { return (policy, count) }
    errors.report(
      .misplacedForm, "only `on failure continue` of a `rolling` block takes `up to`", keyword,
      help: "remove it: only `rolling` counts failed hosts")
    return (policy, nil)
  }
}
