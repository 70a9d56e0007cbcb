/// Finds the questions with named approvers that a `--limit` may keep from being asked, even if they still have a
/// host. With `--limit web`, `busy` keeps its default, and the DBA is never asked:
///
///     step look on db { output busy: bool = false from `is-busy` }
///     step go when busy { confirm "May the database take the load?" by "dba" }
///     step purge on web { run `purge` no rollback "it is a cache" }
package struct LimitedApprovals {
  private let narrowing: Narrowing
  private var state: RunState { narrowing.state }

  package init(_ state: RunState) { narrowing = Narrowing(state) }

  /// Before the run: the first question with named approvers that may be skipped, and the first change after it.
  package var firstAtRisk: (guard: StepPath, change: StepPath)? {
    let atRisk: [Step] = questions.filter {
      (narrowing.isDecidedDuringRun($0) && !state.omits($0.path)
        || state.selects(nil, for: Instance($0.path)) != false) && mayBeSkipped($0)
    }
    for change in state.index.steps where change.changesHost && narrowing.mayRun(change) {
      let skipped = atRisk.first { state.index.follows(Instance(change.path), Instance($0.path)) }
      if let skipped { return (skipped.path, change.path) }
    }
    return nil
  }

  /// The questions that a condition has passed over on the way to a change, perhaps because of the limit.
  func unasked(before change: Instance) -> [StepPath] {
    questions.filter { step in
      let place = Instance(step.path, batch: state.sharedBatch(of: change, with: step.path))
      return state.index.follows(change, place)
        && !narrowing.servesOwnBatch(step, beside: change.path)
        && narrowing.isDecidedDuringRun(step) && mayBeSkipped(step) && !wasAsked(step, at: place)
    }.map(\.path)
  }

  private var questions: [Step] {
    guard state.binding.lost != nil else { return [] }
    return state.index.namedQuestions.compactMap { state.index.step(state.index[$0].name) }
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
