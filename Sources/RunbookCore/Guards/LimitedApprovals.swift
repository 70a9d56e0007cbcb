/// Finds the guards that a `--limit` keeps from running, while a later change still runs: questions with named approvers,
/// and any step before a point of no return. With `--limit web`, the cache is purged and the DBA is never asked:
///
///     step go on db { confirm "May $host take the load?" by "dba" }
///     step purge on web { run `purge` point of no return "the cache is gone" }
package struct LimitedApprovals {
  package typealias Skip = (guard: StepPath, change: StepPath)

  private let narrowing: Narrowing
  private var state: RunState { narrowing.state }

  package init(_ state: RunState) { narrowing = Narrowing(state) }

  /// Before the run: the first guard that is sure to be skipped, and the first change that it would have guarded.
  package var firstSkipped: Skip? {
    first { step, change in
      (change.pointOfNoReturn != nil || step.answerers != nil)
        && !narrowing.isDecidedDuringRun(step)
        && !narrowing.servesOwnBatch(step, beside: change.path) && narrowing.removes(step)
    }
  }

  /// Before the run: the first question with named approvers that may be skipped, and the first change after it.
  package var firstAtRisk: Skip? {
    first { step, change in step.answerers != nil && change.changesHost && mayBeSkipped(step) }
  }

  private func first(where isSkipped: (_ guard: Step, _ change: Step) -> Bool) -> Skip? {
    guard state.binding.lost != nil else { return nil }
    let steps = state.index.steps.filter {
      narrowing.isDecidedDuringRun($0) && !state.omits($0.path)
        || state.selects(nil, for: Instance($0.path)) != false
    }
    for change in steps
    where (change.changesHost || change.pointOfNoReturn != nil) && !narrowing.removes(change) {
      let skipped = steps.first {
        isSkipped($0, change) && state.index.follows(Instance(change.path), Instance($0.path))
      }
      if let skipped { return (skipped.path, change.path) }
    }
    return nil
  }

  /// The guards that the run has passed over on its way to a change.
  func skipped(before id: TaskID, _ change: Step) -> [StepPath] {
    guard state.binding.lost != nil else { return [] }
    let candidates =
      change.pointOfNoReturn != nil
      ? state.index.steps
      : state.index.namedQuestions.compactMap { state.index.step(state.index[$0].name) }
    return candidates.filter { step in
      let place = Instance(step.path, batch: state.sharedBatch(of: id.instance, with: step.path))
      guard state.index.follows(id.instance, place),
        !narrowing.servesOwnBatch(step, beside: id.step)
      else { return false }
      if narrowing.removes(step), narrowing.isPassed(step) { return true }
      return step.answerers != nil && narrowing.isDecidedDuringRun(step) && mayBeSkipped(step)
        && !wasAsked(step, at: place)
    }.map(\.path)
  }

  private func wasAsked(_ question: Step, at place: Instance) -> Bool {
    state.tasks(inBatch: place.batch).contains {
      $0.step == question.path && state.tasks[$0]?.outcome != .satisfied
    }
  }

  private func mayBeSkipped(_ question: Step) -> Bool {
    if narrowing.isRuledOutByInputs(question) { return false }
    let groups = narrowing.groups(of: question.path)
    if groups.contains(where: narrowing.isEmptied) { return true }
    // Which hosts an output will select is not known yet, so any that the limit removes may be the one.
    if groups.contains(where: { state.plan.group($0)?.within != nil && narrowing.isNarrowed($0) }) {
      return true
    }
    if question.condition != nil, let group = question.group, narrowing.isNarrowed(group) {
      let place = Instance(question.path)
      let hosts = state.members(of: group, at: nil)
      if !hosts.contains(where: { state.selects($0, for: place) == true }) { return true }
    }
    // What a step finds on fewer hosts can reach a condition in any way, also through a local step or a file.
    return narrowing.isDecidedDuringRun(question)
      && state.index.steps.contains { step in
        step.path != question.path
          && narrowing.groups(of: step.path).contains(where: narrowing.isNarrowed)
          && !state.index.follows(Instance(step.path), Instance(question.path))
      }
  }
}
