import RunbookCore

extension HistoryRow {
  /// The items that the task had at the time, after a space.
  package var itemSuffix: String { items.isEmpty ? "" : " " + ItemText.label(items) }

  /// What was asked and found, or what was corrected, each with its label.
  package func details(_ words: ReportWords) -> [(label: String, text: String)] {
    (check.map { [(words("check", "contrôle"), $0)] } ?? [])
      + found.map { (words("found", "constaté"), $0) } + changes.map { ($0.name, $0.text(words)) }
  }
}

extension HistoryRow.Change {
  private static let mostCharacters: Int = 300

  /// `v2 → v3`. A long text begins near the first difference, and has `…` where it is cut.
  package func text(_ words: ReportWords) -> String {
    "\(excerpt(before, words)) → \(excerpt(after, words))"
  }

  func oldText(_ words: ReportWords) -> String { excerpt(before, words) }

  private func excerpt(_ text: String?, _ words: ReportWords) -> String {
    let shared: Int = zip(before ?? "", after ?? "").prefix(while: ==).count
    let skipped: Int = shared > Self.mostCharacters / 2 ? shared - 40 : 0
    guard let rest = text?.dropFirst(skipped) else { return words("none", "rien") }
    let kept: String = String(rest.prefix(Self.mostCharacters))
    return (skipped > 0 ? "…" : "") + kept + (rest.count > Self.mostCharacters ? "…" : "")
  }
}
