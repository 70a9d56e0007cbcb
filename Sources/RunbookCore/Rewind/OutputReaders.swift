/// The guards that rest on the outputs of steps which are to run again, although nothing is undone. If `count` is rerun,
/// `cap` is checked again. `large` stays skipped, so its guard is bypassed:
///
///     step count { output rows: int from `count` }
///     step cap { require rows < 5000 }
///     phase large when rows > 100 { step permit { require `test -e permit` } }
package struct OutputReaders {
  /// The finished read-only tasks that use those outputs, directly or through each other.
  package private(set) var tasks: [TaskID] = []
  /// The skipped places whose conditions read any of them.
  package private(set) var skips: Set<Instance> = []

  package init(of rerun: [TaskID], in state: RunState) {
    let index = state.index
    var writers = Set(rerun.map(\.step).filter { index.step($0)?.outputs.isEmpty == false })
    if writers.isEmpty { return }
    func isDecidedByThem(_ name: String) -> Bool {
      index.node(named: name).map {
        Reading(deciding: index[$0], in: state).reads(outputsOf: writers)
      } == true
    }
    var readers: Set<StepPath> = []
    for step in index.steps where !step.changesHost && !step.canBeUndone && step.askedValue == nil {
      guard Reading(step, in: state).reads(outputsOf: writers) || isDecidedByThem(step.path) else {
        continue
      }
      readers.insert(step.path)
      writers.insert(step.path)
    }
    let later = Stretch(after: Set(rerun.map(\.instance)), in: state)
    tasks = later.tasks(in: state).filter {
      readers.contains($0.id.step) && $0.hasSucceeded && !state.isUndone($0.id)
    }.map(\.id)
    skips = later.skips(in: state).filter { isDecidedByThem($0.path) }
  }
}

extension PlanIndex {
  /// The read-only requirements, checks and questions at or in a place.
  package func guards(in place: Instance) -> [Step] {
    guard let node = node(named: place.path) else { return [] }
    return ([place.path] + paths(in: node)).compactMap(step).filter(\.isReadOnlyGuard)
  }
}
