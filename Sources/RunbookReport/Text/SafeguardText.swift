import RunbookCore

extension ReportWords {
  /// What a run does if the safeguard is overridden, as a sentence.
  package func effect(ofOverriding safeguard: Safeguard) -> String {
    switch safeguard {
    case .lastingCheck:
      self(
        "Continues although completed steps could not be verified again.",
        "Continue bien que des étapes terminées n'aient pas pu être revérifiées.")
    case .movedRole:
      self(
        "Runs a step on a host that no longer has its role.",
        "Lance une étape sur un hôte qui n'a plus son rôle.")
    case .missedStep:
      self(
        "Makes a change although all hosts of an earlier step are lost or have failed.",
        "Fait un changement bien que tous les hôtes d'une étape précédente soient perdus ou en échec."
      )
    case .reinstalledHost:
      self(
        "Continues on a host that has nothing left of this run.",
        "Continue sur un hôte qui n'a plus rien de cette exécution.")
    case .replacedHost:
      self(
        "Counts a host's steps as done on the machine that now has its name.",
        "Compte les étapes d'un hôte comme faites sur la machine qui porte désormais son nom.")
    case .rollbackLock:
      self(
        "Rolls back without the lock of a host that can't be reached.",
        "Revient en arrière sans le verrou d'un hôte injoignable.")
    case .lostCopy:
      self(
        "Continues a run whose copy in another state is lost.",
        "Continue une exécution dont la copie est perdue.")
    case .skippedGuard:
      self(
        "Makes a change without a step that a limit leaves without hosts, or without a guard that a choice of steps or a correction has bypassed.",
        "Fait un changement sans une étape qu'une limite laisse sans hôte, ou sans un garde-fou écarté par un choix d'étapes ou une correction."
      )
    case .shortList:
      self(
        "Uses a list of the hosts' values that lacks some hosts.",
        "Utilise une liste de valeurs où il manque des hôtes.")
    case .window:
      self(
        "Runs outside the environment's windows.", "S'exécute hors des créneaux de l'environnement."
      )
    case .freeze:
      self(
        "Runs although the environment is frozen.", "S'exécute malgré le gel de l'environnement.")
    case .overlap:
      self(
        "Works on a host where another run of this runbook may be at work.",
        "Agit sur un hôte où une autre exécution de cette procédure travaille peut-être.")
    case .temporaryChange:
      self(
        "Goes past a temporary change of a stopped run, such as a drain, and may undo it.",
        "Passe outre un changement temporaire d'une exécution arrêtée, au risque de le défaire.")
    case .laterRuns:
      self(
        "Resumes or rolls back a run, although that may undo the work of later ones.",
        "Reprend ou défait une exécution, au risque d'annuler le travail de plus récentes.")
    }
  }
}
