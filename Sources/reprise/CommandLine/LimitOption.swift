import ArgumentParser
import Runbook

/// `--limit`, as Ansible has it: hosts and groups, with commas or repeated.
struct LimitOption: ParsableArguments {
  @Option(
    name: .customLong("limit"),
    help: ArgumentHelp(
      "Only on these hosts; groups and lists with commas too, may be repeated.",
      valueName: "host|group"))
  var given: [String] = []

  func validate() throws {
    // `--limit "$UNSET"` must not mean all hosts.
    if given.contains(where: { $0.split(separator: ",").isEmpty }) {
      throw ValidationError("--limit names no host")
    }
  }

  var words: [String] { given.flatMap { $0.split(separator: ",").map(String.init) } }

  /// The selected hosts; nil means all.
  static func hosts(_ words: [String], of state: RunState) throws(CommandError) -> Set<String>? {
    if words.isEmpty { return nil }
    do throws(NeitherHostNorGroup) {
      return try state.hosts(named: words)
    } catch {
      throw .usage(
        "--limit \(error.word): no host or group of this runbook is called so",
        help: Suggestion.help(for: error.word, among: error.candidates)
          ?? (error.candidates.isEmpty
            ? "it has none" : "there are \(error.candidates.prefix(12).joined(separator: ", "))"))
    }
  }
}

extension Binding {
  func limited(to words: [String], _ plan: Plan) throws(CommandError) -> Binding {
    let hosts = try LimitOption.hosts(words, of: RunState(plan: plan, binding: self))
    return hosts.map { limited(to: $0) } ?? self
  }
}
