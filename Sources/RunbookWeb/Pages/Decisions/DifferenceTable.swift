import RunbookCore
import RunbookReport

/// What an edit changes of a run, a row for each difference.
struct DifferenceTable {
  let difference: PlanDifference
  let files: [UploadedFile]
  let words: ReportWords

  var markup: Markup {
    var rows: [Markup] = difference.added.map { row($0, words("added", "ajoutée")) }
    rows += difference.removed.map { row($0, words("removed", "supprimée")) }
    rows += difference.renamed.map { row($0.old, words("name", "nom"), $0.old, $0.new) }
    rows += difference.changed.flatMap { change in
      change.parts.map { row(change.step, $0.name, $0.before, $0.after) }
    }
    rows += difference.around.map { row("", $0.name, $0.before, $0.after) }
    rows += files.map { file in
      row(
        file.tasks.first?.step ?? "", file.path, String(file.checksum.prefix(12)),
        String(file.present.prefix(12)))
    }
    let headings: [String] = [
      words("Step", "Étape"), words("Change", "Changement"), words("Original", "À l'origine"),
      words("Edited", "Modifié"),
    ]
    return rows.isEmpty ? "" : .table(headings, rows, class: "differences")
  }

  /// A long text is shown by the lines that the other lacks.
  private func row(_ step: String, _ what: String, _ before: String? = nil, _ after: String? = nil)
    -> Markup
  {
    func lines(_ text: String?) -> [Substring] { text?.split(separator: "\n") ?? [] }
    func cell(_ text: String?, beside other: String?) -> Markup {
      let known: Set<Substring> = Set(lines(other))
      let own: [Substring] =
        lines(text).count > 12 ? lines(text).filter { !known.contains($0) } : lines(text)
      let shown: String = (own.prefix(40) + (own.count > 40 ? ["…"] : [])).joined(separator: "\n")
      return shown.isEmpty ? "<td></td>" : "<td><pre>\(shown)</pre></td>"
    }
    return
      "<tr><td><b>\(step)</b></td><td>\(what)</td>\(cell(before, beside: after))\(cell(after, beside: before))</tr>"
  }
}
