import ArgumentParser

/// What an operator decides about the tasks of a stopped run.
struct DecisionOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "A task to run again: in doubt, failed after its action or, once confirmed, finished; may be repeated.",
      valueName: "step[@host]")
  )
  var rerun: [String] = []
  @Option(
    help: ArgumentHelp(
      "A task to take as done: in doubt, edited, or failed and finished by hand; may be repeated.",
      valueName: "step[@host]")
  )
  var accept: [String] = []
  @Option(
    help: ArgumentHelp(
      "A failed or waiting rollback to skip, leaving its change in place; may be repeated.",
      valueName: "step[@host]"))
  var skipRollback: [String] = []
  @Option(help: ArgumentHelp("A waiting step to approve; may be repeated.", valueName: "step"))
  var approve: [String] = []
}
