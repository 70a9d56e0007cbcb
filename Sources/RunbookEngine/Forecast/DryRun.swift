import RunbookCore

/// Takes the driver's place for a forecast: carries out the scheduler's effects with probes and
/// assumptions, in a state that is never stored.
struct DryRun {
  private(set) var state: RunState
  private(set) var assumptions: Assumptions
  /// The results that the state does not show, because the task was only assumed to succeed.
  private(set) var predictions: [TaskID: ForecastRow] = [:]
  private let prober: TaskProber
  private let rotation: Int
  /// The steps that started while every host was still unchanged.
  private var startedUnchanged: Set<Instance> = []
  private var skipped: Set<TaskID> = []

  /// - Parameter rotation: shifts the order in which the branches of each `parallel` finish.
  init(_ state: RunState, prober: TaskProber, rotation: Int) {
    self.state = state
    self.prober = prober
    self.rotation = rotation
    assumptions = Assumptions(state)
  }

  /// Completes one step at a time, until the run ends.
  mutating func finish() async throws(SecretProblem) {
    while true {
      guard let effects = schedule() else { continue }
      let pending = Dictionary(grouping: effects.compactMap(task), by: \.instance)
      let next = pending.min { rank(of: $0.key).lexicographicallyPrecedes(rank(of: $1.key)) }
      guard let (instance, ids) = next, let step = state.index.step(instance.path) else { return }
      var attempts: [TaskID] = []
      for id in ids {
        if effects.contains(.ask(id)) {
          state.suppose(.confirmed(id, by: ""))
          assumptions.withholdAnswer(to: step)
          for discovery in state.owner.toRecheck {
            state.suppose(.rechecked(discovery, ExchangeEnd(verdict: .complete), answers: []))
          }
        } else if state.tasks[id]?.isBeingUndone ?? false {
          assumptions.noteChange(by: id.step)
          state.suppose(.rollbackTaskEnded(id, .done))
        } else if skipped.contains(id) {
          state.suppose(.taskEnded(id, .done))
        } else {
          attempts.append(id)
        }
      }
      try await complete(attempts, of: step)
    }
  }

  /// Runs one turn of the scheduler. If it decides something from a value that is not known yet,
  /// that decision is replaced, the rest of the turn is discarded, and the result is nil.
  private mutating func schedule() -> Set<Effect>? {
    var scheduled = state
    let decisions = Scheduler.advance(&scheduled, at: state.forecastTime, waits: false)
    for fact in decisions.facts {
      if let replacement = assumptions.replacement(for: fact.event) {
        state.suppose(replacement)
        if case .stepStarted(let step, _) = replacement {
          skip(TaskID(step.path, batch: step.batch))
        }
        return nil
      }
      state.apply(fact)
      guard case .stepStarted(let instance, let hosts) = fact.event else { continue }
      if assumptions.firstChange == nil { startedUnchanged.insert(instance) }
      if skipReadersOfUnknownValues(instance, hosts) { return nil }
    }
    // The same state, but with the scheduler's cache.
    state = scheduled
    return decisions.effects
  }

  private mutating func skipReadersOfUnknownValues(_ instance: Instance, _ hosts: [Target]) -> Bool
  {
    guard !assumptions.values.isEmpty, let node = state.index.node(of: instance.path),
      let step = state.index.step(instance.path)
    else { return false }
    let names = step.namesInProbes(state.plan)
    var rows: [ForecastRow] = []
    for host in hosts where !state.isExcluded(node, batch: instance.batch, on: host.name) {
      guard let reason = assumptions.values.reason(names, step.environment, on: host.name) else {
        continue
      }
      let id = TaskID(step.path, on: host, batch: instance.batch)
      rows.append(ForecastRow(task: id, verdict: .unknown(reason)))
    }
    for row in rows {
      assume(row)
      skip(row.task)
    }
    return !rows.isEmpty
  }

  /// Starts a task past its guards. It ends in its turn, since a parallel branch may fail meanwhile.
  private mutating func skip(_ id: TaskID) {
    skipped.insert(id)
    state.suppose(
      .attemptStarted(id, Attempt(key: state.nextAttemptKey, number: 1, purpose: .forward)))
  }

  /// Ends the attempts of one step.
  private mutating func complete(_ ids: [TaskID], of step: Step) async throws(SecretProblem) {
    guard let instance = ids.first?.instance else { return }
    let results = try await prober.results(of: ids, step, in: state, given: assumptions)
    for (id, result) in results {
      switch result {
      case .assumed(var row):
        if case .unknown(.after(let other)) = row.verdict, startedUnchanged.contains(instance),
          !step.waitsForSuccess
        {
          row.verdict = .unknown(.concurrent(other))
        }
        assume(row)
        state.suppose(.taskEnded(id, .done))
      case .observed(let events):
        for event in events { state.suppose(event) }
        assumptions.withholdSecretOutputs(of: step)
      case .unreachable(let reason):
        state.suppose(.taskEnded(id, .failed(.unreachable(reason))))
        // A run would stop to wait for the host: started tasks finish, and nothing new starts.
        if !state.goesOn(without: id) { state.suppose(.cancelRequested(by: "")) }
      }
    }
  }

  private mutating func assume(_ row: ForecastRow) {
    predictions[row.task] = row
    assumptions.note(row, in: state)
  }

  /// The task that an effect waits for. Other effects need a lock, a wait or a real action first.
  private func task(of effect: Effect) -> TaskID? {
    switch effect {
    case .follow(let key): state.attempts[key]?.task
    case .ask(let id): id
    default: nil
    }
  }

  private func rank(of step: Instance) -> [Int] {
    let lineage = state.index.lineage(of: step.path)
    return zip(lineage, lineage.dropFirst()).map { parent, child in
      ((parent.children.firstIndex(of: child.id) ?? 0) + rotation) % parent.children.count
    }
  }
}

extension RunState {
  /// No time passes in a forecast.
  fileprivate var forecastTime: Timestamp { startedAt ?? Timestamp(milliseconds: 0) }

  mutating func suppose(_ event: Event) { apply(Fact(time: forecastTime, event: event)) }
}
