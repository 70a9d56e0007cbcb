import RunbookCore

/// Reads the local files that a run has yet to upload, and journals the checksums that are new.
final class ProposedFiles {
  /// The run's `localActions` when the reading that is underway began.
  private var begunAt: Int?
  private let context: DriverContext
  private let run: RunRecorder

  init(_ context: DriverContext, _ run: RunRecorder) {
    self.context = context
    self.run = run
  }

  func read(_ group: inout DiscardingTaskGroup) {
    guard begunAt == nil else { return }
    begunAt = run.state.localActions
    let paths = run.state.uploadedPaths(from: run.state.description?.directory ?? ".")
    group.addTask { [context] in
      context.mailbox.put(.filesRead(await context.files?.checksums(of: paths) ?? [:]))
    }
  }

  /// A file that has vanished keeps its checksum: it can't be uploaded, and may come back as it was.
  func take(_ checksums: [String: String]) {
    defer { begunAt = nil }
    // An action may have changed a file just after it was read. The scheduler then asks for another reading.
    guard run.end == nil, run.state.outcome == nil, begunAt == run.state.localActions else {
      return
    }
    let known = run.state.proposedFiles
    let new = checksums.filter { known[$0] == nil || known[$0] != $1 && !$1.isEmpty }
    run.record(.filesRead(new, .approval))
  }
}

extension LocalFiles {
  /// The SHA-256 of each file or directory; empty for one that can't be read.
  package func checksums(of paths: Set<String>) async -> [String: String] {
    var checksums: [String: String] = [:]
    for path in paths.sorted() where !Task.isCancelled {
      checksums[path] = (try? await source(at: path))?.digest.sha256 ?? ""
    }
    return checksums
  }
}
