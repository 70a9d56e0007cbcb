import RunbookCore
import RunbookEngine

/// Reads a run's commits before the engine acts on them, to tell when a snapshot is due and when to interrupt it.
struct Progression: Sendable {
  enum Interruption: Equatable, Sendable {
    /// Before anything starts after this step has ended.
    case after(Instance)
    /// As the action with this number starts, counting from 1.
    case kill(Int)
    /// The action fails there. Then the run is rolled back, or resumed to its end first.
    case cut(Cut, resumes: Bool)
    /// The hosts are booted after the whole run.
    case boot
  }

  private let index: PlanIndex
  var interruption: Interruption?
  /// The actions and rollbacks that have started and not ended.
  private(set) var running: Set<Timeline.Work> = []
  /// The number of actions that have started.
  private(set) var actions: Int = 0
  /// The steps whose actions have run, in order.
  private(set) var done: [Instance] = []
  /// Those, and the ones whose actions have failed.
  private(set) var ran: Set<StepPath> = []
  private(set) var hasCrossedPoint: Bool = false
  /// Each task's latest attempt at its action.
  private(set) var attempts: [TaskID: AttemptKey] = [:]
  private var begun: Set<Instance> = []

  init(_ index: PlanIndex, interruption: Interruption?) {
    (self.index, self.interruption) = (index, interruption)
  }

  /// - Returns: how many of the events to commit before the engine is stopped; nil if it goes on.
  mutating func take(_ events: [Event]) -> Int? {
    for (position, event) in events.enumerated() {
      switch event {
      case .attemptStarted(let id, let attempt):
        let isAction = attempt.purpose == .forward
        if case .after(let last)? = interruption, begun.contains(last),
          id.instance != last || !isAction,
          !running.contains(where: { $0.task.instance == last })
        {
          interruption = nil
          return position
        }
        guard !isAction || index.step(id.step)?.changesHost == true else { continue }
        running.insert(Timeline.Work(task: id, isRollback: !isAction))
        guard isAction else { continue }
        begun.insert(id.instance)
        attempts[id] = attempt.key
        actions += 1
      case .taskEnded(let id, let outcome):
        let wasRunning = running.remove(Timeline.Work(task: id, isRollback: false)) != nil
        if wasRunning, outcome != .satisfied { ran.insert(id.step) }
        if case .noReturn? = index.step(id.step)?.rollback { hasCrossedPoint = true }
        if wasRunning, outcome == .done, !done.contains(id.instance) { done.append(id.instance) }
      case .rollbackTaskEnded(let id, _): running.remove(Timeline.Work(task: id, isRollback: true))
      default: break
      }
    }
    guard case .kill(let number)? = interruption, actions >= number else { return nil }
    interruption = nil
    return events.count
  }
}
