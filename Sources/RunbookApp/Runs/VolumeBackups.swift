import RunbookCore
import RunbookEngine
import RunbookReport

/// Finds the directory uploads to a volume that will outlive the records of their rollback.
package enum VolumeBackups {
  /// As `reprise_warn_of_backup` prints it.
  private static let notice: String = "Backup not on the volume:"
  /// Only the output of a `validate` can be long before it.
  private static let mostBytes: Int = 64 << 10

  @MainActor package static func warning(for state: RunState, in store: any RunStore) async
    -> String?
  {
    guard state.binding.hosts.contains(where: { $0.containerClient != nil }),
      state.hasSomethingToUndo
    else { return nil }
    var found: [TaskID] = []
    for id in state.keeping where state.isContainer(state.site(of: id)) {
      for key in state.tasks[id]?.attempts ?? [] {
        let pieces = try? await store.output(
          of: state.runID, key: key, .output, from: OutputPosition(), limit: mostBytes)
        var text: [UInt8] = []
        for case .bytes(let bytes, _) in pieces ?? [] { text += bytes }
        if String(decoding: text, as: UTF8.self).contains(notice) { found.append(id) }
      }
    }
    if found.isEmpty { return nil }
    let tasks = Words.list(found.withoutRepeats.map(\.description), most: 4)
    return "\(Printable.text(tasks)) can't be rolled back once the container is replaced: "
      + "only the old files would remain, as .reprise-*.old. "
      + "To keep the whole backup on the volume, upload as its owner"
  }
}
