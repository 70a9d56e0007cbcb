@testable import RunbookCore
@testable import RunbookEngine

/// What one command has printed, and how it has exited. The operator and the oracle know nothing else of the engine.
struct PrintedScreen: Sendable {
  enum Exit: Sendable {
    case succeeded, rolledBack, stopped, killed
    /// A rollback has failed, or something is in doubt.
    case stuck
    /// A host is unreachable, or postponed by `--limit`.
    case waitsForHosts
    /// These two have changed nothing.
    case asksToChoose, refused
  }

  /// The headings under which closing lines name what may differ.
  private static let headings = [
    "From before the correction", "Perhaps left half done", "Still there after", "Not undone,",
    "Ran again after the correction",
    "Not undone:", "Accepted as done", "Undone across two versions",
  ]

  var exit: Exit
  var lines: [String]

  var hasActed: Bool { exit != .asksToChoose && exit != .refused }

  func says(_ text: String) -> Bool { lines.contains { $0.contains(text) } }

  /// The printed commands with this verb, except those that presume work done by hand.
  func commands(_ verb: String) throws -> [RewindCommand] {
    try zip([""] + lines, lines).compactMap { previous, line in
      if line.contains(" by hand:  ") || previous.hasSuffix(" by hand:") { return nil }
      // Two spaces set a command off from the words around it.
      return try line.split(separator: "  ").map { $0.drop { $0 == " " } }
        .first { $0.hasPrefix("reprise \(verb) ") }
        .map { try RewindCommand($0.dropFirst("reprise ".count)) }
    }
  }

  /// The chores and blocks that have a step under one of the headings.
  var named: Set<Int> {
    var isUnderHeading = false
    return Set(
      lines.flatMap { line -> [Int] in
        guard line.hasPrefix(" ") else {
          isUnderHeading = Self.headings.contains(where: line.hasPrefix)
          return []
        }
        return isUnderHeading ? line.split(separator: " ").compactMap(Self.chore(of:)) : []
      })
  }

  /// The chores that have a failed step.
  var failed: [Int] {
    lines.filter { $0.hasPrefix("✗ ") }.compactMap {
      Self.chore(of: $0.dropFirst(2).prefix { $0 != " " && $0 != ":" })
    }
  }

  /// 12 for `block-11/stop-12@db1#2`.
  static func chore(of task: some StringProtocol) -> Int? {
    let step = task.split(separator: "/").last?.prefix { $0 != "@" && $0 != "#" }
    guard let parts = step?.split(separator: "-"), parts.count == 2 else { return nil }
    return Int(parts[1])
  }
}

extension PrintedScreen.Exit {
  init(_ status: RunSummary.State) {
    self =
      switch status {
      case .ended(.succeeded): .succeeded
      case .ended(.rolledBack): .rolledBack
      case .ended(.rollbackFailed), .stopped(.inDoubt): .stuck
      case .stopped(.hostUnreachable), .stopped(.detached): .waitsForHosts
      case .interrupted: .killed
      default: .stopped
      }
  }

  /// Whether a rewind or a rollback may be left unfinished.
  var interrupts: Bool { self == .killed || self == .stuck || self == .waitsForHosts }
}
