/// Walks the plan against a run's state, and decides which events follow and which effects
/// should be underway.
///
/// Pure: the same state and time give the same decisions.
package struct Scheduler {
  /// How far a statement is.
  enum Progress: Hashable {
    /// Succeeded or skipped.
    case ended
    /// Failed, and none of its tasks is underway.
    case failed
    /// At least one task is underway or in doubt.
    case active
    /// No task is underway: the statement has yet to start, or waits for a person.
    case idle
  }

  var state: RunState
  let now: Timestamp
  var facts: [Fact] = []
  var effects: Set<Effect> = []
  /// Set while a rollback waits for running tasks. No task is retried during that time.
  var isUndoing = false
  /// Something outside the plan keeps all attempts from starting: a lock, drift, a lost host or a person.
  /// Statements that could otherwise start count as idle, not failed.
  var isBarred = false
  /// `isBarred`, or a task is in doubt.
  var isHeld = false
  /// Hosts that were given up but that a rollback needs now.
  var missingHosts: Set<String?> = []
  /// The `parallel` blocks, as `[node] + batch`, in which every failed step says `on failure continue`.
  var passed: Set<[Int]> = []
  /// Tasks that this pass reopened. The walk is already past them, so the next pass starts them.
  var reopened: Set<TaskID> = []
  /// Whether secret outputs are still being reloaded. Computed on first use in each pass.
  var isReloading: Bool?

  /// Advances `state` by everything that follows from it at `now`.
  package static func advance(_ state: inout RunState, at now: Timestamp) -> Decisions {
    guard state.outcome == nil, state.description != nil else {
      return .nothing
    }
    // Moved, not copied: with a second reference the first event of a turn would copy every task.
    var scheduler = Scheduler(state: consume state, now: now)
    // Each pass either records something or is the last; every event closes something that was
    // open, so the passes are bounded by what the plan holds.
    repeat {
      let before = scheduler.facts.count
      scheduler.effects = []
      scheduler.pass()
      if scheduler.facts.count == before { break }
    } while scheduler.state.outcome == nil
    let decisions = scheduler.decisions()
    state = scheduler.state
    return decisions
  }

  mutating func record(_ event: Event) {
    let fact = Fact(time: now, event: event)
    facts.append(fact)
    state.apply(fact)
  }

  private mutating func pass() {
    for host in state.hostsToLock where isUp(host) { effects.insert(.lock(host)) }
    if !state.owner.refusedLocks.isEmpty { _ = releasesLocks() }
    if !state.owner.toRecheck.isEmpty { recheck() }
    missingHosts = []
    isBarred = bars
    isHeld = isBarred || !state.doubts.isEmpty
    passed = []
    reopened = []
    isReloading = nil
    let progress = run(state.index.root, batch: [], mayStart: true, goesOn: false)
    if state.closedBy != nil {
      // Closing does not wait for attempts on hosts that were given up.
      let isOver = state.inFlight.allSatisfy { key in
        state.attempts[key].map { isGivenUp($0.task.host) } ?? true
      }
      if isOver { finish(.closed) }
      return
    }
    let isUndone = state.rollbacks[Instance("")] == .succeeded
    if state.cancelledBy != nil, state.inFlight.isEmpty, progress != .ended, !isUndone {
      finish(.cancelled)
      return
    }
    switch progress {
    case .ended: if toRecheck.isEmpty { finish(.succeeded) }
    case .failed:
      switch state.rollbacks[Instance("")] {
      case .succeeded?: finish(.rolledBack)
      case .failed?: finish(.rollbackFailed)
      case .underway?, nil: finish(.failed)
      }
    case .active, .idle: break
    }
  }

  /// Records the final event, but only after the locks on the hosts are released. A crash in between leaves
  /// an open run that takes its locks again, never an ended run that still holds one.
  private mutating func finish(_ outcome: RunOutcome) {
    if releasesLocks() { record(.runEnded(outcome)) }
  }

  /// Requests the release of all host locks; returns true once none is held. Waits for locking in progress
  /// first: a release that overtook it would leave the lock behind.
  private mutating func releasesLocks() -> Bool {
    guard state.hostsToLock.allSatisfy(isGivenUp) else { return false }
    let hosts = state.unreleasedHosts.filter { !isGivenUp($0) }
    for host in hosts where isUp(host) { effects.insert(.unlock(host)) }
    return hosts.isEmpty
  }

  private var bars: Bool {
    state.cancelledBy != nil || state.owner.denied != nil
      || !state.owner.refusedLocks.isEmpty || !state.hostsToLock.isEmpty
      || !toRecheck.isEmpty
      || !state.owner.drifted.isEmpty && !state.owner.isDriftIgnored
      || !blockingHosts.isEmpty
  }

  /// The rechecks that the run must wait for. Omits given-up hosts that the run can continue without.
  private var toRecheck: Set<TaskID> {
    state.owner.toRecheck.filter { toleratedLoss($0) == nil }
  }

  private mutating func recheck() {
    for id in state.owner.toRecheck {
      if isUp(id.host), reloadSecretOutputs(for: id) != .underway { effects.insert(.recheck(id)) }
    }
  }

  /// Whether the host is connected. If not, requests a connection, unless the host was given up.
  private mutating func isUp(_ host: String?) -> Bool {
    switch state.owner.connections[host] {
    case .up?: return true
    case .givenUp?: return false
    case .lost?, nil:
      effects.insert(.connect(host))
      return false
    }
  }

  private func decisions() -> Decisions {
    Decisions(
      facts: facts, effects: state.outcome == nil ? effects : [],
      stop: state.outcome == nil ? stopReason : nil, isBarred: isBarred,
      barrier: state.outcome == nil ? barrier : nil)
  }

  private var stopReason: StopReason? {
    let asks = effects.filter {
      if case .ask = $0 { return true }
      return false
    }
    guard effects.count == asks.count else { return nil }
    let barrier = barrier
    if case .lockHeld? = barrier { return barrier }
    // If drift is all that keeps `if interrupted rerun` from settling the doubts, report the drift instead.
    if state.doubts.contains(where: { barrier != .drifted || !isRerunByItself($0.task) }) {
      return .inDoubt
    }
    return barrier ?? (state.owner.only == nil || !asks.isEmpty ? .waitingForPerson : .detached)
  }

  /// Why nothing may start, if a person has to intervene.
  private var barrier: StopReason? {
    if let (host, holder) = state.owner.refusedLocks.min(by: { $0.key < $1.key }) {
      return .lockHeld(host: host, holder: holder)
    }
    let givenUp = blockingHosts
    if !givenUp.isEmpty {
      return .hostUnreachable(givenUp.sorted { ($0 ?? "") < ($1 ?? "") })
    }
    if !state.owner.drifted.isEmpty, !state.owner.isDriftIgnored { return .drifted }
    return state.owner.denied == nil ? nil : .denied
  }
}

