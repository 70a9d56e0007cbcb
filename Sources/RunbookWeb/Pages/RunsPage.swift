import RunbookApp
import RunbookCore
import RunbookReport

/// A page of the list of runs: open runs first, then the others, newest first.
struct RunsPage {
  let open: [RunSummary]
  let hasMoreOpen: Bool
  let others: [RunSummary]
  /// The run after which the next page begins.
  let older: String?
  /// By their ids: how many earlier runs of their schedules some runs stand for.
  let folded: [String: Int]
  let isFirst: Bool
  let filter: RunFilter
  let inputs: [String: [RunInput]]
  /// The choices of the filter.
  let runbooks: Set<String>
  let environments: Set<String>
  let people: Set<String>
  let mayStart: Bool
  let words: ReportWords
  let now: Timestamp
  let clock: ClockText

  var body: Markup {
    let start: Markup? =
      mayStart
      ? "<a class=\"button primary\" href=\"\(Markup.address("start"))\">\(words("Start a runbook", "Lancer une procédure"))</a>"
      : nil
    return """
      <div class="heading split"><h1>\(words.runs)</h1>\(start)</div>\(form)
      <div id="list">\(table)\(pages)</div>
      """
  }

  private var form: Markup {
    let states = [
      "open": words("open", "ouvertes"), "running": words("running", "en cours"),
      "waiting": words("waiting for a person", "en attente"), "done": words("done", "terminées"),
      "failed": words("failed", "en échec"), "other": words("others", "autres"),
    ]
    return """
      <form class="filter" method="get" action="\(Markup.address())">
      \(choice("runbook", words("All runbooks", "Toutes les procédures"), runbooks.sorted()))
      \(environments.isEmpty ? "" : choice("environment", words("All environments", "Tous les environnements"), environments.sorted()))
      \(choice("state", words("All states", "Tous les états"), RunFilter.pageStates, texts: states))
      \(choice("person", words("Everyone", "Tout le monde"), people.sorted()))
      \(field("host", words("Host", "Hôte")))\(field("input", words("input=value", "paramètre=valeur"), pattern: "[^=]+=.*"))
      <button>\(words("Filter", "Filtrer"))</button></form>
      """
  }

  private var table: Markup {
    if open.isEmpty, others.isEmpty {
      return "<p class=\"panel quiet\">\(words("No matching runs.", "Aucune exécution de ce genre."))</p>"
    }
    let headings = [
      words("Runbook", "Procédure"), words("State", "État"), words("Started", "Début"),
      words("Duration", "Durée"), words("By", "Par"), words("Hosts", "Hôtes"), words("Run", "Exécution"),
    ]
    let more = link(words("All open runs", "Toutes les exécutions ouvertes"), ["state": "open"])
    let between: [Markup] = hasMoreOpen ? ["<tr><th colspan=\"7\">\(more)</th></tr>"] : []
    return .table(headings, open.map(row) + between + others.map(row), class: "stacked runs")
  }

  private var pages: Markup {
    let newest: Markup? = isFirst ? nil : link(words("Newest", "Plus récentes"), [:])
    let older: Markup? = older.map { link(words("Older", "Plus anciennes"), ["after": $0]) }
    return "<nav class=\"filter\">\(newest)\(older)</nav>"
  }

  private func link(_ text: String, _ query: [String: String]) -> Markup {
    "<a href=\"\(Markup.address([], query: filter.fields.merging(query) { $1 }))\">\(text)</a>"
  }

  private func choice(_ name: String, _ label: String, _ values: [String], texts: [String: String] = [:]) -> Markup {
    let chosen = filter.fields[name]
    let all = values + (chosen.flatMap { values.contains($0) ? nil : [$0] } ?? [])
    let options = all.map { value -> Markup in
      "<option value=\"\(value)\"\(value == chosen ? " selected" : "" as Markup)>\(texts[value] ?? value)</option>"
    }
    return """
      <label><span class="visually-hidden">\(label)</span><select name="\(name)">
      <option value="">\(label)</option>\(options)</select></label>
      """
  }

  private func field(_ name: String, _ label: String, pattern: String = ".*") -> Markup {
    """
    <label><span class="visually-hidden">\(label)</span>
    <input name="\(name)" value="\(filter.fields[name] ?? "")" placeholder="\(label)" pattern="\(pattern)" size="13"></label>
    """
  }

  private func row(_ run: RunSummary) -> Markup {
    let given = inputs[run.id] ?? []
    let values = given.prefix(4).map { input -> Markup in "<code>\(Printable.words(of: input.assignment, width: 60))</code> " }
    let more: String = given.count > 4 ? "+\(given.count - 4)" : ""
    let details: Markup = run.notStarted.map { "\($0.reason)" } ?? "\(values)\(more)"
    let earlier: Markup? = folded[run.id].map { count in
      let text = words("and \(count) earlier", "et \(count) plus anciennes")
      let state = run.shown == .failed ? "failed" : run.shown == .done ? "done" : "other"
      return "<div class=\"details\">\(link(text, ["person": run.operator, "state": state]))</div>"
    }
    let end = run.owner == nil ? run.ended ?? run.lastEvent : now
    let length = DurationText.of(end.milliseconds - run.started.milliseconds)
    return """
      <tr><td><a href="\(Markup.address("run", run.id))"><b>\(run.title ?? run.identity.name)</b></a>\(Markup.environment(run.environment)) \
      <span class="quiet">\(run.title == nil ? "" : run.identity.name)</span><div class="quiet details">\(details)</div></td>
      <td>\(Markup.badge(run, words))\(earlier)</td>
      <td class="time">\(clock.dateAndMinute(run.started))</td><td class="time">\(run.notStarted == nil ? length : "")</td><td>\(run.operator)</td>
      <td class="time">\(run.hostCount == 0 ? "" : "\(run.hostCount)" as String)</td><td class="id"><code>\(run.id)</code></td></tr>
      """
  }
}
