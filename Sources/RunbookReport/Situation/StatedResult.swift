import RunbookCore

/// What a runbook says about its own run, through outputs that are marked `result`.
package struct StatedResult: Sendable, Encodable {
  /// The latest statement comes first.
  package let text: String
  /// The run has changed something since.
  package let isOutdated: Bool

  private struct Statement {
    let name: String
    let order: Int
    let text: String
    /// It is `fresh`, and so worse than none once the run has changed something.
    let isAboutThePresent: Bool
    /// Its default, if the run has tried in vain to read it again.
    let fallback: String?
  }

  /// A statement is replaced by a later one of the same name or, if the run has changed something since, by any.
  package init?(_ state: RunState) {
    let steps: [Step] = state.index.steps.filter { $0.outputs.contains { $0.isResult == true } }
    if steps.isEmpty { return nil }
    let lastChange: Int =
      state.tasks(where: state.hasChangedHost).map { $0.endOrder ?? .max }.max() ?? -1
    let all: [Statement] = steps.flatMap { Self.statements(of: $0, in: state) }
      .compactMap { one in
        guard one.isAboutThePresent, one.order < lastChange else { return one }
        return one.fallback.map {
          Statement(
            name: one.name, order: Self.now,
            text: "\($0) (the default: \(one.name) could not be read again)",
            isAboutThePresent: true, fallback: nil)
        }
      }
    guard let latest = all.map(\.order).max() else { return nil }
    var names: Set<String> = []
    let current = all.enumerated().sorted {
      ($1.element.order, $0.offset) < ($0.element.order, $1.offset)
    }
    .map(\.element).filter { $0.order >= min(latest, lastChange) && names.insert($0.name).inserted }
    text = current.map(\.text).joined(separator: "\n\n")
    isOutdated =
      latest != Self.now
      && (latest < lastChange || lastChange >= 0 && state.rollbacks[Instance("")] != nil)
  }

  /// With a warning before it, if it is outdated.
  package func lines(_ words: ReportWords) -> [String] {
    let warning = words(
      "Before the run's latest changes:", "Avant les derniers changements de cette exécution :")
    return (isOutdated ? [warning] : [])
      + text.utf8.split(separator: 10, omittingEmptySubsequences: false).map {
        Printable.text(bytes: $0.last == 13 ? $0.dropLast() : $0)
      }
  }

  /// Whether the line is a command for this run, such as `reprise resume 7f3c`.
  static func isCommand(_ line: some StringProtocol, for run: String) -> Bool {
    let words = line.split(separator: " ")
    return words.count > 2 && words[0] == "reprise" && words[2] == run
      && (words[1] == "resume" || words[1] == "rollback") && !words.contains("--state")
  }

  func offersWayWithoutHosts(for run: String) -> Bool {
    text.split(separator: "\n").contains {
      Self.isCommand($0, for: run) && $0.split(separator: " ").contains("--without")
    }
  }

  private static func statements(of step: Step, in state: RunState) -> [Statement] {
    let ended: [TaskState] = state.tasks {
      $0.id.step == step.path && $0.outcome != nil && $0.outcome != .abandoned
    }
    let tasks: [TaskState] = state.inInventoryOrder(
      ended.sorted { $0.endOrder ?? 0 < $1.endOrder ?? 0 }, by: \.id.host)
    return step.outputs.filter { $0.isResult == true }.compactMap { output in
      let isFresh: Bool = tasks.contains { state.owner.refreshed[$0.id]?[output.name] != nil }
      let values: [(label: String, text: String)] = tasks.compactMap { task in
        let value: Value? =
          isFresh
          ? state.owner.refreshed[task.id]?[output.name]
          : state.outputs[state.slot(of: output.name, by: task.id)]
        let text: String = value?.environmentText ?? ""
        let label = (output.isByHost ? task.id.host ?? "" : "") + state.itemSuffix([task.id])
        return text.isEmpty ? nil : (String(label.drop { $0 == " " }), text)
      }
      let texts: [String] = ReportPage.grouped(values, by: \.text).map { same in
        let labels: [String] = same.map(\.label).filter { !$0.isEmpty }.withoutRepeats
        let text: String = same[0].text
        if labels.isEmpty { return text }
        return Words.list(labels) + (text.utf8.contains(10) ? ":\n" : ": ") + text
      }
      if texts.isEmpty { return nil }
      let rest: [String] =
        texts.count > Limits.resultTexts ? ["and \(texts.count - Limits.resultTexts) more"] : []
      let wasAskedAgain: Bool = tasks.contains { state.owner.refreshed[$0.id] != nil }
      let fallback: String = wasAskedAgain ? output.defaultValue?.environmentText ?? "" : ""
      return Statement(
        name: output.name, order: isFresh ? now : tasks.compactMap(\.endOrder).max() ?? 0,
        text: (Array(texts.prefix(Limits.resultTexts)) + rest).joined(separator: "\n"),
        isAboutThePresent: output.isFresh == true, fallback: fallback.isEmpty ? nil : fallback)
    }
  }

  /// The order of a `fresh` output that was read after everything else.
  private static let now: Int = .max
}