/// Scheduling of blocks.
extension Scheduler {
  /// - Parameters:
  ///   - mayStart: false where nothing new may start, here or anywhere.
  ///   - goesOn: the enclosing scope says `on failure continue`.
  mutating func run(_ id: Int, batch: [Int], mayStart: Bool, goesOn: Bool) -> Progress {
    let node = state.index[id]
    let instance = Instance(node.name, batch: batch)
    if node.isOnePiece, state.isExcluded(id, batch: batch), !state.hasBegun(id, batch: batch) {
      return .failed
    }
    switch node.kind {
    case .step(let step):
      return run(step, node: id, batch: batch, mayStart: mayStart)
    case .sequence(let policy, let when, let environment):
      if let known = enter(instance, when: when, environment: environment, mayStart: mayStart) {
        return known
      }
      return sequence(
        node, instance, policy: policy, isAlternative: state.index.isAlternative(id), batch: batch,
        mayStart: mayStart)
    case .parallel(let after):
      return parallel(node, after: after, batch: batch, mayStart: mayStart, goesOn: goesOn)
    case .rolling(let group, let size, let policy, let environment):
      return rolling(
        node, instance, group: group, size: size, policy: policy, environment: environment,
        mayStart: mayStart)
    case .firstOf:
      return firstOf(node, batch: batch, mayStart: mayStart)
    }
  }

  /// Evaluates a scope's `when`, once. Returns nil to enter the scope, otherwise the scope's progress.
  private mutating func enter(
    _ instance: Instance, when: Expression?, environment: Int?, mayStart: Bool
  ) -> Progress? {
    if state.leftOutScopes.contains(instance) { return .ended }
    if state.steps[instance]?.failure != nil { return .failed }
    guard let when, let environment, !state.enteredScopes.contains(instance) else { return nil }
    guard mayStart, !isHeld else { return .idle }
    switch decide(when, environment: environment, at: instance) {
    case .success(true):
      record(.scopeEntered(instance))
      return nil
    case .success(false):
      record(.scopeLeftOut(instance))
      return .ended
    case .failure(let reason):
      record(.stepFailed(instance, reason.failure))
      return .failed
    }
  }

  /// Runs a scope's statements in order, and applies its failure policy.
  ///
  /// - Parameter isAlternative: roll the scope back on failure whatever its policy; under `continue`, after
  ///   its remaining statements.
  private mutating func sequence(
    _ node: PlanIndex.Node, _ instance: Instance, policy: FailurePolicy,
    isAlternative: Bool = false, batch: [Int], mayStart: Bool
  ) -> Progress {
    let atItsEnd = isAlternative ? .rollback : policy
    if let rollback = state.rollbacks[instance] {
      return rollback == .underway ? undo(node.id, instance) : .failed
    }
    var hasFailed = false
    var position = state.cursors[instance] ?? 0
    while position < node.children.count {
      let child = node.children[position]
      let progress = run(
        child, batch: batch, mayStart: mayStart, goesOn: policy == .continue)
      switch progress {
      case .ended:
        if !hasFailed { state.cursors[instance] = position + 1 }
      case .failed:
        hasFailed = true
        if policy != .continue, !continues(child, batch) { return fail(node, instance, atItsEnd) }
      case .active, .idle:
        return progress
      }
      position += 1
    }
    // The cursor remembers that `leave` has finished; finding that out again would scan all tasks.
    if !node.undoneAtEnd.isEmpty, position == node.children.count {
      let progress = leave(node, instance, mayStart: mayStart)
      guard progress == .ended else {
        return progress == .failed ? fail(node, instance, atItsEnd) : progress
      }
      if !hasFailed { state.cursors[instance] = position + 1 }
    }
    return hasFailed ? fail(node, instance, atItsEnd) : .ended
  }

  /// Runs the `rollback at end` steps of a block that has ended. Skips hosts that failed in the block,
  /// because a resume may continue there, unless that rollback has already started on them.
  private mutating func leave(
    _ node: PlanIndex.Node, _ instance: Instance, mayStart: Bool
  ) -> Progress {
    let order = undoOrder(node.id, instance) { node.undoneAtEnd.contains($0) }
      .map { group in
        group.filter { id in
          state.tasks[id].map { $0.undo != .none } ?? false
            || !state.isUnfinished(instance, on: id.host)
        }
      }
    let isOver = order.joined().allSatisfy { id in
      if case .ended? = state.tasks[id]?.undo { true } else { false }
    }
    // Keep following rollbacks that have started, even if nothing new may start.
    let hasBegun = order.joined().contains { state.tasks[$0]?.isBeingUndone ?? false }
    guard isOver || hasBegun || mayStart && !isHeld else { return .idle }
    // A failed rollback on one host does not block the rollback on the others.
    func hasDroppedOut(_ id: TaskID) -> Bool {
      state.tasks[id]?.isUndoneBadly ?? false && state.isUnfinished(instance, on: id.host)
    }
    let others = order.map { $0.filter { !hasDroppedOut($0) } }
    let progress = undo(others)
    if progress == .failed, others.joined().contains(where: hasDroppedOut) {
      return leave(node, instance, mayStart: mayStart)
    }
    return progress == .ended && order.joined().contains(where: hasDroppedOut) ? .failed : progress
  }

  /// Whether the block continues after this child failed: true for a step with `on failure continue`, and for
  /// a `parallel` in which only such steps failed.
  private func continues(_ child: Int, _ batch: [Int]) -> Bool {
    switch state.index[child].kind {
    case .step(let step): step.onFailure == .continue
    case .parallel: passed.contains([child] + batch)
    case .sequence, .rolling, .firstOf: false
    }
  }

  private mutating func fail(
    _ node: PlanIndex.Node, _ instance: Instance, _ policy: FailurePolicy
  ) -> Progress {
    switch policy {
    case .stop, .continue: return .failed
    case .rollback:
      guard state.cancelledBy == nil else { return .failed }
      // A scope that was only excluded by an outage has nothing to undo, and a resume may still start it.
      if !(state.outages ?? [:]).isEmpty, !hasBegun(node, instance) { return .failed }
      record(.rollbackStarted(instance))
      return undo(node.id, instance)
    }
  }

  private func hasBegun(_ node: PlanIndex.Node, _ instance: Instance) -> Bool {
    node.children.contains { state.hasBegun($0, batch: instance.batch) }
  }

  private mutating func parallel(
    _ node: PlanIndex.Node, after: [[Int]], batch: [Int], mayStart: Bool, goesOn: Bool
  ) -> Progress {
    var results: [Progress] = []
    // Like `results`, but a failure that the block continues after counts as success for the other branches.
    var open: [Progress] = []
    func judge(_ progress: Progress, _ child: Int) -> Progress {
      progress == .failed && continues(child, batch) ? .ended : progress
    }
    // A failed branch stops all other branches, including those written before it.
    var lastFailed = state.failedBranches[[node.id] + batch]
    if lastFailed == nil, mayStart, !goesOn {
      // Nothing is cached, but a branch may have failed under an earlier owner.
      lastFailed = node.children.indices.last {
        judge(peek(node, $0, batch), node.children[$0]) == .failed
      }
    }
    for (position, child) in node.children.enumerated() {
      let before = after[position].map {
        $0 < position ? open[$0] : judge(peek(node, $0, batch), node.children[$0])
      }
      let isFree = before.allSatisfy { $0 == .ended }
      let mayBegin =
        mayStart && isFree && (goesOn || lastFailed ?? -1 <= position && !open.contains(.failed))
      let progress = run(child, batch: batch, mayStart: mayBegin, goesOn: goesOn)
      let isDead = progress == .idle && before.contains(.failed)
      results.append(isDead ? .failed : progress)
      open.append(isDead ? .failed : judge(progress, child))
    }
    if mayStart { state.failedBranches[[node.id] + batch] = open.lastIndex(of: .failed) ?? -1 }
    if results.contains(.active) { return .active }
    guard results.contains(.failed) else { return results.contains(.idle) ? .idle : .ended }
    let hasStopped = open.contains(.failed) && !goesOn
    if mayStart, !hasStopped, results.contains(.idle) { return .idle }
    if !open.contains(.failed) { passed.insert([node.id] + batch) }
    return .failed
  }

