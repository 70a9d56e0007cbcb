/// One version of a generated runbook, with its inventory and inputs. Its steps depend on each other through the hosts.
struct RewindRunbook: Hashable, Sendable {
  struct Block: Hashable, Sendable {
    enum Shape: Hashable, Sendable {
      case sequence, parallel
      /// The chores are the first alternative, which ends with a check of this condition.
      case firstOf(Chore.Condition)
    }

    enum Items: Hashable, Sendable {
      case literal([String])
      case input
      case output(of: Int)
    }

    enum Policy: String, Sendable { case stop, rollback, `continue` }

    /// Blocks and chores share one series of numbers.
    var id: Int
    var chores: [Chore] = []
    var shape = Shape.sequence
    var items: Items?
    /// How many batches may be underway; nil without `rolling`.
    var batchesAtOnce: Int?
    var batchSizes = [1]
    var condition: Chore.Condition?
    var policy = Policy.stop
    var isRollingOutermost = false
    var isPhaseOutermost = false
    var isRenamed = false

    var isLoop: Bool { items != nil || batchesAtOnce != nil }
    var isOrdered: Bool { shape != .parallel && batchesAtOnce ?? 1 == 1 }
    var fit: Chore.Condition? { if case .firstOf(let fit) = shape { fit } else { nil } }
    var list: Int? { if case .output(let id)? = items { id } else { nil } }
    var words: [Chore.Word] { [condition?.word, fit?.word].compactMap(\.self) }

    /// Which alternative runs depends on every step of the first.
    var dependencies: [Int] {
      words.compactMap(\.chore) + (list.map { [$0] } ?? []) + (fit == nil ? [] : chores.map(\.id))
    }
  }

  static let name = "test"
  /// The local file of every `upload`.
  static let payloadName = "payload"

  var blocks: [Block] = []
  /// One for each host.
  var zones = ["a", "b"]
  /// The hosts of `run --limit`; empty for all.
  var limit: [String] = []
  var payload = "a"
  /// What the shell function prints.
  var chosen = Chore.Word.input("tag")
  /// Those that the operator has set.
  var inputs: [String: String] = [:]
  var rollsBack = false
  var endsWithQuestion = false
  /// A number is never used again, even after its chore was removed.
  var lastID = 10

  var chores: [Chore] { blocks.flatMap(\.chores) }
  /// Those of the group that take part.
  var hosts: [String] { limit.isEmpty ? zones.indices.map { "db\($0 + 1)" } : limit }

  /// The chores whose results are settled whenever the chore at this position starts.
  func finished(before position: Int, in block: Int) -> (earlier: [Chore], beside: [Chore]) {
    // The last of several parallel batches is a matter of chance, and so is their shared output.
    let earlier = blocks[..<block].flatMap { block in
      block.chores.filter { block.batchesAtOnce ?? 1 == 1 || $0.writesCells || !$0.isLocal }
    }
    // Under `continue` a step may run before a failed one has caught up, with or without a correction.
    let own = blocks[block]
    let isOrdered = own.shape != .parallel && own.policy != .continue
    return (earlier, isOrdered ? Array(own.chores[..<position]) : [])
  }

  /// The outputs that a chore can read at this position.
  func outputs(before position: Int, in block: Int, isLocal: Bool) -> [Chore.Word] {
    let (earlier, beside) = finished(before: position, in: block)
    return (earlier + beside).filter { $0.kind == .read && ($0.isLocal || !isLocal) }
      .map { .output(of: $0.id) }
  }

  func sources(before position: Int, in block: Int, isLocal: Bool) -> [Chore.Source] {
    let (earlier, beside) = finished(before: position, in: block)
    let near = (earlier + beside).filter { $0.writesCells && !$0.isLocal && !isLocal }
    return earlier.filter(\.writesCells).map { .init(chore: $0.id, isOnAllHosts: true) }
      + near.map { .init(chore: $0.id, isOnAllHosts: false) }
  }

  func lists(before block: Int) -> [Int] {
    finished(before: 0, in: block).earlier.filter { $0.kind == .list }.map(\.id)
  }

  /// False if an edit has removed or moved something that is still needed.
  var isCoherent: Bool {
    blocks.indices.allSatisfy { index in
      let block = blocks[index]
      func has(_ words: [Chore.Word], _ position: Int, isLocal: Bool) -> Bool {
        let known = outputs(before: position, in: index, isLocal: isLocal)
        return words.allSatisfy { $0.chore == nil || known.contains($0) }
      }
      return !block.chores.isEmpty && has(block.words, 0, isLocal: true)
        && block.list.map(lists(before: index).contains) != false
        && block.chores.enumerated().allSatisfy { position, chore in
          has(chore.words, position, isLocal: chore.isLocal)
            && chore.source.map(
              sources(before: position, in: index, isLocal: chore.isLocal).contains) != false
        }
    }
  }
}
