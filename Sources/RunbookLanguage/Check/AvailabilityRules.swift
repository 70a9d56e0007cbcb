import RunbookPlan

/// Checks that loop variables, interpolated arguments, and exported or filtered groups have a value where they are read.
struct AvailabilityRules: FilePass {
  let scope: FileScope

  /// Returns false after reporting an error.
  @discardableResult
  func check(_ name: String, at range: SourceRange, isBeforeRun: Bool = false) -> Bool {
    guard let (summary, help) = problem(with: name, isBeforeRun: isBeforeRun) else { return true }
    report(.valueUnavailable, summary, range, help: help)
    return false
  }

  private func problem(with name: String, isBeforeRun: Bool) -> (summary: String, help: String)? {
    guard let symbol = symbols.values[name] else { return nil }
    switch symbol.kind {
    case .addresses(let group): return problem(with: group, isBeforeRun: isBeforeRun)
    case .value where !symbol.meaning.isKnownBeforeRun:
      let variable = scope.filePrefix + name
      if symbol.meaning == .item(variable), !position.isInLoop(over: variable) {
        return ("`\(name)` has no value outside its loop", "move this into `for \(name) in …`")
      }
    case .group(let group):
      guard let uses = group.knownAfter else { return nil }
      if !isBeforeRun, !uses.isEmpty,
        scope.loaded.outline.reasonMissing(uses, before: position.chain) != nil
      {
        let isOwn = group.id == scope.filePrefix + name
        return (
          "the hosts of `\(name)` may not be known here",
          (isOwn
            ? "`hosts \(name)` must come first" : "the `use` that exports it must have succeeded")
            + ": put it earlier, and not under a condition"
        )
      }
    case .value, .secret, .output, .byHost: return nil
    }
    guard isBeforeRun else { return nil }
    return ("`\(name)` is known only during the run", "use an input or the inventory here")
  }
}
