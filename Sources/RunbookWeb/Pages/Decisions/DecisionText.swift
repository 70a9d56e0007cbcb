import RunbookApp
import RunbookCore
import RunbookReport

/// What a decision is called and what it does, given the state of the run.
struct DecisionText {
  let label: String
  let explanation: String

  init(_ decision: RunDecision, tasks: [TaskID], _ view: RunView) {
    let words = view.words
    let task = tasks.first.flatMap { view.state.tasks[$0] }
    (label, explanation) =
      switch decision {
      case .stop:
        (
          words("Stop", "Arrêter"),
          words(
            "Starts nothing new. Running actions continue on their hosts, and you can resume later.",
            "Ne lance plus rien. Les actions en cours continuent, et l'exécution peut reprendre.")
        )
      case .cancel where view.summary.dueAt != nil:
        (
          words("Cancel the run", "Annuler l'exécution"),
          words(
            "Takes it off the queue. Resume it afterwards to start it at once.",
            "La retire de la file. Reprenez-la ensuite pour la lancer tout de suite.")
        )
      case .cancel:
        (
          words("Cancel the run", "Annuler l'exécution"),
          words(
            "Kills its running actions. Its changes stay; you can still resume or roll back.",
            "Tue ses actions en cours. Ses changements restent ; reprise et retour arrière restent possibles."
          )
        )
      case .resume: Self.resume(view)
      case .resumeOnAllHosts:
        (
          words("Resume on all hosts", "Reprendre sur tous les hôtes"),
          words(
            "Also continues on the hosts outside the limit \(view.state.limitWords.joined(separator: ", ")).",
            "Continue aussi sur les hôtes hors de la limite \(view.state.limitWords.joined(separator: ", "))."
          )
        )
      case .resumeAnyway:
        (
          words("Resume anyway", "Reprendre malgré tout"),
          view.state.offeredOverrides.map { "\(words.effect(ofOverriding: $0)) (\($0.rawValue))" }
            .joined(separator: " ")
        )
      case .rollback(pastPointOfNoReturn: false)
      where !view.state.barrier().isEmpty && view.state.fileOverride == nil:
        (
          words("Roll back", "Revenir en arrière"),
          words(
            "Reverts only the changes made after the point of no return.",
            "Ne défait que les changements postérieurs au point de non-retour.")
        )
      case .rollback(pastPointOfNoReturn: false):
        (
          words("Roll back", "Revenir en arrière"),
          words(
            "Reverts the run's changes, the latest first.",
            "Défait les changements de l'exécution, en commençant par le dernier.")
        )
      case .rollback(pastPointOfNoReturn: true):
        (
          words("Force a full rollback", "Forcer le retour arrière"),
          words(
            "Also reverts the steps before the point of no return, against the runbook's advice.",
            "Défait aussi les étapes avant le point de non-retour, contre l'avis de la procédure.")
        )
      case .close:
        (
          words("Close the run", "Clore l'exécution"),
          words(
            "Ends it permanently and releases its locks. Its changes stay, and it can't be resumed.",
            "La termine définitivement et libère ses verrous. Ses changements restent ; elle ne peut plus reprendre."
          )
        )
      case .without(let hosts, let decision): Self.without(hosts, decision, words)
      case .continueWithout(let hosts): Self.without(hosts, decision, words)
      case .rewind(let step, _):
        (
          words("Rewind to \(step)", "Revenir à \(step)"),
          words(
            "Undoes this step and all later ones, forgets their results and approvals, and goes forward again.",
            "Défait cette étape et les suivantes, oublie leurs résultats et approbations, puis repart en avant."
          )
        )
      case .accept: Self.accept(task, view)
      case .rerun: Self.rerun(task, view)
      case .skipRollback:
        (
          words("Skip this rollback", "Ignorer ce retour arrière"),
          words(
            "Leaves the change\(view.place(of: tasks)) in place, and rolls back the earlier steps.",
            "Laisse le changement\(view.place(of: tasks)) en place, et défait les étapes précédentes."
          )
        )
      }
  }

  private static func resume(_ view: RunView) -> (String, String) {
    let (state, words) = (view.state, view.words)
    let resume = words("Resume", "Reprendre")
    if !state.doubts.isEmpty {
      return (
        words("Check again", "Revérifier"),
        words(
          "Resumes, and stops again unless the host can tell how the action ended.",
          "Reprend, et s'arrête de nouveau si l'hôte ne sait pas comment l'action s'est terminée.")
      )
    }
    if state.corrections.rewind != nil {
      return (
        words("Resume the rewind", "Reprendre le retour"),
        words(
          "Undoes what is left to undo, then goes forward again.",
          "Défait ce qui reste à défaire, puis repart en avant.")
      )
    }
    switch state.rollbacks[Instance("")] {
    case .underway?, .failed?:
      return (
        words("Resume the rollback", "Reprendre le retour arrière"),
        words(
          "Continues the rollback where it stopped, retrying what failed.",
          "Continue le retour arrière là où il s'est arrêté, en réessayant ce qui a échoué.")
      )
    case .halted? where state.fileOverride != nil:
      return (
        words("Resume the rollback", "Reprendre le retour arrière"),
        words(
          "Continues the rollback past the point of no return, because its override file exists.",
          "Continue le retour arrière au-delà du point de non-retour, car son fichier de dérogation existe."
        )
      )
    case .halted?:
      return (
        words("Run forward again", "Repartir en avant"),
        words(
          "Repeats the steps that were rolled back, then continues.",
          "Refait les étapes défaites, puis continue.")
      )
    case .succeeded?, nil: break
    }
    if let step = view.expiredQuestions.first?.step {
      return (
        resume,
        words(
          "Fails \(step), which nobody answered in time, and applies its failure policy. That may be a rollback.",
          "Fait échouer \(step), resté sans réponse, et applique sa conduite en cas d'échec. Ce peut être un retour arrière."
        )
      )
    }
    if state.question != nil || state.owner.denied != nil {
      return (
        resume, words("Continues, and waits for an answer.", "Continue, et attend une réponse.")
      )
    }
    if !state.reopenable.isEmpty {
      return (
        words("Retry and resume", "Réessayer et reprendre"),
        words(
          "Tries again what has failed, then continues. An action that has succeeded is not repeated, only its checks.",
          "Réessaie ce qui a échoué, puis continue. Une action réussie n'est pas refaite, seulement ses vérifications."
        )
      )
    }
    return (
      resume,
      words(
        "Continues where it stopped. Nothing that succeeded is repeated.",
        "Continue là où elle s'est arrêtée. Rien de ce qui a réussi n'est refait.")
    )
  }

