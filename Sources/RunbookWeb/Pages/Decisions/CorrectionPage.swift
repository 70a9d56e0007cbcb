import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport

/// The form for other inputs, beside what they and any edit would change of the run, and the ways to go on.
struct CorrectionPage {
  let view: RunView
  let fields: InputFields
  let correction: InputCorrection?
  let refusal: String?

  private var words: ReportWords { view.words }
  var title: String { words("Correct the run", "Corriger l'exécution") }

  /// The changes that were shown, and the run as it was then.
  static func seen(_ mark: String, _ run: RunSummary) -> String { "\(mark)-\(run.position)" }

  var body: Markup {
    let note: Markup? = refusal.map { .alert(words("Nothing was changed", "Rien n'a changé"), $0) }
    let outcome = correction.map(outcome)
    return """
      \(RunHeader.markup(view.state, current: nil, words))<div class="heading"><h1>\(title)</h1></div>\(note)
      <form method="post" class="start" action="\(Markup.address("run", view.run, "inputs"))">
      <div class="panel"><input type="hidden" name="token" value="\(RunPage.token)">\(fields.markup)
      <div class="buttons"><button name="do" value="review" formnovalidate\(correction?.mark == nil ? " class=\"primary\"" : "" as Markup)>\
      \(words("Show what would change", "Montrer ce qui changerait"))</button></div></div>
      \(Markup.panel(words("What would change", "Ce qui changerait"), outcome ?? ""))</form>
      """
  }

  private func outcome(_ correction: InputCorrection) -> Markup {
    guard let mark = correction.mark else { return "<p>\(words("Nothing.", "Rien."))</p>" }
    let approved = words(
      "A question was answered with the present inputs. An approval is asked for again before the next change.",
      "Une question a reçu sa réponse avec les paramètres actuels. L'approbation sera redemandée avant la prochaine modification."
    )
    let text = CorrectionText(correction.offer, commands: Commands())
    let effects = text.sections(words).map { section -> (term: String, value: Markup) in
      let items = section.texts.map { "<li>\($0)</li>" as Markup }
      return (
        section.label,
        "<ul class=\"\(section.isWarning ? "plain attention" : "plain")\">\(items)</ul>"
      )
    }
    let notes =
      (correction.outdatesApproval ? [approved] : [])
      + correction.warnings.map { $0.rendered(.plain) }
    return """
      \(DifferenceTable(difference: correction.difference, files: correction.offer.changedFiles, words: words).markup)
      \(text.headline(words).map { "<h3>\($0)</h3>" as Markup })\(Markup.definitions(effects))
      \(notes.map { "<p class=\"attention\">\($0)</p>" as Markup })
      \(Markup.hidden("seen", Self.seen(mark, correction.run)))
      <fieldset class="ways further"><legend><b>\(words("How should the run go on?", "Comment continuer ?"))</b></legend>\
      \(correction.ways.enumerated().map { option($1, number: $0, isFirst: $0 == 0) })</fieldset>
      \(SecretFields(ids: view.state.plan.promptedSecrets, isRequired: true, words: words).markup)
      <div class="buttons further"><button name="do" value="resume" class="primary">\(words("Resume", "Reprendre"))</button></div>
      """
  }

  private func isAllowed(_ way: InputCorrection.Way) -> Bool {
    !way.needsForce || view.reader.roles.contains(.force)
  }

  private func option(_ way: InputCorrection.Way, number: Int, isFirst: Bool) -> Markup {
    let lack: Markup? =
      isAllowed(way)
      ? nil
      : " <span class=\"quiet\">\(words("This needs the role force.", "Il faut le rôle force."))</span>"
    let state: Markup = lack != nil ? " disabled" : isFirst ? " checked" : ""
    return """
      <label><input type="radio" name="way" value="\(number)" required\(state)> \
      <span>\(way.text.prefix(1).uppercased() + way.text.dropFirst()).\(lack)</span></label>
      """
  }
}
