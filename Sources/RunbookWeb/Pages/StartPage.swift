import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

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

  /// Asks where to run a runbook. Nothing is preselected, so that nobody gets to production by a habit.
  static func menu(_ choices: [RunIdentity], of name: String, _ words: ReportWords) -> Markup {
    let rows = choices.map { identity -> Markup in
      let label = identity.environment ?? words("No environment", "Aucun environnement")
      return "<li><a href=\"\(address(of: identity, isChosen: true))\"><b>\(label)</b> <span>\(blackout(of: identity)?.reason ?? "")</span></a></li>"
    }
    return """
      <div class="heading"><p><a href="\(Markup.address("start"))">← \(words("All runbooks", "Toutes les procédures"))</a></p>
      <h1>\(words("Where should \(name) run?", "Où lancer \(name) ?"))</h1></div><ul class="panel catalog">\(rows)</ul>
      """
  }

  /// The value of `environment` that chooses none.
  static let noEnvironment: String = "-"

  static func address(of identity: RunIdentity, isChosen: Bool, schedule: Schedule? = nil) -> String {
    let environment: String = identity.environment ?? (isChosen ? noEnvironment : "")
    return Markup.address("start", identity.name, query: [("schedule", schedule?.name ?? ""), ("environment", environment)])
  }

  private static func blackout(of identity: RunIdentity) -> Blackout? {
    ServiceConfiguration.current?.content.environment(named: identity.environment)?.blackout(at: SystemClock.wall)
  }

  /// A new nonce for each form, so that submitting a form twice starts only one run.
  static var once: String { String(UInt64.random(in: .min ... .max), radix: 36) }

  /// - Parameters:
  ///   - schedule: for "Run now". Its values take the place of the fields.
  ///   - given: the submitted values, by field name.
  ///   - preview: for these values; nil if there is none yet.
  ///   - refusal: why the reader's last click has started nothing.
  ///   - needs: what would have to be overridden for that.
  static func form(
    _ identity: RunIdentity, _ inputs: GuestInputs, schedule: Schedule?, given: [String: String], preview: RunLauncher.Preview?,
    refusal: String?, needs: [Safeguard], warning: String?, mayOverride: Bool, language: ReportWords.Language
  ) -> Markup {
    let (plan, words) = (inputs.plan, ReportWords(language))
    let blackout = blackout(of: identity)
    let note: Markup? = refusal.map { .alert(RefusalPage.title(language), $0) }
      ?? blackout.map { .alert(words("Not open for runs", "Fermé aux exécutions"), $0.refusal) }
    let halfDone: Markup? = warning.map { .alert(words("An earlier run is half done", "Une exécution précédente est à moitié faite"), $0) }
    let limit: String = schedule?.limit ?? given["limit"] ?? ""
    let ofLimit: [Safeguard] = !limit.isEmpty ? [.skippedGuard, .shortList] : StepFields.read(given).isEmpty ? [] : [.skippedGuard]
    let ofRefusals = (Safeguard.collisions + Safeguard.calendar).filter {
      needs.contains($0) || blackout?.safeguards.contains($0) == true || given[$0.field] == "yes"
    }
    let offered = mayOverride ? (ofLimit + ofRefusals).filter { schedule?.overrides.contains($0) != true } : []
    let secrets = SecretFields(ids: plan.promptedSecrets, isRequired: preview?.digest != nil, words: words)
    let override = offered.map { safeguard -> Markup in
      """
      <label><input type="checkbox" name="\(safeguard.field)" value="yes"\(given[safeguard.field] == "yes" ? " checked" : "")> \
      \(safeguard.rawValue)\(words.colon) \(words.effect(ofOverriding: safeguard))</label>
      """
    }
    let fields: Markup
    if let schedule {
      fields = "\(ScheduleValues(schedule: schedule, plan: plan, mayOverride: mayOverride, words: words).markup)\(secrets.markup)"
    } else {
      fields = """
        \(InputFields(inputs: inputs, given: given, words: words).markup)\(secrets.markup)
        <label class="field"><b>\(words("Only on these hosts or groups", "Seulement sur ces hôtes ou groupes"))</b>
        <input name="limit" value="\(limit)" placeholder="\(words("all", "tous"))"></label>
        \(StepFields(plan: plan, given: given, words: words).markup)
        """
    }
    let forecast = Markup.panel(
      words("What it would do", "Ce qu'elle ferait"), preview.map { ForecastView(program: $0.program, words: words).markup } ?? "")
    let run: Markup? = preview?.digest.map {
      """
      \(Markup.hidden("digest", $0.description))\
      <button name="do" value="run" class="primary">\(words("Start the run", "Lancer l'exécution"))</button>
      """
    }
    return """
      \(Markup.band(identity.environment, words))\
      <div class="heading"><p><a href="\(Markup.address("start"))">← \(words("All runbooks", "Toutes les procédures"))</a></p>
      <h1>\(plan.title ?? identity.name)\(Markup.environment(identity.environment))</h1><p class="quiet">\(plan.documentation)</p></div>\(note)\(halfDone)
      <div class="start"><form method="post" class="panel" action="\(address(of: identity, isChosen: false, schedule: schedule))">
      <input type="hidden" name="token" value="\(RunPage.token)">
      <input type="hidden" name="once" value="\(once)">
      \(fields)\(ReasonField(given: given, words: words).markup)\(override)
      <div class="buttons"><button name="do" value="plan"\(run == nil ? " class=\"primary\"" : "" as Markup)>\
      \(words("Show what it would do", "Montrer ce qu'elle ferait"))</button>\(run)</div></form>\(forecast)</div>
      """
  }
}

extension Safeguard {
  /// The checkbox of the start form that overrides it.
  var field: String { "override-" + rawValue }
}
