/// Resolves names and turns syntax trees into the plan, inlining the parts that are used.
///
/// It walks the files in execution order and reports every mistake on the way. If there are errors, the
/// compiler does not return the result as a plan.
struct Lowering {
  var loader: FileLoader
  var plan: Plan
  /// The scope of the current file. While a `use` is lowered, that is the part's file.
  var scope: FileScope
  private let main: LoadedFile
  private let site: LoadedFile?
  /// The site's declarations by name, visible in every file.
  private var siteValues: [String: Symbol] = [:]
  private var siteWords = WordTable()
  /// The scope of the site file, whose `shell` code is prepended to all other shell code.
  private var siteScope: FileScope?
  /// The parts whose uses are being lowered, outermost first.
  var activeParts: [String] = []
  /// The `use` of each active part; nil for a part that is checked on its own.
  var activeUses: [Place?] = []
  /// All declared groups. Only those that are used go into the plan.
  var groups: [GroupID: GroupDeclaration] = [:]
  var usedGroups: Set<GroupID> = []
  /// Parts already reported as missing, so that each is reported once.
  var missingParts: Set<String> = []
  var secretCandidates = SecretCandidates()
  /// Inputs that are used as a count or duration, for example in `retry` or `timeout`.
  var amounts: Set<String> = []
  /// Whether the `inventory` declaration was lost to a syntax error, so that groups can't be checked.
  var hasLostInventory = false
  /// The `as "USER"` of the innermost block that has one. It applies to the block's steps on hosts.
  private var user: Template?
  private var statementCount = 0
  /// A hint for the line lookup: the next origin is usually near the previous one.
  private var lastLine = 0

  /// The most statements in one plan. Stops nested parts from multiplying without bound.
  private static let statementLimit = 200_000

  init(_ loader: FileLoader, site: LoadedFile?, main: LoadedFile) {
    self.loader = loader
    self.site = site
    self.main = main
    let file = main.file
    plan = Plan(
      name: main.tree.name.text, documentation: main.tree.documentation,
      origin: file.origin(at: main.tree.name.range.start))
    scope = FileScope(main, prefix: "", environment: 0)
  }

  mutating func run() -> Plan? {
    plan.environments = [NameTable()]
    // Only a part can be in a cycle: a runbook may have the same name as a part that it uses.
    if main.tree.kind == .part {
      activeParts = [main.tree.name.text]
      activeUses = [nil]
    }
    if let site {
      scope = FileScope(site, prefix: "", environment: 0)
      declareAll()
      lowerDeclarations()
      siteValues = scope.values.mapValues { $0.with(mustBeUsed: false) }
      siteScope = scope
      siteWords = scope.words
    }
    open(main, prefix: "", environment: 0, parameters: standIns(for: main))
    plan.title = main.tree.title.flatMap { plainText($0) }
    declareAll()
    lowerDeclarations()
    if main.tree.kind != .site {
      plan.onFailure = main.tree.body.onFailure ?? .stop
      plan.leavesFailedHostsOut = true
      plan.body = statements(of: main.tree.body)
      checkUnused()
    }
    plan.environments[0] = nameTable()
    let isDamaged = main.tree.body.isDamaged || site?.tree.body.isDamaged ?? false
    if plan.inventory == nil, isDamaged { hasLostInventory = true }
    collect()
    checkSecretOutputs()
    return main.tree.kind == .runbook ? plan : nil
  }

  // MARK: - Scopes

  /// Starts the scope of a file, with the site's names and the file's parameters declared.
  mutating func open(
    _ loaded: LoadedFile, prefix: String, environment: Int, parameters: [String: Symbol]
  ) {
    scope = FileScope(loaded, prefix: prefix, environment: environment)
    scope.values = siteValues
    scope.words = siteWords
    if let siteScope { scope.takeShell(of: siteScope) }
    if let site {
      scope.lostWords.formUnion(site.tree.lostWords)
      if site.tree.lacksName { scope.isIncomplete = true }
    }
    for parameter in loaded.tree.parameters {
      guard let symbol = parameters[parameter.name.text] else {
        let name = parameter.name.text
        scope.lostWords.formUnion([name, name + "_addresses", name + "_by_host"])
        continue
      }
      declare(parameter.name, symbol)
    }
  }

  /// Placeholder symbols for the parameters of a part that is checked on its own.
  private func standIns(for loaded: LoadedFile) -> [String: Symbol] {
    var symbols: [String: Symbol] = [:]
    for parameter in loaded.tree.parameters where !parameter.isDamaged {
      let name = parameter.name.text
      let kind: Symbol.Kind
      let meaning: NameTable.Meaning
      switch parameter.kind {
      case .value(let type): (kind, meaning) = (.value(type), .input(name))
      case .secret: (kind, meaning) = (.secret, .secret(name))
      case .hosts:
        // The argument may be a single host. Assume so, to avoid false errors about per-host outputs.
        kind = .group(.init(id: name, isOneByName: true, foundIn: nil))
        meaning = .group(name)
      }
      symbols[name] = Symbol(
        kind: kind, meaning: meaning, what: "parameter",
        place: Place(loaded.file, parameter.name.range), mustBeUsed: true)
    }
    return symbols
  }

  /// The name table of the current file: every value, and the groups and secrets it uses.
  private func nameTable() -> NameTable {
    var table = NameTable(shell: scope.shell)
    table.meanings.reserveCapacity(scope.values.count)
    for (name, symbol) in scope.values {
      switch symbol.kind {
      case .addresses, .byHost: break
      case .group, .secret:
        if scope.used.contains(name) { table.meanings[name] = symbol.meaning }
      case .value, .output:
        if isInPlan(name, symbol) { table.meanings[name] = symbol.meaning }
      }
    }
    if scope.shell.isEmpty { return table }
    var callers: [String: [String]] = [:]
    for (name, meaning) in table.meanings {
      switch meaning {
      case .literal, .input, .group: continue
      case .secret, .output: break
      }
      for word in [name, name + "_by_host"] where scope.shellWords[word] != nil {
        callers[word] = shellCallers(of: word)
      }
    }
    table.shellCallers = callers
    return table
  }

  /// An input of the site without a default need not be given to runbooks that do not use it.
  private func isInPlan(_ name: String, _ symbol: Symbol) -> Bool {
    guard case .input(let input) = symbol.meaning else { return true }
    return plan.inputs.contains { $0.name == input && ($0.defaultValue != nil || isUsed(input)) }
      || main.tree.kind != .runbook
  }

  private func isUsed(_ input: String) -> Bool {
    usedInputs.contains(input) || scope.used.contains(input)
      || usedGroups.contains { groupInputs[$0]?.contains(input) ?? false }
  }

  /// Inputs that parts read through parameters or by the site's names.
  var usedInputs: Set<String> = []
  /// The inputs in the `where` of each site group. They count as used only if the group is used.
  private var groupInputs: [GroupID: Set<String>] = [:]

  /// Removes the site's unused declarations from the plan.
  private mutating func collect() {
    let siteName = site?.file.name
    usedInputs.formUnion(scope.used)
    for group in usedGroups { usedInputs.formUnion(groupInputs[group] ?? []) }
    plan.inputs.removeAll {
      $0.origin.file == siteName && $0.defaultValue == nil && !usedInputs.contains($0.name)
    }
    let told = Set((plan.receivers ?? []).flatMap(\.address.names))
    plan.receivers = plan.receivers?.map { receiver in
      var receiver = receiver
      receiver.secrets = plan.secrets.filter { receiver.address.names.contains($0.id) }
      return receiver
    }
    // Secrets used only by `notify` are removed too: a run must start even if they can't be read.
    plan.secrets.removeAll {
      ($0.origin.file == siteName || told.contains($0.id)) && !usedSecrets.contains($0.id)
    }
    plan.groups = groupOrder.compactMap { usedGroups.contains($0) ? groups[$0] : nil }
  }

  var usedSecrets: Set<SecretID> = []
  /// Groups in the order of their declarations.
  var groupOrder: [GroupID] = []

  private func siteValue(_ name: String) -> Symbol? { siteValues[name] }

  // MARK: - Reports

  mutating func report(
    _ code: DiagnosticCode, _ summary: String, _ range: SourceRange, help: String? = nil,
    notes: [Diagnostic.Note] = []
  ) {
    loader.diagnostics.report(
      Diagnostic(code, summary, at: Place(scope.file, range), help: help, notes: notes))
  }

  mutating func origin(_ range: SourceRange) -> Origin {
    let line = scope.file.line(at: range.start, near: &lastLine)
    return scope.file.origin(at: range.start, onLine: line)
  }

  /// Counts a statement; false once there are too many, which is reported once.
  mutating func count(_ range: SourceRange) -> Bool {
    statementCount += 1
    if statementCount == Self.statementLimit + 1 {
      report(
        .tooLarge, "this runbook has more than \(Self.statementLimit) statements", range,
        help: "a part that uses parts which use parts multiplies; use fewer")
    }
    return statementCount <= Self.statementLimit
  }

  /// Reports names that this file declares and never uses.
  private mutating func checkUnused() {
    if scope.loaded.tree.lacksSomething { return }
    let told = Set((plan.receivers ?? []).flatMap(\.address.names))
    for (name, symbol) in scope.values where symbol.mustBeUsed && !scope.used.contains(name) {
      if scope.lostWords.contains(name) || told.contains(name) { continue }
      loader.diagnostics.report(
        Diagnostic(
          .unused, "\(symbol.what) `\(name)` is never used", at: symbol.place,
          help: "remove it, or use it"))
    }
  }
}

/// The declarations of a file. All names are declared before any content is lowered, so order
/// does not matter.
extension Lowering {
  // MARK: - Names

  /// Makes every name of the file known: inputs, secrets, groups, then outputs.
  private mutating func declareAll() {
    let tree = scope.loaded.tree
    for declaration in tree.body.declarations {
      switch declaration {
      case .input(let input): declare(input)
      case .secret(let secret): declare(secret)
      case .hosts(let hosts): declare(hosts)
      case .inventory, .shell, .lock, .report, .notify: break
      }
    }
    for hosts in scope.loaded.outline.found { declare(hosts) }
    declareOutputs()
  }

  private func symbol(
    _ kind: Symbol.Kind, _ meaning: NameTable.Meaning, _ what: String, _ name: Name,
    isUntyped: Bool = false
  ) -> Symbol {
    Symbol(
      kind: kind, meaning: meaning, what: what, place: Place(scope.file, name.range),
      mustBeUsed: scope.loaded.tree.kind != .site, isUntyped: isUntyped)
  }

  private mutating func declare(_ input: InputSyntax) {
    let type = input.type ?? input.defaultValue?.value.type ?? .string
    if !input.isUntyped { checkDefault(input.defaultValue, type) }
    declare(
      input.name,
      symbol(
        .value(type), .input(input.name.text), "input", input.name, isUntyped: input.isUntyped))
    guard !plan.inputs.contains(where: { $0.name == input.name.text }) else { return }
    plan.inputs.append(
      InputDeclaration(
        name: input.name.text, type: type, defaultValue: input.defaultValue?.value,
        documentation: input.documentation, origin: origin(input.name.range)))
  }

  private mutating func checkDefault(_ value: LiteralSyntax?, _ type: ValueType) {
    guard let value, value.value.type != type else { return }
    report(
      .typeMismatch, "the default is \(shown(value.value.type)), not \(shown(type))", value.range,
      help: literalHelp(type))
  }

  func shown(_ type: ValueType) -> String {
    switch type {
    case .string: "a string"
    case .int: "a number"
    case .bool: "true or false"
    case .duration: "a duration"
    }
  }

  private func literalHelp(_ type: ValueType) -> String {
    switch type {
    case .string: "text stands in double quotes"
    case .int: "write a whole number without a unit"
    case .bool: "write `true` or `false`"
    case .duration: "write a number with a unit: `500ms`, `30s`, `5m`, `2h`"
    }
  }

  private mutating func declare(_ secret: SecretSyntax) {
    let id = scope.filePrefix + secret.name.text
    declare(secret.name, symbol(.secret, .secret(id), "secret", secret.name))
  }

  private mutating func declare(_ hosts: HostsSyntax) {
    let id = scope.filePrefix + hosts.name.text
    var group = Symbol.Group(id: id, isOneByName: false, foundIn: nil)
    switch hosts.selection {
    case .names(let names): group.isOneByName = names.count == 1
    case .found(_, let output): group.foundIn = output
    case .condition, .damaged: break
    }
    declare(hosts.name, symbol(.group(group), .group(id), "group", hosts.name))
  }

  // MARK: - Content

