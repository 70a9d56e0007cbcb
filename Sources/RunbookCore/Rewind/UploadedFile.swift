/// A local file that a task has uploaded, or may have, with the content that it had.
package struct UploadedFile: Hashable, Sendable {
  package let path: String
  package let checksum: String
  package let tasks: [TaskID]
  /// When the last action on this machine ended, if it followed the upload. A change up to then is the run's own work.
  package let ownChangesEnd: Timestamp?

  /// The checksum that the file has now, once somebody has found it to differ.
  package var present: String = ""

  package static func all(in state: RunState) -> [UploadedFile] {
    if state.files.isEmpty { return [] }
    let lastLocal = state.attempts.values.last {
      !$0.isInFlight && state.actsOnThisMachine($0.task)
    }
    let running = state.inFlight.compactMap { state.attempts[$0]?.task }.filter(
      state.actsOnThisMachine)
    let directory = state.description?.directory ?? "."
    var uploads: [FileSlot: [TaskID]] = [:]
    for task in state.tasks.values {
      guard let step = state.index.step(task.id.step), let transfer = step.action?.transfer,
        !state.isLeftBehind(task.id), isRestedOn(task, in: state)
      else { continue }
      let path = state.text(transfer.localPath, for: task.id, environment: step.environment)
      let name = transfer.name(at: path.hasPrefix("/") ? path : directory + "/" + path)
      uploads[state.fileSlot(of: task.id, path: name), default: []].append(task.id)
    }
    return uploads.compactMap { slot, tasks in
      let first = tasks.compactMap { state.tasks[$0]?.attempts.last?.ordinal }.min() ?? 0
      // Once a change has been noticed, no retried action can pass for its author.
      let isNoticed = tasks.contains(where: state.corrections.outdatedTasks.contains)
      let later = lastLocal.flatMap { !isNoticed && $0.id.ordinal ?? 0 > first ? $0 : nil }
      // Nobody knows when these ended, so they pass for its author only if they name it.
      if !isNoticed,
        running.contains(where: {
          !tasks.contains($0) && FileReaders(state).names(slot.path, in: $0)
        })
      {
        return nil
      }
      return state.pinnedContent(of: slot).map {
        UploadedFile(
          path: slot.path, checksum: $0.sha256, tasks: tasks, ownChangesEnd: later?.endedAt)
      }
    }.sorted { ($0.path, $0.tasks[0].description) < ($1.path, $1.tasks[0].description) }
  }

  /// An upload that was taken back still counts if something outlasts it: the steps inside a temporary one, the choice
  /// of another alternative, or a later change without a rollback.
  private static func isRestedOn(_ task: TaskState, in state: RunState) -> Bool {
    let (place, index) = (task.id.instance, state.index)
    if task.hasSucceeded ? task.isTouched : task.isUnsettled, !state.isTakenBack(place) {
      return true
    }
    guard task.isUndoneWell || task.phase == .toCome && task.attemptsBeforeRerun > 0,
      state.rollbacks[Instance("")] == nil,
      state.corrections.stretch(in: index)?.contains(place) != true
    else { return false }
    return index.ancestry(of: place).contains(where: state.isSuperseded)
      || state.tasks(inBatch: place.batch).contains { id in
        index.part(of: id.step) { $0.reasonForNoRollback } != nil
          && state.tasks[id]?.hasSucceeded == true
          && state.tasks[id]?.isTouched == true && index.follows(id.instance, place)
      }
  }
}

extension TaskState {
  /// Its last action may yet turn out to have succeeded.
  fileprivate var isUnsettled: Bool {
    switch phase {
    case .inFlight, .polling, .inDoubt: true
    case .toCome, .pausing, .ended: false
    }
  }
}
