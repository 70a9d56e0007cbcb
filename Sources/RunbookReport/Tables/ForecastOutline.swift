import RunbookCore

/// One step of a forecast, with its lines.
struct ForecastStep {
  let instance: Instance
  var lines: [Line]
  var rows: [ForecastRow] = []
}

/// A long forecast on one screen. Failures, diffs, questions and points of no return keep their lines; the steps
/// between them share a line.
struct ForecastOutline {
  let steps: [ForecastStep]
  let index: PlanIndex

  private enum Kind: String {
    case passes = "passes now"
    case follows = "then"
  }

  private static let screenLines: Int = 24
  /// A shorter runbook is shown in full, however many batches or items it has.
  private static let fewSteps: Int = 10

  static func isNeeded(for lines: [Line], _ index: PlanIndex) -> Bool {
    lines.count > screenLines && index.steps.count > fewSteps
  }

  var lines: [Line] {
    var lines: [Line] = []
    var rest: ArraySlice<ForecastStep> = steps[...]
    while let first = rest.first {
      guard let kind = kind(of: first) else {
        lines += first.lines.prefix(isQuiet(first) ? 2 : .max)
        rest.removeFirst()
        continue
      }
      // A skipped step does not interrupt those that follow each other.
      let alike = rest.prefix {
        self.kind(of: $0) == kind || isSkipped($0) && self.kind(of: $0) != nil
      }
      rest.removeFirst(alike.count)
      lines += paragraph(kind, alike.filter { !isSkipped($0) })
    }
    return lines
  }

  private func isSkipped(_ step: ForecastStep) -> Bool {
    index.step(step.instance.path)?.rollbackBlock != nil
      || step.rows.allSatisfy { $0.verdict == .leftOut }
  }

  /// Whether it has neither a failure, nor a question, nor a diff or the `apply` of one.
  private func isQuiet(_ step: ForecastStep) -> Bool {
    step.rows.allSatisfy { row in
      switch row.verdict {
      case .wouldAsk, .stops, .cannot, .noAnswer: false
      case .wouldRun, .unknown: row.change == nil && index.step(step.instance.path)?.isApply != true
      case .holds, .satisfied, .leftOut: row.change == nil
      }
    }
  }

  /// Nil for a step that is shown by itself.
  private func kind(of step: ForecastStep) -> Kind? {
    guard isQuiet(step), index.step(step.instance.path)?.pointOfNoReturn == nil else { return nil }
    let passes: Bool = step.rows.allSatisfy { row in
      switch row.verdict {
      case .wouldRun, .unknown: false
      default: true
      }
    }
    return passes ? .passes : .follows
  }

  private func paragraph(_ kind: Kind, _ steps: [ForecastStep]) -> [Line] {
    let paths: [String] = steps.map(\.instance.path).withoutRepeats
    guard let first = paths.first, let last = paths.last else { return [] }
    let isBlocked: Bool = steps.flatMap(\.rows).allSatisfy {
      if case .unknown(.blocked) = $0.verdict { true } else { false }
    }
    let all: String = paths.joined(separator: ", ")
    var line: Line = Line("  ")
    line.append((kind == .passes ? ShownState.done : ShownState.toCome).glyph)
    line.append(" \(isBlocked ? "not reached" : kind.rawValue): ")
    line.append(
      paths.count < 3 || all.count < 56 ? all : "\(paths.count) steps, from \(first) to \(last)")
    return [line]
  }
}
