import RunbookCore

/// A command that a view suggests.
package enum NextCommand: Hashable, Sendable {
  /// Keeps the `--limit` of the last resume, like all variants but the next.
  case resume
  case resumeOnAllHosts
  case resumeOverriding([Safeguard])
  case resumeTrustingHostKeys
  case resumeAdopting
  case resumeWithout([String])
  /// Answers the question of a stopped run, and resumes.
  case resumeAnswering(StepPath)
  /// The run continues in another state.
  case resumeCopy(in: String)
  /// These three name tasks as an operator types them.
  case rerun([String])
  case accept([String])
  case skipRollback([String])
  /// `--rerun` for failed tasks whose action or rollback a plain resume leaves out.
  case actAgain([String])
  /// `--accept` for tasks whose action has failed.
  case finishedByHand([String])
  case rewind(to: String, without: [String] = [])
  /// To the results that the run has kept from before a correction.
  case rewindKept
  /// The same, if those are all of steps without a rollback, which must be named to run again.
  case rerunKept([String])
  case rollback
  case rollbackWithout([String])
  case rollbackPastPointOfNoReturn
  case approve(StepPath)
  case deny(StepPath)
  /// - Parameter on: replaces the old run's `--limit`.
  case startAgain(on: [String]?)
  /// Frees the host locks of the run that blocks this one.
  case unlock(holder: String)
  case cancel, close, cleanUp, show
}

extension Commands {
  /// The command line, ready to be copied.
  package func text(of command: NextCommand, _ state: RunState) -> String {
    let run = state.runID
    func flags(_ flag: String, _ names: [String]) -> String {
      names.map { " \(flag) \(Self.quoted($0))" }.joined()
    }
    return switch command {
    case .resume: resume(state)
    case .resumeOnAllHosts: resume(run)
    case .resumeOverriding(let safeguards): resume(state, Safeguard.flag(safeguards))
    case .resumeTrustingHostKeys: onServer { $0.resume(state, " --accept-new-host-keys") }
    case .resumeAdopting: resume(state, " --adopt")
    case .resumeWithout(let hosts): resume(state, Self.without(hosts))
    case .resumeAnswering(let step) where remote?.mayResume(state) == false:
      reply(to: step, in: state)
    case .resumeAnswering(let step): resume(state, Self.answer(to: step, in: state))
    case .resumeCopy(let place): Commands(stateFlags: ["--state", place]).resume(run)
    case .rerun(let names), .actAgain(let names): resume(state, flags("--rerun", names))
    case .rewind(let step, let hosts):
      resume(state, flags("--rewind-to", [step]) + Self.without(hosts))
    case .rewindKept: resume(state, " --rewind")
    case .rerunKept(let names): resume(state, " --rewind" + flags("--rerun", names))
    case .accept(let names), .finishedByHand(let names):
      resume(state, flags("--accept", names))
    case .skipRollback(let names): resume(state, flags("--skip-rollback", names))
    case .rollback: rollback(run)
    case .rollbackWithout(let hosts): rollback(run + Self.without(hosts))
    case .rollbackPastPointOfNoReturn: rollback(run) + " --past-point-of-no-return"
    case .approve(let step): reply(to: step, in: state)
    case .deny(let step): deny(run, state.commandName(of: TaskID(step)))
    case .startAgain(let hosts): beginAnew(state, on: hosts)
    case .unlock(let holder):
      onServer { $0.completing("reprise unlock \(holder) --hosts-of \(run)") }
    case .cancel: cancel(run)
    case .close: close(run)
    case .cleanUp: gc()
    case .show: show(run)
    }
  }

  private static func answer(to step: StepPath, in state: RunState) -> String {
    state.index.step(step)?.askedValue.map {
      " --answer \($0.name)=\($0.type.rawValue.uppercased())"
    }
      ?? " --approve \(step)" + seen(step, in: state)
  }
}

extension ReportWords {
  /// Describes the effect of a suggested command.
  package func meaning(of command: NextCommand, in state: RunState) -> String {
    if command != .resume,
      let open = state.openDoubts.first(where: { $0.choices.contains(command) })
    {
      return open.meaning(of: command, in: state, self)
    }
    return switch command {
    case .resume, .resumeOnAllHosts, .resumeCopy:
      self("resume where it stopped", "reprendre là où il s'est arrêté")
    case .resumeOverriding: self("continue anyway", "continuer malgré tout")
    case .resumeTrustingHostKeys:
      self(
        "continue, if those are the hosts' keys", "continuer, si ce sont bien les clés des hôtes")
    case .resumeAdopting:
      self("continue with the edited runbook", "continuer avec le runbook modifié")
    case .resumeWithout: self("continue without the lost hosts", "continuer sans les hôtes perdus")
    case .resumeAnswering(let step) where state.index.step(step)?.askedValue != nil:
      self("answer and resume", "répondre et reprendre")
    case .resumeAnswering: self("approve and continue", "répondre oui et reprendre")
    case .rerun: self("start it again", "le relancer")
    case .accept: self("accept it as done", "le considérer comme fait")
    case .finishedByHand:
      self(
        "continue, once you have done that work by hand",
        "continuer, une fois ce travail fait à la main")
    case .actAgain:
      self(
        "run its code again, not only its checks",
        "relancer son code, et pas seulement ses vérifications")
    case .rewind(let step, []): self("go back to \(step)", "revenir à \(step)")
    case .rewind(let step, _):
      self("go back to \(step) without the lost hosts", "revenir à \(step) sans les hôtes perdus")
    case .rewindKept:
      self(
        "redo the steps from before the correction",
        "refaire les étapes antérieures à la correction")
    case .rerunKept(let names):
      self(
        "rewind, and run \(Words.list(names)) a second time",
        "revenir en arrière, et exécuter une seconde fois \(names.joined(separator: ", "))")
    case .skipRollback: self("leave that change in place", "laisser ce changement en place")
    case .rollback: self("undo what it changed", "annuler ce qu'il a changé")
    case .rollbackWithout: self("roll back without the lost hosts", "annuler sans les hôtes perdus")
    case .rollbackPastPointOfNoReturn:
      self("override the point of no return", "passer outre le point de non-retour")
    case .approve: self("approve", "répondre oui")
    case .deny: self("deny", "répondre non")
    case .startAgain: self("start again", "recommencer")
    case .unlock(let holder):
      self(
        "free the lock, if the state of run \(holder) is gone for good",
        "libérer le verrou, si l'état de \(holder) est définitivement perdu")
    case .cancel where state.owner.stopReason == .denied,
      .close where !state.standingFailSafeChanges.isEmpty:
      self(
        "undo the temporary change that is still in effect, and end the run",
        "retirer le changement temporaire encore en vigueur, et terminer")
    case .cancel: self("stop its running actions", "arrêter ce qu'il exécute")
    case .close: self("leave everything as it is", "tout laisser en l'état")
    case .cleanUp: self("clean up on the hosts", "nettoyer les hôtes")
    case .show: self("see its status", "voir où il en est")
    }
  }
}
