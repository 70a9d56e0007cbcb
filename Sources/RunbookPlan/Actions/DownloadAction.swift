/// `download "PATH" to "LOCAL"`
struct DownloadAction: ActionKind {
  private static let library: [[UInt8]] = [
    Resource.upload, Resource.handover,
  ]

  let path: Template
  let local: Template

  var name: String { "download" }
  var source: String { path.source + " to " + local.source }
  var line: String { "download " + path.source }
  var deed: String? { "downloads a file" }
  var templates: [Template] { [path, local] }

  var localPath: Template? { local }

  var script: ActionProgram? { .builtIn("reprise_download", library: Self.library) }
  var placeQuestion: ActionProgram? { .builtIn("reprise_find_sources", library: Self.library) }
  var handover: Handover? { .download(to: local, library: Self.library) }

  func values(_ context: ActionContext) -> [String: String] {
    ["reprise_path": context.text(path), "reprise_local": context.text(local)]
  }

  func forecast(_ text: (Template) -> String) -> String? {
    "download \(text(path)) to \(text(local))"
  }
  var rollback: BuiltInRollback? { nil }
}

extension Phrase {
  /// The words for `Failure.download`.
  package static func failedDownload(_ reason: String) -> Phrase {
    Phrase(
      english: "the file can't be downloaded: " + reason,
      french: "échec du téléchargement : " + reason)
  }
}
