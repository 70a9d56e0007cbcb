import RunbookCore
import RunbookReport

/// The list of runs in a browser: open runs first, then the others, newest first.
struct RunsPage {
  /// An empty field matches every run.
  struct Filter: Hashable, Sendable {
    var runbook = ""
    var host = ""
    var person = ""
    var state = ""

    init(_ fields: [String: String]) {
      runbook = fields["runbook"] ?? ""
      host = fields["host"] ?? ""
      person = fields["person"] ?? ""
      state = fields["state"] ?? ""
    }

    /// Tests every field but `host`, since a summary does not list hosts.
    func fits(_ run: RunSummary) -> Bool {
      (runbook.isEmpty || run.runbook == runbook) && (person.isEmpty || run.operator == person)
        && (state.isEmpty || state == Self.state(of: run))
    }

    static let states = ["open", "done", "failed", "other"]

    static func state(of run: RunSummary) -> String {
      if !run.isOver, run.owner != nil || run.isResumable { return "open" }
      switch run.shown {
      case .done: return "done"
      case .failed: return "failed"
      default: return "other"
      }
    }
  }

  /// The most runs to list; the filter finds the others.
  static let most = 200

  /// - Parameters:
  ///   - runs: the runs that match the filter, newest first.
  ///   - all: the runs from which the filter's options are built.
  static func markup(
    _ runs: [RunSummary], of all: [RunSummary], _ filter: Filter,
    for reader: RunPage.Reader, now: Timestamp, clock: ClockText
  ) -> Markup {
    let words = ReportWords(reader.language)
    let start: Markup? =
      reader.mayWrite
      ? "<a class=\"button primary\" href=\"\(Markup.address("start"))\">\(words("Start a runbook", "Lancer une procédure"))</a>"
      : nil
    let open = runs.filter { Filter.state(of: $0) == "open" }
    let others = runs.filter { Filter.state(of: $0) != "open" }
    let rows = (open + others).prefix(most).map { row($0, words, now: now, clock: clock) }
    let states = [
      "open": words("open", "ouvertes"), "done": words("done", "terminées"),
      "failed": words("failed", "en échec"), "other": words("others", "autres"),
    ]
    func names(_ all: [String]) -> [(String, String)] { Set(all).sorted().map { ($0, $0) } }
    let headings = [
      words("Runbook", "Procédure"), words("State", "État"), words("Started", "Début"),
      words("Duration", "Durée"), words("By", "Par"), words("Hosts", "Hôtes"),
      words("Run", "Exécution"),
    ]
    let table: Markup =
      rows.isEmpty
      ? "<p class=\"panel quiet\">\(words("No matching runs.", "Aucune exécution de ce genre."))</p>"
      : .table(headings, rows, class: "stacked runs")
    return """
      <div class="heading split"><h1>\(words.runs)</h1>\(start)</div>
      <form class="filter" method="get" action="\(Markup.address())">
      \(choice("runbook", words("All runbooks", "Toutes les procédures"), names(all.map(\.runbook)), filter.runbook))
      \(choice("state", words("All states", "Tous les états"), Filter.states.map { ($0, states[$0] ?? $0) }, filter.state))
      \(choice("person", words("Everyone", "Tout le monde"), names(all.map(\.operator)), filter.person))
      <label><span class="visually-hidden">\(words("host", "hôte"))</span>
      <input name="host" value="\(filter.host)" placeholder="\(words("Host", "Hôte"))" size="12"></label>
      <button>\(words("Filter", "Filtrer"))</button></form>
      <div id="list">\(table)</div>
      """
  }

  static func forStrangers(_ language: ReportWords.Language) -> Markup {
    let words = ReportWords(language)
    return """
      <div class="panel narrow"><h1>\(words("Invitation required", "Qui êtes-vous ?"))</h1>
      <p>\(words("Ask someone with access to the server to create a link for you with", "Demandez votre adresse : quelqu'un qui travaille sur cette machine l'obtient avec"))
      <code>reprise invite NAME</code></p></div>
      """
  }

  private static func choice(
    _ name: String, _ label: String, _ values: [(String, String)], _ chosen: String
  ) -> Markup {
    let options = values.map { value, text -> Markup in
      "<option value=\"\(value)\"\(value == chosen ? " selected" : "" as Markup)>\(text)</option>"
    }
    return """
      <label><span class="visually-hidden">\(label)</span><select name="\(name)">
      <option value="">\(label)</option>\(options)</select></label>
      """
  }

  private static func row(
    _ run: RunSummary, _ words: ReportWords, now: Timestamp, clock: ClockText
  ) -> Markup {
    let end = run.owner == nil ? run.ended ?? run.lastEvent : now
    let length = DurationText.of(end.milliseconds - run.started.milliseconds)
    return """
      <tr><td><a href="\(Markup.address("run", run.id))"><b>\(run.title ?? run.runbook)</b></a> \
      <span class="quiet">\(run.title == nil ? "" : run.runbook)</span></td>
      <td><span class="badge \(run.shown.glyph.tone.name)">\(run.shown.glyph.markup) \(words.plainStatus(run))</span></td>
      <td class="time">\(clock.dateAndMinute(run.started))</td><td class="time">\(length)</td><td>\(run.by)</td>
      <td class="time">\(run.hostCount == 0 ? "" : "\(run.hostCount)" as String)</td><td><code>\(run.id)</code></td></tr>
      """
  }
}
