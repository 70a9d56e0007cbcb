import RunbookLanguage

extension MarkdownPage {
  /// Wikis put no-break spaces before and after the marks of headings, lists and fences, which hides them. In code,
  /// only the indentation changes.
  static func withPlainMarkup(_ lines: [String]) -> [String] {
    guard lines.contains(where: { $0.unicodeScalars.contains(where: SavedText.isNoBreakSpace) })
    else { return lines }
    var fence: Substring?
    return lines.map { line in
      let plain = String(
        String.UnicodeScalarView(
          line.unicodeScalars.map { SavedText.isNoBreakSpace($0) ? " " : $0 }))
      let indentation = plain.prefix { $0 == " " }
      let marks = plain.prefixMatch(of: /(?:[ \t>]|[-*+] |\d+[.)] |\[[ xX]\] )*+/)?.0 ?? ""
      let rest = plain.dropFirst(marks.count)
      if let (_, sign, info) = rest.wholeMatch(of: /(`{3,}+|~{3,}+) *+([^`]*)/)?.output,
        fence.map({ sign.hasPrefix($0) && info.isEmpty }) ?? true
      {
        fence = fence == nil ? sign : nil
        return plain
      }
      let isCode = fence != nil || indentation.count >= 4 || plain.hasPrefix("\t")
      if !isCode, rest.wholeMatch(of: /\#{1,6} .*|[-=]++ */) != nil { return plain }
      let start = isCode ? indentation : marks
      return start + String(line.unicodeScalars.dropFirst(start.unicodeScalars.count))
    }
  }
}
