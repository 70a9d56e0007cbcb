/// Turns a step into tasks, and decides when the step has ended.
enum StepScheduler {
  static func run(
    _ step: Step, node: Int, batch: [Int], mayStart: Bool, _ pass: inout SchedulingPass
  ) -> Advancement {
    let instance = Instance(step.path, batch: batch)
    if mayStart { Retargeting.apply(to: step, instance, &pass) }
    // Also while nothing may start: the step would count as ended, and its block with it.
    ApplyHosts(of: step, instance, in: pass.state)?.join(&pass)
    if mayStart, step.isOnAnyHost == true, let progress = move(step, node: node, instance, &pass) {
      return progress
    }
    guard let known = pass.state.steps[instance] else {
      guard mayStart, !pass.gate.isHeld else { return .idle }
      return open(step, node: node, instance, &pass)
    }
    if known.isLeftOut { return pass.state.failsAlternative(instance) ? .failed : .ended }
    if known.failure != nil { return .failed }
    if let rollback = pass.state.rollbacks[instance] {
      return rollback == .underway ? RollbackScheduler.undo(node, instance, &pass) : .failed
    }
    let tasks = TaskScheduler(
      step,
      agreement: step.hasAgreedOutputs
        ? Agreement(step, instance, mayStart: mayStart, &pass.state) : nil)
    var results: Set<Advancement> = []
    for host in known.hosts {
      let id = TaskID(step.path, on: host, batch: batch)
      if pass.state.tasks[id]?.phase == .toCome,
        Participation(ofWaiting: id, node: node, in: &pass.state) == .excluded
      {
        continue
      }
      results.insert(tasks.run(id, mayStart: mayStart, &pass))
    }
    // All hosts of the step are excluded.
    if results.isEmpty, !known.hosts.isEmpty { return .failed }
    if results.contains(.active) { return .active }
    if results.contains(.failed) {
      // Let the remaining hosts run before the step fails: the tasks of a step belong together.
      if results.contains(.idle), mayStart, pass.gate.blockingHosts(in: pass.state).isEmpty,
        pass.state.owner.only == nil || pass.state.index.isPassedOnFailure(step)
      {
        return .idle
      }
      guard step.onFailure == .rollback, pass.state.cancelledBy == nil,
        !pass.state.holdsRollback(of: node, instance)
      else { return .failed }
      pass.record(.rollbackStarted(instance))
      return RollbackScheduler.undo(node, instance, &pass)
    }
    if results.contains(.idle) { return .idle }
    return pass.state.failsAlternative(instance) ? .failed : .ended
  }

  /// Evaluates `when`, resolves the step's hosts, and records both.
  private static func open(
    _ step: Step, node: Int, _ instance: Instance, _ pass: inout SchedulingPass
  ) -> Advancement {
    if Participation(at: instance, in: pass.state) == .deserted {
      // Its tasks are only recorded as abandoned. A group that was never found is stood in for by the batch.
      let batch = pass.state.batchHosts(of: TaskID(step.path, batch: instance.batch)) ?? []
      let members = step.group.map { pass.state.members(of: $0, at: instance) }
      let hosts = members.map { ($0.isEmpty ? batch : $0).map(Target.host) } ?? [.local]
      return start(step, node: node, instance, on: hosts, &pass)
    }
    if let when = step.when {
      switch pass.state.decide(when, environment: step.environment, at: instance) {
      case .success(true): break
      case .success(false):
        pass.record(.stepLeftOut(instance))
        return .ended
      case .failure(let reason):
        pass.record(.stepFailed(instance, reason.failure))
        return .failed
      }
    }
    let hosts: [Target]?
    do {
      hosts = try self.hosts(of: step, node: node, instance, &pass)
    } catch {
      pass.record(.stepFailed(instance, error.failure))
      return .failed
    }
    guard let hosts else {
      pass.record(.stepLeftOut(instance))
      return pass.state.failsAlternative(instance) ? .failed : .ended
    }
    if step.question != nil, !hosts.isEmpty, pass.awaitsFiles(beforeQuestion: step, isOpen: false) {
      return .active
    }
    guard step.isOnAnyHost == true, !hosts.isEmpty else {
      return start(step, node: node, instance, on: hosts, &pass)
    }
    guard let host = AnyHost(step: step, node: node, instance: instance).choose(among: hosts, &pass)
    else { return .active }
    return start(step, node: node, instance, on: [host], insteadOf: hosts, &pass)
  }