  /// How far a later branch is, without starting anything in it.
  private mutating func peek(
    _ node: PlanIndex.Node, _ position: Int, _ batch: [Int]
  ) -> Progress {
    run(node.children[position], batch: batch, mayStart: false, goesOn: false)
  }

  private mutating func rolling(
    _ node: PlanIndex.Node, _ instance: Instance, group: GroupID, size: Amount,
    policy: FailurePolicy, environment: Int, mayStart: Bool
  ) -> Progress {
    if state.steps[instance]?.failure != nil { return .failed }
    if state.batches[instance] == nil {
      guard mayStart, !isHeld else { return .idle }
      let members: [String]
      switch resolve(group, at: instance) {
      case .success(let found): members = found
      case .failure(let reason):
        record(.stepFailed(instance, reason.failure))
        return .failed
      }
      let count = max(1, state.amount(size, environment: environment) ?? 1)
      record(
        .batchesFixed(
          instance,
          batches: stride(from: 0, to: members.count, by: count).map {
            Array(members[$0..<min($0 + count, members.count)])
          }))
    }
    let count = state.batches[instance]?.count ?? 0
    let mayFail = state.amount(node.mayFail, environment: environment) ?? 0
    var hasFailed = false
    for number in stride(from: 1, through: count, by: 1) {
      let batch = instance.batch + [number]
      let members = state.batches[instance]?[number - 1] ?? []
      if state.isPassedOver(node.id, batch: batch, of: members) { continue }
      let progress = sequence(
        node, Instance(node.name, batch: batch), policy: policy, batch: batch, mayStart: mayStart)
      if progress == .ended { continue }
      guard progress == .failed, mayFail > 0, state.droppedOut(of: instance).count <= mayFail else {
        return progress
      }
      hasFailed = true
    }
    return hasFailed ? .failed : .ended
  }

  private mutating func firstOf(
    _ node: PlanIndex.Node, batch: [Int], mayStart: Bool
  ) -> Progress {
    let block = Instance(node.name, batch: batch)
    if state.steps[block]?.failure != nil { return .failed }
    var hasTried = false
    for alternative in node.children {
      let instance = Instance(state.index[alternative].name, batch: batch)
      let progress = run(alternative, batch: batch, mayStart: mayStart, goesOn: false)
      if state.leftOutScopes.contains(instance) { continue }
      hasTried = true
      switch progress {
      case .ended, .active, .idle: return progress
      case .failed: if state.rollbacks[instance] != .succeeded { return .failed }
      }
    }
    if !hasTried {
      record(.stepFailed(block, .notStarted("the `when` of none of its alternatives holds")))
    }
    return .failed
  }
}

/// How a step becomes tasks and when it has ended.
extension Scheduler {
  mutating func run(_ step: Step, node: Int, batch: [Int], mayStart: Bool) -> Progress {
    let instance = Instance(step.path, batch: batch)
    guard let known = state.steps[instance] else {
      guard mayStart, !isHeld else { return .idle }
      return open(step, node: node, instance)
    }
    if known.isLeftOut { return .ended }
    if known.failure != nil { return .failed }
    if let rollback = state.rollbacks[instance] {
      return rollback == .underway ? undo(node, instance) : .failed
    }
    var results: Set<Progress> = []
    for host in known.hosts {
      let id = TaskID(step.path, host: host, batch: batch)
      if state.tasks[id]?.phase == .toCome, state.isExcluded(node, batch: batch, on: host) {
        continue
      }
      results.insert(run(id, step, mayStart: mayStart))
    }
    // All hosts of the step are excluded.
    if results.isEmpty, !known.hosts.isEmpty { return .failed }
    if results.contains(.active) { return .active }
    if results.contains(.failed) {
      // Let the remaining hosts run before the step fails: the tasks of a step belong together.
      if results.contains(.idle), mayStart, blockingHosts.isEmpty, state.owner.only == nil {
        return .idle
      }
      guard step.onFailure == .rollback, state.cancelledBy == nil else { return .failed }
      record(.rollbackStarted(instance))
      return undo(node, instance)
    }
    return results.contains(.idle) ? .idle : .ended
  }

  /// Evaluates `when`, resolves the step's hosts, and records both.
  private mutating func open(_ step: Step, node: Int, _ instance: Instance) -> Progress {
    if let when = step.when {
      switch decide(when, environment: step.environment, at: instance) {
      case .success(true): break
      case .success(false):
        record(.stepLeftOut(instance))
        return .ended
      case .failure(let reason):
        record(.stepFailed(instance, reason.failure))
        return .failed
      }
    }
    var hosts: [String?] = [nil]
    if let group = step.group {
      switch resolve(group, at: instance) {
      case .success(let members): hosts = members
      case .failure(let reason):
        record(.stepFailed(instance, reason.failure))
        return .failed
      }
    }
    if let condition = step.condition, !hosts.isEmpty {
      var chosen: [String?] = []
      for host in hosts {
        // An excluded host may lack the values for `where`. Keep it; `begin` evaluates the condition later.
        if state.isExcluded(node, batch: instance.batch, on: host) {
          chosen.append(host)
          continue
        }
        switch decide(condition, environment: step.environment, at: instance, on: host) {
        case .success(let holds): if holds { chosen.append(host) }
        case .failure(let reason):
          record(.stepFailed(instance, reason.failure))
          return .failed
        }
      }
      if chosen.isEmpty {
        record(.stepLeftOut(instance))
        return .ended
      }
      hosts = chosen
    }
    record(.stepStarted(instance, hosts: hosts))
    return run(step, node: node, batch: instance.batch, mayStart: true)
  }

  struct Undecided: Error { var failure: Failure }

  /// Evaluates a `when`, `where` or `unless`. A name without a value is a failure, not false, so that nothing
  /// is skipped on a guess.
  func decide(
    _ condition: Expression, environment: Int, at place: Instance, on host: String? = nil
  ) -> Result<Bool, Undecided> {
    func value(of expression: Expression) -> Value? {
      state.evaluate(expression, environment: environment, at: place, on: host)
    }
    if case .bool(let holds)? = value(of: condition) { return .success(holds) }
    let missing = condition.names.first { value(of: .name($0)) == nil }
    let place = host.map { " on \($0)" } ?? ""
    return .failure(
      Undecided(
        failure: .output(
          missing ?? "", "it has no value\(place), so `\(condition.text)` can't be decided")))
  }

