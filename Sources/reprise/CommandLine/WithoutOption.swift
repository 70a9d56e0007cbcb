import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookReport

/// `--without HOST`
struct WithoutOption: ParsableArguments {
  @Option(
    name: .customLong("without"),
    help: ArgumentHelp(
      "A host that is gone for good: the run never contacts it again. May be repeated, or a list "
        + "with commas.", valueName: "host"))
  private var given: [String] = []

  var hosts: [String] {
    given.flatMap { $0.split(separator: ",", omittingEmptySubsequences: false) }.map(String.init)
  }

  mutating func add(_ hosts: [String]) { given += hosts }

  /// Throws unless every name is a host of the run. Groups are not accepted: the decision can't be taken back.
  func check(against state: RunState) throws(CommandError) {
    let known = state.hostNames
    guard let name = hosts.first(where: { !known.contains($0) }) else { return }
    throw .usage(
      "--without \(Commands.quoted(name)): run \(state.runID) has no such host",
      help: Suggestion.help(for: name, among: known)
        ?? (known.isEmpty ? "it has none" : "its hosts are " + Words.list(known, most: 12)))
  }
}