  /// Moves an `on any` step away from a host that does not answer. Returns nil if it stays.
  private static func move(
    _ step: Step, node: Int, _ instance: Instance, _ pass: inout SchedulingPass
  ) -> Advancement? {
    let search = AnyHost(step: step, node: node, instance: instance)
    guard search.mayMove(pass.state), let old = pass.state.steps[instance]?.hosts,
      let hosts = try? hosts(of: step, node: node, instance, &pass), !hosts.isEmpty
    else { return nil }
    guard let host = search.choose(among: hosts, &pass) else { return .active }
    // No host is left, or none answers.
    if old == [host]
      || Participation(of: TaskID(step.path, on: host, batch: instance.batch), in: pass.state)
        .isGone
    {
      return nil
    }
    return start(step, node: node, instance, on: [host], insteadOf: old, &pass)
  }

  /// The hosts of the step's group for which its `where` holds; nil if that excludes them all.
  private static func hosts(
    of step: Step, node: Int, _ instance: Instance, _ pass: inout SchedulingPass
  ) throws(Undecided) -> [Target]? {
    guard let group = step.group else { return [.local] }
    let hosts = try GroupResolver.resolve(group, at: instance, &pass).get().map(Target.host)
    guard let condition = step.condition, !hosts.isEmpty else { return hosts }
    var chosen: [Target] = []
    for host in hosts {
      let id = TaskID(step.path, on: host, batch: instance.batch)
      let participation = Participation(ofWaiting: id, node: node, in: &pass.state)
      // An excluded host may lack the values for `where`. Keep it; `begin` evaluates the condition later.
      if participation == .excluded {
        chosen.append(host)
        continue
      }
      switch pass.state.decide(
        condition, environment: step.environment, at: instance, on: host.name)
      {
      case .success(let holds): if holds { chosen.append(host) }
      case .failure where participation.isGone: chosen.append(host)
      case .failure(let reason): throw reason
      }
    }
    return chosen.isEmpty ? nil : chosen
  }

  /// - Parameter others: hosts that an `on any` step may have had before.
  private static func start(
    _ step: Step, node: Int, _ instance: Instance, on hosts: [Target],
    insteadOf others: [Target] = [],
    _ pass: inout SchedulingPass
  ) -> Advancement {
    let hosts = pass.state.targets(for: hosts, at: instance)
    pass.record(.stepStarted(instance, hosts: hosts))
    AnyHost(step: step, node: node, instance: instance).dropTasks(on: others, &pass)
    // A task that one adoption dropped may be wanted again after another, even if its block has undone it since.
    for id in hosts.map({ TaskID(step.path, on: $0, batch: instance.batch) }) {
      guard let task = pass.state.tasks[id],
        task.outcome == .abandoned || task.phase == .toCome && task.isUndoneWell
          || !others.isEmpty && task.outcome == .satisfied
      else { continue }
      if !Participation(of: id, in: pass.state).isGone { pass.reopen(id) }
    }
    return run(step, node: node, batch: instance.batch, mayStart: true, &pass)
  }
}

extension PlanIndex {
  /// Whether later steps would start after a failure of this one, and so overtake the hosts that `resume --limit` defers.
  fileprivate func isPassedOnFailure(_ step: Step) -> Bool {
    step.onFailure == .continue || ids(around: step.path).contains { self[$0].continuesOnFailure }
  }
}
