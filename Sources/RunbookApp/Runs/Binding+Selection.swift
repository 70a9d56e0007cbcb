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
    let kept = earlier.map { _ in
      "the run was started with `\(selection.arguments.joined(separator: " "))`: keep these names, or start a new run"
    }
    do throws(SelectionProblem) {
      binding = try selecting(selection, of: plan, after: earlier)
    } catch {
      switch error {
      case .unknown(let name, let paths):
        throw .usage(
          "\(plan.name) has no step or phase `\(name)`",
          help: kept ?? Suggestion.help(for: name, among: paths + paths.map(Path.name)) ?? "it has "
            + Words.list(paths, most: 12))
      case .ambiguous(let name, let paths):
        throw .usage(
          "several steps or phases are called `\(name)`",
          help: kept ?? "specify one: " + Words.list(paths, most: 8))
      case .dependent(let name):
        throw .usage(
          "`\(name)` runs only with the changes that it applies or undoes",
          help: kept ?? "select or skip those steps instead")
      case .nothingLeft:
        throw .usage(
          "this selection leaves no step to run", help: kept ?? "`reprise graph` shows the steps")
      }
    }
    guard let (step, output) = RunState(plan: plan, binding: binding).firstReaderOfOmitted else {
      return binding
    }
    let writer = output.writers.last ?? ""
    throw .usage(
      "`\(step)` needs the output `\(output.name)` of `\(writer)`, which is not selected",
      help: earlier == nil
        ? "select `\(writer)` too, or skip `\(step)`" : "start a new run that includes `\(writer)`")
  }
}
