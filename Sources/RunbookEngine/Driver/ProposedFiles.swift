import RunbookCore

/// Reads the local files that a run has yet to upload, and journals the checksums that are new.
final class ProposedFiles {
  private var isReading: Bool = false
  private let context: DriverContext
  private let run: RunRecorder

  init(_ context: DriverContext, _ run: RunRecorder) {
    self.context = context
    self.run = run
  }

  func read(_ group: inout DiscardingTaskGroup) {
    guard !isReading else { return }
    isReading = true
    let paths = run.state.uploadedPaths(from: run.state.description?.directory ?? ".")
    group.addTask { [context] in
      context.mailbox.put(.filesRead(await context.files?.checksums(of: paths) ?? [:]))
    }
  }

  /// A file that has vanished keeps its checksum: it can't be uploaded, and may come back as it was.
  func take(_ checksums: [String: String]) {
    isReading = false
    guard run.end == nil, run.state.outcome == nil else { return }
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
