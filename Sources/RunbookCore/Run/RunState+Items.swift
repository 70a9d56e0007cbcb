/// The items of `for` loops.
extension RunState {
  /// The current item of each `for` around a place, outermost first.
  package func items(at place: Instance) -> [String] {
    loops(around: place).compactMap { $0.loop?.items }.compactMap { item($0.variable, at: place) }
  }

  func item(_ variable: String, at place: Instance) -> String? {
    iteration(at: place) { $0.items?.variable == variable }?.item
  }

  /// `$reprise_item`: the item's number, such as `2.1` in nested loops; nil outside `for`.
  package func itemNumber(at place: Instance) -> String? {
    let numbers = zip(loops(around: place), place.batch).filter { $0.0.loop?.items != nil }
    return numbers.isEmpty ? nil : numbers.map { String($0.1) }.joined(separator: ".")
  }

  /// The list that the `for` at `place` would iterate over if it started now.
  func list(of loop: Loop, at place: Instance) -> [String]? {
    guard let source = loop.items else { return nil }
    let host = source.hostGroup.flatMap { members(of: $0, at: place).first }
    let value = evaluate(source.list, environment: loop.environment, at: place, on: host)
    if case .list(let items)? = value { return items }
    return nil
  }

  /// The part of a batch that selects a per-host output: a host has one value for each item.
  func itemBatch(of place: Instance) -> [Int] {
    let innermost = loops(around: place).lastIndex { $0.loop?.items != nil }
    return innermost.map { Array(place.batch[...$0]) } ?? []
  }

  /// The batches under which a `from output` group is recorded for a place, innermost first. All items of a
  /// `for` share one selection, unless the loop itself writes the output.
  func selectionBatches(of group: GroupID, at place: Instance?) -> [[Int]] {
    guard let place else { return [[]] }
    let depths = loops(around: place).enumerated().filter { _, node in
      node.loop?.items == nil || isDiscovered(group, in: node)
    }
    return depths.reversed().map { Array(place.batch[...$0.offset]) } + [[]]
  }

  private func isDiscovered(_ group: GroupID, in loop: PlanIndex.Node) -> Bool {
    lineage(of: group).contains { group in
      if case .filtered(_, _, _, let items) = group.selection,
        items.contains(where: { $0 == loop.loop?.items?.variable })
      {
        return true
      }
      return group.selectors.flatMap(\.writers).compactMap(index.node(of:))
        .contains { index.contains(loop.id, $0) }
    }
  }

  /// The lists that a step does not mention. Sending them along with each of their items would take
  /// quadratic time.
  func unreadLists(of path: StepPath, environment: Int) -> Set<String> {
    let table = plan.environments[environment]
    let lists = table.meanings.filter { _, meaning in
      if case .output(let output) = meaning { return output.type == .list }
      return meaning.value(given: binding.inputs)?.type == .list
    }
    guard !lists.isEmpty, let step = index.step(path) else { return [] }
    let code = ([table.shell] + step.codes.map(\.text)).joined(separator: "\n")
    let words = SecretFlow.words(of: code).union(step.action?.templates.flatMap(\.names) ?? [])
    return Set(lists.keys.filter { words.isDisjoint(with: [$0, $0 + "_by_host"]) })
  }
}

extension PlanIndex {
  /// The names of all steps and blocks inside a block.
  package func paths(in node: Int) -> [String] {
    self[node].children.flatMap { [self[$0].name] + paths(in: $0) }
  }
}
