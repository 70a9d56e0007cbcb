import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport

/// The form for other inputs, beside what they would change of the run.
struct CorrectionPage {
  let view: RunView
  let fields: InputFields
  let correction: InputCorrection?
  let refusal: String?

  private static let choicePrefix: String = "step-"

  private var words: ReportWords { view.words }
  var title: String { words("Correct an input", "Corriger un paramètre") }

  static func choices(in form: [String: String]) -> InputCorrection.Choices {
    Dictionary(
      uniqueKeysWithValues: form.filter { $0.key.hasPrefix(choicePrefix) }.map {
        (String($0.key.dropFirst(choicePrefix.count)), $0.value == "rerun")
      })
  }

  /// The changes that were shown, and the run as it was then.
  static func seen(_ mark: String, _ run: RunSummary) -> String { "\(mark)-\(run.eventCount)" }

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
    let changes: Markup =
      "\(correction.outdatesApproval ? "<p class=\"attention\">\(approved)</p>" : "" as Markup)\(Markup.lines(correction.lines))"
    guard !correction.needsForce || view.reader.roles.contains(.force) else {
      let text =
        correction.outdatesApproval
        ? words(
          "Changing inputs after a question was answered needs the role force.",
          "Changer les paramètres après la réponse à une question demande le rôle force.")
        : words(
          "Steps that have already run would change. Deciding about them needs the role force.",
          "Des étapes déjà exécutées changeraient. En décider demande le rôle force.")
      return "\(changes)<p class=\"further\">\(text)</p>"
    }
    let keep: Markup? =
      correction.canKeep
      ? """
      \(correction.changedSteps.map(choice))<div class="buttons further">\
      <button name="do" value="resume"\(correction.canRewind ? "" : " class=\"primary\"" as Markup)>\
      \(words("Resume with these changes", "Reprendre avec ces changements"))</button></div>
      """ : nil
    // The choices are for a run that keeps what is finished, so a rewind needs none of them.
    let rewind: Markup? =
      correction.canRewind && view.reader.roles.contains(.force)
      ? """
      <div class="buttons further"><button name="do" value="rewind" class="primary" formnovalidate>\
      \(words("Rewind and resume", "Revenir en arrière et reprendre"))</button></div>
      """ : nil
    let otherwise: Markup? =
      rewind == nil || keep == nil
      ? nil : "<h3>\(words("Or keep what is finished", "Ou garder ce qui est terminé"))</h3>"
    return """
      \(changes)\(Markup.hidden("seen", Self.seen(mark, correction.run)))
      \(SecretFields(ids: view.state.plan.promptedSecrets, isRequired: true, words: words).markup)
      \(rewind)\(otherwise)\(keep)
      """
  }

  private func choice(_ changed: AdoptionReview.Undecided) -> Markup {
    func option(_ value: String, _ text: String) -> Markup {
      "<label><input type=\"radio\" name=\"\(Self.choicePrefix + changed.step)\" value=\"\(value)\" required> \(text)</label>"
    }
    let rerun: Markup? =
      changed.isGone ? nil : option("rerun", words("Run it again", "L'exécuter de nouveau"))
    return """
      <fieldset class="buttons further"><legend><b>\(view.name(of: changed.step))</b>\(view.place(of: changed.tasks)) \
      \(words("has already run", "a déjà été exécutée"))</legend>\(rerun)\(option("accept", words("Keep its result", "Garder son résultat")))</fieldset>
      """
  }
}
