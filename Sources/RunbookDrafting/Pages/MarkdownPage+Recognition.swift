import RunbookCore
import RunbookLanguage

extension MarkdownPage {
  /// Whether the file is a page rather than a script or a history. A `#` line alone decides nothing.
  static func recognizes(_ file: SourceFile) -> Bool {
    let name: String = file.name.lowercased()
    if [".md", ".markdown", ".mdown", ".mkd", ".mdx"].contains(where: name.hasSuffix) {
      return true
    }
    if [".sh", ".bash", ".zsh"].contains(where: name.hasSuffix) { return false }
    let text: String = String(
      decoding: SavedText.normalized(file.bytes).prefix(1 << 18), as: UTF8.self)
    let lines: [String] = withPlainMarkup(
      Array(text.lines.drop { CommandList.trimmed($0).isEmpty }))
    guard !text.hasPrefix("#!"), HistoryFormat(of: lines, fileName: file.name) == .plain else {
      return false
    }
    let hasHeading: Bool = lines.contains {
      $0.hasPrefix("#") && $0.drop { $0 == "#" }.first == " "
    }
    for (index, line) in lines.enumerated() {
      let start: Substring = line.drop { $0 == " " || $0 == ">" }
      let isMarkup: Bool =
        start.hasPrefix("```") || start.hasPrefix("~~~") || index == 0 && line == "---"
        || index > 0 && line.count > 2 && line.allSatisfy { $0 == "=" }
      guard isMarkup || hasHeading && isProse(line) else { continue }
      // A script may hold a page in a here-document or in quotes.
      let before: String = lines[..<index].joined(separator: "\n")
      if QuotedCode(before).isInDocument { return false }
      return !lines[..<index].contains(where: CommandWords.isKnown) || !ShellLines.isOpen(before)
    }
    return false
  }

  /// A list item or a sentence, neither of which a script has.
  private static func isProse(_ line: String) -> Bool {
    let words: [String] = line.words
    guard words.count > 1, line.first?.isWhitespace == false else { return false }
    return ["-", "*", "1.", "1)"].contains(words[0])
      || words[0].first?.isUppercase == true && words[0].dropFirst().allSatisfy(\.isLowercase)
        && ".:!".contains(line.last ?? " ")
  }
}
