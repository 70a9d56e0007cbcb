import RunbookCore

/// A run as a Markdown document, in English or French. Text from hosts and files is escaped.
package struct MarkdownReport {
  private let colon: String
  private var lines: [String] = []

  /// - Parameter time: writes a time for people, with its zone.
  package static func render(
    _ document: RunDocument, _ words: ReportWords, time: @escaping (Timestamp) -> String
  ) -> String {
    let page = ReportPage(document, words, time: time)
    let status = words("Final status", "Statut final")
    var report = MarkdownReport(colon: words.colon)
    report.lines = ["## " + report.text(page.title), ""]
    if let result = page.result { report.write(result) }
    if !page.documentation.isEmpty {
      report.lines += [MarkdownText.paragraphs(page.documentation), ""]
    }
    report.lines.append("- **\(status)**\(words.colon) \(MarkdownText.inline(page.status))")
    for block in page.blocks { report.write(block) }
    let head = page.chainHead.map { ", \($0.name) `\($0.hash)`" } ?? ""
    report.lines += [
      "", "---",
      "**\(status)**\(words.colon) \(MarkdownText.inline(page.status)) · \(page.events)\(head)",
    ]
    return report.lines.joined(separator: "\n") + "\n"
  }

  /// The text of a `report` declaration: the whole document or, with `summary`, one screen that links to it.
  package static func render(
    _ declaration: ReportDeclaration, of state: RunState, facts: [Fact],
    began: (plan: Plan, binding: Binding)? = nil, evidence: RunEvidence? = nil,
    time: @escaping (Timestamp) -> String
  ) -> String {
    let document = RunDocument(state, facts: facts, began: began, evidence: evidence)
    let words = ReportWords(ReportWords.Language(rawValue: declaration.language) ?? .en)
    guard declaration.summary != nil else { return render(document, words, time: time) }
    let summary = ReportSummary(report: declaration, state: state, document: document, words: words)
    let description = document.description
    let run = [
      "\(description.id) (\(description.identity))", document.started.map(time), document.by,
    ]
    var report = MarkdownReport(colon: words.colon)
    report.lines = ["## " + report.text(description.title ?? description.runbook), ""]
    // One screen has room for its first paragraph.
    if let lines = document.situation.result?.lines(words) {
      report.write(.preformatted(Array(lines.prefix { !$0.isEmpty })))
    }
    report.write(
      .items([
        .init(name: words("Final status", "Statut final"), value: words.status(document)),
        .init(
          name: words("Run", "Exécution"), value: run.compactMap(\.self).joined(separator: ", ")),
      ]))
    for block in summary.blocks { report.write(block) }
    var sources = [MarkdownText.code("reprise report " + description.id)]
    if let (path, url) = summary.fullReport {
      let name = MarkdownText.code(path)
      sources.insert(url.map { "[\(name)](\($0))" } ?? name, at: 0)
    }
    let label = words("Details and evidence", "Détails et pièces") + words.colon
    report.lines += ["", label + " " + sources.joined(separator: " · ")]
    return report.lines.joined(separator: "\n") + "\n"
  }

  private init(colon: String) { self.colon = colon }

  private mutating func write(_ block: ReportBlock) {
    switch block {
    case .heading(let title): lines += ["", "### " + text(title), ""]
    case .paragraph(let words): lines += (lines.last == "" ? [] : [""]) + [text(words)]
    case .items(let items): for item in items { write(item, indent: "") }
    case .table(let head, let rows):
      lines.append("| " + head.joined(separator: " | ") + " |")
      lines.append("|" + head.map { _ in " --- |" }.joined())
      for row in rows {
        lines.append("| " + row.map { text($0.text) }.joined(separator: " | ") + " |")
      }
    case .preformatted(let rows): lines += MarkdownText.fenced(rows.joined(separator: "\n")) + [""]
    case .folded(let title, let printed):
      let label = Markup.escaped(title.escaping(["\n": " "]))
      lines += ["<details><summary>\(label)</summary>", ""]
      lines += MarkdownText.fenced(printed) + ["", "</details>", ""]
    }
  }

  private mutating func write(_ item: ReportBlock.Item, indent: String) {
    let name = indent.isEmpty ? "**\(text(item.name))**" : text(item.name)
    let value = item.isCode ? MarkdownText.code(item.value) : text(item.value)
    lines.append("\(indent)- \(name)\(colon) \(value)")
    for detail in item.details { write(detail, indent: indent + "  ") }
  }

  private func text(_ raw: String) -> String { MarkdownText.inline(raw) }
}
