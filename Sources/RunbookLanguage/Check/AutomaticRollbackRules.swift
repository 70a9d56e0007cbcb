import RunbookPlan

/// Points out the steps at which a rollback that starts by itself would stop, and wait for a person.
enum AutomaticRollbackRules {
  static func check(_ plan: Plan, _ loader: FileLoader) {
    guard !loader.diagnostics.hasErrors else { return }
    let index = PlanIndex(plan)
    var seen: Set<Origin> = []
    for step in index.steps
    where step.needsReasonToUndo && step.requires.isEmpty && step.unless.isEmpty {
      guard let trigger = trigger(of: step, index), seen.insert(step.origin).inserted else {
        continue
      }
      loader.report(
        .rollbackAsks,
        "if the action of `\(step.name)` fails, \(trigger) has to ask before it undoes that step",
        at: step.origin, length: "step".count,
        help:
          "add the `unless` or `require` that the rollback assumes, or write `rollback anytime` if it "
          + "can't destroy anything that was there before", severity: .warning)
    }
  }

  private static func trigger(of step: Step, _ index: PlanIndex) -> String? {
    if step.onFailure == .rollback { return "`on failure rollback`" }
    if step.onFailure == .continue, step.isUndoneAtEnd == true { return "`rollback at end`" }
    guard let own = index.node(of: step.path) else { return nil }
    for node in sequence(first: own, next: { index[$0].parent }) {
      switch index[node].kind {
      case .firstOf: return "`first of`"
      case .sequence(.rollback, _, _) where !index.isAlternative(node):
        return "`on failure rollback`"
      case .loop(let loop) where loop.onFailure == .rollback: return "`on failure rollback`"
      case .sequence, .step, .parallel, .loop: break
      }
    }
    return nil
  }
}

extension FileLoader {
  /// Reports a place of the finished plan.
  func report(
    _ code: DiagnosticCode, _ summary: String, at origin: Origin, length: Int, help: String,
    severity: Diagnostic.Severity
  ) {
    let place = sources.first { $0.name == origin.file }.flatMap { file in
      file.offset(of: origin).map {
        Place(file, SourceRange($0, min($0 + length, file.bytes.count)))
      }
    }
    report(Diagnostic(code, summary, at: place, help: help, severity: severity))
  }
}
