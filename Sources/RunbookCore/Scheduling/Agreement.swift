/// Whether the hosts of a step give the same values for its `agreed` outputs. No task takes its outputs before all
/// hosts have answered or failed.
package enum Agreement {
  case pending, reached
  case broken(Failure)

  /// - Parameter mayStart: tasks that have not started are waited for.
  init(_ step: Step, _ instance: Instance, mayStart: Bool, _ state: inout RunState) {
    var answered: [TaskState] = []
    for host in state.steps[instance]?.hosts ?? [] {
      guard let task = state.tasks[TaskID(step.path, on: host, batch: instance.batch)] else {
        continue
      }
      // A rollback makes a temporary change again only where it needs it. The other hosts' answers are old.
      if task.isUndoneWell, !state.reinstated.isEmpty { continue }
      if task.outcome == .done || task.outcome == nil && Self.hasAnswered(task, step, state) {
        if task.outputFailure == nil { answered.append(task) }
      } else if task.outcome == nil,
        task.phase != .toCome || mayStart && !Self.isExcluded(task.id, &state)
      {
        self = .pending
        return
      }
    }
    for (position, output) in step.outputs.enumerated() where output.isAgreed == true {
      if let difference = Self.difference(in: output, at: position, among: answered) {
        self = .broken(.output(output.name, "the hosts disagree: " + difference))
        return
      }
      if let change = Self.change(in: output, at: position, among: answered, state) {
        self = .broken(.output(output.name, change))
        return
      }
    }
    self = .reached
  }

  /// The changes that were made with an earlier reading of the step, unless an operator has chosen to keep them.
  package static func actions(using instance: Instance, in state: RunState) -> [TaskID] {
    guard let step = state.index.step(instance.path) else { return [] }
    let agreed = Set(
      step.outputs.filter { $0.isAgreed == true && $0.isLasting != true }.map(\.name))
    let readers = state.index.steps.filter { reader in
      !agreed.isEmpty && reader.changesHost
        && state.outputs(usedBy: reader).contains {
          agreed.contains($0.name) && $0.writers.contains(step.path)
        }
    }.map(\.path)
    return state.tasks(inBatch: instance.batch).filter { id in
      readers.contains(id.step) && !state.corrections.outdatedTasks.contains(id)
        && state.tasks[id].map { $0.hasSucceeded && $0.isTouched && !$0.isUndoneWell } == true
    }
  }

  /// Hosts that catch up must agree with those that have already acted.
  private static func change(
    in output: OutputDeclaration, at position: Int, among tasks: [TaskState], _ state: RunState
  ) -> String? {
    // A rollback that makes a temporary change again is about to undo those actions, with the values that they had.
    for task in tasks
    where task.outcome == nil && output.isLasting != true && !state.reinstated.contains(task.id) {
      guard let old = state.outputs[state.slot(of: output.name, by: task.id)],
        let answer = task.lastAnswers.first(where: { $0.stage == .output && $0.index == position }),
        let new = try? Value(answer: answer, as: output.type), new != old
      else { continue }
      return actions(using: task.id.instance, in: state).first.map {
        "it has changed since \($0.name) used it"
      }
    }
    return nil
  }

  private static func isExcluded(_ id: TaskID, _ state: inout RunState) -> Bool {
    state.index.node(of: id.step).map { state.isExcluded($0, batch: id.batch, on: id.host) } ?? true
  }

  private static func hasAnswered(_ task: TaskState, _ step: Step, _ state: RunState) -> Bool {
    if task.isCheckingOutputs, case .polling = task.phase { return true }
    return state.hasPassedChecks(task) && state.isOfThisOwner(task)
  }

  /// `"15.4" on db1, db2; "15.3" on db3`, the most common value first.
  private static func difference(
    in output: OutputDeclaration, at position: Int, among tasks: [TaskState]
  )
    -> String?
  {
    var hosts: [[UInt8]: [String]] = [:]
    for task in tasks {
      guard
        let answer = task.lastAnswers.first(where: { $0.stage == .output && $0.index == position }),
        let value = try? Value(answer: answer, as: output.type)
      else { continue }
      hosts[Array(value.environmentText.utf8), default: []].append(task.id.host ?? "")
    }
    guard hosts.count > 1 else { return nil }
    let sorted = hosts.sorted { ($1.value.count, $0.value[0]) < ($0.value.count, $1.value[0]) }
    // Long values are shown from a little before their first difference.
    let common: Int = zip(sorted[0].key, sorted[1].key).prefix(while: ==).count
    let start: Int = common > 40 ? common - 20 : 0
    let parts: [String] = sorted.prefix(4).map { value, hosts in
      let text: String = String(decoding: value.dropFirst(start).prefix(60), as: UTF8.self)
        .split(whereSeparator: \.isNewline).joined(separator: " ")
      let more: String = hosts.count > 3 ? " and \(hosts.count - 3) more" : ""
      return "\"\(start > 0 ? "…" : "")\(text)\(value.count > start + 60 ? "…" : "")\" on "
        + hosts.prefix(3).joined(separator: ", ") + more
    }
    return parts.joined(separator: "; ") + (sorted.count > 4 ? "; …" : "")
  }
}
