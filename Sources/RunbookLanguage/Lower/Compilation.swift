import RunbookPlan

/// Resolves names and turns syntax trees into the plan, inlining the parts that are used.
///
/// It walks the files in execution order and reports every mistake on the way. It holds what all
/// files share; the work is done by the types that conform to `FilePass`.
final class Compilation {
  let loader: FileLoader
  let main: LoadedFile
  let site: LoadedFile?
  let builder: PlanBuilder
  let usage: DeclarationUsage = DeclarationUsage()
  let secretOutputs: SecretOutputRules
  let shell: ShellSetting
  /// An entry for each step with outputs that is lowered so far. `HostInfluence` keeps it.
  var outputDoubts: [StepPath: HostInfluence.Doubt?] = [:]

  init(_ loader: FileLoader, site: LoadedFile?, main: LoadedFile) {
    self.loader = loader
    self.site = site
    self.main = main
    shell = ShellSetting([main.tree, site?.tree])
    builder = PlanBuilder(main)
    secretOutputs = SecretOutputRules(loader)
  }

  /// The plan, as far as errors allow; nil for a part or the site file, which are only checked.
  func run() -> Plan? {
    let siteScope = site.map { FileScope($0, in: self) }
    if let siteScope { DeclarationLowering(scope: siteScope).lowerAll() }
    // Only a part can be in a cycle: a runbook may have the same name as a part that it uses.
    let uses = main.tree.kind == .part ? [FileScope.Use(part: main.tree.name.text)] : []
    let scope = FileScope(
      main, in: self, site: siteScope, uses: uses, arguments: standIns(for: main))
    let title = main.tree.title.flatMap(ValueLowering(scope: scope).plainText)
    DeclarationLowering(scope: scope).lowerAll()
    let body = StatementLowering(scope: scope).statements(of: main.tree.body)
    NameTableBuilder(scope: scope).finish()

    var plan = builder.pruned(to: usage, siteName: site?.file.name)
    plan.title = title
    plan.onFailure = main.tree.body.onFailure ?? .stop
    plan.body = body
    secretOutputs.check(plan)
    SummaryRules.check(plan, in: scope)
    AutomaticRollbackRules.check(plan, loader)
    FoundGroupRules(plan, loader).check()
    return main.tree.kind == .runbook ? plan : nil
  }

  /// Whether the `inventory` declaration was lost to a syntax error, so that groups can't be checked.
  var hasLostInventory: Bool {
    let isDamaged = main.tree.body.isDamaged || site?.tree.body.isDamaged ?? false
    return builder.hasDamagedInventory || builder.plan.inventory == nil && isDamaged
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
}
