import RunbookCore

/// Owns the values of secrets and secret outputs, and keeps them out of the journal.
///
/// Secrets are read again before a task that mentions them is sent. They are also read before the output of
/// an earlier attempt is fetched, to mask them in it.
final class SecretKeeper {
  static let masked: String =
    "it contains a secret, so it can't be stored; keep the secret out of it, or use an `input` if the value is not secret"

  private(set) var vault: SecretVault
  private var earlier: EarlierRenderings
  /// The vault's `count` when `earlier` was last asked.
  private var askedWith: Int = 0
  private let context: DriverContext
  private let run: RunRecorder

  init(_ context: DriverContext, _ run: RunRecorder, vault: SecretVault, earlier: EarlierRenderings)
  {
    self.context = context
    self.run = run
    self.vault = vault
    self.earlier = earlier
  }

  /// Do not keep the builder: while it exists, recording an event copies the run's state.
  var builder: ExchangeBuilder { ExchangeBuilder(run.state, vault) }

  /// - Parameter isTracked: whether the attempt has already been sent or found.
  nonisolated(nonsending) func read(
    for effects: Set<Effect>, fresh: Set<AttemptKey>, isTracked: (AttemptKey) -> Bool
  ) async {
    guard !run.state.plan.secrets.isEmpty else { return }
    for effect in effects {
      let id: TaskID
      switch effect {
      case .follow(let key):
        guard !isTracked(key), let task = run.state.attempts[key]?.task else { continue }
        id = task
      case .poll(let task), .recheck(let task), .refresh(let task), .reloadSecretOutputs(let task):
        id = task
      case .connect, .compare, .lock, .readFiles, .unlock, .readOutput, .ask, .wake: continue
      }
      do throws(SecretProblem) {
        let reading = vault
        let secrets = builder.secrets(for: id, isReload: effect == .reloadSecretOutputs(id))
        vault.keep(try await reading.read(secrets))
        if case .follow(let key) = effect, fresh.contains(key) { seal(key, secrets) }
      } catch {
        let reason = "the secret \(error.name) can't be read: \(error.reason)"
        context.observe(.notice(reason))
        // An attempt that was never sent ends as not started; anything else waits for the secret.
        guard case .follow(let key) = effect, fresh.contains(key) else { continue }
        run.record(
          .exchangeEnded(
            key: key, ExchangeEnd(verdict: .notStarted(reason)), mayLackOutput: false))
        context.requestTurn()
      }
    }
  }

  func mask(_ rendering: Rendering) { vault.mask(rendering) }

  /// A template whose secrets are not all known yet waits for a later call.
  nonisolated(nonsending) func maskEarlierRenderings() async {
    guard vault.count > askedWith else { return }
    askedWith = vault.count
    for job in earlier.takeJobs(with: vault) {
      if case .success(let rendering) = await job.render(with: context.files) { mask(rendering) }
    }
  }

  /// Warns about changed secrets. Their old values are not stored, so they can't be masked any more.
  func tellChangedSecrets() {
    for name in vault.changed(since: run.state.attempts.values.lazy.compactMap(\.seal)) {
      context.observe(
        .notice(
          "the secret \(name) has changed since this run started: its old value is not masked if a host "
            + "still prints it"))
    }
  }

  /// Records fingerprints of the attempt's secrets before the attempt is sent.
  func seal(_ key: AttemptKey, _ secrets: Set<SecretID>) {
    let salt = run.state.secretSalt ?? Int.random(in: 0..<1 << 52)
    guard let seal = vault.seal(secrets, salt: salt), seal != run.state.attempts[key]?.seal else {
      return
    }
    run.record(.secretsSealed(key: key, seal))
  }

  /// Makes answers safe to journal. The value of a secret output moves to the vault and is kept nowhere else.
  func conceal(_ answers: [ProbeAnswer], of id: TaskID) -> [ProbeAnswer] {
    guard let step = run.state.index.step(id.step) else {
      return answers.map(vault.redactor.redact)
    }
    return answers.map { answer in
      let answer = step.kept(of: run.state.interpreting(answer, of: id))
      guard answer.stage == .output, answer.index < step.outputs.count else {
        return vault.redactor.redact(answer)
      }
      let output = step.outputs[answer.index]
      guard run.state.index.secretFlow.contains(id.step, output.name) else {
        var shown = vault.redact(answer)
        guard answer.answer == .holds, !answer.isTruncated, shown.text != answer.text else {
          return shown
        }
        if run.state.tasks[id]?.outcome != .done {
          run.record(.outputUnreadable(id, name: output.name, problem: Self.masked))
        } else {
          // A `lasting` or `fresh` output is being read again.
          (shown.answer, shown.errorText) = (.cannotTell, Array(Self.masked.utf8))
        }
        return shown
      }
      if answer.answer == .holds {
        do throws(OutputProblem) {
          try hold(answer, as: output, of: id)
        } catch {
          run.record(.outputUnreadable(id, name: output.name, problem: error.text))
        }
      }
      var shown = answer
      shown.text = []
      return vault.redactor.redact(shown)
    }
  }

  private func hold(
    _ answer: ProbeAnswer, as output: OutputDeclaration, of id: TaskID
  ) throws(OutputProblem) {
    let value = Array(try Value(answer: answer, as: .string).environmentText.utf8)
    guard value.count >= Limits.leastSecretBytes else {
      throw OutputProblem(
        text:
          "it is derived from a secret and has fewer than \(Limits.leastSecretBytes) bytes, so it "
          + "can't be kept out of logs; read it in a step whose code uses no secret")
    }
    let slot = run.state.slot(of: output.name, by: id)
    vault.keep([slot.secretID: value])
    let check = run.state.secretSalt.map { SecretVault.check(value, salt: $0) }
    run.record(.outputHeld(id, name: output.name, check: check))
    guard run.state.tasks[id]?.changedSecrets.contains(output.name) ?? false else { return }
    context.observe(
      .notice(
        "the secret output \(output.name) of \(id) has changed since that step ran: later steps get the new "
          + "value, and a rollback that reads it stops for your decision"))
  }

  /// After a reload, records each secret output of the task that still has no value as lost.
  func reloadedSecretOutputs(_ id: TaskID, _ end: ExchangeEnd) {
    for output in run.state.index.step(id.step)?.outputs ?? []
    where run.state.index.secretFlow.contains(id.step, output.name) {
      let slot = run.state.slot(of: output.name, by: id)
      guard !run.state.owner.heldOutputs.contains(slot) else { continue }
      let problem =
        end.verdict == .complete ? "it printed an invalid value" : end.outputProblem
      run.record(.outputLost(id, name: output.name, problem: problem))
    }
  }
}