  /// Lowers the content of the declarations, once all names are known.
  private mutating func lowerDeclarations() {
    let declarations = scope.loaded.tree.body.declarations
    for case .shell(let code, _) in declarations { addShell(code) }
    scope.shellReach = ShellFunction.reach(of: scope.shellFunctions)
    var inventory: SourceRange?
    for declaration in declarations {
      switch declaration {
      case .inventory(let syntax):
        if let first = inventory {
          report(
            .repeatedForm, "`inventory` stands twice in this file", syntax.keyword,
            help: "keep one of them",
            notes: [.init(text: "the first one", place: Place(scope.file, first))])
        }
        inventory = inventory ?? syntax.keyword
        plan.inventory = lower(syntax)
        if syntax.isDamaged || syntax.path.literal == nil { hasLostInventory = true }
      case .secret(let secret): lower(secret)
      case .hosts(let hosts): lower(hosts)
      case .lock(let lock): lower(lock)
      case .report(let syntax): lower(syntax)
      case .notify(let address, let keyword): notify(address, keyword)
      case .input, .shell: break
      }
    }
  }

  private mutating func lower(_ inventory: InventorySyntax) -> InventoryDeclaration {
    checkText(inventory.path, "the path of the inventory")
    let path = plainText(inventory.path) ?? ""
    func column(_ role: String) -> String? {
      inventory.columns[role].map { Inventory.cleaned($0.text) }
    }
    return InventoryDeclaration(
      path: path, nameColumn: column("name"), addressColumn: column("address"),
      userColumn: column("user"), portColumn: column("port"), origin: origin(inventory.path.range))
  }

  private mutating func lower(_ secret: SecretSyntax) {
    let source: SecretDeclaration.Source
    switch secret.source {
    case .environment(let variable):
      checkVariable(variable)
      source = .environment(plainText(variable) ?? "")
    case .file(let path, let key):
      checkText(path, "the path of the file")
      checkText(key, "the key")
      source = .file(plainText(path) ?? "", key: key.flatMap { plainText($0) })
    case .command(let code): source = .command(lower(code, .init(role: .secret)))
    case .prompt: source = .prompt
    case .damaged: return
    }
    plan.secrets.append(
      SecretDeclaration(
        id: scope.filePrefix + secret.name.text, name: secret.name.text, source: source,
        environment: scope.environment, origin: origin(secret.name.range)))
  }

  private mutating func lower(_ hosts: HostsSyntax) {
    let selection: GroupDeclaration.Selection
    switch hosts.selection {
    case .condition(let syntax):
      let outer = (scope.used, usedInputs)
      let isOfSite = scope.loaded.tree.kind == .site && main.tree.kind != .site
      if isOfSite { (scope.used, usedInputs) = ([], []) }
      let condition = condition(syntax, .init(place: .inventory))
      if isOfSite {
        groupInputs[scope.filePrefix + hosts.name.text] = usedInputs
        (scope.used, usedInputs) = outer
      }
      guard let condition else { return }
      selection = .condition(condition)
    case .names(let names):
      let texts = names.compactMap { plainText($0) }
      // "?" is the parser's placeholder for a string that it could not read.
      if texts.contains("?") { return }
      selection = .names(texts)
    case .found, .damaged: return
    }
    add(hosts, selection)
  }

  /// Remembers a group; it goes into the plan when something uses it.
  mutating func add(_ hosts: HostsSyntax, _ selection: GroupDeclaration.Selection) {
    let id = scope.filePrefix + hosts.name.text
    guard groups[id] == nil else { return }
    groups[id] = GroupDeclaration(
      id: id, name: hosts.name.text, selection: selection, documentation: hosts.documentation,
      environment: scope.environment, origin: origin(hosts.name.range))
    groupOrder.append(id)
  }

  private mutating func lower(_ lock: LockSyntax) {
    checkText(lock.text, "the text of the lock")
    let name = template(lock.text, .init(place: .beforeRun))
    let group = lock.group.flatMap { self.group($0, hasFound: false) }
    plan.locks.append(
      LockDeclaration(
        name: name, group: group?.id, environment: scope.environment, origin: origin(lock.keyword)))
  }

  private mutating func lower(_ syntax: ReportSyntax) {
    checkText(syntax.path, "the path of the report")
    checkText(syntax.section, "the name of the section")
    let path = template(syntax.path, .init(place: .beforeRun))
    let group = syntax.group.flatMap { self.group($0, hasFound: false) }
    plan.reports.append(
      ReportDeclaration(
        path: path, section: syntax.section.flatMap { plainText($0) },
        language: syntax.language?.text ?? "en", group: group?.id,
        environment: scope.environment, origin: origin(syntax.keyword)))
  }

  /// `notify "URL"`: the only string that may contain secrets, since it is never shown.
  private mutating func notify(_ address: StringSyntax, _ keyword: SourceRange) {
    checkText(address, "the address")
    let pieces = address.pieces.map { piece -> Template.Piece in
      switch piece.content {
      case .text(let text): return .text(text)
      case .name(let name):
        if case .secret? = scope.values[name]?.kind {
          checkReceiverSecret(name, piece.range)
        } else {
          check(name: Name(text: name, range: piece.range), .init(place: .beforeRun))
        }
        return .name(name)
      }
    }
    if case .text(let text)? = pieces.first, text != "?",
      !["http://", "https://"].contains(where: text.hasPrefix)
    {
      report(
        .outOfRange, "this is no address of the web", address.range,
        help: "it begins with `https://` or `http://`")
    }
    plan.receivers =
      (plan.receivers ?? []) + [
        ReceiverDeclaration(
          address: Template(pieces), environment: scope.environment, origin: origin(keyword))
      ]
  }

  /// Rejects a `prompt` secret: notifications are also sent by processes that have prompted nobody.
  private mutating func checkReceiverSecret(_ name: String, _ range: SourceRange) {
    let trees = [scope.loaded.tree, site?.tree].compactMap(\.self)
    for case .secret(let secret) in trees.flatMap(\.body.declarations)
    where secret.name.text == name {
      guard case .prompt = secret.source else { continue }
      report(
        .wrongKind, "nobody may be there to type `\(name)` when a message is sent", range,
        help: "declare it with `from env`, `from file` or `from command`")
    }
  }
}

/// Uses of parts: inlining their steps and binding their parameters.
extension Lowering {
  mutating func lower(_ use: UseSyntax) -> Scope? {
    let when = use.when.flatMap { condition($0, .init(place: .statement)) }
    guard let part = part(of: use) else { return nil }
    let arguments = bind(use, part)
    let name = (use.alias ?? use.part).text
    let path = scope.prefix + name
    var result = Scope(
      path: path, name: name, title: part.tree.title.flatMap { $0.literal }, when: when,
      environment: scope.environment, origin: origin(use.part.range))
    result.documentation =
      use.documentation.isEmpty ? part.tree.documentation : use.documentation
    result.onFailure = part.tree.body.onFailure ?? .stop

    let outer = scope
    let environment = plan.environments.count
    plan.environments.append(NameTable())
    activeParts.append(use.part.text)
    activeUses.append(Place(scope.file, use.part.range))
    open(part, prefix: path + "/", environment: environment, parameters: arguments)
    declareAll()
    lowerDeclarations()
    result.body = statements(of: part.tree.body)
    Plan.forEachStep(in: result.body) { if $0.isUndoneAtEnd ?? false { result.handsEndOn = true } }
    checkUnused()
    plan.environments[environment] = nameTable()
    activeParts.removeLast()
    activeUses.removeLast()
    scope = outer
    return result
  }

  private mutating func part(of use: UseSyntax) -> LoadedFile? {
    let name = use.part.text
    if let start = activeParts.firstIndex(of: name) {
      let way = (activeParts[start...] + [name]).map { "`\($0)`" }
      // Report the cycle at the `use` that leads from this part to the next one.
      let first = start + 1 < activeUses.count ? activeUses[start + 1] : nil
      loader.diagnostics.report(
        Diagnostic(
          .partCycle, "part `\(name)` would use itself",
          at: first ?? Place(scope.file, use.part.range),
          help: way.count > 2
            ? "break the circle: \(way.joined(separator: " uses "))" : "remove this `use`"))
      return nil
    }
    guard activeParts.count < Parser.depthLimit else {
      report(
        .tooDeep, "parts use parts more than \(Parser.depthLimit) deep", use.part.range,
        help: "use fewer levels")
      return nil
    }
    let (loaded, isMissing) = loader.part(name)
    if isMissing, missingParts.insert(name).inserted {
      report(
        .unknownPart, "there is no part called `\(name)`", use.part.range,
        help: Suggestion.help(for: name, among: loader.partNames)
          ?? "it would stand in `parts/\(name).runbook`")
    }
    return loaded
  }

  /// Binds the parameters of a part to the arguments of one `use`.
  private mutating func bind(_ use: UseSyntax, _ part: LoadedFile) -> [String: Symbol] {
    let parameters = part.tree.parameters
    var symbols: [String: Symbol] = [:]
    var given: Set<String> = []
    // A misspelt argument is not also a missing one.
    var isSure = !use.isDamaged
    for argument in use.arguments {
      let name = argument.name.text
      guard let parameter = parameters.first(where: { $0.name.text == name }) else {
        reportArgument(argument, part)
        isSure = false
        continue
      }
      if !given.insert(name).inserted {
        report(
          .badArgument, "`\(name)` is given twice", argument.name.range, help: "keep one of them")
        continue
      }
      if !parameter.isDamaged { symbols[name] = symbol(of: argument, for: parameter, part) }
    }
    let missing = parameters.filter { !given.contains($0.name.text) && !$0.isDamaged }
    if let first = missing.first, isSure {
      let names = missing.map { "`\($0.name.text)`" }.joined(separator: ", ")
      report(
        .badArgument, "part `\(use.part.text)` also needs \(names)", use.part.range,
        help:
          "write `use \(use.part.text)(\(parameters.map(\.name.text).joined(separator: ", ")))`",
        notes: [.init(text: "declared here", place: Place(part.file, first.name.range))])
    }
    return symbols
  }

  private mutating func reportArgument(_ argument: UseSyntax.Argument, _ part: LoadedFile) {
    let name = argument.name.text
    guard !part.tree.lostWords.contains(name) else { return }
    let names = part.tree.parameters.map(\.name.text)
    report(
      .badArgument, "part `\(part.tree.name.text)` has no parameter `\(name)`",
      argument.name.range,
      help: Suggestion.help(for: name, among: names)
        ?? (names.isEmpty
          ? "it takes no arguments"
          : "it takes \(names.map { "`\($0)`" }.joined(separator: ", "))"))
  }

  /// The symbol for an argument. Returns nil, after reporting why, if it does not fit the parameter.
  private mutating func symbol(
    of argument: UseSyntax.Argument, for parameter: ParameterSyntax, _ part: LoadedFile
  ) -> Symbol? {
    let place = Place(part.file, parameter.name.range)
    switch argument.value {
    case .literal(let literal):
      if literal.isDamaged { return nil }
      let found = literal.value.type
      guard parameter.kind == .value(found) else {
        return reportKind(shown(found), literal.range, parameter, place)
      }
      return Symbol(
        kind: .value(found), meaning: .literal(literal.value), what: "parameter", place: place,
        mustBeUsed: true)
    case .name(let name):
      guard let given = use(name.text) else {
        if !scope.isDoubtful(name.text) {
          report(
            .unknownName, "nothing is called `\(name.text)`", name.range,
            help: suggestionHelp(for: name.text, among: candidates())
              ?? "declare it, or write a literal")
        }
        return nil
      }
      return symbol(given, name, for: parameter, place)
    }
  }

  private mutating func symbol(
    _ given: Symbol, _ name: Name, for parameter: ParameterSyntax, _ place: Place
  ) -> Symbol? {
    var kind = given.kind
    let fits: Bool
    switch (given.kind, parameter.kind) {
    case (.value(let type), .value(let wanted)): fits = type == wanted || given.isUntyped
    case (.output(let output), .value(let wanted)):
      fits = output.reference.type == wanted || given.isUntyped
      read(name.text, output, at: name.range, group: nil, isList: true)
      var checked = output
      checked.chains = []
      kind = .output(checked)
    case (.secret, .secret): fits = true
    case (.group, .hosts):
      fits = group(name) != nil
    case (.value, .hosts), (.value, .secret), (.output, .hosts), (.output, .secret),
      (.secret, .value), (.secret, .hosts), (.group, .value), (.group, .secret),
      (.addresses, _), (.byHost, _):
      fits = false
    }
    if fits { return given.with(kind: kind, what: "parameter", place: place, mustBeUsed: true) }
    if case .value(let type) = given.kind {
      return reportKind(shown(type), name.range, parameter, place)
    }
    if case .output(let output) = given.kind {
      return reportKind(shown(output.reference.type), name.range, parameter, place)
    }
    return reportKind(article(given.what), name.range, parameter, place)
  }

  private mutating func reportKind(
    _ found: String, _ range: SourceRange, _ parameter: ParameterSyntax, _ place: Place
  ) -> Symbol? {
    let wanted =
      switch parameter.kind {
      case .value(let type): shown(type)
      case .hosts: "a group of hosts"
      case .secret: "a secret"
      }
    report(
      .typeMismatch, "parameter `\(parameter.name.text)` is \(wanted), and this is \(found)", range,
      help: "give \(wanted), or declare the parameter with another type",
      notes: [.init(text: "declared here", place: place)])
    return nil
  }
}