  /// The members of a group. A `from output` group is resolved and recorded on first use.
  mutating func resolve(
    _ id: GroupID, at place: Instance
  ) -> Result<[String], Undecided> {
    let known = state.members(of: id, at: place)
    if !known.isEmpty || state.binding.lost?[id] != nil { return .success(known) }
    func fail(_ reason: String) -> Result<[String], Undecided> {
      .failure(Undecided(failure: .group(id, reason)))
    }
    guard case .found(let within, let output)? = state.plan.group(id)?.selection else {
      return fail("it has no hosts")
    }
    let allowed: [String]
    switch resolve(within, at: place) {
    case .success(let members): allowed = members
    case .failure(let reason): return .failure(reason)
    }
    var names: [String] = []
    for word in state.words(of: output, at: place) where !names.contains(word) {
      names.append(word)
    }
    if names.isEmpty { return fail("the output \(output.name) names no host") }
    let lost = Set((state.binding.lost ?? [:]).values.joined())
    // In a batch, the output may name hosts of other batches. Only those of this batch, if any,
    // become members.
    let everyone = place.batch.isEmpty ? allowed : state.names(in: within, at: nil)
    for name in names where !everyone.contains(name) && !lost.contains(name) {
      return fail("the output \(output.name) names \(name), which is not one of its hosts")
    }
    let members = allowed.filter(names.contains)
    let found = Instance(id, batch: place.batch)
    if state.foundGroups[found] != members {
      record(.groupResolved(id, batch: place.batch, members: members))
    }
    return .success(members)
  }
}

/// The life cycle of a task.
extension Scheduler {
  mutating func run(_ id: TaskID, _ step: Step, mayStart: Bool) -> Progress {
    guard let task = state.tasks[id] else { return .idle }
    if task.outcome == nil, state.isDeferred(id) { return task.phase == .toCome ? .idle : .active }
    switch task.phase {
    case .ended(let outcome):
      return outcome.isGood ? .ended : .failed
    case .toCome:
      return mayStart && !isHeld ? begin(id, step) : .idle
    case .inFlight:
      return follow(id, step, task)
    case .polling(let since, let polling):
      return poll(id, step, task, since: since, polling)
    case .pausing(let until, let failure):
      guard state.cancelledBy == nil else { return end(id, .failed(.cancelled)) }
      guard !isUndoing else { return end(id, .failed(failure)) }
      // Ignore `mayStart`: the task has already started, so a failed parallel branch does not
      // stop its retries.
      guard !isBarred else { return .active }
      guard now >= until else {
        effects.insert(.wake(until))
        return .active
      }
      return start(id, .forward)
    case .inDoubt:
      guard isRerunByItself(id), !isBarred, !isUndoing else { return .active }
      record(.doubtSettled(id, .rerun, by: DoubtDecision.runbook))
      return start(id, .forward)
    }
  }

  /// Whether `if interrupted rerun` settles the task's doubt. Never if the action may still be running. One
  /// owner makes as many attempts as `retry` allows, at least two; after that a person must decide.
  private func isRerunByItself(_ id: TaskID) -> Bool {
    guard let task = state.tasks[id], let step = state.index.step(id.step), step.rerunIfInterrupted,
      !(task.doubt?.mayBeRunning ?? false), let since = state.owner.since
    else { return false }
    let own = task.attempts.compactMap { state.attempts[$0] }
      .count { $0.attempt.purpose == .forward && $0.startedAt >= since }
    return own < max(2, retryPolicy(step).attempts)
  }

  private mutating func begin(_ id: TaskID, _ step: Step) -> Progress {
    for (when, environment, place) in state.conditionsMissed(by: id) {
      if case .success(false) = decide(when, environment: environment, at: place) {
        return end(id, .satisfied)
      }
    }
    // An action that failed halfway may have made its own condition false.
    let isHalfDone = state.tasks[id].map { $0.isTouched && $0.condition == step.condition } ?? false
    if !isHalfDone, let condition = step.condition,
      case .success(false) = decide(
        condition, environment: step.environment, at: id.instance, on: id.host)
    {
      return end(id, .satisfied)
    }
    for (position, check) in step.requires.enumerated() where isFalse(check, id, step) {
      return end(id, .failed(.require(position)))
    }
    for (position, check) in step.unless.enumerated() {
      guard case .expression(let expression) = check.subject else { continue }
      switch decide(expression, environment: step.environment, at: id.instance, on: id.host) {
      case .success(let holds): if holds != check.isNegated { return end(id, .satisfied) }
      case .failure: return end(id, .failed(.unlessCannotTell(position)))
      }
    }
    guard step.needsHost else { return conclude(id, step) }
    return start(id, .forward)
  }

  /// Journals the intent of an attempt, once its host is connected.
  mutating func start(_ id: TaskID, _ purpose: Attempt.Purpose) -> Progress {
    guard isUp(id.host) else {
      // A scope's rollback needs all its hosts. A `rollback at end` may fail on a lost host, like an action.
      if purpose == .forward || !state.isUndone(id), let reason = toleratedLoss(id) {
        let failure = isDistrusted(id.host) ? Failure.notStarted(reason) : .unreachable(reason)
        return purpose == .forward ? end(id, .failed(failure)) : endUndo(id, .failed(failure))
      }
      guard isGivenUp(id.host) else { return .active }
      if purpose == .rollback { missingHosts.insert(id.host) }
      return .idle
    }
    // Rollbacks may start on a nearly full disk, since they may free it. That is safe: the host starts no
    // action unless it can write the claim.
    if purpose == .forward, let reason = state.hosts[id.host]?.lackOfSpace {
      return end(id, .failed(.notStarted(reason)))
    }
    switch reloadSecretOutputs(for: id) {
    case .done: break
    case .underway: return .active
    case .failed(let failure):
      switch purpose {
      case .forward: return end(id, .failed(failure))
      case .rollback: return endUndo(id, .failed(failure))
      }
    }
    if purpose == .forward, waitsForTemporaryChanges(id) { return .active }
    if purpose == .rollback { reopenApplies(after: id) }
    let number = (state.tasks[id]?.attempts.count ?? 0) + 1
    let attempt = Attempt(key: state.nextAttemptKey, number: number, purpose: purpose)
    record(.attemptStarted(id, attempt))
    effects.insert(.follow(attempt.key))
    return .active
  }

  /// A resume may start a task in a block that had ended. The changes that `rollback at end` undid there are
  /// made again first.
  private mutating func waitsForTemporaryChanges(_ id: TaskID) -> Bool {
    let changes = state.temporaryChanges(around: id)
    for change in changes where state.tasks[change]?.isUndoneWell ?? false {
      record(.taskReopened(change, by: state.owner.name))
      reopened.insert(change)
    }
    return changes.contains(where: reopened.contains)
  }

  /// A block's rollback may continue after the phase around it has applied its files. That `apply` must run
  /// again once the file is restored.
  private mutating func reopenApplies(after id: TaskID) {
    guard state.isUndone(id) else { return }
    for apply in state.applies(after: id)
    where state.tasks[apply]?.outcome != nil && !state.isUndone(apply) {
      record(.taskReopened(apply, by: state.owner.name))
    }
  }

  private func isGivenUp(_ host: String?) -> Bool { state.owner.hasGivenUp(host) }

