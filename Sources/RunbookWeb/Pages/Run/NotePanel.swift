import RunbookApp
import RunbookCore
import RunbookReport

/// Why the run was started, its notes, newest first, and the form that adds one.
struct NotePanel {
  let view: RunView

  /// Its key keeps a half-typed note while the page changes around it.
  var markup: Markup {
    let rows: [Markup] = view.state.notes.reversed().map { row($0.time, $0.by, $0.note ?? "") }
    let list: Markup = "\(rows)\(reason)"
    if list.isEmpty, form == nil { return "" }
    return
      "<div class=\"panel\" data-key=\"notes\"><h2>Notes</h2>\(form)<ol class=\"log\">\(list)</ol></div>"
  }

  private var reason: Markup? {
    guard let run = view.state.description, let text = run.reason else { return nil }
    let lead: String = view.words("started the run: ", "a lancé l'exécution : ")
    return row(view.summary.started, run.operator, lead + text)
  }

  private func row(_ time: Timestamp, _ person: String, _ text: String) -> Markup {
    let clock: ClockText = view.context.clock
    return """
      <li><time title="\(clock.dateAndTime(time))">\(clock.time(time))</time>\
      <p><b>\(view.person(person))</b> \(text)</p></li>
      """
  }

  private var form: Markup? {
    guard Role.allowsNotes(view.reader.roles), view.state.copiedTo == nil else { return nil }
    let label: String = view.words("What you saw or did", "Ce que vous avez vu ou fait")
    return """
      <form method="post" action="\(Markup.address("run", view.run, "notes"))" class="field">\
      <input type="hidden" name="token" value="\(RunPage.token)">\
      <label class="field"><input name="text" required maxlength="\(Limits.commentCharacters)" \
      autocomplete="off" placeholder="\(label)" aria-label="\(label)"></label>\
      <button>\(view.words("Add a note", "Ajouter une note"))</button></form>
      """
  }
}
