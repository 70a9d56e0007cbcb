import RunbookCore

/// What a run was asked to do, whoever has started it. Only a success of the same work mends a failure.
package struct Work: Hashable, Sendable {
  package let identity: RunIdentity
  /// Those that differ from their defaults. So the work stays the same if a fix adds an input, or edits a default.
  package let inputs: [String: Value]
  /// The choice of hosts and steps, as options in a fixed order.
  private let choices: [String]

  package init(_ state: RunState) {
    identity = state.identity
    inputs = state.binding.inputs.filter { name, value in
      value != state.plan.inputs.first { $0.name == name }?.defaultValue
    }
    let patterns: [Substring] = (state.description?.limit ?? []).flatMap {
      $0.split(separator: ",")
    }
    var choices: [String] = patterns.map { "--limit=" + $0 }
    choices += state.binding.selection?.arguments ?? []
    // An environment's inventory is no choice, and its file may move.
    if identity.environment == nil, let path = state.description?.inventory {
      choices.append("--inventory=" + path)
    }
    if let command = state.binding.command { choices += [command.hosts, command.code] }
    self.choices = Set(choices).sorted()
  }

  /// The same words for the same work, in every process.
  package var words: [String] {
    [identity.description] + inputs.map { "\($0.key)=\($0.value.inputText)" }.sorted() + choices
  }
}
