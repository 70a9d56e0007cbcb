import RunbookCore

/// What a step is about to run, for a person who has asked to see each change first.
package struct ComingChange {
  private let instance: Instance
  private let state: RunState

  package init(_ instance: Instance, in state: RunState) {
    (self.instance, self.state) = (instance, state)
  }

  package var lines: [Line] {
    let tasks: [TaskID] = (state.steps[instance]?.hosts ?? []).map {
      TaskID(instance.path, on: $0, batch: instance.batch)
    }.filter { state.tasks[$0]?.outcome == nil }
    guard let step = state.index.step(instance.path), let first = tasks.first else { return [] }
    let sites: [String] = tasks.map { Words.host(state.site(of: $0)) }.withoutRepeats
    let title: String = step.title.map { " (\($0))" } ?? ""
    let user: String = state.user(of: first).map { ", as \($0)" } ?? ""
    let head: Line = Line("Next: \(step.path)\(title) on \(Words.list(sites, most: 12))\(user)")
    let pieces: [ForecastCode] = ForecastCode.pieces(of: step).filter {
      [.unless, .run, .reboot, .content, .validate, .apply].contains($0.role)
    }
    return [head] + action(of: step, first) + pieces.flatMap { $0.lines(.whole) }
      + values(for: pieces, of: step, first, isOneOfMany: tasks.count > 1)
  }

  /// Longer code is listed whole, among the pieces.
  private func action(of step: Step, _ id: TaskID) -> [Line] {
    if case .run? = step.action, let code = step.action?.code,
      code.file != nil || code.text.contains("\n")
    {
      return []
    }
    let text: String? = step.action?.forecast {
      state.text($0, for: id, environment: step.environment)
    }
    return text.map { [Line("    " + $0)] } ?? []
  }

  private func values(for pieces: [ForecastCode], of step: Step, _ id: TaskID, isOneOfMany: Bool)
    -> [Line]
  {
    let mentions: [Mentions] = pieces.map {
      Mentions(in: $0.code, state.plan.environments[step.environment])
    }
    let mask: CredentialMask = CredentialMask(state.plan, state.binding)
    let attempt: Int = (state.tasks[id]?.attempts.count ?? 0) + 1
    let used: [String] = state.environmentValues(
      for: id, environment: step.environment, attempt: attempt
    )
    .filter { value in mentions.contains { $0.contains(value.key) } }
    .map { "\($0.key)=\(ShellQuoting.word(Printable.words(of: mask($0.value), width: 200)))" }
    if used.isEmpty { return [] }
    let place: String = isOneOfMany ? " (on \(Words.host(id.target)))" : ""
    return [Line("    with " + used.sorted().joined(separator: " ") + place)]
  }
}
