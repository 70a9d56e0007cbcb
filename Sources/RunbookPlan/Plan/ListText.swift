/// Lists as programs print them and as operators type them.
package enum ListText {
  /// An item for each line that is not blank. Spaces are part of the item.
  package static func lines(of text: String) -> [String] {
    text.split(whereSeparator: isLineEnd).filter { !$0.allSatisfy(\.isWhitespace) }.map(String.init)
  }

  /// Splits at line ends if there are any, and otherwise at commas.
  package static func items(ofInput text: String) -> [String] {
    if text.contains(where: isLineEnd) { return lines(of: text) }
    return text.split(separator: ",").map { String($0).trimmed }.filter { !$0.isEmpty }
  }

  /// The inverse of `items(ofInput:)`.
  package static func input(for items: [String]) -> String {
    let short = items.joined(separator: ",")
    return self.items(ofInput: short) == items ? short : items.map { $0 + "\n" }.joined()
  }

  static func literal(for items: [String]) -> String {
    "[" + items.map { "\"\($0)\"" }.joined(separator: ", ") + "]"
  }

  package static func problem(with items: [String]) -> String? {
    items.count > Limits.listItems
      ? "the list has \(items.count) items; the limit is \(Limits.listItems)" : nil
  }

  private static func isLineEnd(_ character: Character) -> Bool {
    character == "\n" || character == "\r\n"
  }
}
