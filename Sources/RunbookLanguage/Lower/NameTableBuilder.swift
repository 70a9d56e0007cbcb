import RunbookPlan

/// Turns the symbols of a fully lowered file into its name table in the plan.
struct NameTableBuilder: FilePass {
  let scope: FileScope

  func finish() {
    if scope.loaded.tree.kind != .site { checkUnused() }
    builder.setEnvironment(scope.environment, to: nameTable())
  }

  /// The name table of the current file: every value, and the groups and secrets it uses.
  private func nameTable() -> NameTable {
    let parts = [compilation.shell.preamble ?? "", library.text].filter { !$0.isEmpty }
    var table = NameTable(shell: parts.joined(separator: "\n"))
    table.meanings.reserveCapacity(symbols.values.count)
    for (name, symbol) in symbols.values {
      switch symbol.kind {
      case .addresses, .byHost: break
      case .group, .secret:
        if symbols.used.contains(name) { table.meanings[name] = symbol.meaning }
      case .value, .output:
        if isInPlan(name, symbol) { table.meanings[name] = symbol.meaning }
      }
    }
    if !library.directories.isEmpty { table.shellDirectories = library.directories }
    if table.shell.isEmpty { return table }
    if !library.privateParts.isEmpty {
      let start: Int = table.shell.utf8.count - library.text.utf8.count
      table.privateShell = library.privateParts.map {
        PrivateShell(
          file: $0.file, range: (start + $0.range.lowerBound)..<(start + $0.range.upperBound))
      }
    }
    var callers: [String: [String]] = [:]
    for name in library.directories.keys { callers[name] = library.callers(of: name) }
    for (name, meaning) in table.meanings {
      switch meaning {
      case .group(let id) where builder.plan.group(id)?.within != nil: break
      case .literal, .group, .item: continue
      case .input, .secret, .output, .joined: break
      }
      for word in [name, name + "_by_host", name + "_addresses"] where library.mentions[word] != nil
      {
        callers[word] = library.callers(of: word)
      }
    }
    if library.mentions[GiveUp.variable] != nil {
      callers[GiveUp.variable] = library.callers(of: GiveUp.variable)
    }
    table.shellCallers = callers
    if !library.textNames.isEmpty { table.shellTexts = library.textNames }
    return table
  }

  /// An input of the site without a default need not be given to runbooks that do not use it.
  private func isInPlan(_ name: String, _ symbol: Symbol) -> Bool {
    guard case .input(let input) = symbol.meaning else { return true }
    return builder.plan.inputs.contains {
      $0.name == input && ($0.defaultValue != nil || isUsed(input))
    }
      || compilation.main.tree.kind != .runbook
  }

  private func isUsed(_ input: String) -> Bool {
    compilation.usage.isUsed(input: input) || symbols.used.contains(input)
  }

  /// Reports names that this file declares and never uses.
  private func checkUnused() {
    if scope.loaded.tree.lacksSomething || symbols.lacksCode { return }
    let told = Set((builder.plan.receivers ?? []).flatMap(\.address.names))
    for (name, symbol) in symbols.values where symbol.mustBeUsed && !symbols.used.contains(name) {
      if symbols.lostWords.contains(name) || told.contains(name) { continue }
      // The steps with `as` may be in another file.
      if name == SecretDeclaration.sudoPassword, case .secret = symbol.kind { continue }
      loader.report(
        Diagnostic(
          .unused, "\(symbol.what) `\(name)` is never used", at: symbol.place,
          help: "remove it, or use it"))
    }
  }
}
