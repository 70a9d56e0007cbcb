import RunbookCore

/// Words that only a page in a browser needs.
extension ReportWords {
  package var runs: String { self("Runs", "Exécutions") }

  package var stillChanged: String { self("Still changed", "Encore modifié") }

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
    if let record = run.notStarted { return "❌ " + text(of: record.kind) }
    return switch run.state {
    case _ where run.needsNewerVersion:
      self("? needs a newer reprise", "? demande un reprise plus récent")
    case .running where run.owner?.isStopped ?? false:
      self("⏸ its process is stopped", "⏸ son processus est suspendu")
    case .running where run.isWaiting: "? " + shown(.waiting)
    case .running where run.isRollingBack: self("↩ rolling back", "↩ retour arrière en cours")
    case .running: status(nil)
    case .interrupted: status(nil, isInterrupted: true)
    case .stopped(let reason): status(nil, reason)
    case .ended(let outcome):
      status(outcome, isPartial: run.isPartlyRolledBack) + without(run.without)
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
    if case .deferred = reason { return stop(reason) }
    return self("stopped: " + FailureWords.of(reason), "arrêt : " + stop(reason))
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
}
