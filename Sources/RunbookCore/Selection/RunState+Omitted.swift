/// The steps that a `StepSelection` leaves out, and their outputs.
extension RunState {
  /// Those to tell a person about.
  package var omittedSteps: [StepPath] {
    (binding.omitted ?? []).filter { index.step($0)?.rollbackBlock == nil }
  }

  package func omits(_ step: StepPath) -> Bool { binding.omitted?.contains(step) ?? false }

  /// A block without a selected step is not entered: its condition, list or hosts may rest on absent outputs.
  func omits(node: Int) -> Bool {
    if case .step = index[node].kind { return omits(index[node].name) }
    return !index[node].children.isEmpty && index[node].children.allSatisfy { omits(node: $0) }
  }

  /// Why the output has no value, not even its default: `lag = 0` would say that somebody has looked.
  func omission(of output: OutputReference) -> String? {
    omittedWriter(of: output).map { "`\($0)` was not selected" }
  }

  /// Each alternative of a `first of` may have a writer, and any that runs needs its own.
  package func omittedWriter(of output: OutputReference) -> StepPath? {
    guard binding.omitted != nil else { return nil }
    let omitted = output.writers.filter { omits($0) }
    return omitted.last { omitted.count == output.writers.count || !isInRejectedAlternative($0) }
  }

  /// Another alternative of its `first of` runs instead, as it would after a failure.
  func isInRejectedAlternative(_ step: StepPath) -> Bool {
    index.ids(around: step).contains {
      index.isAlternative($0) && omits(node: $0) && index[$0].parent.map(omits(node:)) == false
    }
  }

  /// Before the run: the first selected step that needs such an output, unless its inputs rule it out.
  package var firstReaderOfOmitted: (step: StepPath, output: OutputReference)? {
    guard binding.omitted != nil else { return nil }
    let narrowing = Narrowing(self)
    for step in index.steps
    where !omits(step.path) && !narrowing.isRuledOutByInputs(step) && !narrowing.removes(step) {
      if let output = outputs(neededBy: step).filter({ omission(of: $0) != nil }).min(by: {
        $0.name < $1.name
      }) {
        return (step.path, output)
      }
    }
    return nil
  }

  private func outputs(neededBy step: Step) -> [OutputReference] {
    let table = plan.environments[step.environment]
    let (reads, known) = (StepReads(step, table), Set(table.meanings.keys.flatMap(NameTable.forms)))
    let own = known.filter(reads.needs).union(reads.readByScripts(known, in: plan))
      .union(
        (step.requires + step.unless + step.checks + step.rollbackChecks).flatMap(\.names)
          + (step.condition?.names ?? []))
    var found = Array(outputs(named: own, in: step.environment))
    found += outputs(
      named: Set(step.user?.names ?? []), in: step.userEnvironment ?? step.environment)
    for id in index.ids(around: step.path) {
      if let (when, environment) = index[id].when {
        found += outputs(named: Set(when.names), in: environment)
      }
      if let loop = index[id].loop {
        found += outputs(named: Set(loop.items?.list.names ?? []), in: loop.environment)
      }
    }
    return found + Narrowing(self).groups(of: step.path).flatMap(selectors)
  }
}
