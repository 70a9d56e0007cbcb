/// `upload "LOCAL/" to "PATH/"`
struct DirectoryUploadAction: ActionKind {
  /// The entries that differ travel as one file.
  let archive: UploadAction
  /// Those of `without`.
  let patterns: [String]

  var name: String { archive.name }
  var source: String { archive.source + without }
  var line: String { archive.line }
  var deed: String? { "uploads a directory" }
  var templates: [Template] { archive.templates }
  var changesFiles: Bool { true }
  var transfer: FileTransfer? {
    FileTransfer(
      localPath: archive.local, isNeeded: call("reprise_judge_tree"), isDirectory: true,
      patterns: patterns)
  }

  var script: ActionProgram? { call("reprise_upload_tree") }
  func values(_ context: ActionContext) -> [String: String] {
    archive.values(context).merging(["reprise_parcel": ""]) { $1 }
  }
  func forecast(_ text: (Template) -> String) -> String? {
    archive.forecast(text).map { $0 + without }
  }

  /// With `hasLocalText`, the preview of one of its files.
  func preview(hasLocalText: Bool) -> ActionProgram? {
    hasLocalText ? archive.preview(hasLocalText: true) : call("reprise_foresee_tree")
  }

  var retryGuard: ActionProgram? { call("reprise_recheck_tree_retry") }
  var rollback: BuiltInRollback? {
    BuiltInRollback(
      undo: call("reprise_undo_tree"), compare: call("reprise_compare_tree"),
      ownChanges: .duringLaterTasksOnHost, recheck: call("reprise_compare_tree"),
      survives: call("reprise_survives"))
  }

  private var without: String {
    patterns.isEmpty ? "" : " without " + UploadedDirectory.list(patterns)
  }

  private func call(_ function: String) -> ActionProgram {
    .builtIn(
      function,
      library: FileDestination.library + [
        Resource.upload, Resource.difference, Resource.lot,
        Resource.tree,
      ])
  }
}
