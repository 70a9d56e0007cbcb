import RunbookApp
import RunbookCore
import RunbookReport

/// Open questions, with the context needed to answer them.
struct QuestionCards {
  let view: RunView

  private var state: RunState { view.state }
  private var words: ReportWords { view.words }

  var markup: Markup {
    guard state.question != nil else {
      return "\(state.questionsAhead.map { card($0, [TaskID($0.path)]) })"
    }
    let cards = Dictionary(grouping: state.questions, by: \.instance).values
      .sorted { $0[0].description < $1[0].description }
      .compactMap { ids in state.index.step(ids[0].step).map { card($0, ids) } }
    return "\(cards)"
  }

  /// Who has answered a deferred run's question so far. Until the run starts, a later answer replaces that.
  private func termsAhead(_ step: Step) -> Markup? {
    guard view.summary.dueAt != nil else { return nil }
    let text: String =
      state.answerAhead(to: step.path).map { answer in
        answer.isApproved
          ? words("Approved beforehand by ", "Approuvé d'avance par ") + answer.by
          : words("Denied beforehand by ", "Refusé d'avance par ") + answer.by
      }
      ?? words(
        "An answer takes effect when the run starts.", "Une réponse prend effet au démarrage.")
    return "<p class=\"note\">\(text)</p>"
  }

  private func card(_ step: Step, _ ids: [TaskID]) -> Markup {
    let wordings = state.wordings(of: ids)
    let text =
      wordings.count == 1
      ? wordings[0].text
      : words(
        "One answer covers these \(wordings.count) questions",
        "Une seule réponse vaut pour ces \(wordings.count) questions")
    let items = wordings.map { wording -> Markup in
      "<li><b>\(wording.text)</b><span class=\"quiet\">\(view.place(of: wording.tasks))</span></li>"
    }
    let list: Markup = wordings.count == 1 ? "" : "<ul class=\"spaced wordings\">\(items)</ul>"
    let isExpired: Bool = ids.contains { state.isTooLate(toAnswer: $0, at: view.context.now) }
    let terms: String? =
      isExpired
      ? words("nobody answered in time", "personne n'a répondu à temps")
      : state.answerTerms(ids[0], view.context.clock, words)
    let answerers: Markup? = terms.map { " · \($0)" }
    let warning = state.pointOfNoReturn(after: ids[0]).flatMap { next -> Markup? in
      next.pointOfNoReturn.map {
        """
        <p class="note">\(words("Point of no return", "Point de non-retour"))\(words.colon) \
        <b>\(next.title ?? next.name)</b>, \($0.reason)</p>
        """
      }
    }
    let context = [
      (words("If approved", "Après un oui"), isExpired ? "" : whatFollows(step)),
      (words("Latest checks", "Derniers contrôles"), latestChecks(before: step)),
      (words("Inputs", "Paramètres"), InputList(view: view).markup),
      (words("Proposal", "Proposition"), proposal),
    ].filter { !$1.isEmpty }.map { title, content -> Markup in
      "<div><h3>\(title)</h3>\(content)</div>"
    }
    return """
      <article class="card question attention" data-key="\(ids[0].description)">\
      <h2 role="alert"\(text.count > 300 ? " class=\"long\"" : "" as Markup)>\(text)</h2>
      <p class="quiet">\(words("Step", "Étape")) \(step.path)\(view.place(of: ids))\(answerers)</p>\(list)\(warning)\(termsAhead(step))
      <div class="context">\(context)</div>\(isExpired ? "" : form(step, ids[0]))</article>
      """
  }

  private var proposal: Markup {
    let text = ProposalText(state)
    let facts = text.facts(words).map { label, items -> (term: String, value: Markup) in
      (label, "\(items.map { item -> Markup in "<div>\(item)</div>" })")
    }
    guard text.hasDiffs, !view.reader.roles.isDisjoint(with: [.approve, .start]) else {
      return .definitions(facts)
    }
    return """
      \(Markup.definitions(facts))<form method="post" action="\(Markup.address("run", view.run, "diff"))">\
      <input type="hidden" name="token" value="\(RunPage.token)">\
      <button>\(words("Show the diffs", "Voir les différences"))</button></form>
      """
  }

