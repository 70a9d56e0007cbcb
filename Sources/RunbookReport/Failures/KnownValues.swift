import RunbookCore

/// Puts a run's values in the place of `$name` and `${name}`, in what a screen quotes from the runbook.
///
/// A name stays if its value is a credential, is too long for a line, or differs between the tasks.
struct KnownValues {
  private let state: RunState
  private let ids: [TaskID]
  private let environment: Int
  /// The state from which a task has got its values.
  private let view: (TaskID) -> RunState

  private static let mostCharacters: Int = 80
  private static let credentialParts: [String] = [
    "passw", "passphrase", "secret", "token", "apikey", "kennwort",
  ]
  private static let credentialWords: Set<Substring> = ["pass", "passe", "pw", "pwd", "key"]

  init(of ids: [TaskID], _ step: Step, in state: RunState, view: ((TaskID) -> RunState)? = nil) {
    self.state = state
    self.ids = ids
    environment = step.environment
    self.view = view ?? { state.asSeen(by: $0) ?? state }
  }

  /// For a path or an address.
  func filled(text: String) -> String {
    text.replacing(#/\$(?:\{(\w+)\}|(\w+))/#) { match in
      value(of: String(match.1 ?? match.2 ?? "")) ?? String(match.0)
    }
  }

  /// For a line of `code`, which means the same afterwards. Other languages than the shell's have no `$name`.
  func filled(_ line: String, of code: Code) -> String {
    guard code.isShell, line.contains("$") else { return line }
    let own: [String] = ShellCode(state.plan.environments[environment].shell + "\n" + code.text)
      .assigned
    return ShellLine(line).filled { own.contains($0) ? nil : value(of: $0) }
  }

  /// The check's text without backticks.
  func text(of check: Check) -> String {
    let text: String = check.text.filter { $0 != "`" }
    guard case .code(let code, _) = check.subject else { return filled(text: text) }
    return filled(text, of: code)
  }

  private func value(of name: String) -> String? {
    guard !isCredential(name), let first = ids.first, let text = value(of: name, for: first),
      text.count <= Self.mostCharacters, !text.unicodeScalars.contains(where: Printable.isUnfit),
      ids.dropFirst().allSatisfy({ value(of: name, for: $0) == text })
    else { return nil }
    let mask: CredentialMask = CredentialMask(state.plan, state.binding)
    var parts: [String] = [text]
    if case .joined(let pieces)? = state.plan.environments[environment].meanings[name] {
      parts += pieces.compactMap { $0.value(given: state.binding.inputs)?.environmentText }
    }
    return parts.allSatisfy { mask($0) == $0 } ? text : nil
  }

  private func value(of name: String, for id: TaskID) -> String? {
    if name == "reprise_delegate", case let site = state.site(of: id), site != id.target {
      return site.name
    }
    return view(id).evaluate(.name(name), environment: environment, for: id)?.environmentText
  }

  /// A `secret` has no value in a run. An inventory's column, or an input of an old run, may hold one all the same.
  private func isCredential(_ name: String) -> Bool {
    let lower: String = name.lowercased()
    if Self.credentialParts.contains(where: { lower.contains($0) })
      || lower.split(separator: "_").contains(where: Self.credentialWords.contains)
    {
      return true
    }
    let output: String = name.hasSuffix("_by_host") ? String(name.dropLast("_by_host".count)) : name
    guard let reference = state.outputReference(output, environment: environment) else {
      return false
    }
    return reference.writers.contains { state.index.secretFlow.contains($0, reference.name) }
  }
}
