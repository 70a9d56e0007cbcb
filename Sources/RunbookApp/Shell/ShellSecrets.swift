import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// Gets the secrets of a task again, since a run stores none. One that can't be had is only a warning: the person may be
/// looking for the cause of just that.
@MainActor struct ShellSecrets {
  private(set) var vault: SecretVault
  private let state: RunState

  /// Reads every declared secret, so that all are masked, but prompts only for those that may be needed.
  init(for shell: TaskShell, command: String?, in state: RunState) async throws(SecretProblem) {
    var needed: Set<SecretID> = shell.secrets(for: command)
    let blank: ExchangeBuilder = ExchangeBuilder(state, SecretVault([], reader: nil))
    for writer in Self.writers(for: shell.id, in: state) {
      needed.formUnion(blank.secrets(for: writer, isReload: true))
    }
    let declared: [SecretDeclaration] = state.plan.secrets
    let reader: SecretReading = SecretReading(
      state.plan, state.binding,
      prompted: try SecretPrompt.ask(declared.filter { needed.contains($0.id) }),
      directory: state.description?.directory ?? "")
    var vault: SecretVault = SecretVault(declared, reader: reader)
    for secret in declared {
      do throws(SecretProblem) {
        vault.keep(try await vault.read([secret.id]))
      } catch {
        Self.warn(error.name, error.reason)
      }
    }
    (self.vault, self.state) = (vault, state)
  }

  /// The tasks whose secret outputs this one reads, or may find on its host, each after those that it reads itself.
  static func writers(for id: TaskID, in state: RunState) -> [TaskID] {
    var (seen, ordered): (Set<TaskID>, [TaskID]) = ([], [])
    func add(_ writer: TaskID) {
      guard seen.insert(writer).inserted else { return }
      visit(writer)
      ordered.append(writer)
    }
    func visit(_ reader: TaskID) {
      for slot in state.secretSlots(readBy: reader) { state.secretWriters[slot].map(add) }
    }
    visit(id)
    for writer in state.secretWriters.values.sorted(by: { $0.description < $1.description })
    where writer.host == id.host || state.steps[writer.instance]?.hosts.count == 1 {
      add(writer)
    }
    return ordered
  }

  mutating func readOutputs(of writer: TaskID, key: String, on host: HostInquiry) async {
    guard let outputs = state.index.step(writer.step)?.outputs,
      let exchange = ExchangeBuilder(state, vault).secretOutputQuestions(for: writer, key: key)
    else { return }
    let reply: HostInquiry.Reply? = exchange.problem == nil ? try? await host.ask(exchange) : nil
    for (position, output) in outputs.enumerated()
    where state.index.secretFlow.contains(writer.step, output.name) {
      guard let answer = reply?.answers.last(where: { $0.index == position }),
        answer.answer == .holds, let value = try? Value(answer: answer, as: .string),
        value.environmentText.utf8.count >= Limits.leastSecretBytes
      else {
        Self.warn(output.name, "\(writer) has not printed it again")
        continue
      }
      vault.keep([
        state.slot(of: output.name, by: writer).secretID: Array(value.environmentText.utf8)
      ])
    }
  }

  static func warn(_ name: String, _ reason: String) {
    Output.error.write(
      Printable.text("warning: the secret \(name) can't be read, and is not masked: \(reason)")
        + "\n")
  }
}