/// Declaring names and looking them up.
extension Lowering {
  /// Declares a name. A duplicate is reported, and the name keeps its first meaning.
  mutating func declare(_ name: Name, _ symbol: Symbol) {
    let text = name.text
    if text == "host" || text.hasPrefix("host_") || text.hasPrefix("reprise_") {
      scope.lostWords.insert(text)
      return report(
        .reservedName, "`\(text)` is given by the engine", name.range,
        help: "`host`, `host_…` and `reprise_…` are set for every step; choose another name")
    }
    guard claim(text, symbol, at: name.range) else { return }
    switch symbol.kind {
    case .group:
      _ = claim(text + "_addresses", derived(symbol, .addresses(of: text)), at: name.range)
    case .output(let output) where output.reference.isByHost:
      _ = claim(text + "_by_host", derived(symbol, .byHost(of: text)), at: name.range)
    case .value, .secret, .output, .addresses, .byHost: break
    }
  }

  private func derived(_ symbol: Symbol, _ kind: Symbol.Kind) -> Symbol {
    symbol.with(kind: kind, mustBeUsed: false)
  }

  private mutating func claim(_ name: String, _ symbol: Symbol, at range: SourceRange) -> Bool {
    guard let known = scope.values.updateValue(symbol, forKey: name) else {
      if case .secret = symbol.kind { scope.words.add(name, 1) } else { scope.words.add(name, 0) }
      return true
    }
    scope.values[name] = known
    let new = symbol.with(place: Place(scope.file, range), mustBeUsed: symbol.mustBeUsed)
    var (first, second) = (known, new)
    // Names are declared by kind, not in source order. Report the one that comes later in the file.
    if known.place.file === scope.file, range.start < known.place.range.start {
      (first, second) = (second, first)
    }
    let note = Diagnostic.Note(text: "it is \(article(first.what)) here", place: first.place)
    report(
      .twoMeanings, "`\(name)` would mean two things", second.place.range,
      help: "choose another name", notes: [note])
    return false
  }

  private func article(_ what: String) -> String {
    "\("aeiou".contains(what.first ?? "x") ? "an" : "a") \(what)"
  }

  /// The symbol of a name, marked as used.
  mutating func use(_ name: String) -> Symbol? {
    guard let symbol = scope.values[name] else { return nil }
    // Fast path: most reads are of a name that is already marked.
    guard scope.used.insert(name).inserted else { return symbol }
    switch symbol.kind {
    case .addresses(let base), .byHost(let base): scope.used.insert(base)
    case .value, .secret, .group, .output: break
    }
    switch symbol.meaning {
    case .input(let input): usedInputs.insert(input)
    case .secret(let id): usedSecrets.insert(id)
    case .group(let id): usedGroups.insert(id)
    case .literal, .output: break
    }
    return symbol
  }

  /// The name for "did you mean", or nil. That name counts as used, so that a typo causes only one error.
  private mutating func suggestion(for word: String, among names: [String]) -> String? {
    guard let near = Suggestion.nearest(to: word, among: names) else {
      // Report an undeclared name once, however often it is read.
      scope.lostWords.insert(word)
      return nil
    }
    _ = use(near)
    // The typo may be in the declaration, so don't report the other reads of this word.
    scope.lostWords.insert(word)
    return near
  }

  private mutating func suggestionHelp(for word: String, among names: [String]) -> String? {
    suggestion(for: word, among: names).map { "did you mean `\($0)`?" }
  }

  /// Candidates for "did you mean", in a stable order.
  func candidates(_ condition: (Symbol) -> Bool = { _ in true }) -> [String] {
    scope.values.filter { condition($0.value) }.keys.sorted()
  }

  // MARK: - Groups

  /// Resolves the name of a group, or reports an error and returns nil.
  mutating func group(_ name: Name, hasFound: Bool = true) -> Symbol.Group? {
    guard let symbol = use(name.text) else {
      if !scope.isDoubtful(name.text) {
        let groups = candidates {
          if case .group = $0.kind { true } else { false }
        }
        report(
          .unknownGroup, "no group is called `\(name.text)`", name.range,
          help: suggestionHelp(for: name.text, among: groups)
            ?? declaration(ofGroup: name.text))
      }
      return nil
    }
    guard case .group(let group) = symbol.kind else {
      let note = Diagnostic.Note(text: "declared here", place: symbol.place)
      report(
        .wrongKind, "`\(name.text)` is \(article(symbol.what)), not a group of hosts", name.range,
        help: "a group is declared with `hosts`", notes: [note])
      return nil
    }
    if let output = group.foundIn {
      guard hasFound else {
        report(
          .wrongKind, "`\(name.text)` is found only while running", name.range,
          help: "name a group that is known before")
        return nil
      }
      readFound(output, of: name)
    }
    return group
  }

  /// Help text that shows how to declare an unknown group.
  private func declaration(ofGroup name: String) -> String {
    if name == "all" { return "declare it: `hosts all where name != \"\"` has every host" }
    // A name like `web-1` is not valid for a group, so it is probably a host.
    if name.contains("-"), let help = Parser.help(forHost: name) { return help }
    return "declare it: `hosts \(name) where …` or `hosts \(name) is \"…\"`"
  }

  /// Using a `from output` group counts as reading that output.
  private mutating func readFound(_ output: Name, of group: Name) {
    guard case .output(let found)? = scope.values[output.text]?.kind,
      !scope.brokenGroups.contains(group.text)
    else { return }
    read(output.text, found, at: group.range, group: nil, isList: true)
  }

  // MARK: - Outputs

  /// Checks a read of an output: it must be certain to have a value, and one for the host that reads it.
  ///
  /// - Parameters:
  ///   - group: the hosts of the step that reads it; nil where there is no host.
  ///   - isList: whether the values of all hosts are read.
  mutating func read(
    _ name: String, _ output: Symbol.Output, at range: SourceRange, group: GroupID?, isList: Bool
  ) {
    if !output.rivals.isEmpty {
      let uses = output.rivals.map { "`\($0)`" }.joined(separator: " and ")
      return report(
        .outputWrittenTwice, "`\(name)` is given by \(uses)", range,
        help: "name the outputs of the parts differently")
    }
    if output.reference.isByHost, !isList, group == nil {
      return report(
        .outputByHost, "each host has its own `\(name)`, and there is no host here", range,
        help: "read `\(name)_by_host`: a line `HOST<tab>VALUE` for each host")
    }
    guard output.reference.defaultValue == nil else { return }
    if !output.chains.isEmpty,
      let reason = scope.loaded.outline.reasonMissing(output.chains, before: scope.chain)
    {
      return reportMissing(name, output, reason, at: range)
    }
    guard output.reference.isByHost, !isList, let group, !output.groups.contains(group),
      !output.groups.isEmpty
    else { return }
    plan.questions.append(
      .ownOutput(name, readers: group, writers: output.groups, origin(range)))
  }

  private mutating func reportMissing(
    _ name: String, _ output: Symbol.Output, _ reason: MissingReason, at range: SourceRange
  ) {
    let writer = output.reference.writers.first ?? ""
    let why =
      switch reason {
      case .writtenLater: "`\(writer)`, which writes it, comes later"
      case .ownStep: "a step can't read what it writes itself"
      case .condition:
        "`\(writer)` or a block around it may be left out by its `when`, `where` or `unless`"
      case .otherAlternative: "`\(writer)` is in another alternative of `first of`"
      case .notEveryAlternative: "not every alternative of `first of` writes it"
      case .parallel: "`\(writer)` runs in parallel; wait for it with `after`"
      case .continues: "`\(writer)` may have failed before, under `on failure continue`"
      case .foreignShell: "`shell` stands before code that runs earlier than `\(writer)`"
      }
    let place = scope.values[name].map { [Diagnostic.Note(text: "written here", place: $0.place)] }
    report(
      .outputMissing, "`\(name)` may have no value here", range,
      help: "\(why); or give it a default: `output \(name) = …`", notes: place ?? [])
  }
}

/// Phases, uses and blocks.
extension Lowering {
  /// Lowers the statements of a block. The last link of `scope.chain` must be that block.
  mutating func statements(of block: BlockSyntax) -> [Statement] {
    let outer = user
    defer { user = outer }
    if let name = block.user {
      checkUser(name)
      user = plainText(name).map { Template(text: $0) }
    }
    let statements = block.statements
    var result: [Statement] = []
    // Statements are large values, so avoid reallocation.
    result.reserveCapacity(statements.count)
    let last = scope.chain.links.count - 1
    for (index, syntax) in statements.enumerated() {
      scope.chain.links[last].child = index
      guard count(syntax.keyword) else { break }
      if let statement = statement(syntax) { result.append(statement) }
    }
    return result
  }

  /// Runs `body` with a link for the block pushed onto `scope.chain`.
  private mutating func within<Result>(
    _ keyword: SourceRange, _ kind: Chain.Kind, prefix: String? = nil,
    _ body: (inout Lowering) -> Result
  ) -> Result {
    let outer = scope.prefix
    scope.chain.links.append(
      .init(node: keyword.start, kind: kind, child: 0, isConditional: false))
    if let prefix { scope.prefix = prefix }
    defer {
      scope.chain.links.removeLast()
      scope.prefix = outer
    }
    return body(&self)
  }

  private mutating func statement(_ syntax: StatementSyntax) -> Statement? {
    switch syntax {
    case .step(let step): .step(lower(step))
    case .phase(let phase): .scope(lower(phase.value))
    case .use(let use): lower(use.value).map { .scope($0) }
    case .parallel(let block, let keyword): parallel(block.value, keyword)
    case .rolling(let rolling): lower(rolling.value)
    case .firstOf(let block, let keyword): firstOf(block.value, keyword)
    case .found(let hosts): found(hosts.value)
    }
  }

  private mutating func lower(_ phase: PhaseSyntax) -> Scope {
    let path = scope.prefix + phase.name.text
    var result = Scope(
      path: path, name: phase.name.text, title: phase.title.flatMap { plainText($0) },
      when: phase.when.flatMap { condition($0, .init(place: .statement)) },
      environment: scope.environment, origin: origin(phase.name.range))
    result.documentation = phase.documentation
    result.onFailure = phase.body.onFailure ?? .stop
    let kind = Chain.Kind.sequence(continues: result.onFailure == .continue)
    result.body = within(phase.keyword, kind, prefix: path + "/") { lowering in
      let body = lowering.statements(of: phase.body)
      guard let apply = phase.body.apply,
        let step = lowering.step(of: apply, after: body, in: phase.body)
      else { return body }
      return body + [.step(step)]
    }
    return result
  }

