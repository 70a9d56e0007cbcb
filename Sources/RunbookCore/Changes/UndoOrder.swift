/// Puts changes in the order of a rollback: the most recently ended first, but each after those that rest on it.
///
/// A change rests on another if its step follows the other's in the runbook, and it was made later. So a step that
/// creates a directory is undone after the step that fills it, even if the former has run again since.
struct UndoOrder {
  private struct Change {
    var tasks: [TaskID]
    /// The `endOrder` with which it was first made.
    var first: Int
    var place: Place
    var applies: [TaskID]
  }

  /// The greatest is undone first.
  private struct Place: Comparable {
    /// The `endOrder` of a task.
    var end: Int
    /// How many changes with this `end` must be undone before.
    var depth: Int = 0
    /// An `apply` follows the last of its files, before any other step.
    var isApply: Bool = false

    static func < (left: Self, right: Self) -> Bool {
      if left.end != right.end { return left.end < right.end }
      return left.depth == right.depth ? left.isApply && !right.isApply : left.depth > right.depth
    }
  }

  private var latest: [Instance: Change] = [:]
  private var earlier: [Change] = []

  /// Adds a task's newest change. Those of one step are undone together.
  ///
  /// - Parameter last: later than `first` if the task has run again without a distinct change.
  mutating func addLatest(_ id: TaskID, first: Int, last: Int, applies: [TaskID]) {
    var change =
      latest.removeValue(forKey: id.instance)
      ?? Change(tasks: [], first: first, place: Place(end: last), applies: [])
    change.tasks.append(id)
    change.first = min(change.first, first)
    change.place.end = max(change.place.end, last)
    change.applies += applies
    latest[id.instance] = change
  }

  mutating func addEarlier(_ id: TaskID, end: Int, applies: [TaskID]) {
    earlier.append(Change(tasks: [id], first: end, place: Place(end: end), applies: applies))
  }

  /// Neighbours of one step become one group.
  func groups(in index: PlanIndex) -> [[TaskID]] {
    let changes = placed(in: index)
    let all = (changes + Self.applies(after: changes)).sorted {
      $0.place == $1.place ? $0.tasks[0].step > $1.tasks[0].step : $0.place > $1.place
    }
    var groups: [[TaskID]] = []
    for change in all {
      if groups.last?.first?.instance == change.tasks[0].instance {
        groups[groups.count - 1] += change.tasks
      } else {
        groups.append(change.tasks)
      }
    }
    return groups.map { Set($0).sorted { $0.target < $1.target } }
  }

  /// Moves each change behind those that rest on it. They were first made later, so they have their places by then.
  private func placed(in index: PlanIndex) -> [Change] {
    var placed: [Change] = []
    for var change in (latest.values + earlier).sorted(by: { $0.first > $1.first }) {
      for other in placed.reversed() {
        guard other.first <= change.place.end else { break }
        guard other.first > change.first, other.place <= change.place,
          index.follows(other.tasks[0].instance, change.tasks[0].instance)
        else { continue }
        change.place = Place(end: other.place.end, depth: other.place.depth + 1)
      }
      placed.append(change)
    }
    return placed
  }

  private static func applies(after changes: [Change]) -> [Change] {
    var applies: [Instance: Change] = [:]
    for change in changes {
      let place = Place(end: change.place.end, depth: change.place.depth, isApply: true)
      for id in change.applies {
        var apply =
          applies.removeValue(forKey: id.instance)
          ?? Change(tasks: [], first: place.end, place: place, applies: [])
        apply.tasks.append(id)
        apply.place = min(apply.place, place)
        applies[id.instance] = apply
      }
    }
    return Array(applies.values)
  }
}
