/// Compares the run with what a person saw when they decided.
extension RunState {
  /// How many attempts have started. It tells the actions that a person can have seen from later ones.
  package var watermark: Int { attempts.count }

  /// Whether a cancel would kill a changing action that started after the watermark.
  package func isChanging(after watermark: Int) -> Bool {
    inFlight.contains { key in
      guard key.ordinal ?? .max > watermark, let known = attempts[key] else { return false }
      return known.attempt.purpose == .rollback || index.step(known.task.step)?.changesHost ?? true
    }
  }

  /// Whether the question is open, but no longer the one with this mark.
  package func hasChanged(_ question: Instance, since mark: String?) -> Bool {
    guard let mark, !questions(of: question).isEmpty else { return false }
    return mark != self.mark(of: question)
  }
}

extension AttemptKey {
  /// The attempt's number in the run, with which its key begins.
  var ordinal: Int? { Int(prefix { $0 != "." }) }
}