  /// Follows the task's attempt in flight, or handles its result.
  private mutating func follow(_ id: TaskID, _ step: Step, _ task: TaskState) -> Progress {
    guard let key = task.attempts.last, let attempt = state.attempts[key] else { return .active }
    guard let end = attempt.end else {
      guard !isUp(id.host), let reason = toleratedLoss(id) else { return follow(key, on: id.host) }
      if !step.changesHost { return self.end(id, .failed(.unreachable(reason))) }
      record(.doubtRaised(id, .unreachable))
      return .active
    }
    switch end.verdict {
    case .complete: return conclude(id, step)
    case .satisfied:
      guard let failure = takeOutputs(id, step) else { return self.end(id, .satisfied) }
      guard case .output(_, Self.unanswered) = failure, task.attemptsInSeries == 1,
        state.cancelledBy == nil, !isUndoing
      else { return fail(id, step, failure) }
      // The action did not start, so a second attempt is safe even without `retry`.
      record(.retryScheduled(id, at: now, after: failure))
      return .active
    case .requireFailed(let position): return self.end(id, .failed(.require(position)))
    case .unlessCannotTell(let position):
      return self.end(id, .failed(.unlessCannotTell(position)))
    case .actionFailed:
      if end.cancelled { return self.end(id, .failed(.cancelled)) }
      return fail(id, step, .action(status: end.status ?? -1, timedOut: end.timedOut))
    case .checkFailed(let position): return fail(id, step, .check(position))
    case .outputFailed(let position, _): return fail(id, step, outputFailure(step, position, end))
    case .notStarted(let reason): return self.end(id, .failed(.notStarted(reason)))
    case .alreadyClaimed, .interrupted:
      preconditionFailure("attempt \(key) came back as \(end.verdict): it is to be followed")
    }
  }

  mutating func follow(_ key: AttemptKey, on host: String?) -> Progress {
    guard let id = state.attempts[key]?.task, isUp(host) else { return .active }
    // Reload secret outputs first, to mask them. If a value is lost, the remaining output is withheld.
    if reloadSecretOutputs(for: id) != .underway { effects.insert(.follow(key)) }
    return .active
  }

  private mutating func poll(
    _ id: TaskID, _ step: Step, _ task: TaskState, since: Timestamp, _ polling: TaskState.Polling
  ) -> Progress {
    // Stop polling a task that will be rolled back whatever its checks say. A doubt must still be resolved.
    switch polling {
    case .afterAction where isUndoing, .interrupted where isUndoing:
      return end(id, .failed(.cancelled))
    case .afterAction, .interrupted, .settling, .accepted: break
    }
    if case .accepted(let by, let doubt) = polling {
      return takeAsDone(id, step, task, by: by, doubt)
    }
    if let due = state.nextPoll(at: task) { return ask(id, polling, at: due) }
    let position: Int
    if case .checkFailed(let failed)? = task.lastPoll?.verdict {
      position = failed
    } else if case .afterAction(let failed) = polling {
      position = failed
    } else {
      position = 0
    }
    var isSettling = false
    var isAtOnce = true
    switch polling {
    case .settling: isSettling = true
    case .interrupted, .accepted: break
    case .afterAction: isAtOnce = false
    }
    if let last = task.lastPoll {
      switch last.verdict {
      case .complete:
        guard isSettling else { return conclude(id, step) }
        if let failure = takeOutputs(id, step) { return fail(id, step, failure) }
        // The action's printed output may be incomplete, so it can't serve as a value: the task
        // stays in doubt.
        if lacksOutput(id, step) { break }
        if let position = step.checks.firstIndex(where: { isFalse($0, id, step) }) {
          return fail(id, step, .check(position))
        }
        return end(id, .doneByCheck)
      case .outputFailed(let output, _):
        return fail(id, step, outputFailure(step, output, last))
      case .checkFailed, .requireFailed, .unlessCannotTell, .satisfied, .actionFailed, .notStarted,
        .alreadyClaimed, .interrupted:
        break
      }
    }
    if case .settling(let doubt) = polling, task.lastPoll?.verdict == .complete {
      record(.doubtRaised(id, doubt))
      return .active
    }
    let due: Timestamp
    switch nextAsking(
      of: step.checks, at: position, step.environment, task, answers: task.lastAnswers,
      since: since, atOnce: isAtOnce)
    {
    case .at(let time): due = time
    case .over:
      switch polling {
      case .afterAction, .interrupted: return fail(id, step, .check(position))
      case .settling(let doubt), .accepted(_, let doubt):
        record(.doubtRaised(id, doubt))
        return .active
      }
    }
    return ask(id, polling, at: due)
  }

  /// Polls the task's checks once `due` is reached.
  private mutating func ask(
    _ id: TaskID, _ polling: TaskState.Polling, at due: Timestamp
  ) -> Progress {
    if now < due {
      effects.insert(.wake(due))
    } else if isUp(id.host) {
      if reloadSecretOutputs(for: id) != .underway { effects.insert(.poll(id)) }
    } else if let reason = toleratedLoss(id) {
      switch polling {
      case .afterAction, .interrupted: return end(id, .failed(.unreachable(reason)))
      case .settling(let doubt), .accepted(_, let doubt): record(.doubtRaised(id, doubt))
      }
    }
    return .active
  }

  enum Asking {
    case at(Timestamp)
    case over
  }

  /// When to poll a check next: at least once after `since`, and once at the deadline.
  private func nextAsking(
    of checks: [Check], at position: Int, _ environment: Int, _ task: TaskState,
    answers: [ProbeAnswer], since: Timestamp, atOnce: Bool
  ) -> Asking {
    let check = position < checks.count ? checks[position] : nil
    let within = state.amount(check?.within, environment: environment) ?? 0
    let length = state.amount(check?.length, environment: environment) ?? 0
    let every = state.pause(after: check, environment: environment)
    // A check with `for` must start holding early enough to finish inside `within`.
    let deadline = since + max(0, within - length)
    // The check timed out, using up all of `within`. Another poll could take just as long.
    let wasLate =
      length == 0
      && answers.contains {
        $0.timedOut && $0.index == position && $0.stage == .check
      }
    guard let last = task.lastPollAt, last >= since, task.lastPoll != nil else {
      if atOnce { return .at(since) }
      return wasLate ? .over : .at(min(since + every, deadline))
    }
    return last >= deadline || wasLate && now >= deadline
      ? .over : .at(min(last + every, deadline))
  }

  /// All checks on the host hold. What remains: outputs, expressions and a person's answer.
  private mutating func conclude(_ id: TaskID, _ step: Step) -> Progress {
    if let failure = takeOutputs(id, step) ?? state.tasks[id]?.outputFailure {
      return fail(id, step, failure)
    }
    if let key = missingOwnOutput(id, step) {
      effects.insert(.readOutput(key))
      return .active
    }
    for (position, check) in step.checks.enumerated() where isFalse(check, id, step) {
      return fail(id, step, .check(position))
    }
    if case .confirm? = step.action, state.tasks[id]?.confirmedBy == nil {
      if state.owner.denied == nil { effects.insert(.ask(id)) }
      return .idle
    }
    return end(id, .done)
  }

  /// Schedules another attempt if `retry` allows one; otherwise fails the task.
  private mutating func fail(_ id: TaskID, _ step: Step, _ failure: Failure) -> Progress {
    let policy = retryPolicy(step)
    if state.cancelledBy == nil, !isUndoing,
      let pause = policy.pause(after: state.tasks[id]?.attemptsInSeries ?? 1)
    {
      record(.retryScheduled(id, at: now + pause, after: failure))
      return .active
    }
    return end(id, .failed(failure))
  }

  private func retryPolicy(_ step: Step) -> RetryPolicy {
    guard let retry = step.retry else { return .once }
    return RetryPolicy(
      attempts: state.amount(retry.attempts, environment: step.environment) ?? 1,
      pause: state.amount(retry.every, environment: step.environment) ?? 0,
      longestPause: state.amount(retry.upTo, environment: step.environment))
  }

