import RunbookCore

/// Words that only a page in a browser needs.
extension ReportWords {
  package var runs: String { self("Runs", "Exécutions") }

  package func shown(_ state: ShownState) -> String {
    switch state {
    case .done: self("done", "fait")
    case .satisfied: self("already satisfied", "déjà le cas")
    case .running: self("running", "en cours")
    case .unwatched:
      self("started; no process is monitoring it", "commencé ; plus personne ne l'observe")
    case .waiting: self("waiting for approval", "attend une personne")
    case .inDoubt: self("in doubt", "en doute")
    case .failed: self("failed", "échec")
    case .rolledBack: self("rolled back", "défait")
    case .leftOut: self("skipped", "non concerné")
    case .toCome: self("pending", "à venir")
    case .abandoned: self("abandoned", "abandonné")
    }
  }

  /// `3 hosts`
  package func count(_ number: Int, _ noun: String) -> String {
    let french = ["host": "hôte", "step": "étape", "event": "événement", "task": "tâche"]
    switch (language, noun) {
    case (.en, _): return Words.count(number, noun)
    case (.fr, "time"): return "\(number) fois"
    case (.fr, _): return "\(number) \(french[noun] ?? noun)" + (number > 1 ? "s" : "")
    }
  }

  /// `db-1, db-2 and 3 others`
  package func list(_ names: [String], most: Int = 5) -> String {
    if language == .en { return Words.list(names, most: most) }
    if names.count > most {
      return names.prefix(most - 1).joined(separator: ", ")
        + " et \(names.count - most + 1) autres"
    }
    guard let last = names.last, names.count > 1 else { return names.first ?? "" }
    return names.dropLast().joined(separator: ", ") + " et " + last
  }

  /// A run in the list of runs.
  package func status(_ run: RunSummary) -> String {
    switch run.state {
    case .running where run.owner?.isStopped ?? false:
      self("⏸ its process is stopped", "⏸ son processus est suspendu")
    case .running where run.isWaiting: "? " + shown(.waiting)
    case .running where run.isRollingBack: self("↩ rolling back", "↩ retour arrière en cours")
    case .running: status(nil)
    case .interrupted: status(nil, isInterrupted: true)
    case .stopped(let reason): status(nil, reason)
    case .ended(let outcome): status(outcome, isPartial: run.isPartlyRolledBack) + without(run.without)
    }
  }

  /// ` without db-2`; nothing if the run has all its hosts.
  func without(_ hosts: [String]) -> String {
    hosts.isEmpty ? "" : self(" without ", " sans ") + list(hosts)
  }

  /// Why something failed, in the history.
  func why(_ failure: Failure, _ answers: [ProbeAnswer]) -> String {
    let isUnknown = failure.answer(among: answers)?.answer == .cannotTell
    return self(FailureWords.of(failure, answers), self.failure(failure, isUnknown))
  }

  func stopped(_ reason: StopReason) -> String {
    self("stopped: " + FailureWords.of(reason), "arrêt : " + stop(reason))
  }

  func ended(_ outcome: RunOutcome) -> String {
    switch outcome {
    case .succeeded: self("run done", "exécution terminée")
    case .failed: self("run failed", "échec de l'exécution")
    case .cancelled: self("run cancelled", "exécution annulée")
    case .rolledBack: self("run rolled back", "retour arrière de l'exécution terminé")
    case .rollbackFailed: self("run rollback failed", "échec du retour arrière de l'exécution")
    case .closed: self("run closed", "exécution close")
    }
  }

  /// Describes the effect of a suggested command.
  package func meaning(of command: String) -> String {
    let meanings = [
      (" --rerun ", self("start it again", "le relancer")),
      (" --accept ", self("accept it as done", "le considérer comme fait")),
      (" --without ", self("continue without the lost hosts", "continuer sans les hôtes perdus")),
      (" --ignore-drift", self("continue anyway", "continuer malgré tout")),
      (
        " --accept-new-host-keys",
        self(
          "continue, if those are the hosts' keys", "continuer, si ce sont bien les clés des hôtes")
      ),
      (
        " --past-point-of-no-return",
        self("override the point of no return", "passer outre le point de non-retour")
      ),
      (" --answer ", self("answer and resume", "répondre et reprendre")),
      (" --deny", self("deny", "répondre non")),
      (" --approve ", self("approve and continue", "répondre oui et reprendre")),
      ("reprise approve", self("approve", "répondre oui")),
      ("reprise resume", self("resume where it stopped", "reprendre là où il s'est arrêté")),
      ("reprise rollback", self("undo what it changed", "annuler ce qu'il a changé")),
      ("reprise run", self("start again", "recommencer")),
      ("reprise cancel", self("stop its running actions", "arrêter ce qu'il exécute")),
      ("reprise close", self("leave everything as it is", "tout laisser en l'état")),
      ("reprise gc", self("clean up on the hosts", "nettoyer les hôtes")),
      ("reprise logs", self("see the output", "voir la sortie")),
      ("reprise show", self("see its status", "voir où il en est")),
    ]
    return meanings.first { command.contains($0.0) }?.1 ?? ""
  }
}
