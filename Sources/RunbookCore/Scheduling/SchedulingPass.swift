/// How far a statement is.
enum Advancement: Hashable {
  /// Succeeded or skipped.
  case ended
  /// Failed, and none of its tasks is underway.
  case failed
  /// At least one task is underway or in doubt.
  case active
  /// No task is underway: the statement has yet to start, or waits for a person.
  case idle
}

/// One walk over the plan: the run's state, and the events and effects decided so far.
///
/// The parts of the scheduler take it `inout`. With a second reference to the state, the first event of a
/// turn would copy every task.
struct SchedulingPass {
  private static let mostFacts: Int = 2000

  var state: RunState
  let now: Timestamp
  /// Whether `within`, `for` and `retry` apply.
  var waits: Bool = true
  var isPausing: Bool = false
  var allowedChanges: Set<Instance>?
  private(set) var heldChange: Instance?
  var gate: StartGate = .init()
  /// The events of this pass and of the earlier passes of the turn.
  private(set) var facts: [Fact] = []
  private(set) var effects: Set<Effect> = []
  /// Tasks that this pass reopened. The walk is already past them, so the next pass starts them.
  private(set) var reopened: Set<TaskID> = []
  /// This pass has reopened a question that the walk is already past. No action starts before the next pass.
  var isAskingAgain: Bool = false
  private var reloader: SecretReloader = .init()
  /// How many tasks are at work, of each step that is delegated to this machine. Computed on first use in each pass.
  private var crowds: [StepPath: Int] = [:]
  private var factsBeforePass: Int = 0

  /// This pass has recorded nothing, so its effects are the turn's.
  var isSettled: Bool { facts.count == factsBeforePass }

  init(state: consuming RunState, now: Timestamp) {
    self.state = state
    self.now = now
  }

  /// Starts the next pass of the same turn.
  mutating func restart() {
    effects = []
    reopened = []
    heldChange = nil
    isAskingAgain = false
    reloader = SecretReloader()
    crowds = [:]
    factsBeforePass = facts.count
  }

  mutating func record(_ event: Event) {
    let fact = state.deciding(event, at: now)
    facts.append(fact)
    state.apply(fact)
    if !crowds.isEmpty, case .attemptStarted(let id, _) = event { crowds[id.step]? += 1 }
  }

  /// Whether a task that runs on this machine for a host has to wait for others of its step.
  mutating func isCrowded(_ id: TaskID) -> Bool {
    guard state.index.delegatedToEngine.contains(id.step) else { return false }
    let crowd: Int = crowds[id.step] ?? state.tasksAtWork(of: id.step)
    crowds[id.step] = crowd
    return crowd >= Limits.tasksOnEngine && state.tasks[id]?.isAtRest != false
  }

  mutating func request(_ effect: Effect) { effects.insert(effect) }

  /// Whether the turn has recorded so much that the driver must commit it, and look at its commands, before a loop
  /// goes on. If so, asks for the next turn.
  mutating func endsTurnEarly() -> Bool {
    guard waits, facts.count >= Self.mostFacts else { return false }
    request(.wake(now))
    return true
  }

  /// Whether the task's action has to wait until a person allows it. A rollback never does, nor what it makes again.
  mutating func holdsChange(of id: TaskID) -> Bool {
    guard allowedChanges?.contains(id.instance) == false, !state.reinstated.contains(id),
      state.index.step(id.step)?.changesHost == true
    else { return false }
    heldChange = heldChange ?? id.instance
    // Without an effect, the run would count as stopped.
    request(.wake(now + 60_000))
    return true
  }

  mutating func end(_ id: TaskID, _ outcome: TaskOutcome) -> Advancement {
    // What has waited for a change to be made again, such as a lasting check, comes first in the next pass.
    if state.lifted.contains(id) { gate.bar() }
    record(.taskEnded(id, outcome))
    return outcome.isGood ? .ended : .failed
  }

  mutating func endRollback(_ id: TaskID, _ outcome: TaskOutcome) -> Advancement {
    record(.rollbackTaskEnded(id, outcome))
    return outcome.isGood ? .ended : .failed
  }

  mutating func reopen(_ id: TaskID) {
    record(.taskReopened(id, by: state.owner.name))
    reopened.insert(id)
  }

  /// The result refers to the state, so don't keep it while events are recorded.
  func absentValues(of id: TaskID) -> AbsentValues {
    AbsentValues(state: state, id: id, isForecast: !waits)
  }

  /// The same holds for this result.
  func values(of id: TaskID) -> TaskValues { TaskValues(of: id, in: state, isForecast: !waits) }

  /// Whether the host is connected. If not, requests a connection, unless the host was given up.
  mutating func isUp(_ host: Target) -> Bool {
    switch state.owner.connections[host] {
    case .up?: return true
    case .givenUp?: return false
    case .lost?, nil:
      effects.insert(.connect(host))
      return false
    }
  }

  /// Requests an effect that runs the task's code, once its host is connected and secret outputs can be
  /// masked. Returns false if the host is not connected.
  @discardableResult
  mutating func request(_ effect: Effect, for id: TaskID) -> Bool {
    guard isUp(state.site(of: id)) else { return false }
    if reloadSecretOutputs(for: id, .forward) != .underway { request(effect) }
    return true
  }

  /// Requests an effect for a task that has started. Returns a reason if the task has to end without it.
  mutating func loss(requesting effect: Effect, for id: TaskID) -> String? {
    if request(effect, for: id) { return nil }
    switch Participation(of: id, for: .followUp, in: state) {
    case .lost(let reason): return reason
    case .takesPart, .leftBehind, .removed, .deserted, .notChosen, .excluded, .deferred,
      .unreachable:
      return nil
    }
  }

  mutating func reloadSecretOutputs(for id: TaskID, _ purpose: Attempt.Purpose)
    -> SecretReloader.Reload
  {
    var reloader = reloader
    defer { self.reloader = reloader }
    return reloader.request(for: id, purpose, &self)
  }
}
