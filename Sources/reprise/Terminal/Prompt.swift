import RunbookCore
import RunbookSystem

/// A question as it is displayed.
struct ShownQuestion: Hashable, Sendable {
  let task: TaskID
  let wording: String

  init?(_ task: TaskID?, in state: RunState) {
    guard let task, let wording = state.wording(of: task) else { return nil }
    self.task = task
    self.wording = wording
  }
}

/// The question that a typed line answers.
struct Prompt: Sendable {
  private(set) var question: ShownQuestion?
  /// What each task last asked. Another question, or none, may be shown between two of its wordings.
  private var wordings: [TaskID: String] = [:]

  /// Call this before `next` is drawn: what has been typed until then was meant for an earlier question, and
  /// what is typed afterwards must not be lost.
  mutating func willShow(_ next: ShownQuestion?) {
    defer { question = next }
    guard let next, next != question else { return }
    let isReworded =
      wordings.updateValue(next.wording, forKey: next.task) ?? next.wording != next.wording
    // A remote caller's line may arrive long after it was typed.
    if isReworded || CallerTerminal.current != nil { Terminal.discardTypeahead() }
    if isReworded || question != nil { AnswerDebouncer.terminal.questionClosed() }
  }
}
