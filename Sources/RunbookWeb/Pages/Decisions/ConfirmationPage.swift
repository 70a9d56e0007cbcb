import RunbookApp
import RunbookCore
import RunbookReport

/// Asks before a destructive decision, and shows what it would affect. The page has no live updates:
/// if the run changes meanwhile, the decision is refused.
struct ConfirmationPage {
  let view: RunView
  let option: DecisionOption
  /// The reader has confirmed before, but the effects had changed by then.
  let isRepeated: Bool
  /// For a rollback. Nil stands for a run that the reader may not see.
  var laterRuns: [LaterRun?] = []

  private var words: ReportWords { view.words }

  var body: Markup {
    """
    \(RunHeader.markup(view.state, current: nil, words))\(note)
    <article class="card confirmation bad"><h1>\(option.text.label)\(words("?", " ?"))</h1>
    <p>\(option.text.explanation)</p>
    <p class="quiet">\(words("Current state", "État actuel"))\(words.colon) \(words.plainStatus(view.summary))</p>
    \(later)\(consequences)<div class="buttons">\(form)\
    <a class="button" href="\(Markup.address("run", view.run))">\(words("Back to the run", "Retour à l'exécution"))</a>\
    </div></article>
    """
  }

  private var form: Markup {
    if laterRuns.isEmpty { return option.form() }
    guard !view.reader.roles.contains(.force) else { return option.form(overriding: [.laterRuns]) }
    let text = words(
      "Because of those runs, this needs the role force.",
      "À cause de ces exécutions, il faut le rôle force.")
    return "<p class=\"note\">\(text)</p>"
  }

  private var later: Markup {
    let items = laterRuns.map { run -> Markup in
      guard let run, let summary = run.summary else {
        return
          "<li>\(words("A run that you can't see", "Une exécution que vous ne pouvez pas voir"))</li>"
      }
      return """
        <li><a href="\(Markup.address("run", summary.id))"><b>\(summary.id)</b></a> \(summary.identity.description) \
        <span class="quiet">\(run.reason(words))</span></li>
        """
    }
    let heading = words(
      "Later runs may have built on this one", "Des exécutions plus récentes peuvent en dépendre")
    return items.isEmpty ? "" : "<h2>\(heading)</h2><ul id=\"later\" class=\"spaced\">\(items)</ul>"
  }

  private var note: Markup {
    let text = words(
      "Your decision was not applied, because its effects had changed. This is what it would do now.",
      "Votre décision n'a pas été appliquée, car ses effets avaient changé. Voici ce qu'elle ferait maintenant."
    )
    return isRepeated ? "<p class=\"note\" role=\"alert\">\(text)</p>" : ""
  }

  private var consequences: Markup {
    switch option.decision {
    case .rollback(let isOverride):
      let preview = view.state.rollbackPreview(pastPointOfNoReturn: isOverride)
      return RollbackList(view: view, preview: preview).markup
    case .without(let hosts, let decision):
      let left = LeftBehindCards(view: view).preview(without: hosts)
      guard case .rollback(let isOverride) = decision else { return left }
      let preview = view.state.assuming(view.state.abandoning(hosts, by: ""))
        .rollbackPreview(pastPointOfNoReturn: isOverride)
      return left + RollbackList(view: view, preview: preview).markup
    case .continueWithout(let hosts): return LeftBehindCards(view: view).preview(without: hosts)
    case .cancel, .close:
      let running = view.state.inFlight.compactMap { view.state.attempts[$0]?.task }
      return list(words("Will be killed", "Sera tué"), running) + StillChangedCard(view: view).facts
    case .rerun:
      return list(words("Affects", "Concerne"), option.tasks)
        + DoubtCards(view: view).evidence(option.tasks[0])
    case .skipRollback: return list(words("Will not be undone", "Ne sera pas défait"), option.tasks)
    case .rewind:
      let offer = option.decision.rewindOffer(for: view.summary, view.state)
      return offer.map { Markup.lines(CorrectionText($0, commands: Commands()).lines) } ?? ""
    case .resume, .resumeAnyway: return FailureCards(view: view).drift
    case .stop, .accept, .resumeOnAllHosts: return ""
    }
  }

  private func list(_ heading: String, _ ids: [TaskID]) -> Markup {
    let steps = Dictionary(grouping: ids.sorted { $0.description < $1.description }, by: \.step)
    let items = steps.sorted { $0.key < $1.key }.map { step, ids -> Markup in
      "<li><b>\(view.name(of: step))</b>\(view.place(of: ids))</li>"
    }
    return items.isEmpty ? "" : "<h2>\(heading)</h2><ul class=\"spaced\">\(items)</ul>"
  }
}