  private static func without(
    _ hosts: [String], _ decision: RunDecision, _ words: ReportWords
  ) -> (String, String) {
    let names = words.list(hosts, most: 3)
    guard case .rollback = decision else {
      return (
        decision == .continueWithout(hosts)
          ? words("Continue without \(names)", "Continuer sans \(names)")
          : words("Resume without \(names)", "Reprendre sans \(names)"),
        words(
          "Continues on the other hosts. This run never contacts \(names) again.",
          "Continue sur les autres hôtes. Cette exécution ne contactera plus jamais \(names).")
      )
    }
    return (
      words("Roll back without \(names)", "Revenir en arrière sans \(names)"),
      words(
        "Reverts the changes on the other hosts. This run never contacts \(names) again.",
        "Défait les changements sur les autres hôtes. Cette exécution ne contactera plus jamais \(names)."
      )
    )
  }

  private static func accept(_ task: TaskState?, _ view: RunView) -> (String, String) {
    let words = view.words
    if task?.doubt?.isOfComparison == true {
      return (
        words("Keep the files", "Garder les fichiers"),
        words(
          "Leaves them as they are now, and rolls back the rest.",
          "Les laisse en l'état, et défait le reste.")
      )
    }
    if task?.doubt == .edited {
      return (
        words("Keep the files", "Garder les fichiers"),
        words(
          "Leaves them as they are now, and continues the run.",
          "Les laisse en l'état, et poursuit l'exécution.")
      )
    }
    if let task, task.undo != .none {
      return (
        words("Accept as undone", "Considérer comme défait"),
        words(
          "Choose this if you have verified that the change is gone. The rollback continues.",
          "Si vous avez vérifié que le changement a disparu. Le retour arrière continue.")
      )
    }
    return (
      words("Accept as done", "Considérer comme fait"),
      isRollingBack(task, view.state)
        ? words(
          "Counts the action as completed, and rolls it back.",
          "Compte l'action comme terminée, et la défait.")
        : words(
          "Choose this if you have verified that it completed. The run resumes with its checks.",
          "Si vous avez vérifié que l'action a abouti. L'exécution reprend par ses vérifications.")
    )
  }

  private static func rerun(_ task: TaskState?, _ view: RunView) -> (String, String) {
    let words = view.words
    if task?.doubt == .changed {
      return (
        words("Restore the originals", "Restaurer les originaux"),
        words(
          "Replaces the modified files, and keeps a copy of them.",
          "Remplace les fichiers modifiés, et en garde une copie.")
      )
    }
    if task?.doubt == .edited {
      return (
        words("Replace the files", "Remplacer les fichiers"),
        words(
          "Writes them again, and keeps a copy of the modified ones.",
          "Les réécrit, et garde une copie des fichiers modifiés.")
      )
    }
    if task?.doubt == .undrainsLostHost {
      return (
        words("Run its rollback", "Lancer son retour arrière"),
        words(
          "This also puts the host that was left behind back into service.",
          "Cela remet aussi en service l'hôte abandonné.")
      )
    }
    if task?.doubt == .actionUnfinished {
      return (
        words("Run its rollback", "Lancer son retour arrière"),
        words(
          "Its action did not succeed, so this may destroy what was there before the run.",
          "Son action n'a pas abouti : cela peut détruire ce qui existait avant l'exécution.")
      )
    }
    if task?.doubt == .backupLost {
      return (
        words("Restore what is left", "Restaurer ce qui reste"),
        words(
          "Puts back the files that still have a backup, and rolls back the rest.",
          "Remet les fichiers qui ont encore une sauvegarde, et défait le reste.")
      )
    }
    if task?.doubt == .valueLost {
      return (
        words("Undo it anyway", "Défaire malgré tout"),
        words(
          "Runs its rollback with the default or current value, although the original one is lost or was corrected.",
          "Lance son retour arrière avec la valeur par défaut ou actuelle, bien que la valeur d'origine soit perdue ou corrigée."
        )
      )
    }
    if let task, task.undo != .none {
      return (
        words("Undo it again", "Défaire de nouveau"),
        words(
          "Starts its rollback again, which may already have taken effect.",
          "Relance son retour arrière, qui a peut-être déjà pris effet.")
      )
    }
    if isRollingBack(task, view.state) {
      return (
        words("Undo it", "Défaire"),
        words(
          "Rolls the action back, whether or not it completed.",
          "Défait l'action, qu'elle ait abouti ou non.")
      )
    }
    return (
      words("Run it again", "Relancer l'action"),
      words(
        "Starts the action again and resumes the run. It may then take effect twice.",
        "Relance l'action et reprend l'exécution. Elle peut alors prendre effet deux fois.")
    )
  }

  private static func isRollingBack(_ task: TaskState?, _ state: RunState) -> Bool {
    task.map { state.isRollingBack($0.id) } ?? false
  }
}
