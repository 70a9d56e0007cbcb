import RunbookCore
import RunbookEngine
import RunbookReport

extension ChangedSecret {
  /// Reads the secrets that finished changes got. One that can't be read without a prompt is left to the run's owner.
  package static func read(for state: RunState) async -> [ChangedSecret] {
    let reader = SecretReading(
      state.plan, state.binding, directory: state.description?.directory ?? "")
    var vault = SecretVault(state.plan.secrets, reader: reader)
    for id in candidates(in: state).sorted() {
      if let value = try? await vault.read([id]) { vault.keep(value) }
    }
    return all(in: state, vault)
  }

  package var line: Line {
    let steps = Words.list(tasks.map(\.step).withoutRepeats, most: 8)
    return Line("The secret \(name) has changed since \(steps) used it.", .attention)
  }
}

extension RunSession {
  /// The secrets that had changed when this session began, with those of their changes that still stand in `state`.
  package func changedSecrets(standingIn state: RunState) -> [ChangedSecret] {
    guard let secrets, !state.isEnding else { return [] }
    // A command may give a new token at each reading, so only the work of earlier owners counts.
    return ChangedSecret.all(in: state, secrets) { key in before.attempts[key] != nil }
  }
}
