import RunbookCore
import RunbookReport
import RunbookSystem

extension Binding {
  /// Like `selecting`, with errors for a person. Also refuses a selection whose steps would lack an output.
  package func narrowed(to selection: StepSelection, _ plan: Plan, after earlier: RunState? = nil)
    throws(CommandError) -> Binding
  {
    if selection.isEmpty { return self }
    let binding: Binding
    do throws(SelectionProblem) {
      binding = try selecting(selection, of: plan, after: earlier)
    } catch {
      switch error {
      case .unknown(let name, let paths):
        throw .usage(
          "\(plan.name) has no step or phase `\(name)`",
          help: Suggestion.help(for: name, among: paths + paths.map(Path.name)) ?? "it has "
            + Words.list(paths, most: 12))
      case .ambiguous(let name, let paths):
        throw .usage(
          "several steps or phases are called `\(name)`",
          help: "specify one: " + Words.list(paths, most: 8))
      case .dependent(let name):
        throw .usage(
          "`\(name)` runs only with the changes that it applies or undoes",
          help: "select or skip those steps instead")
      case .replaced(let step):
        throw .usage(
          "the run leaves out `\(step)`, and an added step may be its new version",
          help: "keep its name, or start a new run")
      case .nothingLeft:
        throw .usage(
          "this selection leaves no step to run", help: "`reprise graph` shows the steps")
      }
    }
    let state = RunState(plan: plan, binding: binding)
    if Narrowing(state).skippedSteps.count + (binding.omitted?.count ?? 0)
      == state.index.steps.count
    {
      throw .usage(
        "--limit leaves no host for the selected steps", help: "`reprise hosts` shows the groups")
    }
    guard let (step, output) = state.firstReaderOfOmitted else {
      return binding
    }
    let writer = state.omittedWriter(of: output) ?? ""
    throw .usage(
      "`\(step)` needs the output `\(output.name)` of `\(writer)`, which is not selected",
      help: earlier == nil
        ? "select `\(writer)` too, or skip what needs it"
        : "start a new run that includes `\(writer)`")
  }
}
