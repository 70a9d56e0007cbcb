import RunbookCore

extension FileTransfer {
  /// The name by which `LocalFiles` knows the file or directory at this path.
  func name(at path: String) -> String {
    if path.hasSuffix("/") { return isDirectory ? path : path + "." }
    return isDirectory ? path + "/" : path
  }
}

extension RunState {
  /// What the steps would upload, as far as the paths are known before the run.
  ///
  /// - Parameter directory: where relative paths start.
  package func uploadedPaths(from directory: String) -> Set<String> {
    var paths: Set<String> = []
    for step in index.steps {
      guard let transfer = step.action?.transfer else { continue }
      for target in step.group.map({ pool(of: $0).map(Target.host) }) ?? [.local] {
        let id = TaskID(step.path, on: target)
        let path = text(transfer.localPath, for: id, environment: step.environment, isAhead: true)
        paths.insert(transfer.name(at: path.hasPrefix("/") ? path : directory + "/" + path))
      }
    }
    return paths
  }
}
