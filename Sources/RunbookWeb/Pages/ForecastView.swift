import FoundationEssentials
import RunbookCore
import RunbookReport
import RunbookSystem

/// What `plan` or `diff` has found, as a table with each file's diff below its step.
struct ForecastView {
  let program: Program
  let words: ReportWords

  private static let mostRows: Int = 1000
  private static let mostLines: Int = 500

  var markup: Markup {
    let table = try? JSONDecoder().decode(ForecastTable.self, from: Data(program.output))
    let said =
      (table == nil ? String(decoding: program.output, as: UTF8.self) : "") + program.errors
    let messages: Markup = said.isEmpty ? "" : "<pre>\(ColouredText(said).markup)</pre>"
    guard let table else { return messages }
    let skipped = table.rows.filter(\.isSkipped)
    let folded: Markup =
      skipped.isEmpty
      ? ""
      : "<details><summary>\(words("Skipped steps", "Étapes ignorées"))</summary>\(rows(skipped))</details>"
    return """
      <div class="forecast"><p><b>\(text(table.summary))</b></p>\(messages)\(block(table.notes))\
      \(rows(table.rows.filter { !$0.isSkipped }))\(folded)</div>
      """
  }

  private func rows(_ all: [ForecastTable.Row]) -> Markup {
    let rest: [Markup] =
      all.count > Self.mostRows ? [wide("\(more(all.count - Self.mostRows))")] : []
    let headings = [
      words("Step", "Étape"), words("Hosts", "Hôtes"), words("Forecast", "Prévision"),
    ]
    return .table(headings, all.prefix(Self.mostRows).map(row) + rest, class: "stacked")
  }

  private func row(_ row: ForecastTable.Row) -> Markup {
    let code: Markup =
      row.code.isEmpty ? "" : "<details><summary>Code</summary>\(block(row.code))</details>"
    let details = row.details.map { line -> Markup in "<div><code>\(text(line))</code></div>" }
    return """
      <tr><td>\(row.step.map { line -> Markup in "<div>\(text(line))</div>" })</td><td>\(row.hosts.isEmpty ? "" : words.list(row.hosts, most: 8))</td>\
      <td>\(text(row.verdict))\(details)</td></tr>\(wide(block(row.diff) + code))
      """
  }

  private func wide(_ content: Markup) -> Markup {
    content.isEmpty ? "" : "<tr class=\"below\"><td colspan=\"3\">\(content)</td></tr>"
  }

  private func block(_ lines: [Line]) -> Markup {
    let rest: [Line] =
      lines.count > Self.mostLines ? [Line(more(lines.count - Self.mostLines), .attention)] : []
    return lines.isEmpty ? "" : .lines(lines.prefix(Self.mostLines) + rest)
  }

  private func more(_ count: Int) -> String {
    words(
      "… \(count) more, which the command line shows",
      "… \(count) de plus, que la ligne de commande affiche")
  }

  private func text(_ line: Line) -> Markup {
    "\(line.spans.map { span -> Markup in span.tone.map { "<span class=\"\($0.name)\">\(span.text)</span>" } ?? "\(span.text)" })"
  }
}
