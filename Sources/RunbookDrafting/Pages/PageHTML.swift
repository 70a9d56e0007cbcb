/// Reduces the HTML in a page to Markdown. Unknown tags stay, since `<host>` is a placeholder.
enum PageHTML {
  private static let inlineTags: Set<String> = [
    "a", "b", "em", "font", "i", "img", "ins", "mark", "small", "span", "strong", "sub",
    "sup", "u",
  ]
  private static let blockTags: Set<String> = [
    "blockquote", "body", "center", "details", "div", "figure", "hr", "html", "ol", "p", "section",
    "summary", "table", "tbody", "td", "th", "thead", "tr", "ul",
  ]
  private static let codeTags: Set<String> = ["code", "kbd", "tt"]

  static func inline(_ tag: String) -> String {
    let name: String = name(of: tag)
    if ["del", "s", "strike"].contains(name) || tag.has("line-through") { return "~~" }
    if tag.hasPrefix("<!--") || inlineTags.contains(name) { return "" }
    return name == "br" ? "\n" : codeTags.contains(name) ? "`" : tag
  }

  static func markdown(_ html: String) -> String {
    var result: String = ""
    var rest: ArraySlice<UInt8> = Array(html.utf8)[...]
    var isPreformatted: Bool = false
    var isInCode: Bool = false
    // Indented markup must not become an indented code block.
    let isMarkupOnly: Bool = !html.has("```")
    let item: String = html.has("<ol") ? "\n1. " : "\n- "
    while !rest.isEmpty {
      let text: ArraySlice<UInt8> = rest.prefix { $0 != UInt8(ascii: "<") }
      let plain: String = String(decoding: text, as: UTF8.self)
      result +=
        isPreformatted || isInCode
        ? decoded(plain) : isMarkupOnly ? unindented(plain) : plain
      rest = rest[text.endIndex...]
      if rest.starts(with: "<!--".utf8) {
        rest = rest[(rest.firstRange(of: "-->".utf8)?.upperBound ?? rest.endIndex)...]
        continue
      }
      let inner: ArraySlice<UInt8> = rest.dropFirst().prefix { !"<>".utf8.contains($0) }
      let isTag: Bool = rest[inner.endIndex...].first == UInt8(ascii: ">")
      let tag: String = String(decoding: rest.prefix(isTag ? inner.count + 2 : 1), as: UTF8.self)
      rest = rest.dropFirst(isTag ? inner.count + 2 : 1)
      let name: String = name(of: tag)
      let isEnd: Bool = tag.hasPrefix("</")
      switch name {
      case "pre", "script", "style":
        isPreformatted = !isEnd
        // The language is named in this tag or in the `<code>` after it.
        let next: String = String(decoding: rest.prefix(80).prefix { $0 != 0x3E }, as: UTF8.self)
        let language: Substring? = (tag + next).firstMatch(of: /(?:lang="|language-|brush: )(\w+)/)?
          .1
        result +=
          isEnd ? "\n~~~~~~\n" : "\n\n~~~~~~\(name == "pre" ? String(language ?? "") : "html")\n"
      case _ where isPreformatted: result += codeTags.contains(name) ? "" : inline(tag)
      case "h1", "h2", "h3", "h4", "h5", "h6":
        result +=
          "\n\n" + (isEnd ? "" : String(repeating: "#", count: Int(name.suffix(1)) ?? 1) + " ")
      case "li": result += isEnd ? "\n" : item
      case _ where blockTags.contains(name): result += "\n\n"
      default:
        if codeTags.contains(name) { isInCode = !isEnd }
        result += inline(tag)
      }
    }
    return result
  }

  private static func unindented(_ text: String) -> String {
    text.lines.enumerated().map { $0 == 0 ? $1[...] : $1.drop(while: \.isWhitespace) }
      .joined(separator: "\n")
  }

  private static func name(of tag: String) -> String {
    tag.drop { $0 == "<" || $0 == "/" }.prefix { !$0.isWhitespace && $0 != ">" && $0 != "/" }
      .lowercased()
  }

  /// The parser resolves entities in text, but not in code.
  private static func decoded(_ text: String) -> String {
    guard text.has("&") else { return text }
    let named: [Substring: String] = [
      "lt": "<", "gt": ">", "amp": "&", "quot": "\"", "apos": "'", "nbsp": " ",
    ]
    return text.replacing(/&(#x|#)?(\w{1,8});/) { match -> String in
      guard let sign = match.1 else { return named[match.2] ?? String(match.0) }
      return UInt32(match.2, radix: sign == "#" ? 10 : 16).flatMap(Unicode.Scalar.init)
        .map(String.init) ?? String(match.0)
    }
  }
}
