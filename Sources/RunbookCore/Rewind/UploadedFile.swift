/// A local file that a finished task has uploaded, with the content that it had.
package struct UploadedFile: Hashable, Sendable {
  package let path: String
  package let checksum: String
  package let tasks: [TaskID]

  /// Leaves out those that a later action on this machine may have replaced, since that is the run's own work.
  package static func all(in state: RunState) -> [UploadedFile] {
    if state.files.isEmpty { return [] }
    let lastLocal = state.attempts.values.last { state.actsOnThisMachine($0.task) }?.id.ordinal ?? 0
    let directory = state.description?.directory ?? "."
    var uploads: [FileSlot: [TaskID]] = [:]
    for task in state.tasks.values where task.hasSucceeded && task.isTouched && task.undo == .none {
      guard let step = state.index.step(task.id.step), let transfer = step.action?.transfer,
        task.attempts.last?.ordinal ?? 0 >= lastLocal
      else { continue }
      let path = state.text(transfer.localPath, for: task.id, environment: step.environment)
      let name = transfer.name(at: path.hasPrefix("/") ? path : directory + "/" + path)
      uploads[state.fileSlot(of: task.id, path: name), default: []].append(task.id)
    }
    return uploads.compactMap { slot, tasks in
      state.pinnedContent(of: slot).map {
        UploadedFile(path: slot.path, checksum: $0.sha256, tasks: tasks)
      }
    }.sorted { ($0.path, $0.tasks[0].description) < ($1.path, $1.tasks[0].description) }
  }
}