  mutating func end(_ id: TaskID, _ outcome: TaskOutcome) -> Progress {
    record(.taskEnded(id, outcome))
    return outcome.isGood ? .ended : .failed
  }

  private func isFalse(_ check: Check, _ id: TaskID, _ step: Step) -> Bool {
    guard case .expression(let expression) = check.subject else { return false }
    let value = state.evaluate(
      expression, environment: step.environment, at: id.instance, on: id.host)
    return value != .bool(!check.isNegated)
  }
}

extension Step {
  /// False for a step that the engine can decide by itself.
  package var needsHost: Bool {
    changesHost || (requires + unless + checks).contains(where: \.isAskedOnHost)
      || outputs.contains { $0.source != nil }
  }
}

/// How outputs get their values.
extension Scheduler {
  private static let unanswered = "the host did not send its value"

  /// Journals every output that the host has answered. Returns a failure where an answer is missing
  /// or is not a value of the output's type.
  private mutating func takeOutputs(_ id: TaskID, _ step: Step) -> Failure? {
    if let failure = state.tasks[id]?.outputFailure { return failure }
    let answers = state.tasks[id]?.lastAnswers ?? []
    for (position, output) in step.outputs.enumerated() where output.source != nil {
      guard isStale(id, output) else { continue }
      guard let answer = answers.first(where: { $0.stage == .output && $0.index == position })
      else { return .output(output.name, Self.unanswered) }
      // The driver keeps the value of a secret output; it is never journaled.
      if state.index.secretFlow.contains(step.path, output.name) { continue }
      if answer.isTruncated { return .output(output.name, "more than 64 KiB were printed") }
      do {
        let value = try Value(output: answer.text, as: output.type)
        record(.outputSet(id, name: output.name, value: value))
      } catch {
        return .output(output.name, error.text)
      }
    }
    return nil
  }

  /// The attempt whose printed output is still to be read as the value of an output.
  private func missingOwnOutput(_ id: TaskID, _ step: Step) -> AttemptKey? {
    guard case .run? = step.action, let key = state.tasks[id]?.attempts.last else { return nil }
    let isMissing = step.outputs.contains { output in
      output.source == nil && isStale(id, output)
    }
    return isMissing ? key : nil
  }

  func outputFailure(_ step: Step, _ position: Int, _ end: ExchangeEnd) -> Failure {
    let name = position < step.outputs.count ? step.outputs[position].name : "output"
    return .output(name, end.outputProblem)
  }

  /// A value from an earlier attempt counts as missing.
  private func isStale(_ id: TaskID, _ output: OutputDeclaration) -> Bool {
    !(state.tasks[id]?.outputsSet.contains(output.name) ?? false)
  }
}

extension ExchangeEnd {
  /// Why an output's `from` code produced no value.
  package var outputProblem: String {
    switch verdict {
    case .outputFailed(_, let reason?), .notStarted(let reason): reason
    default: "its code did not exit with 0"
    }
  }
}

/// Why bytes are not a value of an output.
package struct OutputProblem: Error, Hashable, Sendable {
  package var text: String
}

extension Value {
  /// Parses printed bytes as a value, ignoring surrounding whitespace. They must be UTF-8 without NUL.
  package init(output bytes: [UInt8], as type: ValueType) throws(OutputProblem) {
    if bytes.contains(0) { throw OutputProblem(text: "what was printed has a NUL byte") }
    guard let printed = String(validating: bytes, as: UTF8.self) else {
      throw OutputProblem(text: "what was printed is not UTF-8 text")
    }
    let text = printed.trimmed
    switch type {
    case .string: self = .string(text)
    case .int:
      guard let number = Int(text) else {
        throw OutputProblem(text: "\(quoted(text)) is no whole number")
      }
      self = .int(number)
    case .bool:
      guard text == "true" || text == "false" else {
        throw OutputProblem(text: "\(quoted(text)) is neither true nor false")
      }
      self = .bool(text == "true")
    case .duration:
      guard let value = Value.milliseconds(of: text) else {
        throw OutputProblem(text: "\(quoted(text)) is no duration such as 500ms, 30s, 5m or 2h")
      }
      self = .duration(value)
    }
  }

  /// Milliseconds of `500ms`, `30s`, `5m`, `2h`; a bare number counts seconds. Nil also for more than
  /// 30,000 years, which would overflow where it is added to a time.
  package static func milliseconds(of text: String) -> Int? {
    let units: [(suffix: String, factor: Int)] = [
      ("ms", 1), ("s", 1000), ("m", 60_000), ("h", 3_600_000), ("", 1000),
    ]
    for unit in units where text.hasSuffix(unit.suffix) {
      guard let number = Int(text.dropLast(unit.suffix.count)), number >= 0 else { continue }
      let (product, overflow) = number.multipliedReportingOverflow(by: unit.factor)
      return overflow || product > 1_000_000_000_000_000 ? nil : product
    }
    return nil
  }
}

private func quoted(_ text: String) -> String { "\"\(text.prefix(60))\"" }

extension String {
  var trimmed: String {
    guard let first = firstIndex(where: { !$0.isWhitespace }),
      let last = lastIndex(where: { !$0.isWhitespace })
    else { return "" }
    return String(self[first...last])
  }
}

/// Tasks in doubt that a person accepts as done.
extension Scheduler {
  /// Completes an accepted task. Outputs with `from` are still fetched; other outputs take whatever was kept
  /// of the action's printed text. If an output still has no value, the task is in doubt again, because later
  /// steps could only guess it.
  private mutating func takeAsDone(
    _ id: TaskID, _ step: Step, _ task: TaskState, by: String, _ doubt: Doubt
  ) -> Progress {
    if step.outputs.contains(where: { $0.source != nil }), task.outputFailure == nil {
      guard let last = task.lastPoll else { return askOutputs(id, doubt) }
      if last.verdict != .complete || takeOutputs(id, step) != nil {
        record(.doubtRaised(id, doubt))
        return .active
      }
    }
    if task.outputFailure == nil, let key = missingOwnOutput(id, step) {
      effects.insert(.readOutput(key))
      return .active
    }
    guard !lacksOutput(id, step) else {
      record(.doubtRaised(id, doubt))
      return .active
    }
    return end(id, .accepted(by: by))
  }

  private mutating func askOutputs(_ id: TaskID, _ doubt: Doubt) -> Progress {
    if isUp(id.host) {
      if reloadSecretOutputs(for: id) != .underway { effects.insert(.poll(id)) }
    } else if toleratedLoss(id) != nil {
      record(.doubtRaised(id, doubt))
    }
    return .active
  }

  /// Whether an output that has no default has no value either.
  private func lacksOutput(_ id: TaskID, _ step: Step) -> Bool {
    step.outputs.contains { output in
      output.defaultValue == nil && isStale(id, output)
    }
  }
}

/// How a scope is undone: step by step in reverse of the order in which its tasks really ended.
extension Scheduler {
  /// Advances the rollback of a scope. Returns `.failed` when it is over, so that the enclosing
  /// scope sees the failure.
  mutating func undo(_ node: Int, _ scope: Instance) -> Progress {
    let begun = tasks(in: node, scope).filter { state.tasks[$0]?.phase != .toCome }
    if isDeferred(begun) { return .idle }
    if settle(node, scope) == .active { return .active }
    let progress = undo(undoOrder(node, scope))
    switch progress {
    case .active, .idle: return progress
    case .ended, .failed: record(.rollbackEnded(scope, succeeded: progress == .ended))
    }
    return .failed
  }

