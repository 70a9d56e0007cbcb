/// An output whose true value a rollback needs but can't get.
package struct LostOutput: Hashable, Sendable {
  package enum Cause: Hashable, Sendable {
    /// The action has or may have succeeded, but the value was never read. The default would take its place.
    case unread
    /// The rollback reads an output of its own step, whose action failed. There is no default.
    case neverSet
    /// The output is secret, so it was not stored, and its code now returns another value.
    case changed
  }

  package var writer: TaskID
  package var name: String
  package var cause: Cause
}

extension TaskValues {
  /// The outputs that the task's rollback reads and whose values are not known. Empty once an operator has
  /// chosen to run the rollback regardless.
  package var lostOutputs: [LostOutput] {
    UndoPlan(of: id, in: state).passes.first.map(lostOutputs) ?? []
  }

  /// Whether the rollback's code would fail for lack of an output of its own step.
  package var rollbackLacksOwnOutput: Bool {
    guard let step = state.index.step(id.step), let names = step.outputsInRollback else {
      return false
    }
    let reads = StepReads(step, state.plan.environments[step.environment], isRollback: true)
    return names.contains { state.tasks[id]?.outputsSet.contains($0) == false && reads.needs($0) }
  }

  func lostOutputs(in pass: UndoPlan.Pass) -> [LostOutput] {
    guard state.tasks[id]?.ignoresLostOutputs != true else { return [] }
    let step = pass.step
    let table = state.plan.environments[step.environment]
    lazy var mentions = step.rollbackCodes.map { Mentions(in: $0, table) }
    var lost: [LostOutput] = []
    let meanings = table.meanings.flatMap { name, meaning in meaning.pieces.map { (name, $0) } }
    for case (let name, .output(let reference)) in meanings {
      if mentions.contains(where: { $0.contains(name + "_by_host") }) {
        lost += lostValues(of: reference)
      } else if mentions.contains(where: { $0.contains(name) }) {
        lost += lostValues(of: reference).filter {
          !reference.isByHost || $0.writer.host == id.host
        }
      }
    }
    lazy var reads = StepReads(step, table, isRollback: true)
    for name in step.outputsInRollback ?? [] where state.tasks.contains(id) {
      switch ValueStatus(ofOutput: name, of: id, in: state) {
      case .lost(let own): lost = lost.filter { $0.writer != id || $0.name != name } + own
      case .absent
      where reads.needs(name) || step.rollbackChecks.contains { $0.names.contains(name) }:
        lost.append(LostOutput(writer: id, name: name, cause: .neverSet))
      case .current, .stale, .absent: break
      }
    }
    if let record = pass.record {
      // The record knows what its action set.
      lost.removeAll { $0.writer == id && (!pass.isNewest || record.values[$0.name] != nil) }
      // A later attempt that did not act has set the output from other values.
      if let name = pass.missingOutput, !lost.contains(where: { $0.name == name }),
        !state.index.secretFlow.contains(id.step, name)
      {
        lost.append(LostOutput(writer: id, name: name, cause: .neverSet))
      }
    }
    return lost.sorted { ($0.name, $0.writer.description) < ($1.name, $1.writer.description) }
  }

  /// Considers only the last writer that has started, since it replaces the earlier alternatives.
  private func lostValues(of reference: OutputReference) -> [LostOutput] {
    let isSecret = reference.writers.contains {
      state.index.secretFlow.contains($0, reference.name)
    }
    guard isSecret || reference.defaultValue != nil else { return [] }
    let slots = state.slots(of: reference, host: id.host, at: id.instance, for: id)
    for path in reference.writers.reversed() {
      let batch = slots.first { $0.step == path }?.batch ?? []
      let writers = state.tasks(inBatch: batch).filter {
        $0.step == path && state.tasks.contains($0)
      }
      let isReset = writers.allSatisfy {
        state.tasks[$0]?.phase == .toCome && state.tasks[$0]?.isTouched == false
      }
      if writers.isEmpty || isReset && path != reference.writers.first { continue }
      return writers.flatMap { writer in
        switch ValueStatus(ofOutput: reference.name, of: writer, in: state) {
        case .lost(let outputs): outputs
        case .current, .stale, .absent: [LostOutput]()
        }
      }
    }
    return []
  }
}
