import RunbookCore
import RunbookReport

/// Identifies the state that a person saw, so that a decision can't apply to a later one.
///
/// Its text is the `base` followed by details, such as `2.4711-a12-q89abcdef`. A decision compares the base
/// and only those details that concern it: one revision can answer two parallel questions.
package struct Revision: Hashable, Sendable, CustomStringConvertible {
  /// `EPOCH.PROCESS` while a process owns the run, and otherwise its `position`.
  let base: String
  /// `RunState.watermark` of a run with an owner.
  private(set) var watermark: Int?
  /// The marks of the open questions of a run with an owner.
  private var marks: [String] = []
  /// The `overridden by` files of a run without an owner exist.
  private var isOverridden: Bool = false

  package init(_ run: RunSummary, _ state: RunState) {
    guard let owner = run.owner else {
      base = "\(run.position)"
      isOverridden = state.fileOverride != nil
      return
    }
    base = "\(state.owner.epoch + (run.isBeingTakenOver(state) ? 1 : 0)).\(owner.process)"
    watermark = state.watermark
    marks = Set(state.questions.map(\.instance)).map(state.mark(of:)).sorted()
  }

  /// Parses a `description`.
  init?(_ text: String) {
    let parts = text.split(separator: "-", omittingEmptySubsequences: false)
    base = String(parts[0])
    for part in parts.dropFirst() {
      switch (part.first, part.dropFirst()) {
      case ("a", let digits) where Int(digits) != nil: watermark = Int(digits)
      case ("q", let mark): marks.append(String(mark))
      case ("o", ""): isOverridden = true
      default: return nil
      }
    }
  }

  private init(base: String) { self.base = base }

  package var description: String {
    var parts = [base]
    if let watermark { parts.append("a\(watermark)") }
    parts += marks.map { "q" + $0 }
    if isOverridden { parts.append("o") }
    return parts.joined(separator: "-")
  }

  /// Only what an answer to the question with this mark compares.
  package func narrowed(toQuestion mark: String) -> Revision {
    var part = Revision(base: base)
    part.marks = marks.filter { $0 == mark }
    return part
  }

  /// Only what the decision compares.
  package func narrowed(to decision: RunDecision, _ state: RunState) -> Revision {
    var part = Revision(base: base)
    if decision == .cancel { part.watermark = watermark }
    if decision.obeysOverrideFiles(in: state) { part.isOverridden = isOverridden }
    return part
  }

  /// Whether the person saw the question with this mark.
  func includes(question mark: String) -> Bool { countsEvents || marks.contains(mark) }

  /// Whether the decision would do what it would have done when the person saw this revision.
  func stillHolds(for decision: RunDecision, _ state: RunState) -> Bool {
    if decision == .cancel { return countsEvents || !state.isChanging(after: watermark ?? 0) }
    return !decision.obeysOverrideFiles(in: state) || isOverridden == (state.fileOverride != nil)
  }

  /// The base changes with every event, so that it stands for the questions and the actions too.
  private var countsEvents: Bool { !base.contains(".") }
}

extension RunSummary {
  /// A process holds the run but has not journaled that yet, so `state.owner` is still its predecessor.
  package func isBeingTakenOver(_ state: RunState) -> Bool {
    owner.map { $0.process != state.owner.process } ?? false
  }
}