  /// Whether `resume --limit` defers any task that is still to be undone. If so, the whole rollback waits.
  private func isDeferred(_ ids: some Sequence<TaskID>) -> Bool {
    guard state.owner.only != nil else { return false }
    return ids.contains { id in
      if case .ended? = state.tasks[id]?.undo { return false }
      return state.isDeferred(id)
    }
  }

  /// Undoes groups of tasks one after the other; stops at the first that fails.
  private mutating func undo(_ order: [[TaskID]]) -> Progress {
    if isDeferred(order.joined()) { return .idle }
    let compared = compare(order)
    guard compared == .ended else {
      // Keep following rollbacks that an earlier owner started.
      for id in order.joined() where state.tasks[id]?.isBeingUndone ?? false { _ = undo(id) }
      return compared
    }
    for group in order {
      var results: Set<Progress> = []
      for id in group { results.insert(undo(id)) }
      for progress in [Progress.active, .failed, .idle] where results.contains(progress) {
        return progress
      }
    }
    return .ended
  }

  /// Waits for the scope's running tasks and for doubts that must be resolved before the rollback.
  private mutating func settle(_ node: Int, _ scope: Instance) -> Progress {
    var isActive = false
    isUndoing = true
    defer { isUndoing = false }
    for id in tasks(in: node, scope) {
      guard let step = state.index.step(id.step), let task = state.tasks[id] else { continue }
      switch task.phase {
      case .toCome, .ended: continue
      case .inDoubt(let doubt) where step.canBeUndoneAsItIs && !doubt.mayBeRunning: continue
      case .inFlight, .polling, .pausing, .inDoubt:
        if run(id, step, mayStart: false) == .active { isActive = true }
      }
    }
    return isActive ? .active : .ended
  }

  /// Before anything is undone, checks for all file actions whether someone has changed their files since.
  private mutating func compare(_ order: [[TaskID]]) -> Progress {
    var progress = Progress.ended
    for id in order.joined() where state.index.step(id.step)?.rollback == .byAction {
      guard let task = state.tasks[id], task.undo == .none || task.undo == .inDoubt(.changed) else {
        continue
      }
      if task.isCompared {
        if task.undo != .none { progress = .active }
        continue
      }
      // Nothing can be undone on this host now, but the rollback proceeds on the others.
      if isGivenUp(id.host) { continue }
      // No new rollback starts in this state, so skip the comparison and let running rollbacks finish.
      guard state.cancelledBy == nil, state.owner.refusedLocks.isEmpty else { return .ended }
      progress = .active
      if state.hostsToLock.isEmpty, isUp(id.host) { effects.insert(.compare(id)) }
    }
    return progress
  }

  /// The tasks to undo, grouped by step, most recently ended first. An `apply` comes after its
  /// files have been restored.
  private func undoOrder(
    _ node: Int, _ scope: Instance, where isWanted: (StepPath) -> Bool = { _ in true }
  ) -> [[TaskID]] {
    var ends: [Instance: Int] = [:]
    var groups: [Instance: [TaskID]] = [:]
    var applies: [TaskID: Int] = [:]
    for id in tasks(in: node, scope) where isWanted(id.step) {
      guard let task = state.tasks[id], let step = state.index.step(id.step),
        !(step.isApply ?? false)
      else { continue }
      let onlyUndoes = step.action == nil && task.outcome?.isGood ?? false
      guard task.isTouched || onlyUndoes else { continue }
      switch step.rollback {
      case .notNeeded, .refused: continue
      case .code, .byAction: break
      }
      groups[id.instance, default: []].append(id)
      let end = task.endOrder ?? .max
      ends[id.instance] = max(ends[id.instance] ?? 0, end)
      for apply in state.applies(after: id) {
        guard let own = state.index.node(of: apply.step), state.index.contains(node, own) else {
          continue
        }
        applies[apply] = min(applies[apply] ?? .max, end)
      }
    }
    // The 0.5 sorts an `apply` right after the last of its files to be restored, before any older step.
    var places = ends.mapValues { Double($0) }
    for (apply, end) in applies {
      groups[apply.instance, default: []].append(apply)
      places[apply.instance] = min(places[apply.instance] ?? .infinity, Double(end) - 0.5)
    }
    return groups.sorted { a, b in
      let (first, second) = (places[a.key] ?? 0, places[b.key] ?? 0)
      return first == second ? a.key.path > b.key.path : first > second
    }.map { $0.value.sorted { ($0.host ?? "") < ($1.host ?? "") } }
  }

  private func tasks(in node: Int, _ scope: Instance) -> [TaskID] {
    state.tasks.keys.filter { id in
      guard let step = state.index.node(of: id.step) else { return false }
      return state.index.contains(node, step) && id.batch.starts(with: scope.batch)
    }
  }

  private mutating func undo(_ id: TaskID) -> Progress {
    guard let step = state.index.step(id.step) else { return .ended }
    // An `apply` task has no state yet if the rollback began before it started.
    let task = state.tasks[id] ?? TaskState(id)
    switch task.undo {
    case .none:
      guard state.cancelledBy == nil else { return .idle }
      // Take the locks first: another run may have started on these hosts since this run stopped.
      guard state.owner.refusedLocks.isEmpty else { return .idle }
      return state.hostsToLock.isEmpty ? start(id, .rollback) : .active
    case .inDoubt: return .active
    case .ended(let outcome): return outcome.isGood ? .ended : .failed
    case .inFlight:
      guard let key = task.attempts.last, let attempt = state.attempts[key] else { return .active }
      guard let end = attempt.end else { return follow(key, on: id.host) }
      if case .complete = end.verdict { return concludeUndo(id, step, .done) }
      return endUndo(id, .failed(failure(of: end)))
    case .polling(let since, let position):
      return pollUndo(id, step, task, since: since, at: position, settling: nil)
    case .settling(let since, let doubt):
      var position = 0
      if case .checkFailed(let failed)? = task.lastPoll?.verdict { position = failed }
      return pollUndo(id, step, task, since: since, at: position, settling: doubt)
    }
  }

  /// Polls a rollback's checks until they hold or time runs out. If they fail to settle a
  /// doubt, a person must decide.
  private mutating func pollUndo(
    _ id: TaskID, _ step: Step, _ task: TaskState, since: Timestamp, at position: Int,
    settling doubt: Doubt?
  ) -> Progress {
    guard case .code = step.rollback else { return endUndo(id, .done) }
    let next = state.nextPoll(at: task)
    if case .complete? = task.lastPoll?.verdict, next == nil {
      return concludeUndo(id, step, doubt == nil ? .done : .doneByCheck)
    }
    let asking =
      next.map(Asking.at)
      ?? nextAsking(
        of: step.rollbackChecks, at: position, step.environment, task, answers: task.undoAnswers,
        since: since, atOnce: true)
    switch asking {
    case .over:
      guard let doubt else { return endUndo(id, .failed(.check(position))) }
      record(.doubtRaised(id, doubt))
      return .active
    case .at(let due):
      if now < due {
        effects.insert(.wake(due))
      } else if isUp(id.host) {
        if reloadSecretOutputs(for: id) != .underway { effects.insert(.poll(id)) }
      }
      return .active
    }
  }

