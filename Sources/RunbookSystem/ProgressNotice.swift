import RunbookCore

/// Prints the current activity on standard error after a second of silence.
///
/// A class, since it remembers when it last printed.
@MainActor package final class ProgressNotice {
  private var lastWord = ContinuousClock.now
  private var teller: Task<Void, Never>?

  package init() {}

  package func begins(_ what: String) {
    teller?.cancel()
    teller = Task {
      try? await Task.sleep(until: lastWord + .seconds(1), clock: .continuous)
      if Task.isCancelled { return }
      Output.error.write(what + " …\n")
      lastWord = .now
    }
  }

  package func end() { teller?.cancel() }
}
