import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookReport

/// `--override NAME`
struct OverrideOption: ParsableArguments {
  @Option(
    name: .customLong("override"),
    help: ArgumentHelp(
      "Safeguards to override, comma-separated. The command that stops for one names it. This is journaled.",
      valueName: "name"))
  var given: [String] = []

  /// - Throws: for a name that the command does not take.
  func safeguards(of command: String) throws(CommandError) -> Set<Safeguard> {
    let possible = Safeguard.overridable(by: command)
    var safeguards: Set<Safeguard> = []
    for word in given.flatMap({ $0.split(separator: ",", omittingEmptySubsequences: false) }) {
      guard let safeguard = Safeguard(rawValue: String(word)), possible.contains(safeguard) else {
        throw .usage(
          "`\(command)` has no safeguard `\(word)` to override",
          help: "it has " + Words.list(possible.map(\.rawValue), most: possible.count))
      }
      safeguards.insert(safeguard)
    }
    return safeguards
  }

  /// A line for each safeguard of the command, for its help.
  static func table(of command: String) -> String {
    Safeguard.overridable(by: command).map {
      "\($0.rawValue): \(ReportWords(.en).effect(ofOverriding: $0))"
    }.joined(separator: "\n")
  }
}
