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

extension RunState {
  /// The task's last forward attempt in which the action has or may have started.
  func lastAction(of id: TaskID) -> AttemptState? {
    tasks[id]?.attempts.compactMap { attempts[$0] }.last(where: \.mayHaveActed)
  }

  /// Whether the output lacks a value although the task's action has or may have succeeded.
  func isUnread(_ output: String, of id: TaskID) -> Bool {
    guard let task = tasks[id], task.isTouched, !task.outputsSet.contains(output),
      let action = lastAction(of: id)
    else { return false }
    return action.end?.status == 0 || action.wasInDoubt
  }

  /// The outputs that the task's rollback reads and whose values are not known. Empty once an operator has
  /// chosen to run the rollback regardless.
  package func lostOutputs(ofRollback id: TaskID) -> [LostOutput] {
    guard tasks[id]?.ignoresLostOutputs != true, let pass = UndoPlan(of: id, in: self).passes.first
    else { return [] }
    let step = pass.step
    let table = plan.environments[step.environment]
    lazy var mentions = step.rollbackCodes.map { Mentions(in: $0, table) }
    var lost: [LostOutput] = []
    let meanings = table.meanings.flatMap { name, meaning in meaning.pieces.map { (name, $0) } }
    for case (let name, .output(let reference)) in meanings {
      if mentions.contains(where: { $0.contains(name + "_by_host") }) {
        lost += lostValues(of: reference, readBy: id)
      } else if mentions.contains(where: { $0.contains(name) }) {
        lost += lostValues(of: reference, readBy: id).filter {
          !reference.isByHost || $0.writer.host == id.host
        }
      }
    }
    lazy var reads = StepReads(step, table, isRollback: true)
    for name in step.outputsInRollback ?? [] where tasks[id]?.outputsSet.contains(name) == false {
      if isUnread(name, of: id) {
        lost.removeAll { $0.writer == id && $0.name == name }
        lost.append(LostOutput(writer: id, name: name, cause: .unread))
      } else if reads.needs(name)
        || step.rollbackChecks.contains(where: { $0.names.contains(name) })
      {
        lost.append(LostOutput(writer: id, name: name, cause: .neverSet))
      }
    }
    if let record = pass.record {
      // The record knows what its action set.
      lost.removeAll { $0.writer == id && (!pass.isNewest || record.values[$0.name] != nil) }
      // A later attempt that did not act has set the output from other values.
      if let name = pass.missingOutput, !lost.contains(where: { $0.name == name }),
        !index.secretFlow.contains(id.step, name)
      {
        lost.append(LostOutput(writer: id, name: name, cause: .neverSet))
      }
    }
    return lost.sorted { ($0.name, $0.writer.description) < ($1.name, $1.writer.description) }
  }

  /// Whether the rollback's code would fail for lack of an output of its own step.
  package func lacksOwnOutput(inRollback id: TaskID) -> Bool {
    guard let step = index.step(id.step), let names = step.outputsInRollback else { return false }
    let reads = StepReads(step, plan.environments[step.environment], isRollback: true)
    return names.contains { tasks[id]?.outputsSet.contains($0) == false && reads.needs($0) }
  }

  /// Considers only the last writer that has started, since it replaces the earlier alternatives.
  private func lostValues(of reference: OutputReference, readBy id: TaskID) -> [LostOutput] {
    let name = reference.name
    let isSecret = reference.writers.contains { index.secretFlow.contains($0, name) }
    guard isSecret || reference.defaultValue != nil else { return [] }
    let slots = slots(of: reference, host: id.host, at: id.instance)
    for path in reference.writers.reversed() {
      let batch = slots.first { $0.step == path }?.batch ?? []
      let writers = tasks(inBatch: batch).filter { $0.step == path }.compactMap { tasks[$0] }
      if writers.isEmpty { continue }
      return writers.compactMap { writer in
        if writer.changedSecrets.contains(name) {
          return LostOutput(writer: writer.id, name: name, cause: .changed)
        }
        return isUnread(name, of: writer.id)
          ? LostOutput(writer: writer.id, name: name, cause: .unread) : nil
      }
    }
    return []
  }
}
