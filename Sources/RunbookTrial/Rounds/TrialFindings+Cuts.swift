import RunbookCore
import RunbookRehearsal
import RunbookReport

/// What has gone wrong after an action was cut. A step gets one finding for its rollback and one for its resume.
///
/// It is an error if the hosts end wrong, or if the step has claimed to cope. Where Reprise would stop for an operator, and nothing is
/// lost, it is a warning.
extension TrialFindings {
  mutating func add(_ round: Round.Outcome, after cut: Cut, usual: Round.Outcome, _ excuses: Excuses) {
    let aftermath: Round.Aftermath = round.aftermath
    guard aftermath.hasFailed else { return add(round, of: nil, when: "", usual: usual) }
    let place: String = "the action failed " + cut.place
    let claims: Bool = index.step(cut.step)?.rerunIfInterrupted == true
    if let failure = aftermath.resumeFailure {
      return once(
        "resume", cut, isError: claims, "if it fails halfway, a resume can't get past it",
        [place, "then " + failure.text] + failure.details,
        "make the action safe to repeat" + (claims ? ", or remove `if interrupted rerun`" : ""))
    }
    if case let wrong = differences(round, from: usual, after: cut, excuses), !wrong.isEmpty {
      return once(
        "resume", cut, isError: true, "if it fails halfway, a resume ends with another result",
        [place] + ChangeList(wrong).lines, "make the action safe to repeat")
    }
    if let failure = round.failure {
      return once(
        "rollback", cut, isError: true, "if it fails, the run can't be rolled back",
        [place, "then " + (failure.step.map { $0 + ": " } ?? "") + failure.text] + failure.details,
        "make the rollbacks work however far this action got")
    }
    judgeRollback(round, cut, place)
  }

  private mutating func judgeRollback(_ round: Round.Outcome, _ cut: Cut, _ place: String) {
    let aftermath: Round.Aftermath = round.aftermath
    let changes: [HostChange] = round.verdict.leftovers.filter { !$0.isUncompared }.map(\.change)
      .filter { !reported.contains($0.item.name) }
    let failure: [String] = aftermath.rollbackFailure.map { ["then " + $0.text] + $0.details } ?? []
    let checks: [String] = round.checks.keys.filter { !reported.contains($0.name) }
      .map { Printable.text($0.check.text) + "  gives another answer" }.withoutRepeats.sorted()
    let lost: [HostChange] = changes.filter { $0.before != nil && !aftermath.touched.contains($0.item) }
    if !lost.isEmpty {
      return once(
        "rollback", cut, isError: true,
        "if it fails, its rollback damages what the action had not touched on " + Self.hosts(of: lost),
        [place] + ChangeList(lost).lines + failure,
        "make its `rollback` look at how far the action got" + Self.hint(lost[0].item.name))
    }
    if !changes.isEmpty || !checks.isEmpty {
      return once(
        "rollback", cut, isError: !aftermath.neededOperator || changes.contains { $0.before != nil },
        "if it fails, its rollback leaves the hosts not as before",
        [place] + ChangeList(changes).lines + checks + failure,
        "make its `rollback` undo a half-finished action too"
          + (ChangeList(changes).first.map(Self.hint) ?? ""))
    }
    guard !failure.isEmpty, !aftermath.neededOperator else { return }
    once(
      "rollback", cut, isError: false,
      "if it fails, its rollback fails too, although nothing is left to undo", [place] + failure,
      "make its `rollback` succeed however far the action got")
  }

  /// What the resumed action has left otherwise than an uncut one. A file with a timestamp differs between any two runs, but
  /// has as many lines.
  private func differences(
    _ round: Round.Outcome, from usual: Round.Outcome, after cut: Cut, _ excuses: Excuses
  ) -> [HostChange] {
    let expected: [HostItem: ItemState?] = usual.timeline.results(of: cut.step)
    return (round.results ?? [:]).compactMap { item, state -> HostChange? in
      guard case let before?? = expected[item], let state, !item.name.hasPrefix("/var/log/"),
        excuses.reason(for: item.name) == nil, !round.verdict.noise.contains(item), let old = before.text, let new = state.text,
        old.count != new.count
      else { return nil }
      return HostChange(item: item, before: before, after: state)
    }.sorted { $0.item < $1.item }
  }

  /// A warning does not keep a later cut from showing an error.
  private mutating func once(
    _ subject: String, _ cut: Cut, isError: Bool, _ text: String, _ details: [String], _ remedy: String
  ) {
    let name: String = "\(subject) of the cut \(cut.step)"
    guard !reported.contains(name), reported.insert(isError ? name : "warning for " + name).inserted else { return }
    add(RehearsalFinding(isError: isError, step: cut.step, text: text, details: details, remedy: remedy))
  }
}
