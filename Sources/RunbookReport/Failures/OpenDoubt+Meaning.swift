import RunbookCore

extension OpenDoubt {
  /// The effect of a choice on the tasks in doubt. The same option means something else for each kind of doubt.
  func meaning(of choice: NextCommand, in state: RunState, _ words: ReportWords) -> String {
    switch choice {
    case .rerun: rerunAndAccept(state, words).rerun
    case .accept: rerunAndAccept(state, words).accept
    case .close:
      words("undo nothing more, and end the run", "ne plus rien défaire, et clore l'exécution")
    case .resume where doubt == .backupLost:
      words(
        "look again, after you have put the files or their backups back",
        "revérifier, une fois les fichiers ou leurs sauvegardes remis")
    case .skipRollback where doubt == .actionUnfinished || doubt == .valueLost:
      words(
        "leave this step as it is, and undo the rest",
        "laisser cette étape telle quelle, et défaire le reste")
    case .skipRollback where doubt == .undrainsLostHost:
      words(
        "leave them all out of service, and go on", "les laisser tous hors service, et continuer")
    case .skipRollback: words("leave its change in place", "laisser ce changement en place")
    default:
      words(
        "check again once it is reachable (recommended)",
        "revérifier quand l'hôte répond (recommandé)")
    }
  }

  private func rerunAndAccept(_ state: RunState, _ words: ReportWords) -> (
    rerun: String, accept: String
  ) {
    let id: TaskID = tasks[0]
    let done: String = words("accept it as done", "le considérer comme fait")
    let byHand: String = words("you have undone it yourself", "vous l'avez défait vous-même")
    let leave: String = "laisser les fichiers tels quels, et défaire le reste"
    switch doubt {
    case .changed:
      return (
        words(
          "restore the original and keep a copy of the current version",
          "restaurer l'original, en gardant une copie de la version actuelle"),
        words("leave it as it is now, and undo the rest", leave)
      )
    case .backupLost:
      return (
        words(
          "put back what is left of the backup, and undo the rest",
          "remettre ce qui reste de la sauvegarde, et défaire le reste"),
        words("leave these files as they are, and undo the rest", leave)
      )
    case .edited:
      return (
        words(
          "replace it, and keep a copy of the current version",
          "le remplacer, en gardant une copie de la version actuelle"),
        words("leave it as it is now, and continue", "le laisser tel quel, et continuer")
      )
    case .valueLost:
      return (
        words(rollbackWithLostValue(of: id, state), "le défaire avec la valeur disponible"), byHand
      )
    case .actionUnfinished:
      return (
        words("run its rollback", "exécuter son code de retour arrière"),
        words(
          "there is nothing to undo, or you have undone it yourself",
          "il n'y a rien à défaire, ou vous l'avez défait vous-même")
      )
    case .undrainsLostHost:
      let hosts = state.hostsDrainedTogether(by: id)
      let (lost, others) = (words.list(hosts?.lost ?? []), words.list(hosts?.others ?? []))
      return (
        words(
          "put \(others) back into service, and \(lost) as well",
          "remettre en service \(others), ainsi que \(lost)"),
        words(
          "you have put \(others) back yourself", "vous avez vous-même remis \(others) en service")
      )
    case .unlessHolds:
      return (
        words(
          "start it again, although `unless` holds", "le relancer, bien que `unless` soit vrai"),
        done
      )
    default: break
    }
    if case .inDoubt? = state.tasks[id]?.undo {
      return (
        words("undo it again", "le défaire de nouveau"),
        words("accept it as undone", "le considérer comme défait")
      )
    }
    guard state.isRollingBack(id) else { return (words("start it again", "le relancer"), done) }
    // During a rollback the action is not restarted: either choice undoes it.
    return (
      words("undo it, whether or not it completed", "le défaire, qu'il ait abouti ou non"),
      words("accept it as done, and undo it", "le considérer comme fait, et le défaire")
    )
  }

  private func rollbackWithLostValue(of id: TaskID, _ state: RunState) -> String {
    if MixedRollback(of: id, in: state) != nil { return "run it anyway" }
    let absent = TaskValues(of: id, in: state).lostOutputs.filter { $0.cause != .changed }
    let own: [String] = state.index.step(id.step)?.outputsInRollback ?? []
    return absent.contains { own.contains($0.name) }
      ? "run it without that value"
      : "run it with the \(absent.isEmpty ? "current" : "default") value"
  }
}
