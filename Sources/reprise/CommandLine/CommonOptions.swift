import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

extension ColorChoice: ExpressibleByArgument {}

/// Options of every command.
struct CommonOptions: ParsableArguments {
  @Option(
    name: .customLong("state"),
    help: ArgumentHelp(
      "Where runs are kept: a directory, or postgres://… for several machines (default: $REPRISE_STATE, "
        + "else the configuration's, else state/ beside runbooks/, else ~/.local/state/reprise-runs).", valueName: "dir"))
  var stateOption: String?

  @Option(
    help: ArgumentHelp(
      "The service's configuration (default for other commands than serve and standby: $REPRISE_CONFIG, else "
        + "/etc/reprise/reprise.conf for the account reprise).", valueName: "file"))
  var config: String?

  @Option(help: ArgumentHelp("Have this `reprise serve` carry the command out (default: $REPRISE_SERVER).", valueName: "url"))
  var server: String?

  @Option(help: ArgumentHelp("Colours: auto, always or never.", valueName: "when"))
  var color: ColorChoice = .auto

  var location: StateLocation { StateLocation(given: stateOption) }
  var commands: Commands { location.commands }

  var style: Style { Terminal.style(.standard, color: color) }
  var errorStyle: Style { Terminal.style(.error, color: color) }

  /// The width at which table rows are cut; nil for a pipe, which gets them whole.
  var tableWidth: Int? {
    Terminal.isTerminal(.standard) ? Terminal.size(.standard).width : nil
  }
}

/// Where runbooks are.
struct RunbookOptions: ParsableArguments {
  @Option(
    name: .customLong("runbooks"),
    help: ArgumentHelp(
      "The runbook directory (default: runbooks/ here or above, else the built-in runbooks).",
      valueName: "dir"))
  var directoryOption: String?

  var directory: String { directoryOption ?? DefaultPlaces.runbooks }
}
