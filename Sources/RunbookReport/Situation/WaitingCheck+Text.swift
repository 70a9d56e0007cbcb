import RunbookCore

extension WaitingCheck {
  package var isInconclusive: Bool { answer.answer == .cannotTell }

  /// Equal for the tasks that get the same status from the same check.
  var likeness: String { "\(task.id.step) \(isRollback) \(answer.index) \(answer.status)" }

  /// The first line that it has printed, on either stream.
  package var found: String? {
    [answer.text, answer.errorText].map { Printable.firstLine($0).text }.first { !$0.isEmpty }
      .map { Printable.head(of: $0, width: 300) }
  }

  /// What to do about an inconclusive status.
  package func remedies(in state: RunState, _ words: ReportWords) -> [String] {
    guard isInconclusive, let step = state.index.step(task.id.step) else { return [] }
    let own = check.remedy.map { state.text($0, for: task.id, environment: step.environment) }
    let rewrite = CheckText.translation(check, answer).map {
      words("if \(answer.status) means no, add", "si \(answer.status) veut dire non, ajouter")
        + " `\($0.ending)`"
    }
    let edit = words(
      "if the check is wrong: stop, edit it, and resume with --adopt",
      "si le contrôle est faux : arrêter, le corriger, reprendre avec --adopt")
    return [own, rewrite, edit].compactMap(\.self)
  }
}

/// The checks that a run waits for. Those of one step that get the same status are described once.
///
///     ▶ restart on web-1 and web-2 is waiting, for up to 9m58s: the check is inconclusive
///         asked   systemctl is-active ngnix
///         found   inactive                                        (exit status 4)
struct WaitingText {
  let state: RunState
  let commands: Commands

  private static let mostGroups: Int = 6

  func lines(_ checks: [WaitingCheck], now: Timestamp) -> [Line] {
    let groups = Dictionary(grouping: checks, by: \.likeness)
    let lines = groups.keys.sorted().prefix(Self.mostGroups).flatMap {
      block(groups[$0] ?? [], now)
    }
    guard checks.contains(where: \.isInconclusive) else { return lines }
    let command = commands.stop(state.runID) + " && " + commands.text(of: .resumeAdopting, state)
    return lines + Line("If the check is wrong, edit it, then:  ").ending(with: command)
  }

  private func block(_ alike: [WaitingCheck], _ now: Timestamp) -> [Line] {
    guard let first = alike.first else { return [] }
    let name = first.task.id.step + state.place(alike.map(\.task.id))
    let left = DurationText.elapsed(max(0, first.deadline.milliseconds - now.milliseconds) + 999)
    var line = Line()
    line.append(ShownState.running.glyph)
    line.append(" " + (first.isRollback ? "the rollback of " : "") + name, .strong)
    line.append(" is waiting, for up to \(left)")
    if first.isInconclusive { line.append(": the check is inconclusive", .attention) }
    return [line]
      + CheckText(state: state, commands: commands).lines(first.check, first.answer, of: first.task)
  }
}
