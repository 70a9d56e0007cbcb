/// Puts changes in the order of a rollback: the most recently ended first.
///
/// A step that has merely run again waits for the steps that follow it in the runbook and rest on its first success.
/// So a directory is removed after the files in it, and a service is started after its old files are back.
struct ChangeSequence {
  /// The newest changes of one step on its hosts, or an earlier change on one host. The numbers are `endOrder`s.
  struct Change {
    var instance: Instance
    var targets: Set<Target> = []
    var turns: [UndoTurn] = []
    var standsSince: Int = 0
    var end: Int = 0
    /// The step's first and last change.
    var first: Int = 0
    var last: Int = 0
    /// The step is to run again, and has not started yet.
    var isDue: Bool = false

    /// Whether no loop has the two in different iterations.
    func isBeside(_ other: Change) -> Bool {
      zip(instance.batch, other.instance.batch).allSatisfy(==)
    }
  }

  /// Where and when work has broken off.
  struct Stop {
    var place: Instance
    var end: Int
  }

  private(set) var order: [[UndoTurn]] = []
  private let index: PlanIndex
  private let changes: [Change]
  private var isTaken: [Bool]
  private lazy var ranks: [[Int]] = changes.map { [index] in index.rank(of: $0.instance) }
  private lazy var positionsByBatch: [[Int]: [Int]] = Dictionary(grouping: changes.indices) {
    [changes] in changes[$0].instance.batch
  }

  init(_ unsorted: [Change], stops: [Stop], in index: PlanIndex) {
    self.index = index
    changes = unsorted.sorted { ($0.end, $0.instance.path) > ($1.end, $1.instance.path) }
    isTaken = Array(repeating: false, count: changes.count)
    for position in changes.indices where !isTaken[position] {
      let batch = brokenBatch(around: changes[position], stops)
      take(position, brokenBatch: batch)
      guard let batch else { continue }
      for rest in changes.indices[position...] where !isTaken[rest] {
        let place = changes[rest].instance
        if index.encloses(batch, place) {
          take(rest, brokenBatch: batch)
        } else if !isInAnotherBatch(place, than: batch), index.follows(place, batch) {
          // The steps after the loop come first. The later items of a `for` around it keep their place.
          guard changes[rest].isBeside(changes[position]) else { break }
          take(rest, brokenBatch: nil)
        }
      }
    }
  }

  /// The batch of a `rolling` in which work has broken off, at or after the rerun of this change. Its hosts may be down,
  /// so it is undone before the other batches. The items of a `for` share their hosts, and keep their order.
  private func brokenBatch(around change: Change, _ stops: [Stop]) -> Instance? {
    guard change.standsSince < change.end else { return nil }
    return index.batches(around: change.instance).last { batch in
      stops.contains {
        $0.end >= change.end && $0.place.batch.starts(with: batch.batch)
          && index.encloses(batch, $0.place)
      }
    }
  }

  private mutating func take(_ position: Int, brokenBatch batch: Instance?) {
    if isTaken[position] { return }
    isTaken[position] = true
    let change = changes[position]
    var hasLeftOne = false
    for other in changes.indices.dropFirst(position + 1) {
      guard change.standsSince < changes[other].end else { break }
      if isTaken[other] || ranks[other].lexicographicallyPrecedes(ranks[position]) { continue }
      let place = changes[other].instance
      if let batch, isInAnotherBatch(place, than: batch) { continue }
      guard index.follows(place, change.instance) else { continue }
      // Other iterations stay behind a follower that stays, since it may need them.
      let isBeside = change.isBeside(changes[other])
      if hasLeftOne && !isBeside || isCovered(other, isBeside: isBeside) {
        hasLeftOne = true
      } else {
        take(other, brokenBatch: batch)
      }
    }
    order.append(change.turns)
  }

  private func isInAnotherBatch(_ place: Instance, than batch: Instance) -> Bool {
    !index.encloses(batch, place)
      && index.encloses(Instance(batch.path, batch: batch.batch.dropLast()), place)
  }

  /// Whether a newer change must be undone first, because it may have saved what this one had made. That is not so once
  /// this step, or one after it in its iteration, has been repeated on top of the newer change.
  ///
  /// - Parameter isBeside: the step that waits is in the same iteration. Then only the changes of that iteration count,
  ///   and it is enough that a step is due.
  private mutating func isCovered(_ position: Int, isBeside: Bool) -> Bool {
    let change = changes[position]
    let neighbours = positionsByBatch[change.instance.batch] ?? []
    return changes.indices[..<position].contains { newer in
      let made = changes[newer].standsSince
      func isRepeated(_ step: Change) -> Bool {
        step.first < made && (made <= step.last || isBeside && step.isDue)
      }
      guard !isTaken[newer], made > change.end, !isRepeated(change),
        changes[newer].isBeside(change)
          || !isBeside && !changes[newer].targets.isDisjoint(with: change.targets)
      else { return false }
      return !neighbours.contains {
        isRepeated(changes[$0]) && index.follows(changes[$0].instance, change.instance)
      }
    }
  }
}