  private func form(_ step: Step, _ id: TaskID) -> Markup {
    guard view.reader.answerable.contains(step.path) else {
      let text =
        view.reader.roles == [.view]
        ? words("You have read-only access.", "Vous pouvez lire, pas répondre.")
        : words(
          "You are not an approver for this question.", "D'autres personnes doivent répondre.")
      return "<p class=\"quiet\">\(text)</p>"
    }
    var yes: Markup =
      "\(step.askedValue == nil ? words("Approve", "Approuver") : words("Answer", "Répondre"))"
    var resume: Markup = ""
    if view.available.contains(.resume), state.plan.promptedSecrets.isEmpty {
      yes += "<span class=\"and-resume\"> \(words("and resume", "et reprendre"))</span>"
      resume = """
        \(Markup.hidden("may_resume", "yes"))<label data-key="resume"><input type="checkbox" name="resume" value="yes" checked> \
        \(words("The run is stopped: resume it after a yes", "L'exécution est arrêtée : la reprendre après un oui"))</label>
        """
    }
    return view.form(
      "answer", seen: view.revision.narrowed(toQuestion: state.mark(of: id.instance)),
      """
      \(Markup.hidden("task", id.description))\(field(step.askedValue))<div class="buttons">\
      <button name="answer" value="yes" class="decide primary yes">\(yes)</button>\
      <button name="answer" value="no" class="decide no">\(words("Deny", "Refuser"))</button>\(resume)</div>
      """)
  }

  private func field(_ asked: OutputDeclaration?) -> Markup {
    guard let asked else {
      // A textarea, because Enter in a one-line field would submit the form with its first button.
      let label = words("Comment (optional)", "Commentaire (facultatif)")
      return """
        <textarea name="comment" rows="2" maxlength="\(Limits.commentCharacters)" \
        placeholder="\(label)" aria-label="\(label)"></textarea>
        """
    }
    return """
      <label class="field"><b>\(asked.name)</b> \
      <span class="quiet">\(asked.type == .bool ? "true, false" : asked.type.rawValue)</span>\
      <input name="value" maxlength="\(Limits.answerCharacters)" autocomplete="off"></label>
      """
  }

  /// The most recent checks, newest first.
  private func latestChecks(before step: Step) -> Markup {
    let steps = state.index.steps
    guard let position = steps.firstIndex(where: { $0.path == step.path }) else { return "" }
    var rows: [Markup] = []
    for step in steps[...position].reversed() where rows.count < 4 {
      let tasks = view.picture(of: step.path)?.tasks ?? []
      let checks = Dictionary(
        grouping: tasks.flatMap { RunDocument.checks(of: $0, step) }, by: \.text)
      for (text, answers) in checks.sorted(by: { $0.key < $1.key }) {
        let bad = answers.filter { $0.answer != .holds }
        let shown: ShownState =
          bad.isEmpty ? .done : answers[0].stage == .unless ? .toCome : .failed
        let found = Set(answers.map(words.found)).filter { !$0.isEmpty }.sorted().prefix(2)
        let result: Markup = found.isEmpty ? "" : "<samp>\(found.joined(separator: "; "))</samp>"
        rows.append(
          """
          <li>\(Markup.sign(shown, words))<div>\(step.title ?? step.name)\
          <span class="quiet">\(view.place(of: (bad.isEmpty ? answers : bad).map(\.task)))</span>\
          <code class="quiet" title="\(text)">\(text)</code>\(result)</div></li>
          """)
      }
    }
    return rows.isEmpty ? "" : "<ul class=\"signed brief\">\(rows)</ul>"
  }

  /// The steps that a yes starts, up to the next question, and which of them can't be undone.
  private func whatFollows(_ step: Step) -> Markup {
    let steps = state.index.steps
    guard let position = steps.firstIndex(where: { $0.path == step.path }) else { return "" }
    let next = steps[(position + 1)...].prefix { $0.question == nil }.filter {
      ($0.changesHost || $0.pointOfNoReturn != nil) && view.picture(of: $0.path)?.state == .toCome
    }
    if next.isEmpty { return "" }
    let hosts = Set(next.compactMap(\.group).flatMap { state.members(of: $0, at: nil) })
    let names = state.binding.hosts.map(\.name).filter {
      hosts.contains($0) && !Participation(of: .host($0), in: state).isLeftBehind
    }
    var rows = next.compactMap { step -> Markup? in
      step.reasonForNoRollback.map {
        """
        <li><span class="attention">\(words("Can't be undone", "Irréversible"))\(words.colon)</span> \
        \(step.title ?? step.name) <span class="quiet">(\($0))</span></li>
        """
      }
    }
    if rows.isEmpty {
      rows = [
        "<li class=\"good\">\(words("All of it can be undone.", "Tout cela peut être annulé."))</li>"
      ]
    }
    let place = names.isEmpty ? "" : words(" on ", " sur ") + words.list(names)
    return """
      <ul class="spaced"><li>\(words.list(next.map { $0.title ?? $0.name }, most: 6))\
      <span class="quiet">\(place)</span></li>\(rows)</ul>
      """
  }
}
