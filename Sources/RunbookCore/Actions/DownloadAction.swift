/// What the engine and the views share with a `download`.
package enum Download {
  package static let library: [[UInt8]] = [
    PackageResources.upload_sh, PackageResources.handover_sh,
  ]
  /// Starts the reason of a failed transfer. It is journaled as `notStarted`, since the host is unchanged.
  package static let failurePrefix: String = "the file can't be downloaded: "
}

/// `download "PATH" to "LOCAL"`
struct DownloadAction: ActionKind {
  let path: Template
  let local: Template

  var name: String { "download" }
  var source: String { path.source + " to " + local.source }
  var line: String { "download " + path.source }
  var deed: String? { "downloads a file" }
  var templates: [Template] { [path, local] }

  var script: ActionProgram? { .builtIn("reprise_download", library: Download.library) }
  var handover: Handover? { .download(to: local) }

  func values(_ context: ActionContext) -> [String: String] {
    ["reprise_path": context.text(path), "reprise_local": context.text(local)]
  }

  func forecast(_ text: (Template) -> String) -> String? {
    "download \(text(path)) to \(text(local))"
  }
  var rollback: BuiltInRollback? { nil }
  var recovery: RecoveryRule { .needsDecision }
}
