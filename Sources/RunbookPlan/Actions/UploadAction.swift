/// `upload "LOCAL" to "PATH"`
struct UploadAction: ActionKind {
  private static let library: [[UInt8]] = FileDestination.library + [Resource.upload]

  let local: Template
  let destination: FileDestination

  var name: String { "upload" }
  var source: String {
    ([local.source, "to", destination.path.source] + destination.options).joined(separator: " ")
  }
  var line: String { "upload to " + destination.path.source }
  var deed: String? { "uploads a file" }
  var templates: [Template] { [local, destination.path] }
  var file: Template? { destination.path }
  var transfer: FileTransfer? {
    FileTransfer(
      localPath: local, isNeeded: .builtIn("reprise_upload_wanted", library: Self.library))
  }

  var script: ActionProgram? { .builtIn("reprise_upload", library: Self.library) }

  func values(_ context: ActionContext) -> [String: String] {
    let digest = context.transferred
    var values = destination.values(
      context, restriction: digest?.mode.map(FileDestination.restriction) ?? "")
    values["reprise_local"] = context.text(local)
    values["reprise_size"] = String(digest?.size ?? 0)
    values["reprise_sha256"] = digest?.sha256 ?? ""
    return values
  }

  func forecast(_ text: (Template) -> String) -> String? {
    "upload \(text(local)) to \(text(destination.path))"
  }

  func preview(hasLocalText: Bool) -> ActionProgram? {
    hasLocalText
      ? .builtIn("reprise_foresee_text", library: FileDestination.library + [Resource.difference])
      : .builtIn("reprise_foresee_bytes", library: Self.library + [Resource.difference])
  }

  var retryGuard: ActionProgram? { FileDestination.retryGuard }
  var rollback: BuiltInRollback? { FileDestination.rollback }
}
