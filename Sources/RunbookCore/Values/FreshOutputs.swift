/// Reads the `fresh` outputs again before a run ends or stops, so that its result describes the present.
///
/// The new values are kept apart from the run's outputs: no action, question or condition ever sees them. Only a verdict
/// does, so that the exit code agrees with the summary.
enum FreshOutputs {
  /// Requests the next step's outputs; returns true once none is left. It waits for no host that was lost.
  static func areRead(_ pass: inout SchedulingPass) -> Bool {
    guard pass.waits, pass.state.index.hasFreshOutputs else { return true }
    for step in pass.state.index.steps where step.hasFreshOutputs {
      var isPending: Bool = false
      for id in pass.state.latestReaders(of: step) {
        switch pass.values(of: id).ofFreshOutputs {
        case .current: break
        case .stale:
          pass.request(.refresh(id), for: id)
          isPending = true
        case .absent, .lost: pass.record(.refreshed(id, values: [:]))
        }
      }
      if isPending { return false }
    }
    return true
  }

  /// Whether the last step has just restated every `fresh` result, and passed a check. Another reading could
  /// contradict the outcome.
  static func areReplaced(in state: RunState) -> Bool {
    guard state.index.hasFreshOutputs, let since = state.owner.since,
      let last = state.tasks(where: { $0.endOrder != nil })
        .max(by: { $0.endOrder ?? 0 < $1.endOrder ?? 0 }),
      last.outcome == .done, let ended = last.endedAt, ended >= since,
      let step = state.index.step(last.id.step), !step.checks.isEmpty, !step.hasFreshOutputs
    else { return false }
    let stated: [String] = step.outputs.filter { $0.isResult == true }.map(\.name)
      .filter { state.outputs[state.slot(of: $0, by: last.id)]?.environmentText.isEmpty == false }
    return !stated.isEmpty
      && state.index.steps.flatMap(\.outputs).allSatisfy {
        $0.isFresh != true || $0.isResult != true || stated.contains($0.name)
      }
  }

  /// Fails the last verdict on a `fresh` result, if it rejects the value that the summary is going to show.
  static func failsVerdict(_ pass: inout SchedulingPass) -> Bool {
    let read: [TaskID: [String: Value]] = pass.state.owner.refreshed.filter { !$0.value.isEmpty }
    guard !read.isEmpty, let (id, position) = rejection(of: read, in: pass.state.withFreshOutputs)
    else { return false }
    pass.record(.taskEnded(id, .failed(.check(position))))
    for (reader, values) in read.sorted(by: { $0.key.description < $1.key.description }) {
      pass.record(.refreshed(reader, values: values))
    }
    return true
  }

  private static func rejection(of read: [TaskID: [String: Value]], in state: RunState)
    -> (TaskID, Int)?
  {
    func judgesResult(_ check: Check, _ step: Step) -> Bool {
      check.isVerdict == true
        && state.outputs(named: Set(check.names), in: step.environment).contains { output in
          read.contains { reader, values in
            output.writers.contains(reader.step) && values[output.name] != nil
              && state.index.step(reader.step)?.outputs.contains {
                $0.name == output.name && $0.isResult == true
              } == true
          }
        }
    }
    for step in state.index.steps.reversed() {
      let positions: [Int] = step.checks.indices.filter { judgesResult(step.checks[$0], step) }
      let judges: [TaskID] = positions.isEmpty ? [] : state.latestReaders(of: step)
      for id in judges {
        if let position = positions.first(where: { state.isFalse(step.checks[$0], id, step) }) {
          return (id, position)
        }
      }
      if !judges.isEmpty { break }
    }
    return nil
  }

  /// Whether the run waits for a person, or stops as soon as its running actions have ended.
  static func isStopping(_ pass: SchedulingPass) -> Bool {
    guard pass.state.index.hasFreshOutputs, pass.state.owner.refusedLocks.isEmpty else {
      return false
    }
    let isHeld: Bool = pass.gate.barrier(in: pass.state) != nil || !pass.state.doubts.isEmpty
    return (isHeld || !pass.effects.isEmpty)
      && pass.effects.allSatisfy { effect in
        switch effect {
        case .ask: true
        case .follow: isHeld
        case .wake(let time):
          pass.state.questions.contains { pass.state.answerDeadline(of: $0) == time }
        default: false
        }
      }
  }
}

extension Event {
  var outdatesFreshOutputs: Bool {
    switch self {
    case .attemptStarted, .taskEnded, .rollbackTaskEnded, .adopted: true
    default: false
    }
  }
}

extension RunState {
  /// The state in which `fresh` outputs are read. One that could not be read again has its default, or is empty.
  package var withFreshOutputs: RunState {
    var values: [OutputSlot: Value] = [:]
    for (id, read) in owner.refreshed {
      for output in index.step(id.step)?.outputs ?? [] where output.isFresh == true {
        values[slot(of: output.name, by: id)] =
          read[output.name] ?? output.defaultValue ?? .string("")
      }
    }
    return with(outputs: values)
  }

  package func event(forRefreshOf id: TaskID, _ answers: [ProbeAnswer]) -> Event {
    let outputs: [OutputDeclaration] = index.step(id.step)?.outputs ?? []
    var values: [String: Value] = [:]
    for answer in answers
    where answer.stage == .output && answer.answer == .holds
      && outputs.indices.contains(answer.index)
    {
      let output: OutputDeclaration = outputs[answer.index]
      values[output.name] = try? Value(answer: answer, as: output.type)
    }
    return .refreshed(id, values: values)
  }

  /// For each host, the task of the step that succeeded last.
  fileprivate func latestReaders(of step: Step) -> [TaskID] {
    let done: [TaskState] = tasks(where: { $0.id.step == step.path && $0.outcome == .done })
    return Dictionary(grouping: done, by: \.id.target).values
      .compactMap { $0.max { $0.endOrder ?? 0 < $1.endOrder ?? 0 }?.id }
      .sorted { $0.description < $1.description }
  }
}

extension TaskValues {
  /// They can't be read again while a secret output is missing, because the new text could not be masked.
  fileprivate var ofFreshOutputs: ValueStatus {
    let owner = state.owner
    if owner.refreshed[id] != nil { return .current }
    let canRead =
      owner.connections[state.site(of: id)] ?? .up == .up
      && !Participation(of: id, in: state).isGone
      && owner.outputsToReload.isEmpty && owner.lostOutputs.isEmpty
    return canRead ? .stale(.reading) : .lost([])
  }
}
