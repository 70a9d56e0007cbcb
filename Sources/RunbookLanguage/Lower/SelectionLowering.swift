import RunbookPlan

/// Lowers the `hosts` statements that select hosts during the run.
struct SelectionLowering: FilePass {
  let scope: FileScope

  func lower(_ hosts: HostsSyntax) -> Statement? {
    let selection: GroupDeclaration.Selection? =
      switch hosts.selection {
      case .found(let group, let output): found(hosts, in: group, from: output)
      case .filtered(let group, let condition): filtered(hosts, in: group, by: condition)
      case .condition, .names, .damaged: nil
      }
    guard let selection else {
      symbols.silence([hosts.name.text])
      return nil
    }
    declarationLowering.addGroup(hosts, selection)
    return .group(scope.filePrefix + hosts.name.text)
  }

  /// `hosts NAME in GROUP where EXPR`
  private func filtered(_ hosts: HostsSyntax, in pool: Name, by syntax: ExpressionSyntax)
    -> GroupDeclaration.Selection?
  {
    let within: Symbol.Group? = nameResolver.group(pool)
    let context = ReadingContext(place: .hosts, group: within?.id ?? pool.text)
    let told: Int = loader.diagnostics.all.count
    guard let condition = typeChecker.condition(syntax, context), let within,
      ([pool.text] + condition.names).allSatisfy({ isDeclaredEarlier($0, at: syntax.range) })
    else { return nil }
    var (outputs, items): ([OutputReference], [String]) = ([], [])
    for meaning in condition.names.compactMap({ symbols.values[$0]?.meaning }).flatMap(\.pieces) {
      switch meaning {
      case .output(let output): outputs.append(output)
      case .item(let variable): items.append(variable)
      case .group(let id):
        let groups = sequence(first: builder.plan.group(id)) { $0?.within.map(builder.plan.group) }
        for group in groups.prefix(builder.plan.groups.count).compactMap(\.self) {
          outputs += group.selectors
          if case .filtered(_, _, _, let variables) = group.selection { items += variables }
        }
      case .literal, .input, .secret, .joined: break
      }
    }
    // In a part that is checked by itself, any parameter may stand for an output.
    if outputs.isEmpty, loader.diagnostics.all.count == told, compilation.main.tree.kind == .runbook
    {
      report(
        .wrongKind, "this condition reads no output", syntax.range,
        help:
          "select from the inventory with `hosts \(hosts.name.text) where …`, or write `on \(pool.text) where …`"
      )
    }
    var seen: Set<OutputReference> = []
    return .filtered(
      within: within.id, condition, outputs: outputs.filter { seen.insert($0).inserted },
      items: Set(items).sorted())
  }

  /// Groups that depend only on earlier ones can't form a cycle.
  private func isDeclaredEarlier(_ name: String, at range: SourceRange) -> Bool {
    guard nameResolver.outputThatFinds(name) != nil,
      case .group(let id)? = symbols.values[name]?.meaning,
      builder.plan.group(id) == nil, !symbols.isDoubtful(name)
    else { return true }
    report(
      .valueUnavailable, "the hosts of `\(name)` are selected later", range,
      help: "move its `hosts` statement before this one")
    return false
  }

  /// `hosts NAME in GROUP from output O`
  private func found(_ hosts: HostsSyntax, in groupName: Name, from outputName: Name)
    -> GroupDeclaration.Selection?
  {
    let within = nameResolver.group(groupName)
    guard let symbol = symbols.use(outputName.text) else {
      if !symbols.isDoubtful(outputName.text) {
        let outputs = symbols.candidates {
          if case .output = $0.kind { true } else { false }
        }
        report(
          .unknownName, "unknown output `\(outputName.text)`", outputName.range,
          help: symbols.suggestionHelp(for: outputName.text, among: outputs)
            ?? "declare it in an earlier step: `output \(outputName.text) from …`")
      }
      return nil
    }
    guard case .output(let output) = symbol.kind else {
      report(
        .wrongKind, "`\(outputName.text)` is \(symbol.noun), not an output",
        outputName.range, help: "name an output of an earlier step")
      return nil
    }
    nameResolver.noteShown(outputName.text, output, outputName.range)
    let told = loader.diagnostics.all.count
    nameResolver.read(outputName.text, output, at: outputName.range, group: nil, isList: true)
    if loader.diagnostics.all.count > told { symbols.markBroken(group: hosts.name.text) }
    if ![.string, .list].contains(output.reference.type), !symbol.isUntyped {
      report(
        .typeMismatch, "`\(outputName.text)` is \(output.reference.type.noun), not a string",
        outputName.range, help: "it must contain host names, separated by spaces or newlines")
    }
    return within.map { .found(within: $0.id, output: output.reference) }
  }
}
