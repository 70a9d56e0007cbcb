import RunbookPlan

/// Checks the names after the `summary` of a report. They can be resolved only once all parts are expanded.
enum SummaryRules {
  static func check(_ plan: Plan, in scope: FileScope) {
    guard plan.reports.contains(where: { $0.summary != nil }) else { return }
    let index = PlanIndex(plan)
    let outputs = index.steps.flatMap(\.outputs).map(\.name)
    for case .report(let report) in scope.loaded.tree.body.declarations {
      for entry in report.summary {
        guard let name = entry.literal, !outputs.contains(name), index.nodes(endingIn: name).isEmpty
        else { continue }
        scope.reporter.report(
          .unknownName, "no output, step or phase is named `\(name)`", entry.range,
          help: Suggestion.help(for: name, among: outputs + index.steps.map(\.name))
            ?? "name an output, or the end of the path of a step or phase")
      }
    }
  }
}
