/// What a rewind to some places would do.
package struct RewindPlan: Sendable {
  package let stretch: Stretch
  /// In the order of the rollback.
  package let undone: [TaskID]
  /// The tasks that have acted or have a result, and that run again if the run comes to them.
  package let repeated: [TaskID]
  /// Changes that have or may have succeeded, and have no rollback. Each needs a decision.
  package let irreversible: [TaskID]
  /// The scripts that ran before one of those, or before one that has failed halfway. It may have destroyed what they have saved.
  package let possibleBackups: [TaskID]
  /// A crossed point of no return that is in the way.
  package let barrier: Instance?
  /// It undoes nothing, and repeats only reads and questions that no change has come after.
  package let isHarmless: Bool
  /// It would drop nothing but failures and unfinished work, which a resume takes up anyway.
  package let dropsNoResult: Bool

  package init(to places: [Instance], in state: RunState) {
    let index = state.index
    let stretch = Self.closure(
      of: Stretch(from: places + Self.barring(state), in: index), in: state)
    let tasks = stretch.tasks(in: state)
    let inside = Set(tasks.map(\.id))
    let changes = tasks.filter { task in
      index.step(task.id.step)?.changesHost == true && (task.isTouched || state.mayBeActing(task))
    }
    self.stretch = stretch
    undone =
      state.undoOrder(index.root, Instance(""), isForecast: true, where: inside.contains)
      .joined().filter { state.tasks[$0]?.isUndoneWell != true }.withoutRepeats
    repeated = tasks.filter { task in
      (task.isTouched || task.hasSucceeded) && index.step(task.id.step)?.rollbackBlock == nil
    }.map(\.id)
    let lasting: [TaskState] = changes.filter { task in
      index.step(task.id.step)?.reasonForNoRollback != nil && !state.hasOnlyLooked(task)
    }
    irreversible = lasting.filter { task in
      !task.hasFailed || state.lastAction(of: task.id)?.end?.status == 0
    }.map(\.id)
    possibleBackups = state.possibleBackups(among: tasks, before: lasting.map(\.id))
    barrier = state.barrier().last { point in
      !stretch.starts.allSatisfy { index.follows($0, point) }
    }
    isHarmless =
      undone.isEmpty && changes.isEmpty
      && !stretch.starts.contains(where: StandingChanges(in: state).hasEndedAround)
    dropsNoResult =
      !tasks.contains { $0.hasSucceeded || $0.phase == .inFlight }
      && Stretch.reached(in: state).filter(stretch.contains).allSatisfy {
        state.steps[$0]?.isLeftOut == false
      }
  }

  /// Those of `repeated` that the run is sure not to come to again: their step or host is gone, or a condition is false
  /// that reads nothing which is still to be read.
  ///
  /// - Parameter rewound: the run at the end of the rewind, before it takes the edit.
  package func dropped(from state: RunState, rewound: RunState, adopting edit: Adoption?) -> Set<
    TaskID
  > {
    let next: RunState = edit.map(rewound.switched) ?? rewound
    let renaming: StepRenaming = StepRenaming(names: edit?.renamed ?? [:])
    let again: Set<StepPath> = Set(repeated.map { renaming($0.step) })
    let settled: Set<StepPath> = Set(next.steps.keys.map(\.path)).subtracting(again)
    let hosts: Set<String> = Set(next.binding.groups.values.joined())
    let places: [Instance: [TaskID]] = Dictionary(grouping: repeated) { renaming($0).instance }
    return Set(
      places.flatMap { place, ids -> [TaskID] in
        guard next.index.step(place.path) != nil else { return ids }
        let isDecided: Bool = next.index.ids(around: place.path).allSatisfy {
          next.writers(deciding: next.index[$0]).isSubset(of: settled) && next.index[$0].loop == nil
        }
        if isDecided, next.selects(nil, for: place) == false { return ids }
        return ids.filter { id in
          (id.host.map { [$0] } ?? state.batchHosts(of: id)).map(hosts.isDisjoint) == true
        }
      })
  }

  /// The rolled back blocks that keep the run from going on, and that every rewind must therefore include. If all
  /// alternatives of a `first of` have failed, that is each of them.
  package static func barring(_ state: RunState) -> [Instance] {
    guard state.isDeadEnd else { return [] }
    func block(_ scope: Instance) -> Instance? { state.index.ancestry(of: scope).dropLast().last }
    let failed = state.rollbacks.keys.filter {
      !state.index.ancestry(of: $0).contains(where: state.isSuperseded)
    }
    let blocks = Set(failed.map(block))
    return failed
      + state.rollbacks.keys.filter { state.isSuperseded($0) && blocks.contains(block($0)) }
  }

  /// A rewind can't end in the middle of something that is undone or remembered as a whole.
  private static func closure(of stretch: Stretch, in state: RunState) -> Stretch {
    let index = state.index
    let tasks = stretch.tasks(in: state)
    // The run would not enter these again.
    let closed = stretch.starts.flatMap(index.ancestry).filter {
      state.rollbacks[$0] != nil || state.leftOutScopes.contains($0)
    }
    let blocks = Set(tasks.filter(\.isTouched).compactMap { index.rollbackBlock(of: $0.id) })
    // A host has one value for all batches. If a later batch has replaced it, this one must read it again.
    let slots = Set(tasks.flatMap { state.slots(writtenBy: $0.id) })
    let overwritten = state.tasks.keys.filter { id in
      !id.batch.isEmpty && stretch.starts.contains { $0.batch.starts(with: id.batch) }
        && !slots.isDisjoint(with: state.slots(writtenBy: id))
    }.map(\.instance)
    // Undoing one of a phase's files would apply it beside the others, as an old key beside a new certificate.
    let phases = tasks.filter { $0.isTouched && !$0.isUndoneWell }.flatMap {
      state.applies(after: $0.id)
    }
    .compactMap { index.ancestry(of: $0.instance).dropLast().last }
    let wider = stretch.extended(
      to: closed + blocks + phases + overwritten + keptWork(beside: stretch, in: state))
    return Set(wider.starts) == Set(stretch.starts) ? stretch : closure(of: wider, in: state)
  }

  /// Where a rewind that ends inside a drain must go instead, because of changes kept from before a correction.
  private static func keptWork(beside stretch: Stretch, in state: RunState) -> [Instance] {
    let (index, drains) = (state.index, stretch.surroundingChanges(in: state))
    if drains.isEmpty { return [] }
    let kept = Set(
      state.corrections.outdatedTasks.filter {
        state.tasks[$0]?.isTouched == true && index.step($0.step)?.canBeUndone == true
      }.map(\.instance))
    // Old and new steps must not share one drain: the old `stop` may have no `start` in the new version.
    let inside = kept.filter { place in drains.contains { index.isMade(place, inside: $0) } }
    // A batch that is out of service must be back before later ones are drained.
    let blocking = Set(state.owedAtEnd.map(\.instance)).intersection(drains).filter { drain in
      kept.contains {
        !$0.batch.starts(with: drain.batch) && index.follows($0, drain)
          && index.isMade(Instance($0.path, batch: drain.batch), inside: drain)
      }
    }
    let barrier = state.barrier()
    return inside.union(blocking).filter { state.isBeyond(barrier, $0) }
  }
}
