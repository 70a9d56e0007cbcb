import RunbookCore

/// A task, or a step that has none yet, as `show --json` and the API describe it; `docs/json.md` has the fields.
package struct TaskRecord: JSONRecord {
  private let run: String
  private let step: StepPath
  private let host: String?
  private let delegate: String?
  private let batch: [Int]?
  private let state: String
  private let attempts: Int?
  private let durationMilliseconds: Int?
  private var failure: String?
  private var isUnchanged: Bool?

  package static func all(in state: RunState, now: Timestamp) -> [TaskRecord] {
    let picture = RunPicture(state)
    return state.index.steps.flatMap { step -> [TaskRecord] in
      guard let node = state.index.node(of: step.path) else { return [] }
      let own = picture.nodes[node]
      if own.tasks.isEmpty {
        return [TaskRecord(step, nil, own.state, in: picture.state, now: now)]
      }
      return own.tasks.map {
        TaskRecord(step, $0, picture.state.shown($0), in: picture.state, now: now)
      }
    }
  }

  private init(
    _ step: Step, _ task: TaskState?, _ shown: ShownState, in state: RunState, now: Timestamp
  ) {
    (run, self.step, host, batch) = (
      state.runID, step.path, task?.id.host, task?.id.batch.unlessEmpty
    )
    delegate = task?.id.target.delegate
    // Being unwatched is a property of the run, which `runs --json` reports.
    if shown == .satisfied, task.map(state.isUnchanged) == true { isUnchanged = true }
    self.state = (shown == .unwatched ? .running : isUnchanged == nil ? shown : .done).rawValue
    attempts = task.map(state.attemptCount)
    durationMilliseconds = task.flatMap { state.length(of: $0, now: now) }
    if let task = task.map(state.withPostponedFailure), case .failed(let reason)? = task.outcome {
      failure = FailureWords.of(reason, task.lastAnswers)
    }
  }
}