  /// Turns a phase's `apply` into its last step, with the hosts and the user of the steps that change files.
  private mutating func step(
    of apply: ApplySyntax, after body: [Statement], in phase: BlockSyntax
  ) -> Step? {
    var changing: [Step] = []
    var isTaken = false
    let path = scope.prefix + "apply"
    Plan.forEachStep(in: body) { step in
      if step.changesFiles { changing.append(step) }
      if step.path == path || step.path.hasPrefix(path + "/") { isTaken = true }
    }
    if let later = phase.statements.first(where: { $0.keyword.start > apply.keyword.start }) {
      report(
        .formOrder, "this stands behind `apply`, which runs after all steps of its phase",
        later.keyword,
        help: "put `apply` at the end of the phase, and what checks the result behind the phase")
    }
    if isTaken {
      report(
        .duplicateStep, "`apply` is already the name of a statement here", apply.keyword,
        help: "give that statement another name")
    }
    scope.chain.links[scope.chain.links.count - 1].child = body.count
    scope.chain.links.append(
      .init(
        node: apply.keyword.start, kind: .step(continues: false), child: 0, isConditional: false))
    defer { scope.chain.links.removeLast() }
    let group = changing.first?.group
    let code = lower(apply.code, CodeContext(role: .action, group: group))
    guard let first = changing.first else {
      if !phase.isDamaged { reportNothingToApply(apply, "no step of this phase changes files") }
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
        help: "put `apply` into each step, or these steps into phases of their own")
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
        ? scope.values[name]?.meaning : plan.environments[step.environment].meanings[name]
    }
  }

  private mutating func reportNothingToApply(_ apply: ApplySyntax, _ summary: String) {
    report(
      .needsAction, summary + ", so there is nothing to apply", apply.keyword,
      help: "`apply` follows `write`, `upload` and `stash`; write the command as a step with `run`")
  }

  private mutating func parallel(_ block: BlockSyntax, _ keyword: SourceRange) -> Statement {
    let edges = scope.loaded.outline.edges[keyword.start] ?? []
    var branches: [Parallel.Branch] = []
    // Maps statement index to branch index. They differ after a statement that could not be lowered.
    var places: [Int?] = []
    within(keyword, .parallel) { lowering in
      let last = lowering.scope.chain.links.count - 1
      for (index, syntax) in block.statements.enumerated() {
        lowering.scope.chain.links[last].child = index
        guard lowering.count(syntax.keyword), let statement = lowering.statement(syntax) else {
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

  private mutating func lower(_ rolling: RollingSyntax) -> Statement? {
    let group = group(rolling.group)
    let size = count(rolling.size)
    let policy = rolling.body.onFailure ?? .stop
    let mayFail = rolling.body.mayFail.map { count($0) }
    let body = within(rolling.keyword, .sequence(continues: policy == .continue)) {
      $0.statements(of: rolling.body)
    }
    guard let group else { return nil }
    var result = Rolling(
      group: group.id, size: size, environment: scope.environment,
      origin: origin(rolling.keyword))
    result.onFailure = policy
    result.mayFail = mayFail
    result.body = body
    return .rolling(result)
  }

  private mutating func firstOf(_ block: BlockSyntax, _ keyword: SourceRange) -> Statement {
    let alternatives = within(keyword, .alternatives(block.statements.count)) { lowering in
      lowering.statements(of: block).compactMap { statement -> Scope? in
        if case .scope(let scope) = statement { scope } else { nil }
      }
    }
    return .firstOf(FirstOf(alternatives: alternatives, origin: origin(keyword)))
  }

  /// `hosts NAME in GROUP from output O`
  private mutating func found(_ hosts: HostsSyntax) -> Statement? {
    guard case .found(let groupName, let outputName) = hosts.selection else {
      scope.lostWords.insert(hosts.name.text)
      return nil
    }
    let within = group(groupName)
    guard let symbol = use(outputName.text) else {
      if !scope.isDoubtful(outputName.text) {
        let outputs = candidates {
          if case .output = $0.kind { true } else { false }
        }
        report(
          .unknownName, "no output is called `\(outputName.text)`", outputName.range,
          help: suggestionHelp(for: outputName.text, among: outputs)
            ?? "an earlier step writes it: `output \(outputName.text) from …`")
      }
      scope.lostWords.insert(hosts.name.text)
      return nil
    }
    guard case .output(let output) = symbol.kind else {
      scope.lostWords.insert(hosts.name.text)
      report(
        .wrongKind, "`\(outputName.text)` is \(article(symbol.what)), not an output",
        outputName.range, help: "hosts are found in what a step puts out")
      return nil
    }
    noteShown(outputName.text, output, outputName.range)
    let told = loader.diagnostics.all.count
    read(outputName.text, output, at: outputName.range, group: nil, isList: true)
    if loader.diagnostics.all.count > told { scope.brokenGroups.insert(hosts.name.text) }
    if output.reference.type != .string, !symbol.isUntyped {
      report(
        .typeMismatch, "`\(outputName.text)` is \(shown(output.reference.type)), not a string",
        outputName.range, help: "it must hold names of hosts, separated by blanks or lines")
    }
    guard let within else {
      scope.lostWords.insert(hosts.name.text)
      return nil
    }
    add(hosts, .found(within: within.id, output: output.reference))
    return .group(scope.filePrefix + hosts.name.text)
  }
}

/// Steps: their forms, and which of them go together.
extension Lowering {
  mutating func lower(_ syntax: StepSyntax) -> Step {
    let path = scope.prefix + syntax.name.text
    let origin = origin(syntax.name.range)
    let title = syntax.title.flatMap { plainText($0) }
    let when = syntax.when.flatMap { condition($0, .init(place: .statement)) }
    // Keep the name of an unknown group, so that `$host` does not cause a second error.
    let group = syntax.group.map { self.group($0)?.id ?? $0.text }
    scope.chain.links.append(
      .init(
        node: syntax.keyword.start, kind: .step(continues: false), child: 0, isConditional: false))
    let context = ReadingContext(place: .step, group: group)
    let selection = syntax.condition.flatMap {
      condition($0, .init(place: .hosts, group: group))
    }
    let requires = lower(syntax.requires, role: .check, context)
    let unless = lower(syntax.unless, role: .openGuard, context)
    let action = syntax.action.map { lower($0, context) }
    let checks = lower(syntax.checks, role: .check, context)
    let rollback = lower(syntax.rollback, of: syntax, context)
    let outputs = syntax.outputs.map { lower($0, of: syntax, path: path, context) }
    let retry = syntax.retry.map { retry in
      Retry(
        attempts: count(retry.attempts), every: retry.every.map { time($0) },
        upTo: retry.upTo.map { time($0) })
    }
    let timeout = syntax.timeout.map { time($0.amount) }
    let user = syntax.user.map { template($0, context) } ?? (group == nil ? nil : self.user)
    checkUser(syntax.user)
    if !syntax.isDamaged { checkForms(of: syntax) }
    scope.chain.links.removeLast()
    var step = Step(
      path: path, name: syntax.name.text, title: title, documentation: syntax.documentation,
      group: group, when: when, requires: requires, unless: unless, action: action,
      checks: checks, rollback: rollback, outputs: outputs, retry: retry, timeout: timeout,
      user: user, rerunIfInterrupted: syntax.rerunIfInterrupted != nil,
      onFailure: syntax.onFailure ?? .stop, environment: scope.environment, origin: origin)
    if syntax.keepsNothing != nil { step.keepsNothing = true }
    step.condition = selection
    if syntax.rollbackAtEnd != nil { step.isUndoneAtEnd = true }
    step.apply = syntax.apply.map { lower($0.code, .init(role: .action, group: group)) }
    return step
  }

  // MARK: - What goes together

  private mutating func checkForms(of step: StepSyntax) {
    let isEmpty =
      step.action == nil && step.requires.isEmpty && step.checks.isEmpty && step.rollback == nil
      && step.outputs.isEmpty && step.unless.isEmpty
    if isEmpty {
      return report(
        .emptyBlock, "step `\(step.name.text)` does nothing", step.name.range,
        help: "write `run` with its code, or a `check`")
    }
    // Unterminated code may have swallowed the `rollback`.
    if case .run(let code, let keyword)? = step.action, step.rollback == nil, !code.isDamaged {
      report(
        .missingRollback, "step `\(step.name.text)` does not say how it is undone", keyword,
        help: "add `rollback` with the code that undoes it, or `no rollback \"why\"`")
    }
    checkRollback(of: step)
    if let apply = step.apply {
      switch step.action {
      case .write?, .upload?, .stash?: break
      case .run?, .confirm?, nil: reportNothingToApply(apply, "this step changes no files")
      }
    }
    if let action = step.action {
      if case .run = action { return }
      if let rerun = step.rerunIfInterrupted {
        report(
          .needsAction, "`if interrupted rerun` needs `run`", rerun,
          help: "other actions can be started again anyway; remove it")
      }
      if case .confirm = action { checkConfirm(step) }
      return
    }
    var forms: [(String, SourceRange)] = []
    if let retry = step.retry { forms.append(("retry", retry.keyword)) }
    if let timeout = step.timeout, step.rollback == nil {
      forms.append(("timeout", timeout.keyword))
    }
    if let rerun = step.rerunIfInterrupted { forms.append(("if interrupted rerun", rerun)) }
    if let first = step.unless.first { forms.append(("unless", first.range)) }
    for (form, range) in forms {
      report(
        .needsAction, "`\(form)` needs an action, and this step has none", range,
        help: form == "retry" ? "to ask until it holds, write `check … within 30s`" : "remove it")
    }
  }

  /// Rejects `timeout`, `retry` and `as` with `confirm`: the question has no time limit, is asked once and
  /// runs on no host.
  private mutating func checkConfirm(_ step: StepSyntax) {
    let isAlone =
      step.requires.isEmpty && step.unless.isEmpty && step.checks.isEmpty && step.outputs.isEmpty
    var forms: [(String, SourceRange)] = []
    if let timeout = step.timeout { forms.append(("timeout", timeout.keyword)) }
    // If the step also has checks or outputs, `retry` and `as` apply to those.
    if isAlone, let retry = step.retry { forms.append(("retry", retry.keyword)) }
    if isAlone, let user = step.user { forms.append(("as", user.range)) }
    for (form, range) in forms {
      report(
        .needsAction, "`\(form)` needs something that runs, and `confirm` asks a person", range,
        help: "remove it, or put it into the step whose action it is about")
    }
  }

  private mutating func checkRollback(of step: StepSyntax) {
    guard let rollback = step.rollback, let keyword = rollback.keyword else { return }
    var isRefused = false
    if case .refused = rollback { isRefused = true }
    if case .byAction = rollback {
      switch step.action {
      case .write?, .stash?, .upload?: return
      case .run?, .confirm?, nil:
        return report(
          .missingRollback, "this `rollback at end` does not say what undoes the step", keyword,
          help: "write the code behind it: `rollback at end` and the code")
      }
    }
    switch step.action {
    case .run?: return
    case nil:
      guard isRefused else { return }
      report(
        .needlessRollback, "there is nothing to undo in a step that only looks", keyword,
        help: "remove it")
    case .confirm?:
      report(
        .needlessRollback, "there is nothing to undo in a `confirm`", keyword, help: "remove it")
    case .write?, .stash?, .upload?:
      guard !isRefused else { return }
      report(
        .needlessRollback, "`\(scope.file.text(step.action?.keyword ?? keyword))` undoes itself",
        keyword,
        help: "put what else is to be undone into a step of its own that only has a `rollback`")
    }
  }

  // MARK: - Forms

  private mutating func lower(
    _ rollback: RollbackSyntax?, of step: StepSyntax, _ context: ReadingContext
  ) -> Rollback {
    switch rollback {
    case .code(let code, let checks, _)?:
      let lowered = lower(code, CodeContext(role: .action, group: context.group))
      return .code(lowered, checks: lower(checks, role: .check, context))
    case .refused(let reason, _)?:
      checkText(reason, "the reason")
      return .refused(plainText(reason) ?? "")
    case .damaged?: return .notNeeded
    case .byAction?, nil:
      switch step.action {
      case .write?, .stash?, .upload?: return .byAction
      case .run?, .confirm?, nil: return .notNeeded
      }
    }
  }

  private mutating func lower(
    _ output: OutputSyntax, of step: StepSyntax, path: StepPath, _ context: ReadingContext
  ) -> OutputDeclaration {
    let name = output.name.text
    let type = output.type ?? output.defaultValue?.value.type ?? .string
    if !output.isUntyped { checkDefault(output.defaultValue, type) }
    let source = output.source.map {
      lower($0, CodeContext(role: .action, group: context.group))
    }
    if output.source == nil, !step.isDamaged { checkSource(of: output, step) }
    secretCandidates.writings.append(
      .init(
        step: path, name: name, hasSource: source != nil, type: type,
        place: Place(scope.file, output.name.range)))
    var isByHost = false
    if let group = step.group, case .group(let symbol)? = scope.values[group.text]?.kind {
      isByHost = !symbol.isOneByName
    }
    return OutputDeclaration(
      name: name, type: type, defaultValue: output.defaultValue?.value, source: source,
      isByHost: isByHost, origin: origin(output.name.range))
  }

  private mutating func checkSource(of output: OutputSyntax, _ step: StepSyntax) {
    if case .run? = step.action, let keyword = step.keepsNothing {
      return report(
        .outputSource, "`\(output.name.text)` would be what was printed, which is not kept",
        output.name.range,
        help: "ask for it with code of its own: `output \(output.name.text) from` and the code",
        notes: [.init(text: "this step keeps nothing", place: Place(scope.file, keyword))])
    }
    guard case .run? = step.action else {
      return report(
        .outputSource, "`\(output.name.text)` has nothing to come from", output.name.range,
        help: "a step without `run` says it: `output \(output.name.text) from` and its code")
    }
  }

  private mutating func lower(_ action: ActionSyntax, _ context: ReadingContext) -> Action {
    switch action {
    case .run(let code, _): return .run(lower(code, .init(role: .action, group: context.group)))
    case .write(let write): return lower(write, context)
    case .stash(let globs, let directory, _):
      for glob in globs { checkPath(glob, isMoved: true) }
      if let directory { checkPath(directory, isMoved: false) }
      return .stash(
        globs: globs.map { template($0, context) }, to: directory.map { template($0, context) })
    case .upload(let local, let write):
      checkText(local, "the file to copy")
      checkPath(write.path, isMoved: false)
      checkFile(write.path)
      return .upload(
        local: template(local, context), path: template(write.path, context), mode: mode(of: write),
        owner: owner(of: write))
    case .confirm(let text, let by, _):
      checkText(text, "what to confirm")
      for name in by?.names ?? [] { checkText(name, "the name of a person") }
      return .confirm(
        template(text, context),
        by: by.map { by in
          Answerers(names: by.names.compactMap { plainText($0) }, isAnother: by.isAnother)
        })
    }
  }

  private mutating func lower(_ write: WriteSyntax, _ context: ReadingContext) -> Action {
    checkPath(write.path, isMoved: false)
    checkFile(write.path)
    var content = Action.Content.text(Template(text: ""))
    switch write.content {
    case .code(let code)?:
      content = .code(lower(code, .init(role: .action, group: context.group)))
    case .text(let text)?: content = .text(template(text, context))
    case .file(let path, let names)?: content = .text(text(of: path, names, context))
    case nil:
      if !write.isDamaged {
        report(
          .emptyBlock, "this `write` has no content", write.keyword,
          help: "add `content` with a string, or with code that prints it")
      }
    }
    return .write(
      path: template(write.path, context), content: content, mode: mode(of: write),
      owner: owner(of: write))
  }

  /// Reads a file beside the runbook into a template. `$NAME` and `${NAME}` are replaced only for `names`,
  /// because configuration files are full of other dollar signs.
  private mutating func text(
    of path: StringSyntax, _ names: [Name], _ context: ReadingContext
  ) -> Template {
    guard let name = plainText(path), name != "?" else { return Template(text: "") }
    guard let file = loader.text(name) else {
      report(
        .missingFile, "`\(name)` can't be read", path.range,
        help: "a relative path begins in the directory of the runbook")
      return Template(text: "")
    }
    guard let whole = String(validating: file.bytes, as: UTF8.self) else {
      report(
        .notUTF8, "`\(name)` is not UTF-8", path.range,
        help: "save it as UTF-8, or copy it as it is: `upload \"\(name)\" to \"…\"`")
      return Template(text: "")
    }
    // The content reaches the host in a variable, which limits its size and can't hold NUL.
    if file.bytes.count > 96 << 10 || file.bytes.contains(0) {
      report(
        .tooLarge,
        file.bytes.contains(0) ? "`\(name)` is no text" : "`\(name)` has more than 96 KiB",
        path.range,
        help: "copy it as it is: `upload \"\(name)\" to \"…\"`")
      return Template(text: "")
    }
    var missing = Dictionary(names.map { ($0.text, $0.range) }) { first, _ in first }
    let known = missing
    var pieces: [StringSyntax.Piece] = []
    var rest = whole[...]
    var text = ""
    while let dollar = rest.firstIndex(of: "$") {
      text += rest[..<dollar]
      rest = rest[dollar...]
      let hasBrace = rest.dropFirst().first == "{"
      let word = rest.dropFirst(hasBrace ? 2 : 1).prefix {
        $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_")
      }
      let isClosed = !hasBrace || rest[word.endIndex...].first == "}"
      guard isClosed, let range = known[String(word)] else {
        text += "$"
        rest = rest.dropFirst()
        continue
      }
      missing[String(word)] = nil
      pieces.append(.init(content: .text(text), range: path.range))
      pieces.append(.init(content: .name(String(word)), range: range))
      text = ""
      rest = rest[word.endIndex...].dropFirst(hasBrace ? 1 : 0)
    }
    pieces.append(.init(content: .text(text + rest), range: path.range))
    for (word, range) in missing.sorted(by: { $0.value.start < $1.value.start }) {
      report(
        .unused, "`$\(word)` does not stand in `\(name)`", range,
        help: "write `$\(word)` or `${\(word)}` there, or remove the name here")
    }
    return template(StringSyntax(pieces: pieces, range: path.range), context)
  }

  private mutating func mode(of write: WriteSyntax) -> String? {
    let mode = write.mode.flatMap { plainText($0) }
    if let mode, let range = write.mode?.range, mode != "?", !isMode(mode) {
      report(
        .outOfRange, "`\(mode)` is no file mode", range,
        help: "write three or four octal digits, as \"0644\"")
    }
    return mode
  }

  private mutating func owner(of write: WriteSyntax) -> String? {
    let owner = write.owner.flatMap { plainText($0) }
    if let owner, let range = write.owner?.range, owner != "?", !isOwner(owner) {
      report(
        .outOfRange, "`\(owner)` is no owner", range,
        help: "write \"user\", \"user:group\" or \":group\"")
    }
    return owner
  }

  private mutating func checkUser(_ user: StringSyntax?) {
    guard let user, let text = user.literal, text != "?" else { return }
    let isName =
      !text.isEmpty && !text.hasPrefix("-") && !text.utf8.contains { $0 <= 0x20 || $0 == 0x2F }
    if isName { return }
    report(
      .outOfRange, "`\(text)` is no user", user.range, help: "write the name of a user of the host")
  }

  private func isMode(_ text: String) -> Bool {
    (3...4).contains(text.utf8.count)
      && text.utf8.allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "7")).contains($0) }
  }

  private func isOwner(_ text: String) -> Bool {
    let parts = text.split(separator: ":", omittingEmptySubsequences: false)
    return parts.count <= 2 && parts.contains { !$0.isEmpty }
      && !text.utf8.contains { $0 <= 0x20 || $0 == UInt8(ascii: "/") }
  }
}

