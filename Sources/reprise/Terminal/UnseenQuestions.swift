import RunbookCore
import RunbookReport

/// The questions that `--yes` answers. They are printed all the same, since they may warn of something.
struct UnseenQuestions {
  private var told: [Instance: Set<String>] = [:]

  /// The question that the fact confirms, unless another host has had the same text.
  mutating func lines(for fact: Fact, in state: RunState) -> [Line] {
    guard case .confirmed(let id, _, _) = fact.event, let text = state.prompt(id),
      told[id.instance, default: []].insert(text).inserted
    else { return [] }
    return Line("? " + id.step).continued(by: ": " + text)
  }
}
