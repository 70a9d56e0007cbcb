/// A task's place in a rollback. A task with several distinct changes has several.
struct UndoTurn {
  var task: TaskID
  /// The end of the earlier change that is undone; `.max` for the newest.
  var end: Int = .max
}

/// Collects the changes of a scope, and groups them in the order of its rollback.
///
/// It includes the changes that are already undone, so that the order stays the same while the rollback advances.
struct UndoOrder {
  /// When a task has acted. The numbers are `endOrder`s.
  struct History {
    /// The first success of its newest change. Less than `end` if it has run again without a distinct change.
    var standsSince: Int
    var end: Int
    /// The ends of its other changes.
    var earlierEnds: Set<Int>
    /// The `end` of the turn that comes next. The later ones are over.
    var next: Int
    /// It is to run again, and has not started yet.
    var isDue: Bool
  }

  /// The newest change of each task.
  private var latest: [Instance: [ChangeSequence.Change]] = [:]
  private var earlier: [ChangeSequence.Change] = []
  private var stops: [ChangeSequence.Stop] = []
  private var applies: [TaskID: [TaskID]] = [:]

  mutating func add(_ id: TaskID, on site: Target, _ history: History) {
    func turns(_ end: Int) -> [UndoTurn] {
      end <= history.next ? [UndoTurn(task: id, end: end)] : []
    }
    let first = min(history.standsSince, history.earlierEnds.min() ?? .max)
    latest[id.instance, default: []].append(
      .init(
        instance: id.instance, targets: [id.target.subject, site], turns: turns(.max),
        standsSince: history.standsSince, end: history.end, first: first, last: history.end,
        isDue: history.isDue))
    earlier += history.earlierEnds.map { end in
      .init(
        instance: id.instance, targets: [id.target.subject, site], turns: turns(end),
        standsSince: end,
        end: end,
        first: first,
        last: history.end, isDue: history.isDue)
    }
    if history.isDue { addStop(at: id.instance, end: .max) }
  }

  mutating func addStop(at place: Instance, end: Int) {
    if !place.batch.isEmpty { stops.append(.init(place: place, end: end)) }
  }

  mutating func add(applies: [TaskID], after id: TaskID) {
    if !applies.isEmpty { self.applies[id] = applies }
  }

  /// Neighbours of one step are one group, which has each task once.
  func groups(in index: PlanIndex) -> [[UndoTurn]] {
    let changes = changes(in: index)
    var order = ChangeSequence(changes, stops: stops, in: index).order.filter { !$0.isEmpty }
    if changes.count > latest.count + earlier.count { order = Self.rejoining(order, in: index) }
    var groups: [[UndoTurn]] = []
    for turns in withApplies(order) {
      if groups.last?.first?.task.instance == turns[0].task.instance {
        groups[groups.count - 1] += turns
      } else {
        groups.append(turns)
      }
    }
    return groups.map { turns in
      Dictionary(turns.map { ($0.task, $0.end) }, uniquingKeysWith: min).map(UndoTurn.init)
        .sorted { $0.task.target < $1.task.target }
    }
  }

  /// The tasks of a step are undone together, unless that would put some before a later step that rests on them. That
  /// happens if a host has caught up with the others only in part.
  private func changes(in index: PlanIndex) -> [ChangeSequence.Change] {
    var parts = latest.values + earlier.map { [$0] }
    while true {
      let all = parts.map { (whole: ChangeSequence.Change(joining: $0), tasks: $0) }
        .sorted { $0.whole.end > $1.whole.end }
      parts = all.indices.flatMap { position -> [[ChangeSequence.Change]] in
        let (whole, tasks) = all[position]
        let start = tasks.map(\.end).min() ?? whole.end
        let between = all[position...].lazy.prefix { $0.whole.end > start }.first { other, _ in
          other.end < whole.end
            && (other.isBeside(whole) || !other.targets.isDisjoint(with: whole.targets))
            && index.follows(other.instance, whole.instance)
        }
        guard let cut = between?.whole.end else { return [tasks] }
        return [tasks.filter { $0.end >= cut }, tasks.filter { $0.end < cut }]
      }
      if parts.count == all.count { return all.map(\.whole) }
    }
  }

  /// The newer part of a step waits for the older one if only later steps on other hosts lie between them. Its rollback
  /// may need all hosts at once, like the start of a cluster.
  private static func rejoining(_ order: [[UndoTurn]], in index: PlanIndex) -> [[UndoTurn]] {
    var reversed: [[UndoTurn]] = []
    var positions: [Instance: Int] = [:]
    for turns in order.reversed() {
      let (place, targets) = (turns[0].task.instance, Set(turns.map(\.task.target.subject)))
      if turns[0].end == .max, let older = positions[place],
        reversed[(older + 1)...].reversed().allSatisfy({
          index.follows($0[0].task.instance, place)
            && targets.isDisjoint(with: $0.map(\.task.target.subject))
        })
      {
        reversed[older] += turns
      } else {
        if turns[0].end == .max { positions[place] = reversed.count }
        reversed.append(turns)
      }
    }
    return reversed.reversed()
  }

  /// An `apply` follows the last of its files, before any other step.
  private func withApplies(_ order: [[UndoTurn]]) -> [[UndoTurn]] {
    var groups: [Instance: [UndoTurn]] = [:]
    var positions: [Instance: Int] = [:]
    for (position, turns) in order.enumerated() {
      for apply in turns.flatMap({ applies[$0.task] ?? [] }) {
        groups[apply.instance, default: []].append(UndoTurn(task: apply))
        positions[apply.instance] = position
      }
    }
    let due = Dictionary(grouping: groups.values) { positions[$0[0].task.instance] }
    return order.enumerated().flatMap { position, turns in
      [turns] + (due[position] ?? []).sorted { $0[0].task.step > $1[0].task.step }
    }
  }
}

extension ChangeSequence.Change {
  /// - Parameter tasks: of one step, and at least one.
  fileprivate init(joining tasks: [Self]) {
    self = tasks[0]
    for task in tasks.dropFirst() {
      targets.formUnion(task.targets)
      turns += task.turns
      (standsSince, end) = (max(standsSince, task.standsSince), max(end, task.end))
      (first, last) = (max(first, task.first), max(last, task.last))
      isDue = isDue || task.isDue
    }
  }
}
