/// The values of one step's rollback that differ from the run's present ones.
package struct KeptValues: Hashable, Sendable {
  package var step: StepPath
  /// Such as `$version`, and `user`.
  package var names: [String]

  /// In the order of the steps.
  package static func all(in state: RunState) -> [KeptValues] {
    let pinned = Dictionary(
      grouping: state.tasks { $0.changeLog.pinned != nil && !$0.isUndoneWell }, by: \.id.step)
    return state.index.steps.compactMap { step in
      guard case .code = step.rollback, step.isApply != true, let tasks = pinned[step.path] else {
        return nil
      }
      let reads = StepReads(step, state.plan.environments[step.environment], isRollback: true)
      var names: Set<String> = []
      for task in tasks where task.isTouched || !step.changesHost {
        guard let record = task.changeLog.pinned else { continue }
        if record.user != state.user(of: task.id) { names.insert("user") }
        for (name, value) in record.values
        where value
          != state.evaluate(
            .name(name), environment: step.environment, at: task.id.instance, on: task.id.host)
          && reads.mentions(name)
        {
          names.insert("$" + name)
        }
      }
      return names.isEmpty ? nil : KeptValues(step: step.path, names: names.sorted())
    }
  }
}
