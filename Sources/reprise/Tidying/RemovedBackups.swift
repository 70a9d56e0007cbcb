import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// Tells runs which of their backups a command has removed, so that no preview promises to restore those files.
@MainActor struct RemovedBackups {
  /// The marks of the tasks, by run.
  private var marks: [String: Set<String>] = [:]

  mutating func add(_ mark: String, of run: String) { marks[run, default: []].insert(mark) }

  /// A run that can't be told loses nothing but the preview: its rollback asks the hosts first.
  func record(in store: any RunStore) async {
    for (id, marks) in marks {
      do {
        let (run, state) = try await (store.summary(of: id), store.state(of: id))
        let tasks: [TaskID] = state.keeping.filter {
          marks.contains(state.mark(of: $0)) && state.needsBackup($0)
        }
        if tasks.isEmpty { continue }
        try await store.note(.backupsRemoved(tasks, without: run.without), in: run)
      } catch {
        let reason = Printable.text(CommandError(error).sentence(withHelp: false))
        Output.error.write(
          "warning: run \(id) has no record that its backups are gone: \(reason)\n")
      }
    }
  }
}

extension RunState {
  fileprivate func needsBackup(_ id: TaskID) -> Bool {
    guard let task = tasks[id], !task.isUndoneWell, !task.isBackupGone else { return false }
    return task.attempts.contains { attempts[$0]?.end?.isUnchanged != true }
  }
}
