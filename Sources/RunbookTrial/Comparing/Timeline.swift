import RunbookCore

/// What changed on the hosts during one round, period by period, and whose work that was.
///
/// A snapshot is taken whenever an action or a rollback starts or has ended, so no clock decides who made a change.
struct Timeline: Sendable {
  /// An action or a rollback that was running.
  struct Work: Hashable, Sendable {
    let task: TaskID
    let isRollback: Bool
  }

  struct Period: Sendable {
    var work: Set<Work>
    var changes: [HostChange]
    /// Its changes are the trial's own, or a report.
    var isExcused: Bool = false

    /// Work on one host can change another, which matters where nothing else ran there.
    func work(on host: Target) -> Set<Work> {
      let own = work.filter {
        $0.task.target.subject == host || $0.task.target.delegate.map(Target.host) == host
      }
      return own.isEmpty ? work : own
    }
  }

  /// A difference that no rollback has removed.
  struct Leftover: Sendable {
    var change: HostChange
    /// Nil if it arose while no action or rollback was running.
    var step: StepPath?
    /// The action never touched the item.
    var isByRollback: Bool = false

    /// It is a database's file, which says only that the data may differ.
    var isUncompared: Bool {
      DataStore.holding(change.item.name).map {
        change.after != nil || !$0.isRoot(change.item.name)
      } ?? false
    }
  }

  struct Verdict: Sendable {
    var leftovers: [Leftover] = []
    var noise: Set<HostItem> = []
    var ignored: Set<HostItem> = []
    /// The work of steps that are not undone, and what a step has set aside.
    var kept: [HostItem: StepPath] = [:]
  }

  var periods: [Period] = []

  private typealias History = [(period: Int, change: HostChange)]

  private var histories: [HostItem: History] {
    var histories: [HostItem: History] = [:]
    for (number, period) in periods.enumerated() {
      for change in period.changes { histories[change.item, default: []].append((number, change)) }
    }
    return histories
  }

  /// How the items that this step's action changed were left by it.
  func results(of instance: Instance) -> [HostItem: ItemState?] {
    results { $0.instance == instance }
  }

  /// The same for all its batches and items.
  func results(of step: StepPath) -> [HostItem: ItemState?] { results { $0.step == step } }

  private func results(where isMeant: (TaskID) -> Bool) -> [HostItem: ItemState?] {
    let own = periods.filter { $0.work.contains { isMeant($0.task) && !$0.isRollback } }
    return Dictionary(own.flatMap(\.changes).map { ($0.item, $0.after) }) { $1 }
  }

  /// Every item must end as it began, or as the last action that stays has left it.
  ///
  /// - Parameters:
  ///   - isSetAside: whether its step leaves a new item on purpose.
  ///   - stays: whether a task's action is meant to outlast the rollback.
  func verdict(
    _ excuses: Excuses, isSetAside: (Leftover) -> Bool = { _ in false }, stays: (TaskID) -> Bool
  ) -> Verdict {
    var verdict = Verdict()
    for (item, whole) in histories {
      var change = HostChange(
        item: item, before: whole[0].change.before, after: whole.last?.change.after)
      guard change.before != change.after else { continue }
      if let reason = excuses.reason(for: change) {
        if reason == .noise { verdict.noise.insert(item) } else { verdict.ignored.insert(item) }
        continue
      }
      func keeper(_ period: Int) -> StepPath? {
        periods[period].work(on: item.host).filter { !$0.isRollback && stays($0.task) }.map(
          \.task.step
        ).min()
      }
      func isKept(_ period: Int) -> Bool { periods[period].isExcused || keeper(period) != nil }
      var history = whole
      if let last = whole.lastIndex(where: { isKept($0.period) }) {
        change.before = whole[last].change.after
        // Nobody can say how an item should end that an undone action had changed before.
        let isMixed = !whole[..<last].allSatisfy { isKept($0.period) }
        if isMixed || change.before == change.after {
          if let step = keeper(whole[last].period) {
            verdict.kept[item] = step
          } else {
            verdict.noise.insert(item)
          }
          continue
        }
        history.removeFirst(last + 1)
      }
      let leftover = blame(change, history)
      if change.before == nil, isSetAside(leftover) {
        verdict.kept[item] = leftover.step
      } else {
        verdict.leftovers.append(leftover)
      }
    }
    // A directory can't be removed while it holds something that may stay.
    let staying = Array(verdict.kept.keys) + verdict.ignored
    verdict.leftovers.removeAll {
      $0.change.before == nil && staying.contains(where: $0.change.item.contains)
    }
    verdict.leftovers.sort { $0.change.item < $1.change.item }
    return verdict
  }

  /// Blames the last step whose rollback did not bring back what its action had found.
  private func blame(_ change: HostChange, _ history: History) -> Leftover {
    func state(before period: Int) -> ItemState? {
      history.first { $0.period >= period }.map(\.change.before) ?? change.after
    }
    let host = change.item.host
    let work = history.flatMap { entry in
      periods[entry.period].work(on: host).sorted { $0.task.description < $1.task.description }
    }
    let actions = work.filter { !$0.isRollback }.map(\.task)
    let culprit = actions.last { task in
      let start = periods.firstIndex { $0.work.contains(Work(task: task, isRollback: false)) } ?? 0
      let end =
        periods.lastIndex { $0.work.contains(Work(task: task, isRollback: true)) } ?? periods.count
      return state(before: start) != state(before: end + 1)
    }
    if let culprit { return Leftover(change: change, step: culprit.step) }
    let last = periods[history.last?.period ?? 0].work(on: host).map(\.task).min {
      $0.description < $1.description
    }
    return Leftover(
      change: change, step: last?.step, isByRollback: last.map { !actions.contains($0) } ?? false)
  }
}
