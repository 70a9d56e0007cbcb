import RunbookCore

/// A secret whose value is not the one that some finished changes got.
///
/// Reprise can't tell a corrected password from a renewed token. So it only names those changes, and leaves a rewind
/// to the operator.
package struct ChangedSecret: Sendable {
  package let name: String
  package let tasks: [TaskID]

  /// - Parameter vault: a secret that it lacks counts as unchanged.
  package static func all(
    in state: RunState, _ vault: SecretVault, among attempts: (AttemptKey) -> Bool = { _ in true }
  ) -> [ChangedSecret] {
    if state.plan.secrets.isEmpty { return [] }
    let changes = sealedChanges(in: state).filter {
      state.tasks[$0.task]?.attempts.last.map(attempts) == true
    }
    return state.plan.secrets.compactMap { secret in
      guard let value = vault.value(of: secret.id) else { return nil }
      let tasks = changes.filter { _, seal in
        seal.checks[secret.id].map { $0 != SecretVault.check(value, salt: seal.salt) } == true
      }
      return tasks.isEmpty ? nil : ChangedSecret(name: secret.name, tasks: tasks.map(\.task))
    }
  }

  /// The secrets that are worth reading to find out.
  package static func candidates(in state: RunState) -> Set<SecretID> {
    Set(sealedChanges(in: state).flatMap(\.seal.checks.keys))
  }

  private static func sealedChanges(in state: RunState) -> [(task: TaskID, seal: SecretSeal)] {
    state.tasks.values.compactMap { task in
      guard task.hasSucceeded, task.isTouched, !state.isUndone(task.id),
        state.index.step(task.id.step)?.changesHost == true, !state.isLeftBehind(task.id)
      else { return nil }
      return state.lastForwardAttempt(of: task)?.seal.map { (task.id, $0) }
    }
  }
}
