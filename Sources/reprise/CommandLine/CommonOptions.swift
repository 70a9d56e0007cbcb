import ArgumentParser
import Runbook

/// `--color`
enum ColorChoice: String, ExpressibleByArgument, CaseIterable {
  case auto, always, never
}

/// Options of every command.
struct CommonOptions: ParsableArguments {
  @Option(
    name: .customLong("state"),
    help: ArgumentHelp(
      "Where runs are kept: a directory, or postgres://… for several machines (default: $REPRISE_STATE, "
        + "else state/ beside runbooks/, else ~/.local/state/reprise-runs).", valueName: "dir"))
  var stateOption: String?

  @Option(help: ArgumentHelp("Colours: auto, always or never.", valueName: "when"))
  var color: ColorChoice = .auto

  static let stateVariable = "REPRISE_STATE"

  /// The directory of the SQLite file, or the address of a database.
  var state: String {
    let known = Terminal.environment(Self.stateVariable)
    // Commands that we print or start have the address without its password. Restore it from the variable.
    if let known, Self.shown(known) == stateOption { return known }
    return stateOption ?? known ?? DefaultPlaces.state
  }

  /// The state for display: an absolute directory, or an address without its password.
  var shownState: String { isDatabase ? Self.shown(state) : Path.whole(state) }

  var style: Style { Terminal.style(.standard, color: color) }
  var errorStyle: Style { Terminal.style(.error, color: color) }

  /// The width at which table rows are cut; nil for a pipe, which gets them whole.
  var tableWidth: Int? {
    Terminal.isTerminal(.standard) ? Terminal.size(.standard).width : nil
  }

  /// Builds the commands that messages suggest, with `--state` if it was given.
  var commands: Commands { Commands(stateFlags: stateFlags, runbooks: DefaultPlaces.wholeRunbooks) }
  var stateFlags: [String] { stateOption.map { ["--state", Self.shown($0)] } ?? [] }
}

/// Where runbooks are.
struct RunbookOptions: ParsableArguments {
  @Option(
    name: .customLong("runbooks"),
    help: ArgumentHelp(
      "The directory of the runbooks (default: runbooks/ here or above, else those in reprise).",
      valueName: "dir"))
  var directoryOption: String?

  var directory: String { directoryOption ?? DefaultPlaces.runbooks }
}
