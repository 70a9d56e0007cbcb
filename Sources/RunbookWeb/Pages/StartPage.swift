import RunbookApp
import RunbookCore
import RunbookReport

/// The form that begins a run.
enum StartPage {
  static func list(
    _ runbooks: [(name: String, title: String)], language: ReportWords.Language
  ) -> Markup {
    let words = ReportWords(language)
    let rows = runbooks.map { runbook -> Markup in
      """
      <li><a href="\(Markup.address("start", runbook.name))"><b>\(runbook.name)</b> <span>\(runbook.title)</span></a></li>
      """
    }
    return """
      <div class="heading"><h1>\(words("Start a runbook", "Lancer une procédure"))</h1></div>
      <ul class="panel catalog">\(rows)</ul>
      """
  }

  /// A new nonce for each form, so that submitting a form twice starts only one run.
  static var once: String { String(UInt64.random(in: .min ... .max), radix: 36) }

  /// - Parameters:
  ///   - given: the submitted values, by field name.
  ///   - preview: for these values; nil if there is none yet.
  ///   - refusal: why the reader's last click has started nothing.
  static func form(
    _ name: String, _ inputs: GuestInputs, given: [String: String], preview: RunLauncher.Preview?, refusal: String?,
    mayOverride: Bool, language: ReportWords.Language
  ) -> Markup {
    let (plan, words) = (inputs.plan, ReportWords(language))
    let found = preview.map {
      ColouredText(String(decoding: $0.program.output, as: UTF8.self) + $0.program.errors).markup
    }
    let note: Markup? = refusal.map { .alert(RefusalPage.title(language), $0) }
    let offered = mayOverride && given["limit"]?.isEmpty == false ? Safeguard.overridable(by: "run") : []
    let override = offered.map { safeguard -> Markup in
      """
      <label><input type="checkbox" name="\(safeguard.field)" value="yes"\(given[safeguard.field] == "yes" ? " checked" : "")> \
      \(safeguard.rawValue)\(words.colon) \(words.effect(ofOverriding: safeguard))</label>
      """
    }
    let forecast = Markup.panel(
      words("What it would do", "Ce qu'elle ferait"), found.map { "<pre>\($0)</pre>" } ?? "")
    let run: Markup? = preview?.digest.map {
      """
      \(Markup.hidden("digest", $0.description))\
      <button name="do" value="run" class="primary">\(words("Start the run", "Lancer l'exécution"))</button>
      """
    }
    return """
      <div class="heading"><p><a href="\(Markup.address("start"))">← \(words("All runbooks", "Toutes les procédures"))</a></p>
      <h1>\(plan.title ?? name)</h1><p class="quiet">\(plan.documentation)</p></div>\(note)
      <div class="start"><form method="post" class="panel" action="\(Markup.address("start", name))">
      <input type="hidden" name="token" value="\(RunPage.token)">
      <input type="hidden" name="once" value="\(once)">
      \(InputFields(inputs: inputs, given: given, words: words).markup)
      <label class="field"><b>\(words("Only on these hosts or groups", "Seulement sur ces hôtes ou groupes"))</b>
      <input name="limit" value="\(given["limit"] ?? "")" placeholder="\(words("all", "tous"))"></label>\(override)
      <div class="buttons"><button name="do" value="plan"\(run == nil ? " class=\"primary\"" : "" as Markup)>\
      \(words("Show what it would do", "Montrer ce qu'elle ferait"))</button>\(run)</div></form>\(forecast)</div>
      """
  }
}

extension Safeguard {
  /// The checkbox of the start form that overrides it.
  var field: String { "override-" + rawValue }
}