/// Checks, and the paths and addresses that can be validated before the run.
extension Lowering {
  mutating func lower(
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

  private mutating func lower(
    _ syntax: CheckSyntax, role: CodeContext.Role, _ context: ReadingContext
  ) -> Check? {
    let subject: Check.Subject
    switch syntax.subject {
    case .code(let code, let says):
      let role = syntax.isNegated ? CodeContext.Role.openGuard : role
      let lowered = lower(code, CodeContext(role: role, group: context.group))
      checkText(says, "what it says")
      subject = .code(lowered, says: says.map { template($0, context) })
    case .tcp(let address):
      checkAddress(address)
      subject = .tcp(template(address, context))
    case .http(let url, let status, let says):
      checkURL(url)
      checkText(says, "what it says")
      subject = .http(
        template(url, context), status: checkedStatus(status),
        says: says.map { template($0, context) })
    case .expression(let expression):
      guard let condition = condition(expression, context) else { return nil }
      subject = .expression(condition)
    case .damaged: return nil
    }
    checkText(syntax.remedy, "what to do")
    checkLength(syntax)
    return Check(
      subject: subject, isNegated: syntax.isNegated, length: syntax.length.map { time($0) },
      within: syntax.within.map { time($0) }, every: syntax.every.map { time($0) },
      isLasting: syntax.isLasting,
      remedy: syntax.remedy.map { template($0, context) }, text: text(of: syntax),
      origin: origin(syntax.range))
  }

  /// Reports a `for` on an expression, or one that is longer than `within`. Only literals are checked.
  private mutating func checkLength(_ check: CheckSyntax) {
    guard case .literal(let length)? = check.length else { return }
    if case .expression = check.subject {
      return report(
        .outOfRange, "this never changes while it is asked", length.range,
        help: "`for` stands after code, `tcp` and `http`")
    }
    guard case .literal(let within)? = check.within, case .duration(let most) = within.value,
      case .duration(let least) = length.value, least > most
    else { return }
    report(
      .outOfRange, "it can't hold that long within that time", length.range,
      help: "`within` counts all of it: write the longer duration there")
  }

  /// The source text of the check on one line. Multi-line code is cut to its first line.
  private func text(of check: CheckSyntax) -> String {
    guard case .code(let code, let says) = check.subject else { return check.words }
    let isPlain = !check.isNegated && says == nil && !code.text.hasByte { $0 < 0x20 }
    if isPlain { return code.text }
    let lines = code.text.utf8.split(separator: 0x0A).map { oneLine(String(Substring($0))) }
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

  private mutating func checkedStatus(_ literal: LiteralSyntax?) -> Int {
    guard let literal, case .int(let status) = literal.value else { return 200 }
    if !(100...599).contains(status) {
      report(
        .badAddress, "`\(status)` is no status of HTTP", literal.range,
        help: "write a number from 100 to 599")
    }
    return status
  }

  /// Validates `host:port`, if the address is a literal.
  private mutating func checkAddress(_ address: StringSyntax) {
    guard let text = address.literal, text != "?" else { return }
    let parts = text.split(separator: ":", omittingEmptySubsequences: false)
    let port = parts.last.flatMap { Int($0) } ?? 0
    let hasOtherSigns = text.utf8.contains { $0 <= 0x20 || $0 == UInt8(ascii: "/") }
    guard parts.count < 2 || parts[0].isEmpty || hasOtherSigns || !(1...65_535).contains(port)
    else { return }
    report(
      .badAddress, "this is no address for `tcp`", address.range,
      help: "write \"host:port\", as \"10.0.0.5:5432\"")
  }

  private mutating func checkURL(_ url: StringSyntax) {
    guard case .text(let text) = url.pieces.first?.content ?? .text(""), text != "?" else { return }
    let host = ["http://", "https://"].first { text.hasPrefix($0) }.map { text.dropFirst($0.count) }
    let isAlone = url.pieces.count < 2
    guard let host else {
      return report(
        .badAddress, "this is no address for `http`", url.range,
        help: "it begins with `http://` or `https://`")
    }
    guard isAlone, host.isEmpty || host.hasPrefix("/") || host.hasPrefix(":") else { return }
    report(
      .badAddress, "this address names no host", url.range,
      help: "write \"http://host:port/path\"")
  }

  // MARK: - Paths

  /// `stash` moves nothing in these directories. Its script on the host enforces the same rule.
  private static let systemDirectories: Set<String> = [
    "bin", "boot", "dev", "etc", "lib", "lib32", "lib64", "libx32", "proc", "run", "sbin", "sys",
    "usr",
  ]
  /// In these directories `stash` refuses a pattern that matches everything.
  private static let sharedDirectories: Set<String> = [
    "home", "media", "mnt", "opt", "root", "srv", "tmp", "var/lib", "var/tmp",
  ]

  /// Checks that a path on a host is absolute and has no `..`. `isMoved` adds the rules of `stash`.
  private mutating func checkPath(_ path: StringSyntax, isMoved: Bool) {
    guard let first = path.pieces.first else {
      return report(
        .dangerousPath, "this path is empty", path.range, help: "write an absolute path")
    }
    if case .text(let text) = first.content, text != "?", !text.hasPrefix("/") {
      return report(
        .dangerousPath, "a path on a host begins with `/`", path.range,
        help: text.hasPrefix("~")
          ? "`~` is not expanded here; write the directory out"
          : "write an absolute path")
    }
    if isMoved { checkMoved(path) }
    guard let text = path.literal else { return }
    if climbs(text) {
      report(
        .dangerousPath, "a path must not climb up with `..`", path.range,
        help: "write the path that is meant")
    }
  }

  /// Whether a component of the path is `..`.
  private func climbs(_ path: String) -> Bool {
    var length = 0
    var dots = 0
    for byte in path.utf8 {
      if byte == UInt8(ascii: "/") {
        if length == 2, dots == 2 { return true }
        (length, dots) = (0, 0)
      } else {
        length += 1
        if byte == UInt8(ascii: ".") { dots += 1 }
      }
    }
    return length == 2 && dots == 2
  }

  /// Checks that a destination names a file, not a directory.
  private mutating func checkFile(_ path: StringSyntax) {
    guard case .text(let end)? = path.pieces.last?.content, end.hasSuffix("/") else { return }
    report(
      .dangerousPath, "this path names a directory", path.range,
      help: "write the file's name after the last `/`")
  }

  /// Checks a path for `stash`. A `$name` can have any value, so only the text before it is checked.
  private mutating func checkMoved(_ path: StringSyntax) {
    guard case .text(let start)? = path.pieces.first?.content, start != "?" else { return }
    var parts = start.utf8.split(separator: UInt8(ascii: "/")).map { Substring($0) }
    parts.removeAll { $0 == "." }
    let isWhole = path.literal != nil
    if !isWhole, !start.hasSuffix("/") { parts = parts.dropLast() }
    let pattern = isWhole ? parts.popLast() ?? "" : "$"
    let directory = parts.joined(separator: "/")
    if parts.contains(where: { $0.utf8.contains { "*?[".utf8.contains($0) } }) {
      return report(
        .dangerousPath, "only the last part of this path can be a pattern", path.range,
        help: "write the directory out")
    }
    let isEverything = pattern.hasPrefix("[") || pattern.utf8.allSatisfy { "*?.".utf8.contains($0) }
    let isSystem =
      directory.isEmpty && isWhole || directory == "var"
      || parts.first.map { Self.systemDirectories.contains(String($0)) } ?? false
    if isSystem || isEverything && Self.sharedDirectories.contains(directory) {
      return report(
        .dangerousPath, "moving this aside would take the system apart", path.range,
        help: "name the files or the directory of the one service")
    }
    // A trailing `/` is ambiguous: the shell would look inside the directory, or follow a link.
    guard case .text(let end)? = path.pieces.last?.content, end.hasSuffix("/") else { return }
    report(
      .dangerousPath, "a path to move aside does not end with `/`", path.range,
      help: "write `\(scope.file.text(path.range).dropFirst().dropLast())*` for what is in it, or "
        + "leave the last `/` out")
  }
}

/// Declaring outputs.
extension Lowering {
  /// Declares the outputs of this file's steps and of the parts it uses.
  private mutating func declareOutputs() {
    let outline = scope.loaded.outline
    scope.values.reserveCapacity(scope.values.count + 2 * outline.writers.count)
    var all = outline.writers.map { ownWriter($0) }
    for use in outline.uses { all += givenWriters(use) }
    // Nearly every output has one writer, so only additional writers get a list.
    var order: [Int] = []
    var first: [String: Int] = [:]
    var others: [Int: [Writer]] = [:]
    first.reserveCapacity(all.count)
    for (index, writer) in all.enumerated() {
      if let known = first[writer.name.text] {
        others[known, default: []].append(writer)
      } else {
        first[writer.name.text] = index
        order.append(index)
      }
    }
    for index in order { declareOutput(all[index], others[index] ?? []) }
  }

  /// A step that writes an output, as seen from the current file. A class, to avoid copying a large value.
  private final class Writer {
    let name: Name
    let place: Place
    let reference: OutputReference
    let chain: Chain
    let group: GroupID?
    let isUntyped: Bool
    /// The name of the `use` that provides the output; nil for a step of this file.
    let use: String?

    init(
      name: Name, place: Place, reference: OutputReference, chain: Chain, group: GroupID?,
      isUntyped: Bool, use: String?
    ) {
      self.name = name
      self.place = place
      self.reference = reference
      self.chain = chain
      self.group = group
      self.isUntyped = isUntyped
      self.use = use
    }
  }

  private func ownWriter(_ writer: Outline.Writer) -> Writer {
    let group = writer.group.flatMap { name -> Symbol.Group? in
      if case .group(let group)? = scope.values[name.text]?.kind { group } else { nil }
    }
    return make(
      writer, in: scope.file, path: scope.prefix + writer.path, chain: writer.chain,
      group: group?.id, isByHost: writer.group != nil && !(group?.isOneByName ?? true))
  }

  private func make(
    _ writer: Outline.Writer, in file: SourceFile, path: String, chain: Chain, group: GroupID?,
    isByHost: Bool, use: String? = nil
  ) -> Writer {
    let output = writer.output
    let type = output.type ?? output.defaultValue?.value.type ?? .string
    let reference = OutputReference(
      writers: [path], name: output.name.text, type: type,
      defaultValue: output.defaultValue?.value, isByHost: isByHost)
    return Writer(
      name: output.name, place: Place(file, output.name.range), reference: reference,
      chain: chain, group: group, isUntyped: output.isUntyped, use: use)
  }

  /// The outputs of a used part's own steps.
  private mutating func givenWriters(_ use: Outline.Use) -> [Writer] {
    guard let part = loader.part(use.syntax.part.text).loaded else {
      scope.isIncomplete = true
      return []
    }
    scope.lostWords.formUnion(part.tree.lostWords)
    let alias = (use.syntax.alias ?? use.syntax.part).text
    return part.outline.writers.map { writer in
      let group = writer.group.flatMap { usedGroup($0.text, in: part, use) }
      var chain = use.chain
      chain.links += writer.chain.links
      return make(
        writer, in: part.file, path: scope.prefix + use.path + "/" + writer.path, chain: chain,
        group: group?.id, isByHost: writer.group != nil && !(group?.isOneByName ?? true),
        use: alias)
    }
  }

  /// Resolves a group name inside a part, for one use of that part.
  private func usedGroup(
    _ name: String, in part: LoadedFile, _ use: Outline.Use
  ) -> Symbol.Group? {
    if part.tree.parameters.contains(where: { $0.name.text == name }) {
      let argument = use.syntax.arguments.first { $0.name.text == name }
      guard case .name(let given)? = argument?.value,
        case .group(let group)? = scope.values[given.text]?.kind
      else { return nil }
      return group
    }
    for declaration in part.tree.body.declarations {
      guard case .hosts(let hosts) = declaration, hosts.name.text == name else { continue }
      var isOne = false
      if case .names(let names) = hosts.selection { isOne = names.count == 1 }
      return .init(id: scope.prefix + use.path + "/" + name, isOneByName: isOne, foundIn: nil)
    }
    if part.outline.found.contains(where: { $0.name.text == name }) {
      return .init(id: scope.prefix + use.path + "/" + name, isOneByName: false, foundIn: nil)
    }
    guard case .group(let group)? = siteValue(name)?.kind else { return nil }
    return group
  }

  /// Declares an output. Several writers are allowed only as alternatives of one `first of`. If two uses
  /// provide the same name, only reading that name is an error.
  private mutating func declareOutput(_ first: Writer, _ others: [Writer]) {
    let name = first.name.text
    var output = Symbol.Output(
      reference: first.reference, chains: [first.chain], groups: first.group.map { [$0] } ?? [])
    for (index, writer) in others.enumerated() {
      let rival = ([first] + others[..<index]).first { !Outline.exclude($0.chain, writer.chain) }
      if let rival {
        if writer.use != nil, rival.use != nil {
          output.rivals = [rival.use ?? "", writer.use ?? ""]
        } else {
          reportRival(writer, rival)
        }
        continue
      }
      let isUntyped = writer.isUntyped || first.isUntyped
      if writer.reference.type != first.reference.type, !isUntyped {
        report(
          .typeMismatch,
          "`\(name)` is \(shown(writer.reference.type)) here and \(shown(first.reference.type)) "
            + "in another alternative", writer.use.map { useRange($0) } ?? writer.name.range,
          help: "give both the same type")
      }
      output.reference.writers += writer.reference.writers
      output.reference.defaultValue =
        output.reference.defaultValue ?? writer.reference.defaultValue
      output.reference.isByHost = output.reference.isByHost || writer.reference.isByHost
      output.chains.append(writer.chain)
      if let group = writer.group, !output.groups.contains(group) { output.groups.append(group) }
    }
    let symbol = Symbol(
      kind: .output(output), meaning: .output(output.reference), what: "output",
      place: first.place, mustBeUsed: false,
      isUntyped: first.isUntyped || others.contains(where: \.isUntyped))
    let range = first.use == nil ? first.name.range : useRange(first.use ?? "")
    declare(Name(text: name, range: range), symbol)
  }

  private mutating func reportRival(_ writer: Writer, _ rival: Writer) {
    let ownRange = writer.use == nil ? writer.name.range : useRange(writer.use ?? "")
    report(
      .outputWrittenTwice, "`\(writer.name.text)` is written by two steps", ownRange,
      help: "name them differently; only alternatives of one `first of` may write the same output",
      notes: [.init(text: "the first one", place: rival.place)])
  }

  private func useRange(_ name: String) -> SourceRange {
    let use = scope.loaded.outline.uses.first {
      ($0.syntax.alias ?? $0.syntax.part).text == name
    }
    return (use?.syntax.alias ?? use?.syntax.part)?.range ?? SourceRange(0, 0)
  }
}

/// The purpose of a piece of code. It decides which names the code sees and what its exit status means.
struct CodeContext {
  enum Role {
    /// The exit status means success or failure.
    case action
    /// A check that fails safe: a wrong "does not hold" starts nothing.
    case check
    /// `unless`, or under `not`: a wrong "does not hold" would let the action run.
    case openGuard
    /// A `shell` declaration, which is prepended to all shell code in its scope.
    case shell
    /// The command of a secret: it runs before anything of the runbook has a value.
    case secret
  }
  var role: Role
  var group: GroupID? = nil
}

/// Code: its names, and guards that would fail open.
extension Lowering {
  private static let proxies: Set<String> = [
    "http_proxy", "https_proxy", "ftp_proxy", "rsync_proxy", "all_proxy", "no_proxy",
  ]

  mutating func lower(_ syntax: CodeSyntax, _ context: CodeContext) -> Code {
    let (interpreter, isShell) = ShellCode.interpreter(of: syntax.text)
    let code = Code(
      text: syntax.text, interpreter: interpreter, isShell: isShell,
      origin: origin(syntax.range))
    guard !syntax.isDamaged else { return code }
    if let late = ShellCode.lateInterpreter(of: syntax.text) {
      let start = mark(late, in: syntax).start
      report(
        .fenceLine, "this `#!` is not on the first line, so that `sh` would run the code",
        SourceRange(start, start + 2), help: "remove what stands before it")
    }
    if context.role == .secret {
      checkAlone(code, syntax)
      return code
    }
    useWords(of: syntax.text, isShell: isShell, context.role)
    let wantsCommands = !scope.shellReach.isEmpty && context.role != .shell
    guard isShell, wantsCommands || ShellCode.needsScan(syntax.text) else { return code }
    let shell = ShellCode(syntax.text, wantsCommands: wantsCommands)
    checkReads(shell, syntax, context)
    checkGuard(shell, syntax, context.role)
    if wantsCommands { checkCalls(shell, syntax, context) }
    return code
  }

  // MARK: - Names

  /// Marks every declared name that appears in the code as a word as used.
  private mutating func useWords(of text: String, isShell: Bool, _ role: CodeContext.Role) {
    var takesSecret = isShell && scope.shellTakesSecret
    var unused: [String] = []
    scope.words.forEach(in: text) { word, number in
      if number == 1 { takesSecret = true }
      if !scope.used.contains(word) { unused.append(word) }
    }
    for word in unused { _ = use(word) }
    guard takesSecret else { return }
    switch role {
    case .action: secretCandidates.mentionsSecret = true
    case .shell: scope.shellTakesSecret = true
    case .check, .openGuard, .secret: break
    }
  }

  private mutating func checkReads(
    _ shell: ShellCode, _ code: CodeSyntax, _ context: CodeContext
  ) {
    if shell.reads.isEmpty { return }
    let assigned = Set(shell.assigned)
    var seen: Set<String> = []
    for read in shell.reads where shell.reads.count == 1 || seen.insert(read.name).inserted {
      let name = read.name
      guard canBeOurs(name), assigned.isEmpty || !assigned.contains(name),
        scope.shellAssigned.isEmpty || !isSetByShell(name, for: code.text)
      else { continue }
      let range = range(of: read, in: code)
      if let symbol = scope.values[name] {
        readInCode(name, symbol, range, context)
      } else if name == "host" || name.hasPrefix("host_") {
        if context.role == .shell { continue }
        if context.group != nil {
          askColumn(name, at: origin(range))
        } else if !scope.isDoubtful(name) {
          reportNoHost(name, range)
        }
      } else if !["reprise_run", "reprise_step", "reprise_attempt"].contains(name),
        !shell.setsAnything, !scope.shellSetsAnything, !scope.isDoubtful(name)
      {
        reportUnknown(name, range, shell, onHost: context.group != nil)
      }
    }
  }

  /// Whether `shell` sets this variable. If it is also the name of an output, that counts only when `code`
  /// reaches the part of `shell` that mentions it.
  private func isSetByShell(_ name: String, for code: String) -> Bool {
    guard scope.shellAssigned.contains(name) else { return false }
    guard case .output? = scope.values[name]?.kind else { return true }
    let callers = shellCallers(of: name)
    return callers == [""] || !SecretFlow.words(of: code).isDisjoint(with: callers)
  }

  /// Whether a variable is spelt like a name of the runbook.
  private func canBeOurs(_ name: String) -> Bool {
    guard let first = name.utf8.first, isLowerLetter(first) else { return false }
    return name.utf8.allSatisfy { isLowerLetter($0) || isDigit($0) || $0 == UInt8(ascii: "_") }
      && !(name.hasSuffix("_proxy") && Self.proxies.contains(name))
  }

  private mutating func reportUnknown(
    _ name: String, _ range: SourceRange, _ shell: ShellCode, onHost: Bool
  ) {
    let known = candidates() + shell.assigned + ["host", "host_address", "reprise_run"]
    report(
      .unknownVariable, "nothing declares or sets `$\(name)`", range,
      help: suggestion(for: name, among: known).map { "did you mean `$\($0)`?" }
        ?? "declare it, set it in the code, or write `${\(name):-}` where it may be unset"
        + (onHost ? "; a column of the inventory is `$host_\(name)`" : ""))
  }

  private mutating func readInCode(
    _ name: String, _ symbol: Symbol, _ range: SourceRange, _ context: CodeContext
  ) {
    let base: String
    var isList = false
    switch symbol.kind {
    case .output: base = name
    case .byHost(let output):
      base = output
      isList = true
    case .group, .addresses:
      guard let found = outputThatFinds(name) else { return }
      base = found
      isList = true
    case .value, .secret: return
    }
    guard case .output(let output)? = scope.values[base]?.kind else { return }
    if context.role == .shell {
      if output.reference.defaultValue == nil {
        reportMissing(base, output, .foreignShell, at: range)
      }
      return
    }
    read(base, output, at: range, group: context.group, isList: isList)
  }

  /// The source range of a variable, including its `$`. Inside `$((…))` there may be no `$`.
  func range(of read: ShellCode.Read, in code: CodeSyntax) -> SourceRange {
    let start = CodeText.sourceOffset(scope.file, code: code.range, of: read.offset)
    let signs = scope.file.bytes[min(start, scope.file.bytes.count)...].prefix(2)
    let length = !signs.starts(with: "$".utf8) ? 0 : signs.elementsEqual("${".utf8) ? 3 : 1
    let end = start + length + read.name.utf8.count
    return SourceRange(start, min(end, code.range.end))
  }
}

/// Where a name is read. It decides which names are visible.
struct ReadingContext {
  enum Place {
    /// `where`: columns, inputs.
    case inventory
    /// Locks and reports: inputs and groups, no outputs.
    case beforeRun
    /// `when`, which is evaluated before its statement: no host.
    case statement
    /// `on GROUP where`: columns, and whatever a step on that host can read.
    case hosts
    /// The forms of a step.
    case step
  }
  var place: Place
  /// The hosts of the step; nil where there is no host.
  var group: GroupID? = nil
}

/// Strings and amounts.
extension Lowering {
  /// The text of a string that must be a literal. Reports an error if it contains a `$name`.
  private mutating func plainText(_ string: StringSyntax) -> String? {
    if let literal = string.literal { return literal }
    for case .name(let name) in string.pieces.map(\.content) { _ = use(name) }
    report(
      .literalNeeded, "no names can stand in this string", string.nameRange ?? string.range,
      help: "write it without `$`; `$$` is a dollar")
    return nil
  }

  /// Reports a string that is empty or only whitespace.
  private mutating func checkText(_ string: StringSyntax?, _ what: String) {
    guard let string, let text = string.literal else { return }
    if let first = text.utf8.first, first > 0x20, first < 0x80 { return }
    guard text.allSatisfy(\.isWhitespace) else { return }
    report(.outOfRange, "\(what) is empty", string.range, help: "write it between the quotes")
  }

  /// Checks the names in a string and turns it into a template.
  mutating func template(_ string: StringSyntax, _ context: ReadingContext) -> Template {
    var pieces: [Template.Piece] = []
    for piece in string.pieces {
      switch piece.content {
      case .text(let text): pieces.append(.text(text))
      case .name(let name):
        check(name: Name(text: name, range: piece.range), context)
        pieces.append(.name(name))
      }
    }
    return Template(pieces)
  }

  /// Checks a name that a string or expression reads. Returns its type, or nil after an error.
  @discardableResult
  mutating func check(name: Name, _ context: ReadingContext) -> ValueType? {
    let text = name.text
    if let given = engineName(text, context, at: name.range) { return given }
    guard let symbol = use(text) else {
      if !scope.isDoubtful(text) {
        report(
          .unknownName, "nothing is called `\(text)`", name.range,
          help: suggestionHelp(for: text, among: readable(context))
            ?? "declare it: `input \(text)`, or `output \(text)` in an earlier step"
            + (context.group == nil ? "" : "; a column of the inventory is `host_\(text)`"))
      }
      return nil
    }
    switch symbol.kind {
    case .secret:
      let note = Diagnostic.Note(text: "declared here", place: symbol.place)
      report(
        .wrongKind, "a secret can be read only in code", name.range,
        help: "strings and conditions are journaled and shown; use `$\(text)` in code",
        notes: [note])
      return nil
    case .output(let output):
      readInText(text, output, name.range, context, isList: false)
    case .byHost(let base):
      if case .output(let output)? = scope.values[base]?.kind {
        readInText(base, output, name.range, context, isList: true)
      }
    case .group, .addresses:
      if let found = outputThatFinds(text), case .output(let output)? = scope.values[found]?.kind {
        readInText(found, output, name.range, context, isList: true)
      }
    case .value: break
    }
    return symbol.isUntyped ? nil : symbol.type
  }

  /// For `G` or `G_addresses` of a group `from output`: the name of that output.
  private func outputThatFinds(_ name: String) -> String? {
    switch scope.values[name]?.kind {
    case .addresses(let group)?: outputThatFinds(group)
    case .group(let group)? where !scope.brokenGroups.contains(name): group.foundIn?.text
    default: nil
    }
  }

  private mutating func readInText(
    _ name: String, _ output: Symbol.Output, _ range: SourceRange, _ context: ReadingContext,
    isList: Bool
  ) {
    if context.place == .beforeRun {
      return reportMissing(name, output, .writtenLater, at: range)
    }
    noteShown(name, output, range)
    read(name, output, at: range, group: context.group, isList: isList)
  }

  /// Records a read that would expose the output's value. It is an error if the output proves to be a secret.
  private mutating func noteShown(_ name: String, _ output: Symbol.Output, _ range: SourceRange) {
    secretCandidates.readings.append(
      .init(name: name, reference: output.reference, place: Place(scope.file, range)))
  }

  private func readable(_ context: ReadingContext) -> [String] {
    let names = candidates {
      if case .secret = $0.kind { false } else { true }
    }
    let given = context.group == nil ? [] : ["host", "host_address", "host_user", "host_port"]
    return names + given
  }

  /// The type of a built-in `host…` or `reprise_…` name. nil: not such a name. `.some(nil)`: not
  /// allowed here.
  private mutating func engineName(
    _ text: String, _ context: ReadingContext, at range: SourceRange
  ) -> ValueType?? {
    guard let first = text.utf8.first, first == UInt8(ascii: "h") || first == UInt8(ascii: "r")
    else { return nil }
    switch text {
    case "reprise_run", "reprise_step": return .some(.string)
    case "reprise_attempt":
      report(
        .wrongKind, "`reprise_attempt` can be read only in code", range,
        help: "strings and conditions are the same for each attempt")
      return .some(nil)
    default: break
    }
    guard text == "host" || text.hasPrefix("host_") else { return nil }
    guard context.group != nil else {
      if !scope.isDoubtful(text) { reportNoHost(text, range, context.place) }
      return .some(nil)
    }
    askColumn(text, at: origin(range))
    return .some(.string)
  }

  private mutating func reportNoHost(
    _ name: String, _ range: SourceRange, _ place: ReadingContext.Place = .step
  ) {
    if place == .statement {
      return report(
        .noHost, "`when` is asked once, before its statement, and sees no host", range,
        help: "declare a group of the hosts it is about, or ask each host: `unless` in the step")
    }
    report(
      .noHost, "there is no host here, so `\(name)` has no value", range,
      help: "`host` and `host_…` stand in steps on a group: `step … on GROUP`")
  }

  /// Has the binder check that the inventory has the column for `host_COLUMN`. Every host has a name and an
  /// address, but user and port may be left to ssh, so they need a column too.
  private mutating func askColumn(_ name: String, at origin: Origin) {
    guard !["host", "host_address"].contains(name) else { return }
    plan.questions.append(.column(String(name.dropFirst("host_".count)), origin))
  }

  // MARK: - Amounts

  /// A number of at least one.
  mutating func count(_ amount: AmountSyntax) -> Amount {
    checked(amount, .int, help: "write 1 or more")
  }

  /// A duration greater than zero.
  mutating func time(_ amount: AmountSyntax) -> Amount {
    checked(amount, .duration, help: "write a duration longer than nothing, as `30s`")
  }

  private mutating func checked(
    _ amount: AmountSyntax, _ type: ValueType, help: String
  ) -> Amount {
    switch amount {
    case .literal(let literal):
      switch literal.value {
      case .int(let number), .duration(let number):
        if number < 1 { report(.outOfRange, "this is too little", literal.range, help: help) }
        return .literal(number)
      case .string, .bool: return .literal(1)
      }
    case .name(let name):
      guard let symbol = use(name.text) else {
        if !scope.isDoubtful(name.text) {
          let inputs = candidates { $0.type == type }
          report(
            .unknownName, "nothing is called `\(name.text)`", name.range,
            help: suggestionHelp(for: name.text, among: inputs)
              ?? "write \(shown(type)), or declare `input \(name.text): \(type.rawValue)`")
        }
        return .literal(1)
      }
      guard case .value(let found) = symbol.kind else {
        report(
          .wrongKind, "`\(name.text)` is \(article(symbol.what)), not an input", name.range,
          help: "only an input is known when the run starts")
        return .literal(1)
      }
      if found != type, !symbol.isUntyped {
        report(
          .typeMismatch, "`\(name.text)` is \(shown(found)), not \(shown(type))", name.range,
          help: "declare it with the type `\(type.rawValue)`")
      } else {
        checkValue(of: symbol, name, help: help)
      }
      return .name(name.text)
    }
  }

  /// Checks that an amount is positive: a literal or default now, an input's value when the run starts.
  private mutating func checkValue(of symbol: Symbol, _ name: Name, help: String) {
    var value: Value?
    switch symbol.meaning {
    case .literal(let given): value = given
    case .input(let input):
      // Check each input once, however often it is used as an amount.
      guard amounts.insert(input).inserted else { return }
      value = plan.inputs.first { $0.name == input }?.defaultValue
      plan.questions.append(.amount(input))
    case .secret, .group, .output: break
    }
    switch value {
    case .int(let number)?, .duration(let number)?:
      guard number < 1 else { return }
      report(.outOfRange, "the value of `\(name.text)` is too little", name.range, help: help)
    case .string?, .bool?, nil: return
    }
  }
}

/// Expressions with their types.
extension Lowering {
  /// Lowers an expression that must be true or false. Returns nil after an error.
  mutating func condition(_ syntax: ExpressionSyntax, _ context: ReadingContext) -> Expression? {
    guard let (expression, type) = lower(syntax, context) else { return nil }
    return isTruth(type, syntax) ? expression : nil
  }

  private typealias Typed = (expression: Expression, type: ValueType)

  private mutating func isTruth(_ type: ValueType, _ syntax: ExpressionSyntax) -> Bool {
    if type == .bool { return true }
    var name = "…"
    if case .name(let written) = syntax { name = written.text }
    report(
      .notACondition, "a condition is true or false, and this is \(shown(type))", syntax.range,
      help: "compare it: `\(name) == \(example(type))`")
    return false
  }

  private func example(_ type: ValueType) -> String {
    switch type {
    case .string: "\"…\""
    case .int: "1"
    case .bool: "true"
    case .duration: "30s"
    }
  }

  private mutating func lower(_ syntax: ExpressionSyntax, _ context: ReadingContext) -> Typed? {
    switch syntax {
    case .literal(let literal):
      return literal.isDamaged ? nil : (.literal(literal.value), literal.value.type)
    case .name(let name): return self.name(name, context)
    case .not(let operand, _):
      guard let (inner, type) = lower(operand, context), isTruth(type, operand) else { return nil }
      return (.not(inner), .bool)
    case .parentheses(let inner, _): return lower(inner, context)
    case .damaged: return nil
    case .binary(let operation, let left, let right, _):
      let first = lower(left, context)
      let second = lower(right, context)
      guard let first, let second, fits(operation, left, first.type, right, second.type)
      else { return nil }
      return (join(operation, first.expression, second.expression), .bool)
    }
  }

  private mutating func name(_ name: Name, _ context: ReadingContext) -> Typed? {
    let isOfEngine = name.text == "host" || name.text.hasPrefix("host_")
    let isColumn =
      context.place == .hosts && scope.values[name.text] == nil && !isOfEngine
    guard context.place == .inventory || isColumn else {
      return check(name: name, context).map { (.name(name.text), $0) }
    }
    // In `where` a name is an input or a column. The columns are not known until the inventory is read.
    if let symbol = scope.values[name.text], case .value(let type) = symbol.kind {
      _ = use(name.text)
      return symbol.isUntyped ? nil : (.name(name.text), type)
    }
    // It may be an input whose declaration could not be parsed.
    if scope.isDoubtful(name.text) { return nil }
    let cleaned = Inventory.cleaned(name.text)
    if cleaned != name.text {
      report(
        .unknownColumn, "no column is called `\(name.text)`", name.range,
        help: "names of columns are lower-cased and cleaned: `\(cleaned)`")
      return nil
    }
    if isColumn { plan.questions.append(.column(name.text, origin(name.range))) }
    return (.column(name.text), .string)
  }

  /// Whether the operand types suit the operator. Reports a mismatch.
  private mutating func fits(
    _ operation: ExpressionSyntax.Operator, _ left: ExpressionSyntax, _ first: ValueType,
    _ right: ExpressionSyntax, _ second: ValueType
  ) -> Bool {
    switch operation {
    case .and, .or:
      let isFirst = isTruth(first, left)
      return isTruth(second, right) && isFirst
    case .isWordOf:
      guard first == .string, second == .string else {
        let (side, type) = first == .string ? (right, second) : (left, first)
        report(
          .typeMismatch, "`in` looks for a word in a string, and this is \(shown(type))",
          side.range, help: "compare with `==`, or write a string")
        return false
      }
    case .equal, .unequal: break
    case .less, .lessOrEqual, .greater, .greaterOrEqual:
      guard isOrdered(first), isOrdered(second) else {
        let (side, type) = isOrdered(first) ? (right, second) : (left, first)
        report(
          .typeMismatch,
          "`\(operation.rawValue)` compares numbers or durations, and this is " + shown(type),
          side.range, help: "declare it as `int` or `duration`, or compare with `==`")
        return false
      }
    }
    if first == second { return true }
    report(
      .typeMismatch, "\(shown(first)) is compared with \(shown(second))", right.range,
      help: mismatchHelp(first))
    return false
  }

  private func isOrdered(_ type: ValueType) -> Bool { type == .int || type == .duration }

  private func join(
    _ operation: ExpressionSyntax.Operator, _ left: Expression, _ right: Expression
  ) -> Expression {
    switch operation {
    case .and: .and(left, right)
    case .or: .or(left, right)
    case .equal: .compare(.equal, left, right)
    case .unequal: .compare(.unequal, left, right)
    case .less: .compare(.less, left, right)
    case .lessOrEqual: .compare(.lessOrEqual, left, right)
    case .greater: .compare(.greater, left, right)
    case .greaterOrEqual: .compare(.greaterOrEqual, left, right)
    case .isWordOf: .compare(.isWordOf, left, right)
    }
  }

  private func mismatchHelp(_ type: ValueType) -> String {
    "both sides have one type; \(literalHelp(type))"
  }
}

/// Guards that would fail open.
extension Lowering {
  private mutating func checkGuard(_ shell: ShellCode, _ code: CodeSyntax, _ role: CodeContext.Role)
  {
    guard role == .check || role == .openGuard else { return }
    for offset in shell.negations { reportNegation(mark(offset, in: code)) }
    guard role == .openGuard else { return }
    for offset in shell.pipelines { reportPipeline(mark(offset, in: code)) }
  }

  private static let example = "`x=$(command …) || exit 2`, then test `$x`"

  private mutating func reportNegation(_ range: SourceRange) {
    report(
      .guardNegation, "`!` turns a missing tool into a check that holds", range,
      help: "write `not` before the code, or ask in two steps: \(Self.example)")
  }

  private mutating func reportPipeline(_ range: SourceRange) {
    report(
      .guardPipeline, "a pipeline hides the failure of its first commands, and this guard opens",
      range, help: "write \(Self.example)")
  }

  func mark(_ offset: Int, in code: CodeSyntax) -> SourceRange {
    let start = CodeText.sourceOffset(scope.file, code: code.range, of: offset)
    return SourceRange(start, start + 1)
  }
}

/// Collects the reads and writes of outputs that may derive from a secret. Which ones do is known only after
/// all files are lowered, since parts pass values on.
struct SecretCandidates {
  struct Reading {
    var name: String
    var reference: OutputReference
    var place: Place
  }
  struct Writing {
    var step: StepPath
    var name: String
    var hasSource: Bool
    var type: ValueType
    var place: Place
  }
  /// Outputs that are read where their values would be journaled or shown.
  var readings: [Reading] = []
  var writings: [Writing] = []
  /// Whether any code that can produce an output mentions a secret. If not, no output is a secret.
  var mentionsSecret = false
}

extension Lowering {
  /// The command of a secret runs in isolation. Reports `#!` lines, names and functions that it can't use.
  private mutating func checkAlone(_ code: Code, _ syntax: CodeSyntax) {
    let help = "the command of a secret runs in `/bin/sh` and gets nothing of the runbook"
    if code.interpreter != nil {
      return report(
        .wrongKind, "the command of a secret has no `#!` line", syntax.range,
        help: "\(help); call the program that is meant")
    }
    let shell = ShellCode(code.text, wantsCommands: true)
    var seen: Set<String> = []
    for read in shell.reads
    where !shell.setsAnything && canBeOurs(read.name) && !shell.assigned.contains(read.name)
      && seen.insert(read.name).inserted && !scope.isDoubtful(read.name)
    {
      let what = scope.values[read.name].map { "is \(article($0.what))" } ?? "has no value"
      // Mark the name as used, so that it is not also reported as unused.
      _ = use(read.name)
      report(
        .wrongKind, "`\(read.name)` \(what), and the command of a secret can't read it",
        range(of: read, in: syntax),
        help: "\(help); write what it needs out, or `${\(read.name):-}` for a variable of its own")
    }
    for function in Set(shell.commands.map(\.name)).intersection(scope.shellFunctions.keys).sorted()
    {
      report(
        .wrongKind, "`\(function)` is a function of `shell`, which no secret's command can call",
        syntax.range, help: help)
    }
  }

  private mutating func checkVariable(_ variable: StringSyntax) {
    guard let text = variable.literal, text != "?" else { return }
    let first = text.utf8.first
    let isName =
      first.map(isNameStart) ?? false && text.utf8.allSatisfy { isNameStart($0) || isDigit($0) }
    if isName { return }
    report(
      .outOfRange, "`\(text)` is no variable of an environment", variable.range,
      help: "write its name, as \"APP_TOKEN\"")
  }

  private mutating func checkSecretOutputs() {
    guard secretCandidates.mentionsSecret else { return }
    let flow = SecretFlow(plan)
    for writing in secretCandidates.writings {
      if !writing.hasSource, flow.takingActions.contains(writing.step) {
        report(
          "`\(writing.name)` would hold what was printed beside a secret", writing.place,
          help: "ask for it again: `output \(writing.name) from` and its code")
      } else if writing.hasSource, flow.contains(writing.step, writing.name),
        writing.type != .string
      {
        report(
          "`\(writing.name)` took from a secret, so it is a string", writing.place,
          help: "leave its type out; what it may be is not to be seen")
      }
    }
    for reading in secretCandidates.readings where flow.contains(reading.reference) {
      report(
        "`\(reading.name)` took from a secret and can be read only in code", reading.place,
        help: "strings and conditions are journaled and shown; use `$\(reading.name)` in code")
    }
  }

  private mutating func report(_ summary: String, _ place: Place, help: String) {
    loader.diagnostics.report(Diagnostic(.secretOutput, summary, at: place, help: help))
  }
}

/// `shell` declarations, and the checks on calls of their functions.
extension Lowering {
  /// Adds a `shell` declaration. It may read any input or group, but only outputs that have a default.
  private mutating func addShell(_ code: CodeSyntax) {
    guard !code.isDamaged else { return }
    scope.shell += (scope.shell.isEmpty ? "" : "\n") + code.text
    let shell = ShellCode(code.text, wantsCommands: true)
    scope.shellAssigned.formUnion(shell.assigned)
    if shell.setsAnything { scope.shellSetsAnything = true }
    for function in shell.functions { addFunction(function, of: shell, code) }
    addWords(of: shell, code.text)
    if ShellCode.interpreter(of: code.text).isShell { checkOutside(shell, code) }
    _ = lower(code, .init(role: .shell))
  }

  /// Records which functions mention each word, so that a secret or output reaches only their callers.
  private mutating func addWords(of shell: ShellCode, _ text: String) {
    var outside = Array(text.utf8)
    for function in shell.functions {
      let body = String(
        decoding: text.utf8.dropFirst(function.range.lowerBound).prefix(function.range.count),
        as: UTF8.self)
      // Calls are found by word. If the function's name is not a single word, all code counts as a caller.
      let isWord = SecretFlow.words(of: function.name) == [function.name]
      for word in SecretFlow.words(of: body) where word != function.name {
        scope.shellWords[word, default: []].append(isWord ? function.name : "")
      }
      for index in function.range where index < outside.count { outside[index] = 32 }
    }
    for word in SecretFlow.words(of: String(decoding: outside, as: UTF8.self)) {
      scope.shellWords[word, default: []].append("")
    }
  }

  /// The `shell` functions that mention a word, directly or through calls. `[""]` means that all code does.
  func shellCallers(of word: String) -> [String] {
    var found: Set<String> = []
    var waiting = scope.shellWords[word] ?? []
    while let name = waiting.popLast() {
      guard found.insert(name).inserted, !name.isEmpty else { continue }
      waiting += scope.shellWords[name] ?? []
    }
    return found.contains("") ? [""] : found.sorted()
  }

  /// Builtins that set something and print nothing, tests, and words that end a compound command.
  private static let settings: Set<String> = [
    ":", "true", "false", "set", "shopt", "setopt", "enable", "export", "readonly", "local",
    "declare", "typeset", "alias", "unalias", "unset", "umask", "ulimit", "trap", "hash", "cd",
    "exec", "eval", "source", ".", "test", "[", "type", "let", "read", "readarray", "mapfile",
    "getopts", "return", "exit", "shift", "break", "continue", "fi", "done", "esac", "in", "}",
    "]]",
  ]

  /// Reports commands outside functions, at most one per line. They would run before every piece of code and
  /// print into its output.
  private mutating func checkOutside(_ shell: ShellCode, _ code: CodeSyntax) {
    let bytes = Array(code.text.utf8)
    var last: Int?
    for command in shell.commands where command.isOutside {
      if Self.settings.contains(command.name) || command.name.hasPrefix("-") { continue }
      let end = command.offset + command.name.utf8.count
      // It only sets a variable.
      if command.name == "printf", bytes[end...].starts(with: " -v ".utf8) { continue }
      let isTold = last.map { !bytes[$0..<command.offset].contains(0x0A) } ?? false
      last = command.offset
      if isTold { continue }
      let start = mark(command.offset, in: code).start
      report(
        .shellCommand, "`\(command.name)` would run before every piece of code",
        SourceRange(start, start + command.name.utf8.count),
        help: "`shell` holds functions and assignments; call it where it is needed")
      if loader.diagnostics.all.count >= DiagnosticList.limit { return }
    }
  }

  private mutating func addFunction(
    _ function: ShellCode.Function, of shell: ShellCode, _ code: CodeSyntax
  ) {
    func first(_ offsets: [Int]) -> ShellFunction.Finding? {
      offsets.first { function.range.contains($0) }.map {
        .init(function: function.name, place: Place(scope.file, mark($0, in: code)))
      }
    }
    let host = shell.reads.first {
      function.range.contains($0.offset) && isOfHost($0.name)
        && !shell.assigned.contains($0.name)
    }
    var seen: Set<String> = []
    let columns = shell.reads.filter {
      function.range.contains($0.offset) && $0.name.hasPrefix("host_")
        && !shell.assigned.contains($0.name) && seen.insert($0.name).inserted
    }
    // As in the shell, a later function replaces an earlier one of the same name.
    scope.shellFunctions[function.name] = ShellFunction(
      negation: first(shell.negations), pipeline: first(shell.pipelines),
      host: host.map {
        .init(function: function.name, place: Place(scope.file, range(of: $0, in: code)))
      },
      columns: columns.map { ($0.name, Place(scope.file, range(of: $0, in: code))) },
      calls: shell.commands(in: function.range))
  }

  private func isOfHost(_ name: String) -> Bool { name == "host" || name.hasPrefix("host_") }

  private mutating func checkCalls(_ shell: ShellCode, _ code: CodeSyntax, _ context: CodeContext) {
    let own = Set(shell.functions.map(\.name))
    // Report each finding once, even if several calls lead to it.
    var told: Set<Int> = []
    for command in Set(shell.commands.map(\.name)).subtracting(own).sorted() {
      guard let function = scope.shellReach[command] else { continue }
      if context.group != nil, function.host != nil { askColumns(of: command) }
      if context.group == nil, let host = function.host, told.insert(host.start).inserted {
        report(
          .noHost, "there is no host here, and \(host.shown(from: command)) reads one", code.range,
          help: "`host` and `host_…` have a value in steps on a group: `step … on GROUP`",
          notes: [.init(text: "read here", place: host.place)])
      }
      guard context.role == .check || context.role == .openGuard else { continue }
      if let negation = function.negation, told.insert(negation.start).inserted {
        report(
          .guardNegation,
          "`!` in \(negation.shown(from: command)) turns a missing tool into a check that holds",
          code.range, help: "let the function ask in two steps: \(Self.functionExample)",
          notes: [.init(text: "it stands here", place: negation.place)])
      }
      guard context.role == .openGuard, let pipeline = function.pipeline,
        told.insert(pipeline.start).inserted
      else { continue }
      report(
        .guardPipeline,
        "a pipeline in \(pipeline.shown(from: command)) hides the failure of its first commands, "
          + "and this guard opens",
        code.range, help: "let the function ask in two steps: \(Self.functionExample)",
        notes: [.init(text: "it stands here", place: pipeline.place)])
    }
  }

  /// Has the binder check the columns read by a function and by the functions it calls, once per file.
  private mutating func askColumns(of command: String) {
    var waiting = [command]
    while let name = waiting.popLast() {
      guard let function = scope.shellFunctions[name], scope.askedFunctions.insert(name).inserted
      else { continue }
      for (column, place) in function.columns {
        askColumn(column, at: place.file.origin(at: place.range.start))
      }
      waiting += function.calls
    }
  }

  private static let functionExample = "`x=$(command …) || return 2`, then test `$x`"
}
