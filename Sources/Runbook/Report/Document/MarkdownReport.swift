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
    if !page.documentation.isEmpty { report.lines += [page.documentation, ""] }
    report.lines.append("- **\(status)**\(words.colon) \(page.status)")
    for block in page.blocks { report.write(block) }
    let head = page.chainHead.map { ", \($0.name) `\($0.hash)`" } ?? ""
    report.lines += [
      "", "---", "**\(status)**\(words.colon) \(page.status) · \(page.events)\(head)",
    ]
    return report.lines.joined(separator: "\n") + "\n"
  }

  private init(colon: String) { self.colon = colon }

  private mutating func write(_ block: ReportBlock) {
    switch block {
    case .heading(let title): lines += ["", "### " + text(title), ""]
    case .subheading(let title): lines += ["#### " + text(title), ""]
    case .paragraph(let words): lines += ["", text(words)]
    case .items(let items): for item in items { write(item, indent: "") }
    case .table(let head, let rows):
      lines.append("| " + head.joined(separator: " | ") + " |")
      lines.append("|" + head.map { _ in " --- |" }.joined())
      for row in rows {
        lines.append("| " + row.map { text($0.text) }.joined(separator: " | ") + " |")
      }
    case .printed(let bytes): writeFenced(bytes)
    }
  }

  private mutating func write(_ item: ReportBlock.Item, indent: String) {
    let name = indent.isEmpty ? "**\(text(item.name))**" : text(item.name)
    lines.append("\(indent)- \(name)\(colon) \(item.isCode ? code(item.value) : text(item.value))")
    for detail in item.details { write(detail, indent: indent + "  ") }
  }

  /// Writes a host's output verbatim, in a fence longer than any in the text. Each line is indented by one
  /// blank, which Markdown renderers remove. So no line can be mistaken for the marker that ends the report's
  /// section in a user's file.
  private mutating func writeFenced(_ printed: String) {
    var longest = 2
    var count = 0
    for byte in printed.utf8 {
      count = byte == UInt8(ascii: "`") ? count + 1 : 0
      longest = max(longest, count)
    }
    let fence = " " + String(repeating: "`", count: longest + 1)
    lines.append(fence)
    for line in safe(printed).split(separator: "\n", omittingEmptySubsequences: false) {
      lines.append(" " + line)
    }
    lines += [fence, ""]
  }

  /// Escapes untrusted text and puts it on one line, so that it also fits a table cell.
  private func text(_ raw: String) -> String {
    var result = ""
    for character in safe(raw) {
      switch character {
      case "\n": result += " "
      case "\\", "|", "<", ">", "`", "*", "[": result += "\\" + String(character)
      default: result.append(character)
      }
    }
    return result
  }

  private func code(_ raw: String) -> String {
    let inner = safe(raw).filter { $0 != "`" }.map {
      $0 == "\n" ? " " : $0 == "|" ? "\\|" : String($0)
    }
    return "`" + inner.joined() + "`"
  }

  /// Replaces control characters with visible symbols.
  private func safe(_ text: String) -> String {
    String(
      String.UnicodeScalarView(
        text.unicodeScalars.map { scalar in
          if scalar == "\n" || scalar == "\t" { return scalar }
          if scalar.value < 0x20 { return Unicode.Scalar(0x2400 + scalar.value) ?? " " }
          return scalar.value == 0x7f || (0x80...0x9f).contains(scalar.value) ? "\u{fffd}" : scalar
        }))
  }
}
