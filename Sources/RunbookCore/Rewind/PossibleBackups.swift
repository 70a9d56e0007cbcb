/// A script that ran before a change without a rollback may have saved what that change destroyed. To undo or repeat it
/// now would lose the only copy, and nothing tells such a script from any other:
///
///     step backup { run `dump >"$file"` rollback `rm "$file"` }
///     step purge { run `purge` no rollback "there is a backup" }
extension RunState {
  /// Those of `tasks` that are such a script, or share its `rollback` block.
  func possibleBackups(among tasks: [TaskState], before irreversible: [TaskID]) -> [TaskID] {
    let later: [StepPath: [Instance]] = Dictionary(
      grouping: irreversible.map(\.instance).withoutRepeats.reversed(), by: \.path)
    let finished: [TaskID] = tasks.filter {
      $0.hasSucceeded && $0.isTouched && $0.undo == .none && !hasOnlyLooked($0)
        && index.step($0.id.step)?.maySaveData == true
    }.map(\.id)
    let early: Set<Instance> = Set(finished.map(\.instance)).filter { place in
      // A batch has saved nothing for a step that comes before it in the next batch.
      later.contains { path, places in
        index.follows(Instance(path), Instance(place.path))
          && places.contains { index.follows($0, place) }
      }
    }
    let blocks: Set<Instance> = Set(
      finished.filter { early.contains($0.instance) }.compactMap(index.rollbackBlock))
    return finished.filter {
      early.contains($0.instance) || index.rollbackBlock(of: $0).map(blocks.contains) == true
    }
  }

  /// The tasks that a rewind spares if it keeps these: they, and the steps of their `rollback` blocks.
  package func spared(with kept: [TaskID]) -> [TaskID] {
    let blocks: Set<Instance> = Set(kept.compactMap(index.rollbackBlock))
    if blocks.isEmpty { return kept }
    return kept
      + tasks { task in
        index.step(task.id.step)?.rollbackBlock != nil
          && index.rollbackBlock(of: task.id).map(blocks.contains) == true
      }.map(\.id)
  }

  /// What the rewind that is underway must not undo.
  var sparedByRewind: [TaskID] {
    spared(with: corrections.rewind?.kept ?? []).filter {
      index.step($0.step)?.reasonForNoRollback == nil
    }
  }
}

extension Step {
  /// Its result comes from what it finds on its host, and is meant to stay.
  fileprivate var maySaveData: Bool {
    switch action {
    case .run?, .download?, .write(_, .code, _, _)?: isUndoneAtEnd != true && isApply != true
    default: false
    }
  }
}
