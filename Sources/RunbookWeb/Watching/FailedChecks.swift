import RunbookCore
import RunbookEngine

/// What failed checks have printed, as whole lines.
enum FailedChecks {
  static func output(in event: Event) -> [UInt8] {
    switch event {
    case .probeAnswered(_, let answer, _): output(of: [answer])
    case .polled(_, _, let answers), .rechecked(_, _, let answers): output(of: answers)
    default: []
    }
  }

  static func output(ofEvent number: Int, of run: String, in store: any RunStore) async throws
    -> [UInt8]
  {
    try await store.facts(of: run, after: number - 1, limit: 1).flatMap {
      output(in: $0.fact.event)
    }
  }

  /// An `unless` that does not hold is no failure.
  static func output(of answers: [ProbeAnswer]) -> [UInt8] {
    var lines: [UInt8] = []
    for answer in answers
    where answer.stage == .unless ? answer.answer == .cannotTell : answer.answer != .holds {
      for text in [answer.text, answer.errorText] where !text.isEmpty {
        lines += text
        if text.last != 0x0A { lines.append(0x0A) }
      }
    }
    return lines
  }
}
