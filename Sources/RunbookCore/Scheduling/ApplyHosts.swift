/// Keeps the `apply` of a phase on the hosts where its files were written, whatever their group selects by then. If
/// the leader changes after `conf`, the old leader still reloads:
///
///     phase tune { step conf on primary { write "/etc/app" { content "new" } } apply `reload` }
struct ApplyHosts {
  /// Those that are still in the run.
  let written: [Target]
  private let instance: Instance

  /// Nil for any other step, and for a group that the inventory selects.
  init?(of step: Step, _ instance: Instance, in state: RunState) {
    guard step.isApply == true, let group = step.group, !state.selectors(of: group).isEmpty else {
      return nil
    }
    self.instance = instance
    let writers = state.tasks(inBatch: instance.batch).filter { id in
      state.index.applies[id.step]?.contains(step.path) == true
        && state.tasks[id]?.isTouched == true
        && !Participation(of: id, in: state).isGone
    }
    written = Set(writers.map(\.target)).sorted()
  }

  /// Adds them to a step that has started without them.
  func join(_ pass: inout SchedulingPass) {
    guard let known = pass.state.steps[instance], known.failure == nil else { return }
    let missing = written.filter { !known.hosts.contains($0) }
    if missing.isEmpty { return }
    pass.record(.stepStarted(instance, hosts: known.hosts + missing))
    for id in missing.map({ TaskID(instance.path, on: $0, batch: instance.batch) })
    where pass.state.tasks[id]?.outcome != nil {
      pass.reopen(id)
    }
  }
}
