import RunbookCore

/// The lines that a step has set on its other hosts.
///
/// Hosts that share a file may have replaced each other's line, and are undone in any order. So a rollback that finds
/// its own line gone must not put back the line of another host. It gets only checksums, since a line may be private.
enum SiblingLines {
  /// Keeps the value below the size limit of a variable.
  private static let mostLines: Int = 4000

  /// The value of `reprise_siblings`: what `cksum` prints for each line. Nil if none is needed.
  static func checksums(for id: TaskID, _ step: Step, in state: RunState) -> String? {
    let texts: [Template]
    switch step.action {
    case .setLine(_, let text, _, _, _)?: texts = [text]
    case .editLines(_, let edits, _, _)?: texts = edits.filter { !$0.isRemoval }.compactMap(\.text)
    default: return nil
    }
    let tasks: [TaskState] = state.tasks.values.filter { $0.id.step == id.step && $0.isTouched }
    // A replaced line stops the rollback for a decision. After that it may also reach a host whose own line was still there.
    guard tasks.contains(where: \.isDecided) else { return nil }
    let siblings: [TaskID] = tasks.map(\.id).filter { $0.target != id.target }
    let lines: Set<String> = Set(
      siblings.flatMap { sibling in
        texts.map { state.text($0, for: sibling, environment: step.environment) }
      })
    let sums: [String] = lines.sorted().prefix(mostLines).map { NoteNames.cksum(Array($0.utf8)) }
    return sums.isEmpty ? nil : sums.joined(separator: "\n")
  }
}
