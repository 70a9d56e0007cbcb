extension RunState {
  /// The tasks to undo, grouped by step, most recently ended first. An `apply` comes after its
  /// files have been restored.
  func undoOrder(
    _ node: Int, _ scope: Instance, where isWanted: (StepPath) -> Bool = { _ in true }
  ) -> [[TaskID]] {
    var ends: [Instance: Int] = [:]
    var groups: [Instance: [TaskID]] = [:]
    var applies: [TaskID: Int] = [:]
    for id in tasks(in: node, scope) where isWanted(id.step) {
      guard let task = tasks[id], let step = index.step(id.step),
        !(step.isApply ?? false)
      else { continue }
      let onlyUndoes = step.action == nil && task.outcome?.isGood ?? false
      guard task.isTouched || onlyUndoes else { continue }
      switch step.rollback {
      case .notNeeded, .refused: continue
      case .code, .byAction: break
      }
      groups[id.instance, default: []].append(id)
      let end = task.endOrder ?? .max
      ends[id.instance] = max(ends[id.instance] ?? 0, end)
      for apply in index.applies(after: id) {
        guard let own = index.node(of: apply.step), index.contains(node, own) else {
          continue
        }
        applies[apply] = min(applies[apply] ?? .max, end)
      }
    }
    // The 0.5 sorts an `apply` right after the last of its files to be restored, before any older step.
    var places = ends.mapValues { Double($0) }
    for (apply, end) in applies {
      groups[apply.instance, default: []].append(apply)
      places[apply.instance] = min(places[apply.instance] ?? .infinity, Double(end) - 0.5)
    }
    return groups.sorted { a, b in
      let (first, second) = (places[a.key] ?? 0, places[b.key] ?? 0)
      return first == second ? a.key.path > b.key.path : first > second
    }.map { $0.value.sorted { ($0.host ?? "") < ($1.host ?? "") } }
  }

  func tasks(in node: Int, _ scope: Instance) -> [TaskID] {
    tasks.keys.filter { id in
      guard let step = index.node(of: id.step) else { return false }
      return index.contains(node, step) && id.batch.starts(with: scope.batch)
    }
  }
}
