import ArgumentParser

/// How a run takes over an edited runbook, or goes back.
struct EditOptions: ParsableArguments {
  @Flag(help: "Continue with the edited runbook, after showing what changed.")
  var adopt: Bool = false
  @Flag(help: "Like --adopt, but first undo the run back to the first step that differs.")
  var rewind: Bool = false
  @Flag(help: "Go on with the version that the run has stored, although something was edited.")
  var original: Bool = false
  @Option(
    help: ArgumentHelp(
      "Undo the run back to this step or phase, and go forward again.", valueName: "step[#batch]"))
  var rewindTo: String?
}
