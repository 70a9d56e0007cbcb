import Hummingbird
import RunbookApp
import RunbookCore
import RunbookReport

/// Says why a decision or a start came to nothing, in the words of the command that refused it.
enum RefusalPage {
  static func body(
    _ reason: String, details: Markup = "", back: String, offer: Markup = "",
    language: ReportWords.Language
  ) -> Markup {
    let words = ReportWords(language)
    return """
      <article class="card confirmation attention"><h1>\(title(language))</h1>
      <pre role="alert">\(reason)</pre>\(details)
      <div class="buttons">\(offer)<a class="button" href="\(back)">\(words("Back", "Retour"))</a></div></article>
      """
  }

  /// - Parameter name: of a person whom the proxy has authenticated.
  static func forStrangers(named name: String?, _ language: ReportWords.Language) -> Markup {
    let words = ReportWords(language)
    let text =
      name.map {
        words(
          "\($0) has no role here. Someone with access to the server can grant one with",
          "\($0) n'a aucun rôle ici. Quelqu'un qui travaille sur cette machine peut en donner un avec"
        )
      }
      ?? words(
        "Ask someone with access to the server to create a link for you with",
        "Demandez votre adresse : quelqu'un qui travaille sur cette machine l'obtient avec")
    return """
      <div class="panel narrow"><h1>\(words("Invitation required", "Qui êtes-vous ?"))</h1>
      <p>\(text) <code>reprise invite NAME</code></p></div>
      """
  }

  static func title(_ language: ReportWords.Language) -> String {
    ReportWords(language)("Nothing was started", "Rien n'a été lancé")
  }
}

extension Visit {
  /// Offers to send the same form again, with the override.
  func page(refusing blackout: Blackout, mayOverride: Bool, run: String) -> Response {
    guard mayOverride else {
      return page(refusing: blackout.refusal, back: Markup.address("run", run))
    }
    let names = blackout.safeguards.map(\.rawValue)
    let offer = sameForm(
      adding: ["override": (names + [form["override"]].compactMap(\.self)).joined(separator: ",")],
      "<button class=\"danger primary\">\(words("Override", "Passer outre"))\(words.colon) \(names.joined(separator: ", "))</button>"
    )
    return page(refusing: blackout.reason, back: Markup.address("run", run), offer: offer)
  }

  /// Shows an edit that the run has not taken, and offers both versions.
  func page(refusing edit: PendingEdit, mayCorrect: Bool, run: String) -> Response {
    let reason =
      edit.problem == nil
      ? words(
        "Something that this run uses has been edited. Choose a version.",
        "Un fichier de cette exécution a été modifié. Choisissez une version.")
      : words(
        "Something that this run uses has been edited, and has a mistake now.",
        "Un fichier de cette exécution a été modifié, et contient une erreur.")
    let review: Markup? =
      mayCorrect && edit.problem == nil
      ? "<a class=\"button primary\" href=\"\(Markup.address("run", run, "inputs"))\">\(words("Use the edit…", "Utiliser la modification…"))</a>"
      : nil
    let label: String = CorrectionChoice.original(for: edit.offer, words)
    let original = sameForm(
      adding: ["original": "yes"],
      "<button>\(label.prefix(1).uppercased() + label.dropFirst())</button>")
    // The message may quote the runbook, which only those who can start it may read.
    let mistake: Markup? = (mayCorrect ? edit.problem : nil).map {
      "<p class=\"attention\">\($0.sentence(withHelp: false))</p>"
    }
    return page(
      refusing: reason,
      details:
        "\(mistake)\(DifferenceTable(difference: edit.difference, files: edit.files, words: words).markup)",
      back: Markup.address("run", run), offer: "\(review)\(original)")
  }

  /// Secrets are typed again, since no page may contain one.
  private func sameForm(adding more: [String: String], _ button: Markup) -> Markup {
    let fields = form.filter { !SecretFields.isField($0.key) }.merging(more) { $1 }
    return """
      <form method="post">\(fields.sorted { $0.key < $1.key }.map(Markup.hidden))\
      \(SecretFields(ids: SecretFields.read(form).keys.sorted(), isRequired: true, words: words).markup)\(button)</form>
      """
  }

  func page(refusing reason: String, details: Markup = "", back: String, offer: Markup = "")
    -> Response
  {
    var response = page(
      RefusalPage.body(reason, details: details, back: back, offer: offer, language: language),
      title: RefusalPage.title(language))
    response.status = .conflict
    return response
  }
}

extension Blackout {
  init(laterRuns ids: [String]) {
    self.init(
      safeguards: [.laterRuns],
      reason: "This could undo the work of later runs"
        + (ids.isEmpty ? "" : ": " + ids.joined(separator: ", ")))
  }

  var refusal: String {
    "\(reason). To go ahead anyway needs the role `force` and the override \(Words.list(safeguards.map { "`\($0.rawValue)`" }))."
  }
}
