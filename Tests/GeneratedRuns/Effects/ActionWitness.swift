/// Watches the `run` actions on the modelled hosts, and their rollbacks. It knows what the hosts have executed and
/// what the operator has typed, and never reads the run's state.
///
/// - An action that has exited with 0 does not start again, unless its step or the operator says so.
/// - The rollback of an action that did not succeed needs a reason.
/// - `unfinished` has the actions on which no successful run may rest.
struct ActionWitness: Sendable {
  private struct Execution: Sendable {
    let number: Int
    let object: ModelledHosts.Object
    /// Nil if it was cut off.
    var status: Int?
    /// The operator has named its step since it started, or has edited the action.
    var isDecided = false
    /// A later one has exited with 0, even if a `rollback at end` has undone that since.
    var isMadeUpFor = false
  }

  private(set) var findings: [String] = []
  /// Those that no rollback has undone, oldest first.
  private var standing: [Site: [Execution]] = [:]
  /// A temporary change that has succeeded once may be taken back again without a question.
  private var succeeded: Set<Site> = []

  /// The sites whose last action has not exited with 0. A failure is excused if `unless` and a check can mend it.
  func unfinished(in runbook: EffectRunbook, accepted: Set<Int>) -> Set<Site> {
    Set(
      standing.filter { site, all in
        guard let last = all.last, let step = runbook.step(site.step) else { return false }
        let hasCheck = step.isChecked || step.has(.expressionCheck)
        let hasUnless = step.has(.unless) || step.has(.unlessExpression)
        let isMended = last.status != nil && hasUnless && hasCheck
        return last.status != 0 && !last.isMadeUpFor && !isMended && !accepted.contains(site.step)
      }.keys)
  }

  mutating func noteDecision(about step: Int) {
    for (site, all) in standing where site.step == step {
      for position in all.indices { standing[site]?[position].isDecided = true }
    }
  }

  mutating func start(
    _ number: Int, _ object: ModelledHosts.Object, of step: EffectRunbook.Step, at site: Site
  ) {
    if let last = standing[site]?.last, last.status == 0, !last.isDecided,
      !step.has(.rerunIfInterrupted)
    {
      findings.append("the action of \(site) had exited with 0, and has started again unasked")
    }
    standing[site, default: []].append(Execution(number: number, object: object))
  }

  mutating func end(_ number: Int, status: Int, at site: Site) {
    guard let position = standing[site]?.firstIndex(where: { $0.number == number }) else { return }
    standing[site]?[position].status = status
    guard status == 0 else { return }
    succeeded.insert(site)
    for earlier in 0..<position { standing[site]?[earlier].isMadeUpFor = true }
  }

  /// - Parameter object: nil if the rollback covers whatever its user has done there.
  mutating func undo(
    _ object: ModelledHosts.Object?, as user: String?, of step: EffectRunbook.Step, at site: Site
  ) {
    func isUndone(_ execution: Execution) -> Bool {
      // A block undoes its steps as a whole.
      step.has(.undoneByBlock)
        || object.map { $0 == execution.object } ?? (execution.object.user == user)
    }
    let undone = standing[site]?.filter(isUndone) ?? []
    standing[site]?.removeAll(where: isUndone)
    let reasons: Set<EffectForm> = [
      .require, .unless, .unlessExpression, .rerunIfInterrupted, .anytime, .undoneByBlock,
    ]
    if !undone.isEmpty, !undone.contains(where: { $0.status == 0 || $0.isDecided }),
      step.forms.isDisjoint(with: reasons), !(step.has(.atEnd) && succeeded.contains(site))
    {
      findings.append("the action of \(site) had not succeeded, and was undone unasked")
    }
  }
}
