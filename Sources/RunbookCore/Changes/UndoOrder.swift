/// Puts changes in the order of a rollback: the most recently ended first.
///
/// A step that has merely run again waits for the steps that follow it in the runbook and rest on its first success.
/// So a directory is removed after the files in it. No step is moved ahead of a change that was first made after it.
struct UndoOrder {
  /// The changes of one step on its hosts. The numbers are `endOrder`s.
  private struct Change {
    var tasks: [TaskID] = []
    var standsSince: Int = 0
    var end: Int = 0
    var hasFailed: Bool = false

    var instance: Instance { tasks[0].instance }
  }

  private var latest: [Instance: Change] = [:]
  private var earlier: [Change] = []
  private var applies: [TaskID: [TaskID]] = [:]

  /// Adds a task's newest change.
  ///
  /// - Parameter standsSince: less than `end` if the task had succeeded, and has run again without a distinct change.
  mutating func addLatest(_ id: TaskID, standsSince: Int, end: Int, hasFailed: Bool) {
    var change = latest.removeValue(forKey: id.instance) ?? Change()
    change.tasks.append(id)
    change.standsSince = max(change.standsSince, standsSince)
    change.end = max(change.end, end)
    change.hasFailed = change.hasFailed || hasFailed
    latest[id.instance] = change
  }

  mutating func addEarlier(_ id: TaskID, end: Int) {
    earlier.append(Change(tasks: [id], standsSince: end, end: end))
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
    // `floor` is the greatest `standsSince` among the changes that have been passed over.
    func take(_ position: Int, floor: Int) {
      if isTaken[position] { return }
      isTaken[position] = true
      let change = changes[position]
      var floor = max(floor, change.standsSince)
      for other in changes.indices.dropFirst(position + 1) {
        guard floor < changes[other].end else { break }
        if isTaken[other] { continue }
        guard index.follows(changes[other].instance, change.instance) else {
          floor = max(floor, changes[other].standsSince)
          continue
        }
        // A host on which a rerun has failed may be down, so it does not wait for other batches.
        if change.hasFailed, changes[other].instance.batch != change.instance.batch { break }
        // A step stays with the follower that is undone by now, or a batch would be down during the next one.
        if let last = order.last?.first?.instance, index.follows(last, change.instance),
          index.follows(changes[other].instance, last)
        {
          break
        }
        take(other, floor: floor)
      }
      order.append(change.tasks)
    }
    for position in changes.indices { take(position, floor: 0) }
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
