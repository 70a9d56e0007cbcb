import RunbookPlan

/// Uses of parts: inlining their steps and binding their parameters.
struct PartExpander: FilePass {
  let scope: FileScope

  func lower(_ use: UseSyntax) -> Scope? {
    let when = use.when.flatMap { typeChecker.condition($0, .init(place: .statement)) }
    guard let part = part(of: use) else { return nil }
    let arguments = bind(use, part)
    let name = (use.alias ?? use.part).text
    let path = position.prefix + name
    var result = Scope(
      path: path, name: name, title: part.tree.title.flatMap { $0.literal }, when: when,
      environment: scope.environment, origin: origin(use.part.range))
    result.documentation =
      use.documentation.isEmpty ? part.tree.documentation : use.documentation
    result.onFailure = part.tree.body.onFailure ?? .stop

    let inner = scope.entering(part, at: use.part, prefix: path + "/", arguments: arguments)
    DeclarationLowering(scope: inner).lowerAll()
    result.body = StatementLowering(scope: inner).statements(of: part.tree.body)
    Plan.forEachStep(in: result.body) { if $0.isUndoneAtEnd ?? false { result.handsEndOn = true } }
    NameTableBuilder(scope: inner).finish()
    return result
  }

  private func part(of use: UseSyntax) -> LoadedFile? {
    let activeParts = scope.uses.map(\.part)
    let name = use.part.text
    if let start = activeParts.firstIndex(of: name) {
      let way = (activeParts[start...] + [name]).map { "`\($0)`" }
      // Report the cycle at the `use` that leads from this part to the next one.
      let first = start + 1 < scope.uses.count ? scope.uses[start + 1].place : nil
      loader.report(
        Diagnostic(
          .partCycle, "part `\(name)` would use itself",
          at: first ?? Place(scope.file, use.part.range),
          help: way.count > 2
            ? "break the cycle: \(way.joined(separator: " uses "))" : "remove this `use`"))
      return nil
    }
    guard activeParts.count < Limits.nestingDepth else {
      report(
        .tooDeep, "parts are nested more than \(Limits.nestingDepth) deep", use.part.range,
        help: "use fewer levels")
      return nil
    }
    let (loaded, isMissing) = loader.part(name)
    if isMissing, loader.noteMissing(part: name) {
      report(
        .unknownPart, "unknown part `\(name)`", use.part.range,
        help: Suggestion.help(for: name, among: loader.partNames)
          ?? "create `parts/\(name).runbook`")
    }
    return loaded
  }

  /// Binds the parameters of a part to the arguments of one `use`.
  private func bind(_ use: UseSyntax, _ part: LoadedFile) -> [String: Symbol] {
    let parameters = part.tree.parameters
    var bound: [String: Symbol] = [:]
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
      if !parameter.isDamaged { bound[name] = symbol(of: argument, for: parameter, part) }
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
    return bound
  }

  private func reportArgument(_ argument: UseSyntax.Argument, _ part: LoadedFile) {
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
  private func symbol(
    of argument: UseSyntax.Argument, for parameter: ParameterSyntax, _ part: LoadedFile
  ) -> Symbol? {
    let place = Place(part.file, parameter.name.range)
    switch argument.value {
    case .literal(let literal):
      if literal.isDamaged { return nil }
      let found = literal.value.type
      guard parameter.kind == .value(found) else {
        return reportKind(found.noun, literal.range, parameter, place)
      }
      return Symbol(
        kind: .value(found), meaning: .literal(literal.value), what: "parameter", place: place,
        mustBeUsed: true)
    case .template(let string):
      let pieces = string.pieces.flatMap { meaning(of: $0)?.pieces ?? [] }
      guard parameter.kind == .value(.string) else {
        return reportKind(ValueType.string.noun, string.range, parameter, place)
      }
      guard pieces.count <= Limits.argumentPieces else {
        report(
          .tooLarge, "this argument expands to more than \(Limits.argumentPieces) pieces",
          string.range,
          help: "build the text in a step's code")
        return nil
      }
      return Symbol(
        kind: .value(.string), meaning: .joined(pieces), what: "parameter", place: place,
        mustBeUsed: true)
    case .name(let name):
      guard let given = symbols.use(name.text) else {
        if !symbols.isDoubtful(name.text) {
          report(
            .unknownName, "unknown name `\(name.text)`", name.range,
            help: symbols.suggestionHelp(for: name.text, among: symbols.candidates())
              ?? "declare it, or write a literal")
        }
        return nil
      }
      return symbol(given, name, for: parameter, place)
    }
  }

  private func meaning(of piece: StringSyntax.Piece) -> NameTable.Meaning? {
    switch piece.content {
    case .text(let text): return .literal(.string(text))
    case .name(let text):
      guard
        nameResolver.check(name: Name(text: text, range: piece.range), .init(place: .step)) != nil
      else { return nil }
      switch symbols.values[text]?.kind {
      case .value?, .output?, .group?: return symbols.values[text]?.meaning
      case .addresses?, .byHost?, .secret?, nil:
        report(
          .badArgument, "`$\(text)` can't be part of an argument", piece.range,
          help: "read it in the part itself")
        return nil
      }
    }
  }

  private func symbol(
    _ given: Symbol, _ name: Name, for parameter: ParameterSyntax, _ place: Place
  ) -> Symbol? {
    var kind = given.kind
    let fits: Bool
    switch (given.kind, parameter.kind) {
    case (.value(let type), .value(let wanted)):
      fits = type == wanted || given.isUntyped
      availabilityRules.check(name.text, at: name.range)
    case (.output(let output), .value(let wanted)):
      fits = output.reference.type == wanted || given.isUntyped
      nameResolver.read(name.text, output, at: name.range, group: nil, isList: true)
      var checked = output
      checked.chains = []
      kind = .output(checked)
    case (.secret, .secret): fits = true
    case (.group(var group), .hosts):
      fits = nameResolver.group(name) != nil
      group.knownAfter?.removeAll()
      kind = .group(group)
    case (.value, .hosts), (.value, .secret), (.output, .hosts), (.output, .secret),
      (.secret, .value), (.secret, .hosts), (.group, .value), (.group, .secret),
      (.addresses, _), (.byHost, _):
      fits = false
    }
    if fits { return given.with(kind: kind, what: "parameter", place: place, mustBeUsed: true) }
    if case .value(let type) = given.kind {
      return reportKind(type.noun, name.range, parameter, place)
    }
    if case .output(let output) = given.kind {
      return reportKind(output.reference.type.noun, name.range, parameter, place)
    }
    return reportKind(given.noun, name.range, parameter, place)
  }

  private func reportKind(
    _ found: String, _ range: SourceRange, _ parameter: ParameterSyntax, _ place: Place
  ) -> Symbol? {
    let wanted =
      switch parameter.kind {
      case .value(let type): type.noun
      case .hosts: "a group of hosts"
      case .secret: "a secret"
      }
    report(
      .typeMismatch, "parameter `\(parameter.name.text)` expects \(wanted), but this is \(found)",
      range,
      help: "pass \(wanted), or change the parameter's type",
      notes: [.init(text: "declared here", place: place)])
    return nil
  }
}
