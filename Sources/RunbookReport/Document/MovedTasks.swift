import RunbookCore

/// The tasks whose action ran on a host that a repeated discovery then took out of the step. The run's
/// state only says that they are no longer needed, so their results come from the events.
struct MovedTasks {
  typealias LastResult = (state: RunDocument.RowState, time: Timestamp)

  private var byStep: [Instance: [(task: TaskState, result: LastResult)]] = [:]
  private var tried: [Instance: [TaskState]] = [:]

  init(_ state: RunState, facts: [Fact]) {
    let onAny = Set(state.index.steps.filter { $0.isOnAnyHost == true }.map(\.path))
    for task in state.tasks.values
    where onAny.contains(task.id.step) && !task.attempts.isEmpty
      && Participation(of: task.id, for: .result, in: state) == .notChosen
    {
      tried[task.id.instance, default: []].append(task)
    }
    guard !state.changedDiscoveries.isEmpty else { return }
    var results: [TaskID: LastResult] = [:]
    for fact in facts {
      switch fact.event {
      case .taskEnded(let id, .failed(let failure)), .retryScheduled(let id, _, let failure):
        results[id] = (.failed(failure, isUnknown: false), fact.time)
      case .taskEnded(let id, .done): results[id] = (.done, fact.time)
      case .taskEnded(let id, .doneByCheck): results[id] = (.byCheck, fact.time)
      case .doubtRaised(let id, let doubt) where fact.time <= state.tasks[id]?.endedAt ?? fact.time:
        results[id] = (.doubt(doubt), fact.time)
      default: break
      }
    }
    for (id, result) in results where Participation(of: id, for: .result, in: state) == .notChosen {
      guard let task = state.tasks[id], task.isTouched else { continue }
      byStep[id.instance, default: []].append((task, result))
    }
  }

  /// The other tasks that an `on any` step had begun before it moved to its present host.
  func passedOver(by step: Instance) -> [TaskState] {
    let listed = Set(tasks(of: step).map(\.task.id))
    return (tried[step] ?? []).filter { !listed.contains($0.id) }
      .sorted { ($0.id.host ?? "") < ($1.id.host ?? "") }
  }

  func tasks(of step: Instance) -> [(task: TaskState, result: LastResult)] {
    (byStep[step] ?? []).sorted { ($0.task.id.host ?? "") < ($1.task.id.host ?? "") }
  }
}
