import RunbookCore

/// The words of a report in one language.
package struct ReportWords: Sendable {
  package enum Language: String, CaseIterable, Sendable { case en, fr }
  let language: Language

  package init(_ language: Language) { self.language = language }

  /// French puts a blank before a colon.
  package var colon: String { self(":", " :") }

  /// The label for the end time: a run without an outcome has only stopped.
  func ended(_ document: RunDocument) -> String {
    document.outcome == nil ? self("Stopped", "Arrêt") : self("Ended", "Fin")
  }

  package func callAsFunction(_ english: String, _ french: String) -> String {
    language == .en ? english : french
  }

  func callAsFunction(_ phrase: Phrase) -> String { self(phrase.english, phrase.french) }

  func state(_ state: RunDocument.RowState) -> String {
    switch state {
    case .toCome: self("· pending", "· à venir")
    case .notReached: self("· not run", "· non exécuté")
    case .running: self("▶ running", "▶ en cours")
    case .unwatched: self("▷ started, outcome not known", "▷ commencé, résultat inconnu")
    case .waiting: self("? waiting for a person", "? attend une personne")
    case .doubt(let doubt): "! " + self("in doubt: ", "en doute : ") + self.doubt(doubt)
    case .done: self("✅ done", "✅ fait")
    case .satisfied: self("✅ already satisfied", "✅ déjà fait")
    case .byCheck: self("✅ done, confirmed by its check", "✅ fait, d'après sa vérification")
    case .accepted(let by): self("✅ accepted as done by \(by)", "✅ considéré comme fait par \(by)")
    case .failed(let failure, let isUnknown): "❌ " + self.failure(failure, isUnknown)
    case .leftOut: self("- skipped", "- non concerné")
    case .abandoned(hasStarted: true): self("⊘ started, then abandoned", "⊘ commencé, puis abandonné")
    case .abandoned(hasStarted: false): self("⊘ abandoned", "⊘ abandonné")
    }
  }

  func state(of row: RunDocument.TaskRow) -> String {
    row.deniedBy.map { self("❌ denied by \($0)", "❌ refusé par \($0)") } ?? state(row.state)
  }

  /// The state of a task, including its rollback and any output that was not kept.
  func whole(_ row: RunDocument.TaskRow) -> String {
    var text = state(of: row)
    if row.undo == .leftOut {
      text += self("; not undone: rollback skipped", " ; non défait : retour arrière ignoré")
    } else if row.hasRemainder, row.undo == .done {
      text += self(", then undone only in part", ", puis défait en partie seulement")
    } else if let undo = row.undo {
      text +=
        undo == .done || undo == .byCheck
        ? self(", then undone ↩", ", puis défait ↩")
        : "; " + self("rollback: ", "retour arrière : ") + state(undo)
    }
    if row.outputNotKept > 0 {
      let size = Words.size(row.outputNotKept)
      text += "; " + self("\(size) of output not kept", "sortie non conservée : \(size)")
    }
    return text
  }

  /// Why it failed, and where.
  package func headline(_ row: FailureRow) -> (what: String, why: String) {
    let name = row.title ?? row.step
    let what = row.isRollback ? self("the rollback of ", "retour arrière de ") + name : name
    let place = row.hosts.isEmpty ? "" : " (\(row.hosts.joined(separator: ", ")))"
    return (what + place, row.explanation.map { self($0) } ?? failure(row.failure, row.isUnknown))
  }

  /// The output of the failed check, or else its exit status; nil if the failure was not a check's.
  package func found(_ row: FailureRow) -> String? {
    row.found.isEmpty ? row.status.map { self("status \($0)", "code \($0)") } : row.found
  }

  /// The first line that a check printed; or its exit status, if it printed nothing and does not hold.
  package func found(_ check: RunDocument.CheckRow) -> String {
    if let line = ColouredText.plain(check.found).utf8.split(separator: 0x0A).first { return Printable.line(line) }
    // A negated check fails with status 0, which is not worth showing.
    return check.answer == .holds || check.status == 0
      ? "" : self("status \(check.status)", "code \(check.status)")
  }

  func name(of output: RunDocument.OutputRow) -> String {
    (output.title.map { "\($0) (\(output.name))" } ?? output.name)
      + (output.host.map { ", \($0)" } ?? "")
  }

  package func failure(_ failure: Failure, _ isUnknown: Bool) -> String {
    switch failure {
    case .require(let n) where isUnknown:
      self("requirement \(n + 1) is inconclusive", "le prérequis \(n + 1) ne peut pas répondre")
    case .require(let n):
      self("requirement \(n + 1) is not met", "le prérequis \(n + 1) n'est pas rempli")
    case .unlessCannotTell(let n):
      self("guard \(n + 1) is inconclusive", "la garde \(n + 1) ne peut pas répondre")
    case .action(let status, let timedOut):
      timedOut
        ? self("timed out", "interrompu par son délai")
        : self("exited with status \(status)", "terminé avec le code \(status)")
    case .check(let n) where isUnknown:
      self("check \(n + 1) is inconclusive", "la vérification \(n + 1) ne peut pas répondre")
    case .check(let n):
      self("check \(n + 1) failed", "la vérification \(n + 1) n'est pas remplie")
    case .output(let name, let why):
      self("output \(name): \(why)", "résultat \(name) : \(why)")
    case .unanswered: self("nobody answered in time", "personne n'a répondu à temps")
    case .unfinished:
      self(FailureWords.of(failure), "l'action n'a pas abouti, et a peut-être elle-même rendu `unless` vrai")
    case .download(let why): self(.failedDownload(why))
    case .notStarted(let why): self("not started: \(why)", "non démarré : \(why)")
    case .group(let group, let why): self("group \(group): \(why)", "groupe \(group) : \(why)")
    case .unreachable(let why): self("unreachable: \(why)", "injoignable : \(why)")
    case .cancelled: self("cancelled", "annulé")
    }
  }

  package func doubt(_ doubt: Doubt) -> String {
    switch doubt {
    case .rebooted: self("the host rebooted while it ran", "l'hôte a redémarré pendant l'action")
    case .rebootedBeforeClaim:
      self(
        "the host rebooted, and the action may or may not have started",
        "l'hôte a redémarré avant que le début soit connu")
    case .directoryReplaced:
      self(
        "the state directory was replaced, or it started on another machine",
        "le répertoire d'état a changé, ou l'action a commencé sur une autre machine")
    case .cancelled:
      self(
        "it was cancelled, but exited with 0",
        "l'action a été annulée, mais s'est terminée avec le code 0")
    case .wrapperDied:
      self("the process that watched it was killed", "le processus qui la surveillait a été tué")
    case .claimTorn: self("its claim is incomplete", "sa revendication est incomplète")
    case .overdue:
      self("it is overdue on its host", "son hôte ne la termine pas dans les temps")
    case .outputLost:
      self("part of its output is lost", "une partie de ce qu'elle a affiché est perdue")
    case .unreachable:
      self("its host can't be reached", "son hôte est injoignable")
    case .valueLost:
      self(
        "its rollback needs a value that is lost or was corrected", "son retour arrière dépend d'une valeur perdue ou corrigée")
    case .unlessHolds:
      self(FailureWords.of(doubt, host: nil), "l'action a été interrompue, et a peut-être elle-même rendu `unless` vrai")
    case .actionUnfinished:
      self(
        FailureWords.of(doubt, host: nil),
        "l'action n'a pas abouti : son retour arrière pourrait détruire ce qui existait déjà")
    case .undrainsLostHost:
      self(FailureWords.of(doubt, host: nil), "son retour arrière remettrait aussi en service un hôte abandonné")
    case .backupLost: self("its backup is gone", "sa sauvegarde a disparu")
    case .changed, .edited:
      self("its files have been modified since", "ce qu'elle a laissé a été modifié depuis")
    }
  }

  func status(_ document: RunDocument) -> String {
    if let record = document.description.notStarted { return status(of: record) }
    if document.stopped == .detached, document.situation.next.main == .resumeOnAllHosts {
      return self("⏸ stopped: the hosts outside --limit are pending", "⏸ ARRÊTÉ : il reste les hôtes hors de --limit")
    }
    return status(
      document.outcome, document.stopped, hasFailed: !document.failures.isEmpty,
      isPartial: document.situation.stillChanged.isPartial,
      isInterrupted: document.isInterrupted)
      + (document.outcome == nil ? "" : without(document.situation.leftBehind.map(\.name)))
  }

  /// - Parameter isPartial: the rollback has left a change in place.
  func status(
    _ outcome: RunOutcome?, _ stopped: StopReason? = nil, hasFailed: Bool = false,
    isPartial: Bool = false, isInterrupted: Bool = false
  ) -> String {
    switch (outcome, stopped) {
    case (.succeeded?, _): self("✅ done", "✅ TERMINÉ AVEC SUCCÈS")
    case (.failed?, _): self("❌ failed", "❌ ÉCHEC")
    case (.cancelled?, _): self("❌ cancelled", "❌ ANNULÉ")
    case (.closed?, _): self("❌ closed unfinished", "❌ CLOS AVANT LA FIN")
    case (.rolledBack?, _) where isPartial:
      self("↩ partly rolled back", hasFailed ? "↩ ÉCHEC, RETOUR ARRIÈRE PARTIEL" : "↩ RETOUR ARRIÈRE PARTIEL")
    case (.rolledBack?, _) where !hasFailed:
      self("↩ rolled back", "↩ RETOUR ARRIÈRE EFFECTUÉ")
    case (.rolledBack?, _): self("↩ rolled back", "↩ ÉCHEC, RETOUR ARRIÈRE EFFECTUÉ")
    case (.rollbackFailed?, _): self("❌ the rollback failed", "❌ LE RETOUR ARRIÈRE A ÉCHOUÉ")
    case (nil, let reason?):
      self("⏸ stopped: ", "⏸ ARRÊTÉ : ") + stop(reason)
    case (nil, nil) where isInterrupted:
      self("⏸ interrupted: its process died", "⏸ INTERROMPU : son processus a disparu")
    case (nil, nil): self("▶ running", "▶ EN COURS")
    }
  }

  func stop(_ reason: StopReason) -> String {
    switch reason {
    case .detached: self("detached by the operator", "détaché par l'opérateur")
    case .answered: self("answered, ready to continue", "réponse reçue, prête à continuer")
    case .rewound: self("rewound, ready to continue", "revenue en arrière, prête à continuer")
    case .blackout(let blackout): blackout.reason
    case .inDoubt: self("an outcome is in doubt", "un résultat est en doute")
    case .waitingForPerson: self("waiting for a person", "attend une personne")
    case .denied: self("a confirmation was denied", "une confirmation a été refusée")
    case .drifted: self("a completed step has drifted", "ce qui était fait ne tient plus")
    case .hostUnreachable(let hosts):
      self("unreachable: ", "injoignable : ") + hosts.map { $0.name ?? "local" }.joined(separator: ", ")
    case .stateUnusable(let why, _): why
    case .lockHeld(_, let holder): holder
    case .superseded: self("another process took over", "un autre processus a pris le relais")
    case .queued: self("waiting for a standby", "attend une machine de secours")
    case .deferred(let until): self("queued for ", "prévue pour le ") + ClockText.utc.dateAndMinute(until) + " UTC"
    case .copied(let place): self("continues in \(place)", "continue dans \(place)")
    case .lacking(let what): self("its standby lacks: ", "il manque à la machine : ") + what
    }
  }

  package var skippedByLimit: String { self("Not run because of --limit", "Non exécuté à cause de --limit") }

  package func decision(_ kind: RunDocument.Decision.Kind) -> String {
    switch kind {
    case .confirmed: self("confirmed", "confirmé")
    case .denied: self("denied", "refusé")
    case .accepted: self("accepted as done", "considéré comme fait")
    case .rerun: self("reran", "relancé")
    case .rollbackSkipped: self("skipped the rollback of", "ignoré le retour arrière de")
    case .reopened: self("retried", "réessayé")
    case .deferred: self("left for later", "remis à plus tard")
    case .stopped: self("stopped the run", "arrêté l'exécution")
    case .cancelled: self("cancelled the run", "annulé l'exécution")
    case .closed: self("closed the run", "clos l'exécution définitivement")
    case .adopted: self("adopted the edited runbook", "adopté la procédure modifiée")
    case .answered: self("answered", "répondu")
    case .noReturnOverridden:
      self("overrode the point of no return", "ignoré le point de non-retour")
    case .overridden: self("overrode a safeguard", "outrepassé un garde-fou")
    case .hostAbandoned: self("left a host behind", "abandonné un hôte")
    case .rewound: self("rewound the run", "fait revenir l'exécution en arrière")
    case .rechecked: self("took as done the action of", "tenu pour faite l'action de")
    case .rolledBack: self("requested a rollback", "demandé le retour arrière")
    }
  }
}
