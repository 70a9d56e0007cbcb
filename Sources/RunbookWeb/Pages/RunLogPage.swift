import RunbookCore
import RunbookEngine
import RunbookReport

/// One log of a whole run, in the order in which things were printed: all attempts and rollbacks, and the failed checks.
struct RunLogPage {
  private let state: RunState
  private let summary: RunSummary
  private let words: ReportWords
  private let clock: ClockText
  private let wanted: String
  private let page: LogReader.Page
  /// How many entries the whole log has.
  private let count: Int
  /// The browser shows the entries before this one, and asks for the new ones.
  private let known: Int?

  /// By default it shows the end. The query may have `find`, and an entry's number as `from`, `before` or `after`.
  @MainActor init(_ run: WatchedFacts, for visit: Visit, reading store: any RunStore) async throws {
    let (entries, unfinished): ([LogIndex.Entry], [LogIndex.Entry]) = (
      run.log.entries, run.log.unfinished
    )
    func number(_ name: String) -> Int? {
      visit.query[name].flatMap { Int($0) }.map { min(max($0, 0), entries.count) }
    }
    state = run.state
    summary = run.summary
    words = visit.words
    clock = visit.zone.clock
    wanted = visit.query["find"] ?? ""
    count = entries.count
    known = number("after")
    let start: Int = number("from") ?? number("after") ?? 0
    let end: Int = max(start, number("before") ?? entries.count)
    let reader: LogReader = LogReader(
      store: store, run: summary.id, words: words, wanted: Array(wanted.utf8))
    var page: LogReader.Page = try await reader.page(
      of: entries, in: start..<end, fromEnd: number("from") == nil)
    if page.range.upperBound == entries.count {
      page.passages += try await reader.unfinished(unfinished)
    }
    self.page = page
  }

  var body: Markup {
    var rows: [Markup] = page.passages.map(row)
    if let known, known < page.range.lowerBound {
      let link: Markup = self.link("from", known, words("more output", "d'autres lignes sont ici"))
      rows.insert("<div data-entry=\"\(known)\"><pre>[\(link)]</pre></div>", at: 0)
    }
    let isAtEnd: Bool = page.range.upperBound == count
    let more: Markup? =
      isAtEnd && !summary.isOver ? " data-more=\"\(address("after", count))\"" : nil
    let earlier: Markup = """
      <span id="earlier"\(page.range.lowerBound == 0 ? " hidden" : "")>\(link("from", 0, words("Beginning", "Début"))) \
      \(link("before", page.range.lowerBound, words("Earlier", "Avant")))</span>
      """
    let later: Markup? =
      isAtEnd
      ? nil
      : "\(link("from", page.range.upperBound, words("Later", "Après"))) \(link("", 0, words("End", "Fin")))"
    let label: String = words("Text, step or host", "Texte, étape ou hôte")
    return """
      \(RunHeader.markup(state, current: .log, words))
      <div class="panel"><div class="toolbar"><form class="filter" method="get" role="search">\
      <input type="search" name="find" value="\(wanted)" placeholder="\(label)" aria-label="\(label)">\
      <button>\(words("Search", "Chercher"))</button></form>
      <nav class="filter">\(earlier)\(later)</nav><p id="task">\(Markup.badge(summary, words))</p></div>\(partial)
      <div id="output" class="output passages" tabindex="0" data-empty="\(emptiness)"\(more)>\(rows)</div></div>
      """
  }

  /// Without this, a search would seem to have found all that there is.
  private var partial: Markup? {
    guard !wanted.isEmpty, page.range != 0..<count else { return nil }
    let text: String = words(
      "Only a part of the log was searched. The links above search the rest.",
      "Seule une partie du journal a été parcourue. Les liens ci-dessus cherchent dans le reste.")
    return "<p class=\"attention\" role=\"status\">\(text)</p>"
  }

  private var emptiness: String {
    wanted.isEmpty
      ? words("Nothing was printed.", "Aucune sortie.")
      : words("No line matches.", "Aucune ligne ne correspond.")
  }

  private func row(_ passage: LogReader.Passage) -> Markup {
    let entry: LogIndex.Entry = passage.entry
    var text: Markup = ColouredText(String(decoding: passage.text, as: UTF8.self)).markup {
      TextSearch.marking(wanted, in: $0)
    }
    var notes: [String] = []
    if let attempt = entry.key.flatMap({ state.attempts[$0]?.attempt }),
      attempt.number > 1 || attempt.purpose == .rollback
    {
      let isRollback: Bool = attempt.purpose == .rollback
      notes.append(isRollback ? words("rollback", "retour arrière") : words.name(of: attempt))
    }
    var (tone, stream): (String, String) = ("", "")
    switch entry.content {
    case .lines(let own, _, _), .rest(let own, _): stream = own.rawValue
    case .gap: text = "<span class=\"attention\">[\(text)]</span>"
    case .checks:
      tone = "waiting"
      notes.append(words("check", "contrôle"))
    case .failure: (tone, text) = ("failed", "\(Markup.sign(.failed, words)) \(text)")
    case .doubt: (tone, text) = ("inDoubt", "\(Markup.sign(.inDoubt, words)) \(text)")
    }
    let name: String = entry.task.name + state.itemSuffix([entry.task])
    var source: Markup = "\(name)"
    if let key = entry.key {
      let address: String = Markup.address(
        "run", summary.id, "output",
        query: [
          ("task", (state.attempts[key]?.task ?? entry.task).description), ("attempt", key),
          ("stream", stream),
        ])
      source = "<a href=\"\(address)\">\(name)</a>"
    }
    let place: Markup = passage.number.map { " data-entry=\"\($0)\"" } ?? " data-unfinished"
    // A browser drops a line end that directly follows the tag.
    return """
      <div class="\(tone)"\(place)><time>\(clock.time(entry.time))</time>\
      <span class="source">\(source) \(notes.joined(separator: ", "))</span><pre>\n\(text)</pre></div>
      """
  }

  private func link(_ field: String, _ number: Int, _ text: String) -> Markup {
    "<a href=\"\(address(field, number))\">\(text)</a>"
  }

  /// - Parameter field: empty for the end.
  private func address(_ field: String, _ number: Int) -> String {
    Markup.address(
      "run", summary.id, "log",
      query: [("find", wanted), (field, field.isEmpty ? "" : "\(number)")])
  }
}
