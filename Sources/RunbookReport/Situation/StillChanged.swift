import RunbookCore

/// The changes that a run was meant to take back or to complete, and has not.
package struct StillChanged: Sendable {
  /// Steps with `rollback at end` that are in effect, such as a drained host or a paused failover.
  package let temporary: [TaskID]
  /// Steps with `rollback at end or failure` that are in effect although the run has failed, each with the reason.
  package let exposed: [(task: TaskID, why: Phrase)]
  /// Such steps that the run has undone, and that a resume makes again.
  package let lifted: [TaskID]
  /// The `apply` steps whose files have changed, and that have not run.
  package let unapplied: [TaskID]
  /// Tasks of a successful run whose action had run without success when they were skipped or removed.
  package let dropped: [TaskID]
  /// Results and skipped steps of a successful run that predate a correction.
  package let outdated: [TaskID]
  /// Tasks whose `MixedRollback` has run.
  package let mixed: [TaskID]
  /// Rollbacks that an operator has skipped.
  package let skipped: [TaskID]
  /// The steps that a rollback has passed over, with the runbook's reasons.
  package let irreversible: [(step: StepPath, reason: String)]
  /// What rollbacks have left behind, although they have ended.
  package let remainders: [(task: TaskID, what: Phrase)]
  /// Processes that a timeout or a cancel could not end.
  package let survivors: [(task: TaskID, processes: [String])]

  /// - Parameter isRunning: a process is at work, so a change counts only while the run waits for a person.
  init(_ state: RunState, isRunning: Bool, _ evidence: RunEvidence?) {
    let isAtRest = !isRunning || state.question != nil
    let hasFailed =
      state.outcome.map { $0 != .succeeded } ?? (state.owner.stopReason?.isTrouble == true)
    let standing = hasFailed ? state.standingFailSafeChanges : []
    let atWork = standing.isEmpty ? [] : state.placesAtWork
    exposed = standing.map { ($0, Self.reason(forExposed: $0, atWork: atWork, state)) }
    lifted = isAtRest && state.outcome?.isFinal != true ? state.liftedChanges : []
    temporary = ((isAtRest ? state.owedAtEnd : []) + standing).withoutRepeats
    unapplied = (isAtRest ? state.unapplied : []).filter { id in
      let task = state.tasks[id]
      // An action in flight may yet run its own `apply`.
      if state.outcome == nil, task?.phase == .inFlight { return false }
      if let evidence { return !evidence.hasRefusedFiles(of: id, in: state) }
      // Only its output tells whether a failed action has written its file.
      return task?.hasFailed != true || state.index.step(id.step)?.apply == nil
    }
    dropped = DroppedTasks.all(in: state)
    // A loop has no name of its own.
    let named = Set(state.corrections.outdatedTasks.map(\.step))
    let skips = state.corrections.outdatedDecisions.flatMap { place in
      let loop = state.index.node(named: place.path).flatMap {
        state.index[$0].loop == nil ? nil : $0
      }
      return (loop.map(state.index.paths)?.filter { !named.contains($0) } ?? [place.path]).map {
        TaskID($0, batch: place.batch)
      }
    }
    func rank(_ id: TaskID) -> (Int, String) {
      (state.index.node(named: id.step) ?? .max, id.description)
    }
    outdated =
      state.outcome == .succeeded
      ? (state.corrections.outdatedTasks + skips).sorted { rank($0) < rank($1) } : []
    mixed = state.corrections.mixed.sorted { rank($0) < rank($1) }
    skipped = state.skippedRollbacks
    irreversible = state.notUndone
    remainders = Remainder.all(in: state).map { remainder in
      let (id, what) = (remainder.task, Self.phrase(for: remainder, state, evidence))
      guard let items = remainder.items, !items.isEmpty, items != state.items(at: id.instance)
      else { return (id, what) }
      let label: String = ItemText.label(items)
      return (
        TaskID(id.step, on: id.target),
        Phrase(english: "for \(label), \(what.english)", french: "pour \(label), \(what.french)")
      )
    }
    survivors = state.survivors
  }

  /// Whether a rollback has left any change in place.
  package var isPartial: Bool {
    !(skipped.isEmpty && irreversible.isEmpty && remainders.isEmpty && mixed.isEmpty)
  }

  /// The tasks whose own rollback was skipped or has left something.
  package var tasksNotUndone: [TaskID] { (remainders.map(\.task) + skipped).withoutRepeats }

  /// Each remainder with the place of its task.
  package func remaining(in state: RunState, _ words: ReportWords) -> [(
    label: String, text: String
  )] {
    remainders.map { ($0.step + state.place([$0]), words($1.english, $1.french)) }
  }

  private static func reason(forExposed id: TaskID, atWork: Set<Instance>, _ state: RunState)
    -> Phrase
  {
    let (task, site) = (state.tasks[id], state.site(of: id))
    if task?.isUndoneBadly == true {
      return Phrase(english: "undoing it failed", french: "son retrait a échoué")
    }
    if Participation(of: site, in: state).isGivenUp {
      return Phrase(
        english: "\(Words.host(site)) can't be reached",
        french: "\(Words.host(site)) est injoignable")
    }
    if task?.isBeingUndone == true {
      return Phrase(
        english: "it is not known to be undone", french: "son retrait n'est pas confirmé")
    }
    if state.isNeeded(id, by: atWork) {
      return Phrase(
        english: "an action that needs it may still be running",
        french: "une action qui en dépend tourne peut-être encore")
    }
    if task?.openDoubt != nil || state.rollbackLacksReason(id) {
      return Phrase(
        english: "its own action did not succeed, so only you can say whether to undo it",
        french: "sa propre action n'a pas réussi : à vous de décider de son retrait")
    }
    return Phrase(
      english: "the run has stopped without undoing it",
      french: "l'exécution s'est arrêtée sans le retirer")
  }

  private static func phrase(for remainder: Remainder, _ state: RunState, _ evidence: RunEvidence?)
    -> Phrase
  {
    switch remainder.cause {
    case .admitted(let key):
      if let said = evidence?.admissions[key]?.joined(separator: "; ") {
        return Phrase(english: said, french: said)
      }
      return Phrase(
        english: "its rollback says that something remains",
        french: "son retour arrière signale qu'il reste quelque chose")
    case .failedToo(let key):
      let said = evidence?.admissions[key]?.last.map { " (\($0))" } ?? ""
      return Phrase(
        english: "whatever an earlier, failed attempt changed: its rollback failed too" + said,
        french:
          "ce qu'un essai précédent, en échec, a pu modifier : son retour arrière a échoué aussi"
          + said)
    case .keptAsChanged where state.index.step(remainder.task.step)?.action?.rollback?.list != nil:
      return Phrase(
        english:
          "new files were in the way, so none of those that it moved is back: `reprise stash` says where they are",
        french:
          "de nouveaux fichiers occupaient la place, aucun des siens n'a été remis : `reprise stash` dit où ils sont"
      )
    case .keptAsChanged:
      return Phrase(
        english: "its files were modified later, so they were not restored",
        french: "ses fichiers avaient changé depuis, et ont été laissés tels quels")
    case .keptWithoutBackup:
      return Phrase(
        english: "its backup was gone, so its files were not restored",
        french: "sa sauvegarde avait disparu, et ses fichiers n'ont pas été restaurés")
    case .notApplied(let code):
      return Phrase(
        english: "its files are restored but not loaded: the step no longer triggers `\(code)`",
        french: "ses fichiers sont restaurés mais pas chargés : l'étape ne déclenche plus `\(code)`"
      )
    case .perhapsNotApplied(let code):
      return Phrase(
        english: "its rollback was accepted as done, but `\(code)` may not have run",
        french: "son retour arrière a été accepté, mais `\(code)` n'a peut-être pas été exécuté")
    case .beforeRewind(let reason):
      return Phrase(
        english: "what it did before the run went back (\(reason))",
        french: "ce qu'elle a fait avant le retour (\(reason))")
    case .lacksOutput(let name, let attempt):
      return Phrase(
        english: "whatever attempt \(attempt) changed: its `\(name)` is not known",
        french: "ce que l'essai \(attempt) a pu modifier : son `\(name)` est inconnu")
    }
  }

  /// The temporary changes, the files that are not applied and the dropped tasks, each kind with its label.
  package func pending(in state: RunState, _ words: ReportWords) -> [(label: String, text: String)]
  {
    [
      (
        words("Still in effect despite the failure", "Toujours en vigueur malgré l'échec"),
        exposed.map(\.task)
      ),
      (
        words("Not undone yet", "Pas encore défait"),
        temporary.filter { id in !exposed.contains { $0.task == id } }
      ),
      (words("Not applied yet", "Pas encore appliqué"), unapplied),
      (words("Perhaps left half done", "Peut-être laissé à moitié fait"), dropped),
      (words("From before the correction", "Antérieur à la correction"), outdated),
      (words("Undone across two versions", "Défait entre deux versions"), mixed),
    ].compactMap { label, ids in
      let steps = ReportPage.grouped(ids, by: \.step).map { ids in
        let hosts = ids.compactMap(\.target.label).withoutRepeats
        let place = hosts.isEmpty ? "" : " (\(words.list(hosts)))"
        return ids[0].step + place + (hosts.isEmpty ? state.place(ids) : state.itemSuffix(ids))
      }
      return steps.isEmpty ? nil : (label, words.list(steps, most: 8))
    }
  }
}
