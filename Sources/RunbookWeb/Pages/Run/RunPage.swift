import RunbookApp
import RunbookCore
import RunbookReport

/// The overview of a run: which parts it has, and where they stand.
enum RunPage {
  /// What a run's page needs to know about its viewer. Viewers who are alike in this share one rendering.
  struct Reader: Hashable, Sendable {
    let language: ReportWords.Language
    let zone: BrowserZone
    let roles: Set<Role>
    /// The open questions that they may answer.
    let answerable: Set<StepPath>

    init(
      _ guest: Invitations.Guest, of run: RunState, language: ReportWords.Language,
      zone: BrowserZone = BrowserZone(), isOffered: Bool = true
    ) {
      (self.language, self.zone) = (language, zone)
      roles = guest.roles(on: run).subtracting(isOffered ? [] : [.start])
      answerable =
        roles.contains(.approve)
        ? Set(run.questions.map(\.step) + run.questionsAhead.map(\.path)).filter {
          guest.mayAnswer($0, of: run)
        }
        : []
    }

    func mayMake(_ decision: RunDecision) -> Bool { roles.contains(Role(for: decision)) }
  }

  /// A placeholder for the reader's token. Text can't imitate it, because `<` would be escaped.
  static let token: Markup = "<token>"

  /// The parts that change as the run proceeds, by the ids of the elements that they fill.
  static func parts(_ view: RunView) -> [String: Markup] {
    let words = view.words
    let inputs = view.state.question == nil ? InputList(view: view).markup : ""
    return [
      "result": result(view),
      "now": StatusBanner(view: view).markup + closure(view),
      "question": QuestionCards(view: view).markup,
      "trouble": DoubtCards(view: view).markup + FailureCards(view: view).markup
        + StillChangedCard(view: view).markup + LeftBehindCards(view: view).markup,
      "happened": .panel(
        words("What happened", "Ce qui s'est passé"), IncidentList(view: view).markup),
      "actions": .panel("Actions", ActionList(view: view).markup),
      "timeline": .panel(words("Timeline", "Chronologie"), TimelineChart(view).markup),
      "steps": .panel(words("Steps", "Étapes"), StepGrid(view).markup),
      "said": .panel(words("Decisions", "Décisions"), DecisionLog(view: view).markup)
        + NotePanel(view: view).markup,
      "results": .panel(words("Results", "Résultats"), results(view)),
      "inputs": .panel(words("Inputs", "Paramètres"), inputs),
    ]
  }

  /// - Parameter note: the key of a message that explains why the reader's decision shows no effect.
  static func body(
    _ parts: [String: Markup], of state: RunState, note: String, _ words: ReportWords
  ) -> Markup {
    let alert: Markup? = text(ofNote: note, words).map {
      "<p class=\"note\" role=\"alert\">\($0)</p>"
    }
    func sections(_ ids: String...) -> [Markup] {
      ids.map { "<section id=\"\($0)\">\(parts[$0])</section>" }
    }
    let links = [
      ("actions", "Actions"), ("steps", words("Steps", "Étapes")),
      ("timeline", words("Timeline", "Chronologie")), ("said", words("Decisions", "Décisions")),
      ("results", words("Results", "Résultats")), ("inputs", words("Inputs", "Paramètres")),
    ].map { id, name -> Markup in "<a href=\"#\(id)\">\(name)</a>" }
    return """
      \(RunHeader.markup(state, current: .overview, words))\(alert)\(sections("result", "now"))
      <nav class="sections" aria-label="\(words("On this page", "Sur cette page"))">\(links)</nav>
      <div class="columns"><div>\(sections("question", "trouble", "happened", "steps", "timeline", "results"))</div>
      <div>\(sections("actions", "said", "inputs"))</div></div>
      """
  }

  private static func closure(_ view: RunView) -> Markup {
    guard let blackout = view.context.blackout else { return "" }
    let title = view.words(
      "This run can't continue now without an override",
      "Cette exécution ne peut pas continuer sans dérogation")
    return .alert(title, blackout.reason)
  }

  private static func result(_ view: RunView) -> Markup {
    guard let lines = view.situation.result?.lines(view.words) else { return "" }
    return
      "<div class=\"panel result\"><pre>\(lines.map { line -> Markup in "\(line)\n" })</pre></div>"
  }

  /// The one-line outputs that the command line prints at the end of a run.
  private static func results(_ view: RunView) -> Markup {
    .definitions(
      view.state.results.map { ($0.name, "\(Printable.words(of: $0.value, width: 300))") })
  }

  private static func text(ofNote note: String, _ words: ReportWords) -> String? {
    switch note {
    case "answered":
      words(
        "That question has already been answered or is no longer pending.",
        "Cette question a déjà une réponse, ou n'attend plus.")
    case "expired":
      words(
        "Your answer was not applied, because it came too late.",
        "Votre réponse n'a pas été appliquée, car elle est arrivée trop tard.")
    case "others":
      words("You are not an approver for that question.", "D'autres personnes doivent répondre.")
    case "invalid":
      words(
        "That is not a valid value of the requested type.",
        "Cette valeur n'est pas du type demandé.")
    case "path":
      words(
        "That value would leave the directory, or change the host, that the runbook names.",
        "Cette valeur sortirait du répertoire, ou changerait l'hôte, que la procédure désigne.")
    case "reworded":
      words(
        "Your answer was not applied, because the question had changed. Read it again.",
        "Votre réponse n'a pas été appliquée, car la question avait changé. Relisez-la.")
    case "late":
      words(
        "The run's process has not picked up your decision yet.",
        "Le processus qui conduit l'exécution n'a pas encore pris votre décision.")
    case "takeover":
      words(
        "Your decision was not applied, because a process is still taking the run over. Try again.",
        "Votre décision n'a pas été appliquée, car un processus est en train de reprendre l'exécution. Réessayez."
      )
    case "stale":
      words(
        "Your decision was not applied, because the run had changed. This is its current state.",
        "Votre décision n'a pas été appliquée, car l'exécution avait changé. Voici son état actuel."
      )
    default: nil
    }
  }
}
