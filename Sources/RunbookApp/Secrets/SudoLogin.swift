import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem
import RunbookTransport

/// Obtains the sudo password for a run, from the operator or from the secret `sudo_password`.
///
/// The state is per process: a command asks once and tries a wrong password once per host, however many runs
/// and transports it works with.
package enum SudoLogin {
  package static let flag: String = "--ask-sudo-password"
  /// Answers the flag's prompt, for commands without a terminal.
  static let variable: String = "REPRISE_SUDO_PASSWORD"
  static let passwords: SudoPasswords = SudoPasswords()

  @MainActor private static var typed: [UInt8]?

  /// Gives the password to the run's hosts that have none yet. Reads nothing unless a step has `as`.
  ///
  /// - Parameters:
  ///   - directory: the runbook's directory, if the state does not describe a run.
  ///   - asks: the flag was given. A run that was started with it asks in any case.
  ///   - known: secrets that have already been read.
  @MainActor package static func prepare(
    _ state: RunState, directory: String? = nil, asks: Bool, known: SecretVault? = nil
  ) async throws(SecretProblem) {
    let hosts: [Destination] = [.local] + state.binding.hosts.map(Destination.remote)
    guard state.index.steps.contains(where: { $0.user != nil }),
      !hosts.allSatisfy(passwords.hasPassword)
    else { return }
    let secret = state.plan.secrets.first { $0.name == SecretDeclaration.sudoPassword }
    let password: [UInt8]
    if asks || (state.description?.connection ?? []).contains(flag) {
      password = try ask()
    } else if let secret, let value = known?.value(of: secret.id) {
      password = value
    } else if let secret {
      let reader = SecretReading(
        state.plan, state.binding, directory: directory ?? state.description?.directory ?? "")
      password =
        secret.source == .prompt && HandedSecrets.received.value(of: secret) == nil
        ? try ask() : try await reader.read(secret)
    } else {
      return
    }
    guard (1...Limits.sudoPasswordBytes).contains(password.count),
      Set(password).isDisjoint(with: [0, 10, 13])
    else {
      throw problem(
        "it must be one line of 1 to \(Limits.sudoPasswordBytes) bytes", "supply only the password")
    }
    let busy = hostsRunningSudo(state)
    for host in hosts { passwords.set(password, for: host, isInUse: busy.contains(host.target)) }
  }

  /// For commands that visit the files of many runs: a password that can't be read is only a warning.
  @MainActor package static func prepareVisit(_ source: RunSource, asks: Bool) async {
    let state = RunState(plan: source.plan, binding: source.binding)
    guard state.keepingUsers.contains(where: { $0 != nil }) else { return }
    let run = source.description
    do throws(SecretProblem) {
      try await prepare(
        state, directory: run.directory, asks: asks || run.connection.contains(flag))
    } catch {
      let text = "No sudo password for run \(run.id): \(error.reason); \(error.remedy)"
      Output.error.write(Printable.text(text) + "\n")
    }
  }

  static func hostsRunningSudo(_ state: RunState) -> Set<Target> {
    Set(
      state.attempts.values.filter {
        $0.isInFlight && state.users(of: $0.task).contains { $0 != nil }
      }
      .map { state.site(of: $0.task) })
  }

  @MainActor private static func ask() throws(SecretProblem) -> [UInt8] {
    if let typed { return typed }
    if let given = Caller.current?.request.sudoPassword ?? Terminal.environment(variable) {
      return Array(given.utf8)
    }
    guard Terminal.isAttended else {
      throw problem("there is no terminal to prompt on", "use a terminal, or set \(variable)")
    }
    guard let line = HiddenInput.line(after: "sudo password: ") else {
      throw problem("nothing was entered", "type it, then press Enter")
    }
    typed = line
    return line
  }

  private static func problem(_ reason: String, _ remedy: String) -> SecretProblem {
    SecretProblem(name: SecretDeclaration.sudoPassword, reason: reason, remedy: remedy)
  }
}

extension RunSession {
  /// Call after `readSecrets`. A cancel needs the password only to signal actions that run under sudo, and for a
  /// `rollback at end or failure`.
  @MainActor package func readSudoPassword(asks: Bool) async throws(SecretProblem) {
    if isCancelling, SudoLogin.hostsRunningSudo(opening.state).isEmpty {
      if cancelRunsCode { try? await SudoLogin.prepare(opening.state, asks: asks, known: secrets) }
      return
    }
    try await SudoLogin.prepare(opening.state, asks: asks, known: secrets)
  }
}
