/// A small runbook with its inventory and its input. Both its text and what the hosts may expect of
/// a run are computed from this.
package struct RunbookModel: Hashable, Sendable {
  enum Policy: String, Sendable { case stop, rollback, `continue` }

  enum Condition: Hashable, Sendable {
    case input(is: String)
    /// Compares the lasting output of a step.
    case output(of: Int, is: String)
  }

  struct Block: Hashable, Sendable {
    enum Kind: Hashable, Sendable {
      case phase(when: Condition?)
      case rolling(by: Int)
      case items
    }
    var id: Int
    var kind: Kind
    var policy: Policy = .stop
  }

  enum Place: Hashable, Sendable {
    case local
    /// The group of all hosts; with a zone, a `where` selects some of them.
    case all(zone: String? = nil)
    /// A group of one named host.
    case head
    /// The host that the lasting output of a step names.
    case leader(foundBy: Int)
  }

  enum Undo: Sendable { case never, onRollback, atEnd }

  enum Work: Hashable, Sendable {
    /// - Parameter failsAt: the number of the one execution that fails, counted over all hosts.
    case action(Undo, failsAt: Int, isSlow: Bool)
    /// A lasting output names the leader, and a plain one its own machine.
    case output(hasDefault: Bool, isLasting: Bool)
    case question
  }

  struct Step: Hashable, Sendable {
    /// Stays the same through every edit.
    var id: Int
    var name: String
    var version = 1
    /// The enclosing blocks, outermost first.
    var blocks: [Block] = []
    var place: Place = .local
    var condition: Condition?
    var work: Work
    /// The steps whose outputs it reads.
    var reads: [Int] = []
    var readsInput = false
  }

  /// A row of the inventory.
  struct Member: Hashable, Sendable {
    /// Stays the same under another name or address.
    var id: Int
    var name: String
    var machine: Machine
    var zone: String { id.isMultiple(of: 2) ? "east" : "west" }
  }

  static let items = ["a", "b"]
  static let head = "h1"
  static let defaultValue = "none"

  var steps: [Step] = []
  var members: [Member] = []
  var input = "x"
  var policy: Policy = .stop
  var hasLock = false

  func step(_ id: Int) -> Step? { steps.first { $0.id == id } }

  var readsInput: Bool {
    steps.contains { step in
      step.readsInput || step.conditions.contains { if case .input = $0 { true } else { false } }
    }
  }

  /// The questions that a person must have answered before the step acts.
  func questions(before step: Step) -> [Step] {
    steps.prefix { $0.id != step.id }.filter {
      $0.work == .question && $0.condition == nil && step.blocks.starts(with: $0.blocks)
    }
  }

  /// Whether the oracles can judge it. The compiler may still refuse it.
  var isWellFormed: Bool {
    var closed: Set<Int> = []
    var open: [Block] = []
    for (position, step) in steps.enumerated() {
      closed.formUnion(open.filter { !step.blocks.contains($0) }.map(\.id))
      open = step.blocks
      let earlier = steps[..<position].map(\.id)
      guard closed.isDisjoint(with: open.map(\.id)), step.isWellPlaced,
        step.sources.allSatisfy(earlier.contains)
      else { return false }
    }
    return !steps.isEmpty && !members.isEmpty
  }
}

/// What really executes a script, whatever the inventory calls it.
package enum Machine: Hashable, Sendable, CustomStringConvertible {
  case local
  case remote(Int)

  /// Remote machines are numbered from 1 to this.
  package static let count = 5

  package var description: String {
    switch self {
    case .local: "local"
    case .remote(let number): "m\(number)"
    }
  }

  init(_ name: some StringProtocol) { self = Int(name.dropFirst()).map(Self.remote) ?? .local }
}

extension RunbookModel.Block {
  var isRolling: Bool { if case .rolling = kind { true } else { false } }
  var isLoop: Bool { isRolling || kind == .items }
}

extension RunbookModel.Step {
  var isInLoop: Bool { blocks.contains(where: \.isLoop) }
  var isInRolling: Bool { blocks.contains(where: \.isRolling) }
  var itemLoop: RunbookModel.Block? { blocks.first { $0.kind == .items } }
  var undo: RunbookModel.Undo? { if case .action(let undo, _, _) = work { undo } else { nil } }
  var isLasting: Bool { if case .output(_, true) = work { true } else { false } }
  var hasDefault: Bool { if case .output(true, _) = work { true } else { false } }
  var finder: Int? { if case .leader(let finder) = place { finder } else { nil } }

  /// Its own `when`, and those of its phases.
  var conditions: [RunbookModel.Condition] {
    blocks.compactMap { if case .phase(let when) = $0.kind { when } else { nil } }
      + [condition].compactMap { $0 }
  }

  /// The steps whose outputs it depends on in any way.
  var sources: [Int] {
    reads + [finder].compactMap { $0 }
      + conditions.compactMap { if case .output(let step, _) = $0 { step } else { nil } }
  }

  fileprivate var isWellPlaced: Bool {
    blocks.count(where: \.isRolling) <= 1 && blocks.count { $0.kind == .items } <= 1
      && !(place == .head && isInRolling) && !(isLasting && isInLoop)
  }
}
