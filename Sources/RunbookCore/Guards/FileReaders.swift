/// Which steps on this machine have to do with a file that the run uploads.
extension RunState {
  /// Whether the step's code has the file's name, or a name from which an upload's path is made.
  func names(file path: String, in step: Step) -> Bool {
    let table = plan.environments[step.environment]
    let reads = StepReads(step, table)
    let parts = index.uploads.compactMap { index.step(index[$0].name) }.flatMap { upload in
      (upload.action?.transfer?.localPath.names ?? []).compactMap {
        plan.environments[upload.environment].meanings[$0]
      }
    }
    if table.meanings.contains(where: { parts.contains($0.value) && reads.mentions($0.key) }) {
      return true
    }
    guard let name = path.split(separator: "/").last else { return false }
    return step.codes.contains {
      $0.text.contains(name) || $0.isShell && table.shell.contains(name)
    }
      || step.action?.transfer == nil && step.action?.source.contains(name) == true
  }

  /// The files that a named approver has seen, and that no action on this machine names.
  func approvedFilesOfNoLocalAction(among paths: some Sequence<String>) -> Set<String> {
    guard
      tasks.values.contains(where: {
        $0.confirmedBy != nil && index.step($0.id.step)?.answerers != nil
      })
    else { return [] }
    let actions = Set(attempts.values.map(\.task.step)).filter { actsOnThisMachine(TaskID($0)) }
      .compactMap(index.step)
    return Set(paths.filter { path in !actions.contains { names(file: path, in: $0) } })
  }
}
