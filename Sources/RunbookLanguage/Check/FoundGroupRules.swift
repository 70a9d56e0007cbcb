import RunbookPlan

/// Reports uses of `from output` groups that depend on which hosts the run happens to find.
struct FoundGroupRules {
  private let plan: Plan
  private let loader: FileLoader
  /// For each group that outputs select: the group that it selects from, and the rest of its statement.
  private var found: [GroupID: (pool: GroupID, selection: String)] = [:]
  /// The guards and drains in a `rolling` after which that block changes another group.
  private var beforeChanges: Set<StepPath> = []

  init(_ plan: Plan, _ loader: FileLoader) {
    self.plan = plan
    self.loader = loader
    for group in plan.groups {
      switch group.selection {
      case .found(let pool, let output): found[group.id] = (pool, "from output " + output.name)
      case .filtered(let pool, let condition, _, _):
        found[group.id] = (pool, "where " + condition.text)
      case .condition, .names: break
      }
    }
    guard !found.isEmpty, !loader.diagnostics.hasErrors else { return }
    let index: PlanIndex = PlanIndex(plan)
    var changed: [Int: Set<GroupID?>] = [:]
    for node in index.nodes.reversed() {
      guard case .step(let step) = node.kind else { continue }
      let protects: Bool = step.isUndoneAtEnd == true || !step.changesHost && step.outputs.isEmpty
      for block in sequence(first: node.id, next: { index[$0].parent })
      where index[block].loop?.group != nil {
        if protects, changed[block]?.contains(where: { $0 != step.group }) == true {
          beforeChanges.insert(step.path)
        }
        if step.changesHost { changed[block, default: []].insert(step.group) }
      }
    }
  }

  func check() {
    guard !found.isEmpty, !loader.diagnostics.hasErrors else { return }
    _ = visit(plan.body, resolved: [], rolled: [])
    for case .ownOutput(let output, let readers, let writers, let origin) in plan.questions {
      guard let writer = writers.first(where: { found[$0] != nil }),
        !lineage(of: readers).contains(where: writers.contains)
      else { continue }
      loader.report(
        .outputByHost,
        "only the hosts of `\(name(writer))` have `\(output)`, but `\(name(readers))` reads it here",
        at: origin, length: output.utf8.count + 1,
        help: "read `\(output)_by_host`, or give it a default: `output \(output) = …`",
        severity: .warning)
    }
  }

  /// A group is resolved on first use. In a batch, that finds only the hosts of the batch.
  ///
  /// - Parameter rolled: the groups of the enclosing `rolling` blocks.
  /// - Returns: the groups that are certain to be resolved after these statements.
  private func visit(_ statements: [Statement], resolved: Set<GroupID>, rolled: Set<GroupID>)
    -> Set<GroupID>
  {
    var resolved = resolved
    for statement in statements {
      switch statement {
      case .step(let step):
        guard let group = step.group else { continue }
        checkUse(
          of: group, at: step.origin, word: step.name, resolved, rolled,
          isGuard: beforeChanges.contains(step.path))
        if step.when == nil { resolved.formUnion(lineage(of: group)) }
      case .rolling(let block):
        checkUse(
          of: block.group, at: block.origin, word: "rolling", resolved, rolled, isGuard: false)
        resolved.formUnion(lineage(of: block.group))
        checkWholeGroups(in: block.body, of: block.group, resolved)
        _ = visit(block.body, resolved: resolved, rolled: rolled.union([block.group]))
      case .forEach(let loop): _ = visit(loop.body, resolved: resolved, rolled: rolled)
      case .scope(let scope):
        let after = visit(scope.body, resolved: resolved, rolled: rolled)
        if scope.when == nil { resolved = after }
      case .parallel(let block):
        let before = resolved
        for branch in block.branches {
          resolved.formUnion(visit([branch.statement], resolved: before, rolled: rolled))
        }
      case .firstOf(let block):
        let results = block.alternatives.map { visit($0.body, resolved: resolved, rolled: rolled) }
        resolved = results.reduce(results.first ?? resolved) { $0.intersection($1) }
      case .group: break
      }
    }
    return resolved
  }

  /// A group that was resolved before a `rolling` over its pool keeps all its hosts in every batch.
  private func checkWholeGroups(in body: [Statement], of pool: GroupID, _ resolved: Set<GroupID>) {
    for statement in body {
      if case .scope(let scope) = statement { checkWholeGroups(in: scope.body, of: pool, resolved) }
      guard case .step(let step) = statement, step.changesHost, step.condition == nil,
        step.isOnAnyHost != true,
        let group = step.group.flatMap(plan.group), case .filtered = group.selection,
        group.isSingle != true,
        resolved.contains(group.id), lineage(of: group.id).dropFirst().contains(pool)
      else { continue }
      loader.report(
        .batchSelection,
        "`\(step.name)` runs on all hosts of `\(group.name)` in every batch of `\(name(pool))`",
        at: step.origin, length: step.name.utf8.count,
        help: "write `rolling \(group.name)`, or `on \(name(pool)) where host in \(group.name)`",
        severity: .error)
    }
  }

  /// - Parameter isGuard: a change follows, which other batches would then make without this step.
  private func checkUse(
    of group: GroupID, at origin: Origin, word: String, _ resolved: Set<GroupID>,
    _ rolled: Set<GroupID>, isGuard: Bool
  ) {
    guard let selection = found[group]?.selection,
      let pool = lineage(of: group).first(where: resolved.contains), pool != group,
      rolled.contains(pool)
    else { return }
    let (selected, all) = (name(group), name(pool))
    loader.report(
      .batchSelection,
      "`\(word)` is skipped in every batch of `\(all)` that has no host of `\(selected)`",
      at: origin, length: word.utf8.count,
      help:
        "to run it for every batch, declare `all_\(all)` with the same hosts as `\(all)` and write "
        + "`hosts \(selected) in all_\(all) \(selection)`; if skipping is intended, "
        + "write `on \(all) where host in \(selected)`", severity: isGuard ? .error : .warning)
  }

  /// The group, the group that it selects from, and so on.
  private func lineage(of group: GroupID) -> [GroupID] {
    Array(sequence(first: group) { found[$0]?.pool }.prefix(found.count + 1))
  }

  private func name(_ group: GroupID) -> String { plan.group(group)?.name ?? group }
}
