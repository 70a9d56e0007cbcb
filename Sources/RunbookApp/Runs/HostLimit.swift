import RunbookCore

/// Resolves the words of `--limit` to hosts.
package enum HostLimit {
  /// The selected hosts; nil means all.
  package static func hosts(_ words: [String], of state: RunState) throws(CommandError) -> Set<
    String
  >? {
    if words.isEmpty { return nil }
    do throws(NeitherHostNorGroup) {
      return try state.hosts(named: words)
    } catch {
      throw .usage(
        "--limit \(error.word): this runbook has no such host or group",
        help: Suggestion.help(for: error.word, among: error.candidates)
          ?? (error.candidates.isEmpty
            ? "it has none" : "there are \(error.candidates.prefix(12).joined(separator: ", "))"))
    }
  }
}

extension Binding {
  package func limited(to words: [String], _ plan: Plan) throws(CommandError) -> Binding {
    let hosts: Set<String>? = try HostLimit.hosts(words, of: RunState(plan: plan, binding: self))
    return hosts.map { limited(to: $0) } ?? self
  }
}
