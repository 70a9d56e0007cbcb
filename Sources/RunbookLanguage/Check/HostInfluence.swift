import RunbookPlan

/// Knows which values a host can choose, directly or through the local steps that read its outputs.
struct HostInfluence: FilePass {
  let scope: FileScope

  /// Ordered by how well each explains a refusal.
  enum Doubt: Comparable {
    case laterStep, outerLoop, host
  }

  /// Nil if the value comes from inputs, the inventory, answers and local code alone.
  func doubt(about meaning: NameTable.Meaning) -> Doubt? {
    switch meaning {
    case .literal, .input, .secret: return nil
    case .group(let id): return isSelectedDuringRun(id) ? .host : nil
    case .joined(let pieces): return pieces.compactMap(doubt).max()
    case .output(let output):
      return output.writers.compactMap { writer -> Doubt? in
        guard let known: Doubt? = compilation.outputDoubts[writer] else { return .laterStep }
        return known
      }.max()
    case .item(let variable):
      for case .items(let source) in position.loops where source.variable == variable {
        guard case .name(let list) = source.list else { return nil }
        return symbols.values[list].flatMap { doubt(about: $0.meaning) }
      }
      return .outerLoop
    }
  }

  /// A `from output` group can be read before its statement has put it into the plan.
  private func isSelectedDuringRun(_ id: GroupID) -> Bool {
    builder.plan.group(id)?.within != nil
      || symbols.values.values.contains { symbol in
        if case .group(let group) = symbol.kind {
          group.id == id && group.foundIn != nil
        } else {
          false
        }
      }
  }

  /// Records what the outputs of a lowered step depend on.
  func note(_ step: Step) {
    if step.outputs.isEmpty { return }
    compilation.outputDoubts.updateValue(
      step.group == nil ? doubt(aboutLocal: step) : .host, forKey: step.path)
  }

  private func doubt(aboutLocal step: Step) -> Doubt? {
    let codes: [Code] = step.outputs.compactMap(\.source) + [step.action?.code].compactMap(\.self)
    var words: Set<String> = Set(codes.flatMap { SecretFlow.words(of: $0.text) })
    let direct: Set<String> = words.union([""])
    for word in library.mentions.keys where symbols.values[word] != nil {
      if !direct.isDisjoint(with: library.callers(of: word)) { words.insert(word) }
    }
    return words.compactMap { word -> Doubt? in
      guard let meaning = symbols.values[word]?.meaning else { return nil }
      if case .output(let output) = meaning, output.writers.contains(step.path) { return nil }
      let found: Doubt? = doubt(about: meaning)
      // Code can't read a value that is not set yet, so such a word is only a namesake.
      return found == .laterStep ? nil : found
    }.max()
  }
}
