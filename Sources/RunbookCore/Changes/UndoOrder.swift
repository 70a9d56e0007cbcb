/// Puts changes in the order of a rollback: the most recently ended first.
///
/// A step that has merely run again waits for the steps that follow it in the runbook and rest on its first success.
/// So a directory is removed after the files in it, and a service is started after its old files are back.
///
/// The order includes the changes that are already undone, so that it stays the same while the rollback advances.
struct UndoOrder {
  /// When a task has acted. The numbers are `endOrder`s.
  struct History {
    /// The first success of its newest change. Less than `end` if it has run again without a distinct change.
    var standsSince: Int
    var end: Int
    /// The ends of its other changes.
    var earlierEnds: Set<Int>
    /// It is to run again, and has not started yet.
    var isDue: Bool
  }

  /// The newest changes of one step on its hosts, or an earlier change on one host.
  private struct Change {
    var instance: Instance
    /// Those that the order lists in this place.
    var tasks: [TaskID] = []
    var standsSince: Int = 0
    var end: Int = 0
    /// The step's first and last change; the last is `.max` if it is due.
    var first: Int = 0
    var last: Int = 0

    /// Whether the step was added after the other's last change. It may have saved what the other had made.
    func covers(_ other: Change) -> Bool {
      first > other.last && zip(instance.batch, other.instance.batch).allSatisfy(==)
    }
  }

  private var latest: [Instance: Change] = [:]
  private var earlier: [Change] = []
  /// Where and when work has broken off.
  private var stops: [(place: Instance, end: Int)] = []
  private var applies: [TaskID: [TaskID]] = [:]

  /// - Parameter isListed: whether the task appears in the place of a change. It gets an earlier end, or nil for the newest.
  mutating func add(_ id: TaskID, _ history: History, isListed: (Int?) -> Bool) {
    let first = min(history.standsSince, history.earlierEnds.min() ?? .max)
    let last = history.isDue ? .max : history.end
    var change = latest.removeValue(forKey: id.instance) ?? Change(instance: id.instance)
    if isListed(nil) { change.tasks.append(id) }
    change.standsSince = max(change.standsSince, history.standsSince)
    change.end = max(change.end, history.end)
    change.first = max(change.first, first)
    change.last = max(change.last, last)
    latest[id.instance] = change
    earlier += history.earlierEnds.map { end in
      Change(
        instance: id.instance, tasks: isListed(end) ? [id] : [], standsSince: end, end: end,
        first: first, last: last)
    }
    if history.isDue { addStop(at: id.instance, end: .max) }
  }

  mutating func addStop(at place: Instance, end: Int) {
    if !place.batch.isEmpty { stops.append((place, end)) }
  }

  mutating func add(applies: [TaskID], after id: TaskID) {
    if !applies.isEmpty { self.applies[id] = applies }
  }

  /// Neighbours of one step are one group.
  func groups(in index: PlanIndex) -> [[TaskID]] {
    var groups: [[TaskID]] = []
    for tasks in withApplies(ordered(in: index).filter { !$0.isEmpty }) {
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
    // `passed` are the changes that this one is moved ahead of.
    func take(_ position: Int, within batch: Instance?, passed: [Change]) {
      if isTaken[position] { return }
      isTaken[position] = true
      let change = changes[position]
      var passed = passed
      for number in changes.indices.dropFirst(position + 1) where !isTaken[number] {
        let other = changes[number]
        guard change.standsSince < other.end else { break }
        if batch.map({ index.encloses($0, other.instance) }) != false,
          index.follows(other.instance, change.instance),
          !passed.contains(where: { $0.covers(other) })
        {
          take(number, within: batch, passed: passed)
        } else if other.first > change.standsSince {
          passed.append(other)
        }
      }
      order.append(change.tasks)
    }
    for position in changes.indices where !isTaken[position] {
      // A host may be down where a rerun has broken off. That batch is undone in one piece, before the others.
      guard let batch = brokenBatch(around: changes[position], in: index) else {
        take(position, within: nil, passed: [])
        continue
      }
      for rest in changes.indices[position...] where index.encloses(batch, changes[rest].instance) {
        take(rest, within: batch, passed: [])
      }
    }
    return order
  }

  /// The innermost batch or item in which work has broken off, at or after the rerun of this change.
  private func brokenBatch(around change: Change, in index: PlanIndex) -> Instance? {
    guard change.standsSince < change.end else { return nil }
    return index.iterations(around: change.instance).last { batch in
      stops.contains { $0.end >= change.end && index.encloses(batch, $0.place) }
    }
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
