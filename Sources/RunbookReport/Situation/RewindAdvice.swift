import RunbookCore

/// The ways out of a failure whose cause may lie before the failed step, where no resume reaches.
struct RewindAdvice {
  private let state: RunState

  init(_ state: RunState) { self.state = state }

  /// - Parameter lost: unreachable hosts that no plain resume can leave behind.
  func commands(orWithout lost: [String]) -> [NextCommand] {
    guard state.rollbacks[Instance("")] == nil else { return [] }
    let named = [rolledBackBlock, disagreement].compactMap(\.self).filter { isPossible([$0]) }
    let rewinds: [NextCommand] = named.flatMap { place in
      [[], lost].withoutRepeats.map {
        .rewind(to: TaskID(place.path, batch: place.batch).description, without: $0)
      }
    }
    return rewinds
      + redoingKept
      + (refusesCorrectedFile ? [.resumeAdopting] : [])
  }

  /// Whether only that rewind leads on: a value has turned against a phase that has made changes.
  var needsRewindOfKept: Bool {
    let kept: [Instance] = CorrectionLedger.outdatedPlaces(in: state)
    return isPossible(kept)
      && kept.contains { state.index.step($0.path) == nil && state.steps[$0]?.failure != nil }
  }

  /// A plain rewind would only keep again what has no rollback, or may be its backup, and end where the run stands.
  private var redoingKept: [NextCommand] {
    let places: [Instance] = CorrectionLedger.outdatedPlaces(in: state)
    guard isPossible(places) else { return [] }
    let backups: [StepPath] = RewindPlan(to: places, in: state).possibleBackups.map(\.step)
    let kept: [StepPath] = Set(state.corrections.outdatedTasks.map(\.step)).sorted()
    let isFutile: Bool =
      !kept.isEmpty
      && kept.allSatisfy {
        backups.contains($0) || state.index.step($0)?.reasonForNoRollback != nil
      }
    return [isFutile && !needsRewindOfKept ? .rerunKept(kept) : .rewindKept]
  }

  private func isPossible(_ places: [Instance]) -> Bool {
    !places.isEmpty && RewindPlan(to: places, in: state).barrier == nil
  }

  private var rolledBackBlock: Instance? {
    Stretch(from: RewindPlan.barring(state), in: state.index).starts.first
  }

  /// Hosts can't agree on a value without those that have acted on it.
  private var disagreement: Instance? {
    let failed = state.tasks { if case .failed(.output)? = $0.outcome { true } else { false } }
    return failed.map(\.id.instance).withoutRepeats.first {
      !Agreement.actions(using: $0, in: state).isEmpty
    }
  }

  /// An upload does not start while other hosts have the old content, until the operator has chosen.
  private var refusesCorrectedFile: Bool {
    let outdated = Set(state.corrections.outdatedTasks.map(\.step))
    return !outdated.isEmpty
      && state.tasks.values.contains { task in
        guard case .failed(.notStarted)? = task.outcome else { return false }
        return outdated.contains(task.id.step)
          && state.index.step(task.id.step)?.action?.transfer != nil
      }
  }
}
