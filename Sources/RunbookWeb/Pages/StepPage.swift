import RunbookCore
import RunbookReport

/// A step on each of its hosts; tasks that need attention come first.
enum StepPage {
  static func body(_ path: StepPath, _ view: RunView) -> Markup? {
    let (state, words) = (view.state, view.words)
    guard let step = state.index.step(path), let picture = view.picture(of: path) else {
      return nil
    }
    let tasks = Dictionary(grouping: picture.tasks) { state.shown($0) }
    let rows = ShownState.byUrgency.flatMap { tasks[$0] ?? [] }.map { row($0, view) }
    let headings = [
      words("Host", "Hôte"), words("State", "État"), words("Duration", "Durée"),
      words("Details", "Détails"),
    ]
    let table: Markup? = rows.isEmpty ? nil : .table(headings, rows, class: "stacked")
    let log: Markup? = picture.tasks.reduce(0) { $0 + $1.attempts.count } > 1 ? " · \(view.logLink(path))" : nil
    let documentation: Markup? = step.documentation.isEmpty ? nil : "<p>\(step.documentation)</p>"
    let rewind = DecisionOption.list([.rewind(TaskName(path), repeatsIrreversible: true)], view)
    return """
      \(RunHeader.markup(state, current: nil, words))
      <div class="heading"><h1>\(Markup.sign(picture.state, words)) \(step.title ?? step.name)</h1>
      <p class="quiet">\(words.shown(picture.state)) · \(path) · \(step.origin.place)\(log)</p>\(documentation)</div>
      \(table)\(rewind)\(Markup.panel(words("Definition", "Définition"), definition(step, words)))
      """
  }

  private static func definition(_ step: Step, _ words: ReportWords) -> Markup {
    var items: [(term: String, value: Markup)] = []
    if let code = step.action?.code { items.append(("Action", "<pre>\(code.shownText)</pre>")) }
    for check in step.checks {
      items.append((words("Check", "Contrôle"), "<code>\(check.text)</code>"))
    }
    let rollback = words("Rollback", "Retour arrière")
    if case .code(let code, _) = step.rollback {
      items.append((rollback, "<pre>\(code.shownText)</pre>"))
    }
    if let reason = step.reasonForNoRollback {
      items.append((rollback, "\(words("none", "aucun"))\(words.colon) \(reason)"))
    }
    return .definitions(items)
  }

  private static func row(_ task: TaskState, _ view: RunView) -> Markup {
    let (state, words) = (view.state, view.words)
    var why = task.doubt.map(words.doubt) ?? ""
    if case .failed(let failure)? = task.outcome {
      why = words.failure(failure, failure.answer(among: task.lastAnswers)?.answer == .cannotTell)
    }
    let shown = state.shown(task)
    let name = state.hostName(task.id)
    let host: Markup =
      task.attempts.isEmpty ? "\(name)" : "<a href=\"\(view.address(of: task))\">\(name)</a>"
    let length = state.length(of: task, now: view.context.now).map(DurationText.of) ?? ""
    return """
      <tr><td>\(host)</td><td>\(shown.glyph.markup) \(words.shown(shown))</td>\
      <td class="time">\(length)</td><td>\(why)</td></tr>
      """
  }
}
