import RunbookCore
import RunbookReport

/// Small pieces of HTML that several pages use.
extension Markup {
  /// A titled box; nothing if `content` is empty.
  static func panel(_ title: String, _ content: Markup) -> Markup {
    content.isEmpty ? "" : "<div class=\"panel\"><h2>\(title)</h2>\(content)</div>"
  }

  /// Why a form has come back.
  static func alert(_ title: String, _ reason: String) -> Markup {
    "<div class=\"note\" role=\"alert\"><b>\(title)</b><pre>\(reason)</pre></div>"
  }

  static func definitions(_ items: [(term: String, value: Markup)]) -> Markup {
    items.isEmpty ? "" : "<dl>\(items.map { "<dt>\($0.term)</dt><dd>\($0.value)</dd>" })</dl>"
  }

  static func table(_ headings: [String], _ rows: [Markup], class name: String) -> Markup {
    """
    <div class="panel table"><table class="\(name)"><thead><tr>\
    \(headings.map { "<th scope=\"col\">\($0)</th>" })</tr></thead><tbody>\(rows)</tbody></table></div>
    """
  }

  static func badge(_ run: RunSummary, _ words: ReportWords) -> Markup {
    "<span class=\"badge \(run.shown.glyph.tone.name)\">\(run.shown.glyph.markup) \(words.plainStatus(run))</span>"
  }

  /// A tag to put after a runbook's name.
  static func environment(_ name: String?) -> Markup? {
    name.map { EnvironmentMark($0).tag }
  }

  static func band(_ environment: String?, _ words: ReportWords) -> Markup? {
    environment.map { EnvironmentMark($0).band(words) }
  }

  static func hidden(_ name: String, _ value: String) -> Markup {
    "<input type=\"hidden\" name=\"\(name)\" value=\"\(value)\">"
  }

  /// A command with a copy button, which is hidden unless `page.js` runs.
  static func command(_ text: String, _ words: ReportWords) -> Markup {
    """
    <div class="command"><code>\(text)</code>\
    <button type="button" class="copy" hidden>\(words("Copy", "Copier"))</button></div>
    """
  }

  /// A full-height SVG rectangle between two fractions of the width.
  static func bar(from start: Double, to end: Double, class name: String, title: String = "")
    -> Markup
  {
    let tooltip: Markup = title.isEmpty ? "" : "<title>\(title)</title>"
    return """
      <rect class="\(name)" x="\(percent(start))" width="\(percent(end - start))" height="100%">\
      \(tooltip)</rect>
      """
  }

  private static func percent(_ fraction: Double) -> String {
    "\((fraction * 10_000).rounded() / 100)%"
  }
}

extension StateGlyph {
  /// The sign without a label, for use next to text.
  var markup: Markup { "<span class=\"sign \(tone.name)\" aria-hidden=\"true\">\(sign)</span>" }
}

extension ShownState {
  /// Those that need attention come first.
  static let byUrgency: [ShownState] = [
    .failed, .inDoubt, .waiting, .running, .unwatched, .rolledBack, .abandoned, .done, .satisfied,
    .leftOut,
    .toCome,
  ]
}

extension ReportWords {
  func name(of attempt: Attempt) -> String {
    (attempt.purpose == .rollback
      ? self("rollback", "retour arrière") : self("attempt", "tentative")) + " \(attempt.number)"
  }

  /// A run's status without the sign and the capitals that it has in a report.
  func plainStatus(_ run: RunSummary) -> String {
    let text = status(run).drop { $0 != " " }.dropFirst()
    let head = text.prefix { !$0.isLowercase }
    let whole = head.lowercased() + text.dropFirst(head.count)
    // It may list hundreds of unreachable hosts.
    return whole.count > 160 ? whole.prefix(159) + "…" : whole
  }
}
