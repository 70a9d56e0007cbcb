import RunbookPlan

/// Finds comparisons in a host filter that nearly match, and so probably select the wrong hosts.
struct FilterReview {
  struct NearMiss {
    /// The text that the filter compares with.
    let text: String
    let summary: String
    let help: String
    /// A host has the text in another spelling. Anything else is a guess at a typo.
    var isCertain: Bool = false
  }

  /// `column == "text"`, `"text" in column`, or one word of `column in "some words"`.
  private struct Comparison {
    let column: String
    let text: String
    var isMembership: Bool = false
  }

  let inventory: Inventory
  /// The value of a name that is not a column.
  let value: (String) -> Value?

  /// - Parameter findsTypos: false if the group is empty, whose error already suggests a spelling.
  func nearMisses(in condition: Expression, findsTypos: Bool) -> [NearMiss] {
    let all: [Comparison] = comparisons(in: condition).filter { !$0.text.isEmpty }
    return all.compactMap { comparison in
      let named: Set<String> = Set(all.filter { $0.column == comparison.column }.map(\.text))
      return unknownGroup(comparison) ?? nearRow(comparison, besides: named)
        ?? (findsTypos ? typo(comparison) : nil)
    }
  }

  /// The Ansible groups whose order applies, as in the patterns `a:b` and `a:&b`.
  func orderingGroups(in condition: Expression) -> [String] {
    switch condition {
    case .or(let left, let right): return orderingGroups(in: left) + orderingGroups(in: right)
    case .and(let left, let right):
      let first = orderingGroups(in: left)
      return first.isEmpty ? orderingGroups(in: right) : first
    case .compare(.isWordOf, let word, let list) where column(list) == "groups":
      return text(word).map { [$0] } ?? []
    default: return []
    }
  }

  private func unknownGroup(_ comparison: Comparison) -> NearMiss? {
    let text = comparison.text
    guard comparison.column == "groups", comparison.isMembership,
      let names = inventory.ansibleGroups?.names, !names.contains(text)
    else { return nil }
    return NearMiss(
      text: text, summary: "`\(inventory.file.name)` has no group `\(text)`",
      help: Suggestion.help(for: text, among: names) ?? "check the name of the group")
  }

  /// - Parameter named: the spellings that the filter compares with, which its author has therefore thought of.
  private func nearRow(_ comparison: Comparison, besides named: Set<String>) -> NearMiss? {
    let (column, text) = (comparison.column, comparison.text)
    let folded = text.lowercased()
    let words: [String] = Self.words(of: text)
    var seen: Set<String> = []
    for row in inventory.rows {
      guard let cell = row.host.columns[column], seen.insert(cell).inserted else { continue }
      let values = values(in: cell, comparison)
      if !named.isDisjoint(with: values) { continue }
      let isList = comparison.isMembership || row.lists.contains(column)
      let items = cell.lowercased().split { ",;|[]'\"".contains($0) || isList && $0.isWhitespace }
      let help: String
      if values.contains(where: { $0.lowercased() == folded }) {
        help = "they differ only in letter case; use one spelling, or compare with both"
      } else if items.contains(where: { SavedText.trimmed(String($0)) == folded }) {
        help = "`\"\(text)\" in \(column)` searches a list separated by spaces, not by commas"
      } else if !words.isEmpty, values.contains(where: { Self.words(of: $0) == words }) {
        help =
          "they differ only in punctuation, spacing or invisible characters; use one spelling, or compare with both"
      } else {
        continue
      }
      let summary = "\"\(text)\" does not match `\(row.host.name)`, whose `\(column)` is "
      return NearMiss(
        text: text, summary: summary + "\"\(cell.prefix(80))\"", help: help, isCertain: true)
    }
    return nil
  }

  /// The same for `web.` and `web`, or `db-main` and `DB main`; but not for `c` and `c++`.
  private static func words(of text: String) -> [String] {
    text.lowercased().unicodeScalars.filter { !$0.properties.isDefaultIgnorableCodePoint }
      .split {
        $0 != "#" && $0 != "%" && (Character($0).isPunctuation || $0.properties.isWhitespace)
      }
      .map { String($0) }
  }

  /// A text that no host has, beside a similar one. `db-3` beside `db-2` is not a typo.
  private func typo(_ comparison: Comparison) -> NearMiss? {
    let (column, text) = (comparison.column, comparison.text)
    guard text.count > 3, inventory.isQuotable else { return nil }
    if column == "groups", inventory.ansibleGroups != nil { return nil }
    let known = Set(
      inventory.rows.flatMap { values(in: $0.host.columns[column] ?? "", comparison) })
    if known.contains(text) { return nil }
    let letters = text.filter { !$0.isNumber }
    let others = known.filter { $0.count > 2 && $0.filter { !$0.isNumber } != letters }.sorted()
    let near =
      Suggestion.nearest(to: text, among: others)
      ?? others.first { $0.hasPrefix(text) || text.hasPrefix($0) }
    return near.map {
      NearMiss(
        text: text, summary: "no host has \"\(text)\" in `\(column)`",
        help: "did you mean \"\($0.prefix(80))\"?")
    }
  }

  private func values(in cell: String, _ comparison: Comparison) -> [String] {
    comparison.isMembership ? cell.split(whereSeparator: \.isWhitespace).map(String.init) : [cell]
  }

  private func comparisons(in condition: Expression) -> [Comparison] {
    switch condition {
    case .not(let operand): return comparisons(in: operand)
    case .and(let left, let right), .or(let left, let right):
      return comparisons(in: left) + comparisons(in: right)
    case .compare(let kind, let left, let right):
      if let column = column(right), let text = text(left) {
        return [Comparison(column: column, text: text, isMembership: kind == .isWordOf)]
      }
      guard let column = column(left) else { return [] }
      let texts: [String] = kind == .isWordOf ? items(right) : [text(right)].compactMap(\.self)
      // Each item costs a pass over the inventory.
      return texts.prefix(20).map { Comparison(column: column, text: $0) }
    default: return []
    }
  }

  private func items(_ operand: Expression) -> [String] {
    if case .literal(.list(let items)) = operand { return items }
    if case .name(let name) = operand, case .list(let items)? = value(name) { return items }
    return text(operand)?.split(whereSeparator: \.isWhitespace).map(String.init) ?? []
  }

  private func column(_ operand: Expression) -> String? {
    switch operand {
    case .column(let name), .name(let name): inventory.columns.contains(name) ? name : nil
    default: nil
    }
  }

  private func text(_ operand: Expression) -> String? {
    switch operand {
    case .literal(.string(let text)): text
    case .name(let name) where column(operand) == nil: value(name)?.environmentText
    default: nil
    }
  }
}