  /// All checks on the host hold. What remains: expressions.
  private mutating func concludeUndo(
    _ id: TaskID, _ step: Step, _ outcome: TaskOutcome
  ) -> Progress {
    if let position = step.rollbackChecks.firstIndex(where: { isFalse($0, id, step) }) {
      return endUndo(id, .failed(.check(position)))
    }
    return endUndo(id, outcome)
  }

  private mutating func endUndo(_ id: TaskID, _ outcome: TaskOutcome) -> Progress {
    record(.rollbackTaskEnded(id, outcome))
    return outcome.isGood ? .ended : .failed
  }

  private func failure(of end: ExchangeEnd) -> Failure {
    switch end.verdict {
    case .complete, .satisfied, .alreadyClaimed, .interrupted, .actionFailed:
      end.cancelled
        ? .cancelled : .action(status: end.status ?? -1, timedOut: end.timedOut)
    case .requireFailed(let position): .require(position)
    case .unlessCannotTell(let position): .unlessCannotTell(position)
    case .checkFailed(let position): .check(position)
    case .outputFailed: .output("output", end.outputProblem)
    case .notStarted(let reason): .notStarted(reason)
    }
  }
}

/// Secret outputs are never journaled, so each owner reloads them before it starts an attempt or fetches
/// output. It needs all of them for masking: any step might print one, for example from a file.
extension Scheduler {
  enum Reload: Hashable {
    case done, underway
    case failed(Failure)
  }

  /// Requests all secret outputs that this owner lacks. Fails only for those that the task's code mentions.
  mutating func reloadSecretOutputs(for id: TaskID) -> Reload {
    let mentioned = reload(readBy: id, readers: [])
    return reloadAll() ? .underway : mentioned
  }

  /// Requests the missing secret outputs. Returns true while any is pending.
  private mutating func reloadAll() -> Bool {
    if let isReloading { return isReloading }
    // Skip writers that have not ended: they deliver their outputs anyway. Don't wait for a connection to a
    // host that `--limit` defers, or to any host during a cancel.
    let wanted = state.owner.outputsToReload.filter { _, writer in
      state.tasks[writer]?.outcome != nil
        && (state.owner.connections[writer.host] == .up
          || state.cancelledBy == nil && !state.isDeferred(writer))
    }
    for (slot, writer) in wanted {
      if case .failed(.output(let name, _)) = reload(slot, of: writer, readers: []),
        state.owner.outputsToReload[slot] != nil
      {
        record(.outputLost(writer, name: slot.name, problem: "\(name) is not known any more"))
      }
    }
    isReloading = !wanted.isEmpty
    return !wanted.isEmpty
  }

  /// Requests the secret outputs that the task's code mentions.
  ///
  /// - Parameter readers: the tasks that are waiting for this reload; used to break cycles.
  private mutating func reload(readBy id: TaskID, readers: Set<TaskID>) -> Reload {
    var result = Reload.done
    let readers = readers.union([id])
    for slot in state.secretSlots(readBy: id) {
      // A task can't read a later task's output, even if the name appears in its code.
      guard let writer = state.secretWriters[slot], !state.owner.heldOutputs.contains(slot),
        !readers.contains(writer)
      else { continue }
      result = reload(slot, of: writer, readers: readers)
      if case .failed = result { return result }
    }
    return result
  }

  /// Requests one secret output, after those that its writer's code mentions.
  private mutating func reload(
    _ slot: OutputSlot, of writer: TaskID, readers: Set<TaskID>
  ) -> Reload {
    if let problem = state.owner.lostOutputs[slot] {
      return .failed(.output(slot.name, "it can't be asked again: \(problem)"))
    }
    let mentioned = reload(readBy: writer, readers: readers)
    guard mentioned == .done else { return mentioned }
    if isUp(writer.host) {
      effects.insert(.reloadSecretOutputs(writer))
    } else if isGivenUp(writer.host) {
      record(.outputLost(writer, name: slot.name, problem: "its host can't be reached"))
      return reload(slot, of: writer, readers: readers)
    }
    return .underway
  }
}

extension RunState {
  /// The slots of the secret outputs that the task's code mentions.
  package func secretSlots(readBy id: TaskID) -> [OutputSlot] {
    index.secretFlow.readings(of: id.step).flatMap { slots(of: $0, for: id).map(\.slot) }
  }

  /// Where the values of a reading are kept, by host.
  package func slots(
    of reading: SecretFlow.Reading, for id: TaskID
  ) -> [(host: String?, slot: OutputSlot)] {
    let reference = reading.reference
    let hosts: [String?] =
      !reference.isByHost
      ? [nil] : reading.isList ? binding.hosts.map { Optional($0.name) } : [id.host]
    return hosts.compactMap { host in
      let slots = slots(of: reference, host: host, at: id.instance)
      // The value may come from another alternative, in which the output is not secret.
      guard let known = slots.first(where: { secretWriters[$0] != nil || outputs[$0] != nil }),
        let writer = secretWriters[known]
      else { return nil }
      return (host, slot(of: reference.name, by: writer))
    }
  }
}

extension OutputSlot {
  /// The id of this output's value in the secret vault.
  package var secretID: SecretID {
    "output \(step) \(name)" + (host.map { "@" + $0 } ?? "")
      + batch.map { "#\($0)" }.joined()
  }
}

/// Hosts that were given up. Under `on failure continue` the run continues without them. The run never waits
/// for a distrusted host: its tasks fail, and the runbook's failure policy applies.
extension Scheduler {
  /// The given-up hosts that the run still needs. A task that may fail without its host does not count.
  var blockingHosts: Set<String?> {
    let givenUp = Set(state.owner.connections.keys.filter(state.owner.hasGivenUp))
      .filter { host in host.map { state.owner.only?.contains($0) ?? true } ?? true }
    if givenUp.isEmpty { return [] }
    var needed = Set(state.hostsToLock.map(Optional.some)).union(toRecheck.map(\.host))
      .union(missingHosts)
    for (id, task) in state.tasks where givenUp.contains(id.host) {
      switch task.undo {
      case .none: if task.outcome != nil || goesOn(without: id) { continue }
      case .ended: continue
      case .inFlight, .polling, .settling, .inDoubt: break
      }
      needed.insert(id.host)
    }
    // A rollback that is underway needs every host that it has to undo something on.
    if state.rollbacks.values.contains(.underway) { needed.formUnion(state.tasks.keys.map(\.host)) }
    return givenUp.intersection(needed)
  }

  /// Why the task's host was given up; nil if it was not, or if the run can't continue without it.
  private func toleratedLoss(_ id: TaskID) -> String? {
    guard case .givenUp(let reason, _)? = state.owner.connections[id.host], goesOn(without: id)
    else {
      return nil
    }
    return reason
  }

  func isDistrusted(_ host: String?) -> Bool { state.owner.distrustedHosts.contains(host) }

  /// Whether losing the host fails the task instead of stopping the run: the host is distrusted, or the step
  /// or an enclosing scope says `on failure continue`.
  func goesOn(without id: TaskID) -> Bool {
    if isDistrusted(id.host) { return true }
    if state.index.step(id.step)?.onFailure == .continue { return true }
    var node = state.index.node(of: id.step)
    while let position = node {
      switch state.index[position].kind {
      case .sequence(.continue, _, _), .rolling(_, _, .continue, _): return true
      case .sequence, .rolling, .step, .parallel, .firstOf: node = state.index[position].parent
      }
    }
    return false
  }
}
