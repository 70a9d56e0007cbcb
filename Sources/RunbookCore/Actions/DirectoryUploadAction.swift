/// `upload "LOCAL/" to "PATH/"`
struct DirectoryUploadAction: ActionKind {
  /// The directory travels as one archive, like a single file.
  let archive: UploadAction

  var name: String { archive.name }
  var source: String { archive.source }
  var line: String { archive.line }
  var deed: String? { "uploads a directory" }
  var templates: [Template] { archive.templates }
  var changesFiles: Bool { true }
  var transfer: FileTransfer? {
    FileTransfer(localPath: archive.local, isNeeded: call("reprise_tree_wanted"), isDirectory: true)
  }

  var script: ActionProgram? { call("reprise_upload_tree") }
  func values(_ context: ActionContext) -> [String: String] { archive.values(context) }
  func forecast(_ text: (Template) -> String) -> String? { archive.forecast(text) }

  var rollback: BuiltInRollback? {
    BuiltInRollback(
      undo: call("reprise_undo_tree"), compare: call("reprise_compare_tree"),
      ownChanges: .duringLaterTasksOnHost)
  }
  var recovery: RecoveryRule { .undoableAtAnyPoint }

  private func call(_ function: String) -> ActionProgram {
    .builtIn(
      function,
      library: FileDestination.library + [PackageResources.upload_sh, PackageResources.tree_sh])
  }
}
