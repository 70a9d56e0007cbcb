/// Puts changes in the order of a rollback: the most recently ended first, but each after those that rest on it.
///
/// A change rests on another if its step follows the other's in the runbook, and it ended after the other had
/// succeeded. So a step that creates a directory is undone after the step that fills it, even if it has run again since.
struct UndoOrder {
  /// The changes of one step on its hosts. The numbers are `endOrder`s.
  private struct Change {
    var tasks: [(id: TaskID, standsSince: Int)] = []
    var end: Int = 0

    var instance: Instance { tasks[0].id.instance }
  }

  private var latest: [Instance: Change] = [:]
  private var earlier: [Change] = []
  private var applies: [TaskID: [TaskID]] = [:]

  /// Adds a task's newest change.
  ///
  /// - Parameter standsSince: less than `end` if the task had succeeded, and has run again without a distinct change.
  mutating func addLatest(_ id: TaskID, standsSince: Int, end: Int) {
    var change = latest.removeValue(forKey: id.instance) ?? Change()
    change.tasks.append((id, standsSince))
    change.end = max(change.end, end)
    latest[id.instance] = change
  }

  mutating func addEarlier(_ id: TaskID, end: Int) {
    earlier.append(Change(tasks: [(id, end)], end: end))
  }

  mutating func add(applies: [TaskID], after id: TaskID) {
    if !applies.isEmpty { self.applies[id] = applies }
  }

  /// Neighbours of one step are one group.
  func groups(in index: PlanIndex) -> [[TaskID]] {
    var groups: [[TaskID]] = []
    for tasks in withApplies(ordered(in: index)) {
      if groups.last?.first?.instance == tasks[0].instance {
        groups[groups.count - 1] += tasks
      } else {
        groups.append(tasks)
      }
    }
    return groups.map { Set($0).sorted { $0.target < $1.target } }
  }

  private func ordered(in index: PlanIndex) -> [[TaskID]] {
    let changes = (latest.values + earlier).sorted {
      ($0.end, $0.instance.path) > ($1.end, $1.instance.path)
    }
    var isTaken = [Bool](repeating: false, count: changes.count)
    var order: [[TaskID]] = []
    func take(_ position: Int) {
      if isTaken[position] { return }
      isTaken[position] = true
      var waiting = changes[position].tasks.sorted { $0.standsSince > $1.standsSince }[...]
      for other in changes.indices.dropFirst(position + 1) {
        guard let oldest = waiting.last, oldest.standsSince < changes[other].end else { break }
        guard !isTaken[other], index.follows(changes[other].instance, oldest.id.instance) else {
          continue
        }
        let newer = waiting.prefix { $0.standsSince > changes[other].end }
        if !newer.isEmpty { order.append(newer.map(\.id)) }
        waiting.removeFirst(newer.count)
        take(other)
      }
      order.append(waiting.map(\.id))
    }
    changes.indices.forEach(take)
    return order
  }

  /// An `apply` follows the last of its files, before any other step.
  private func withApplies(_ order: [[TaskID]]) -> [[TaskID]] {
    var groups: [Instance: [TaskID]] = [:]
    var positions: [Instance: Int] = [:]
    for (position, tasks) in order.enumerated() {
      for apply in tasks.flatMap({ applies[$0] ?? [] }) {
        groups[apply.instance, default: []].append(apply)
        positions[apply.instance] = position
      }
    }
    let due = Dictionary(grouping: groups.values) { positions[$0[0].instance] }
    return order.enumerated().flatMap { position, tasks in
      [tasks] + (due[position] ?? []).sorted { $0[0].step > $1[0].step }
    }
  }
}
