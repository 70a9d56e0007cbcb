/// A delegated task belongs to one host and runs on another. Here `drain@web-1` has the columns, outputs, failures
/// and `--limit` of web-1, but the connection, boot id and files of the load balancer:
///
///     step drain on lb for web { run `disable "$host"` rollback at end `enable "$host"` }
///
/// With several load balancers there is a task for each pair, such as `drain@web-1@lb-2`.
extension RunState {
  /// Where the task's code runs.
  package func site(of id: TaskID) -> Target {
    if let delegate = id.target.delegate { return .host(delegate) }
    if index.delegates.isEmpty, index.delegatedToEngine.isEmpty, pinnedSites.isEmpty {
      return id.target
    }
    return pinnedSites[id.step] ?? delegate(of: id.step) ?? id.target
  }

  package func site(ofAttempt key: AttemptKey) -> Target? {
    corrections.formerSites[key] ?? attempts[key].map { site(of: $0.task) }
  }

  /// Where the plan runs those tasks of a delegated step that name no delegate; nil for any other step.
  package func delegate(of step: StepPath) -> Target? {
    index.delegatedToEngine.contains(step) ? .local : delegates(of: step).first.map(Target.host)
  }

  /// The hosts that run a step for others, in inventory order. `--limit` takes none of them away.
  package func delegates(of step: StepPath) -> [String] {
    guard let group = index.delegates[step] else { return [] }
    return binding.everyone?[group]?.map(\.name) ?? (binding.groups[group] ?? [])
      + (binding.lost?[group] ?? [])
  }

  /// The targets of a step's tasks for these hosts: one for each delegate.
  ///
  /// The tasks of a step's only delegate don't name it. They keep their ids if a correction adds others.
  package func targets(for hosts: [Target], at place: Instance) -> [Target] {
    let delegates: [String] = delegates(of: place.path)
    if delegates.isEmpty { return hosts }
    let unnamed: String? =
      pinnedSites[place.path]?.name ?? (delegates.count == 1 ? delegates[0] : nil)
    return hosts.flatMap { host in
      delegates.map { delegate -> Target in
        let pair: Target = Target(host.name, delegate: delegate)
        let isNamed: Bool =
          delegate != unnamed || tasks.contains(TaskID(place.path, on: pair, batch: place.batch))
        return isNamed ? pair : host.subject
      }
    }
  }

  /// The tasks that a step has for one host.
  package func tasks(of place: Instance, for host: String) -> [TaskID] {
    let targets: [Target] =
      index.delegates[place.path] == nil
      ? [.host(host)] : (steps[place]?.hosts ?? []).filter { $0.name == host }
    return targets.map { TaskID(place.path, on: $0, batch: place.batch) }.filter(tasks.contains)
  }

  /// The slots in which to look for a value that each delegate of its step sets for itself. Code that runs on one of
  /// these delegates reads the value that was set there, and all other code that of the first delegate that has one.
  func slots(amongDelegates slot: OutputSlot, for reader: TaskID?) -> [OutputSlot] {
    guard index.delegates[slot.step] != nil, isSetByEachDelegate(slot.name, of: slot.step) else {
      return [slot]
    }
    func own(_ delegate: String?) -> OutputSlot {
      OutputSlot(
        step: slot.step, name: slot.name, host: slot.host, delegate: delegate, batch: slot.batch)
    }
    if let reader, reader.step == slot.step { return [own(reader.target.delegate)] }
    let delegates: [String] = delegates(of: slot.step)
    if let site = reader.flatMap({ site(of: $0).name }), delegates.contains(site) {
      return pinnedSites[slot.step] == .host(site) ? [own(site), slot] : [own(site)]
    }
    let all: [OutputSlot] = [slot] + delegates.map(own)
    return all.first { outputs[$0] != nil || secretWriters[$0] != nil }.map { [$0] } ?? all
  }

  func isSetByEachDelegate(_ output: String, of step: StepPath) -> Bool {
    index.part(of: step) { $0.outputs.first { $0.name == output }?.isAgreed } != true
  }

  /// The slot from which a view takes the value of an output for a host.
  package func slot(of output: String, of step: StepPath, on host: String?) -> OutputSlot {
    slots(amongDelegates: OutputSlot(step: step, name: output, host: host), for: nil)[0]
  }

  /// How many of the step's tasks have code running, or checks that are being polled.
  func tasksAtWork(of step: StepPath) -> Int {
    // The checks of an `agreed` output wait for the tasks that have yet to start.
    let waitForEachOther: Bool = index.step(step)?.hasAgreedOutputs == true
    let polling: Int = unfinishedTasks.count { task in
      guard task.id.step == step, case .polling = task.phase, !waitForEachOther else {
        return false
      }
      return Participation(of: task.id, for: .followUp, in: self) == .takesPart
    }
    return polling + inFlight.count { attempts[$0]?.task.step == step }
  }

  /// Whether the task is for the host, or runs on it.
  func involves(_ id: TaskID, _ host: String) -> Bool {
    id.host == host || site(of: id).name == host
  }

  /// Whether the run continues without a host that the task needs.
  package func isLeftBehind(_ id: TaskID) -> Bool {
    Participation(of: id, for: .recheck, in: self).isLeftBehind
  }
}
