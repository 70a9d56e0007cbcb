import CCommonMark
import RunbookApp
import RunbookCore
import RunbookLanguage

/// A page in CommonMark, as the sequence of its headings, paragraphs and code blocks.
struct MarkdownPage {
  enum Block {
    case heading(level: Int, text: String)
    case prose(Prose)
    /// `info` is what follows the opening fence.
    case code(info: String, text: String)
  }

  private(set) var title: String?
  private(set) var blocks: [Block] = []
  /// Whether a `<del>` around whole blocks is open.
  private var isStruck: Bool = false

  init(_ file: SourceFile) throws(CommandError) {
    let bytes: [UInt8] = SavedText.normalized(file.bytes)
    guard bytes.count <= Limits.draftPageBytes else {
      throw Self.tooLarge("is larger than \(Limits.draftPageBytes >> 10) KiB")
    }
    let text: String = String(decoding: try file.decoded().bytes, as: UTF8.self)
    var lines: [String] = text.lines
    if let long = lines.firstIndex(where: { $0.utf8.count > Limits.draftLineBytes }) {
      throw .usage(
        "line \(long + 1) of the page is longer than \(Limits.draftLineBytes >> 10) KiB",
        help: "shorten it, or remove it if it is an embedded image")
    }
    lines = Self.withPlainMarkup(lines)
    takeFrontMatter(from: &lines)
    read(lines.joined(separator: "\n"), depth: 0)
    let tops: [Int] = blocks.indices.filter {
      if case .heading(1, _) = blocks[$0] { true } else { false }
    }
    let first: Int? = blocks.firstIndex { if case .heading = $0 { true } else { false } }
    if tops.count == 1, tops[0] == first, case .heading(_, let text) = blocks.remove(at: tops[0]) {
      title = text.isEmpty ? title : text
    }
  }

  static func tooLarge(_ what: String) -> CommandError {
    .usage("the page \(what)", help: "split it, and draft a runbook from each procedure")
  }

  private mutating func takeFrontMatter(from lines: inout [String]) {
    let rest: [String] = lines.map(CommandList.trimmed).drop(while: \.isEmpty).map(\.self)
    guard let mark = rest.first, mark == "---" || mark == "+++",
      let end = rest.dropFirst().firstIndex(of: mark),
      rest[1].prefixMatch(of: /[\w-]+ ?[:=]/) != nil,
      !rest[..<end].contains(where: { $0.hasPrefix("```") })
    else { return }
    title = rest[..<end].lazy.compactMap { $0.wholeMatch(of: /title ?[:=] *["']?(.+?)["']?/) }
      .first.map { String($0.1) }
    lines = Array(lines.suffix(rest.count - end - 1))
  }

  // MARK: - The parser's tree

  private typealias Node = OpaquePointer

  /// Walks without recursion, since a page can nest as deeply as it is long.
  private static func walk(_ root: Node, _ visit: (Node, _ isEntering: Bool) -> Void) {
    let iterator: OpaquePointer? = cmark_iter_new(root)
    defer { cmark_iter_free(iterator) }
    while case let event = cmark_iter_next(iterator), event != CMARK_EVENT_DONE {
      visit(cmark_iter_get_node(iterator), event == CMARK_EVENT_ENTER)
    }
  }

  private static func string(_ pointer: UnsafePointer<CChar>?) -> String {
    pointer.map { String(cString: $0) } ?? ""
  }

  /// - Parameter depth: how often the text has been unwrapped from HTML or from an indented block.
  private mutating func read(_ text: String, depth: Int) {
    guard let root = cmark_parse_document(text, text.utf8.count, CMARK_OPT_DEFAULT) else { return }
    defer { cmark_node_free(root) }
    var lists: Int = 0
    Self.walk(root) { node, isEntering in
      let type: cmark_node_type = cmark_node_get_type(node)
      if type == CMARK_NODE_LIST { lists += isEntering ? 1 : -1 }
      guard isEntering else { return }
      switch type {
      case CMARK_NODE_HEADING:
        let level: Int = Int(cmark_node_get_heading_level(node))
        blocks.append(.heading(level: level, text: Self.prose(node).plain))
      case CMARK_NODE_PARAGRAPH: add(paragraph: node, lists: lists)
      case CMARK_NODE_CODE_BLOCK:
        let code: String = Self.string(cmark_node_get_literal(node))
        let info: String = Self.string(cmark_node_get_fence_info(node))
        // Tabs and admonitions indent whole passages, fences included.
        if info.isEmpty, depth < 2, Self.isIndented(node), code.has("```") {
          read(indented: code, depth: depth + 1)
        } else {
          if isStruck { blocks.append(.prose(Prose("~~…~~"))) }
          blocks.append(.code(info: info, text: code))
        }
      case CMARK_NODE_HTML_BLOCK:
        let html: String = Self.string(cmark_node_get_literal(node))
        if depth < 2 {
          read(PageHTML.markdown(html), depth: depth + 1)
        } else {
          blocks.append(.code(info: "html", text: html))
        }
      default: break
      }
    }
  }

  /// The tabs of MkDocs are alternatives, so the title of a tab becomes the condition of each code block in it.
  private mutating func read(indented text: String, depth: Int) {
    guard case .prose(let mark)? = blocks.last,
      let title = mark.text.wholeMatch(of: /===[!+]? +"(.+)"/)?.1
    else { return read(text, depth: depth) }
    blocks.removeLast()
    let start: Int = blocks.count
    read(text, depth: depth)
    for index in blocks.indices[start...].reversed() {
      guard case .code = blocks[index] else { continue }
      blocks.insert(.prose(Prose("If \"\(title)\" applies:")), at: index)
    }
  }

  /// The parser does not say which kind a code block is, but only a fenced one spans more lines than it holds.
  private static func isIndented(_ block: Node) -> Bool {
    let lines: Int = string(cmark_node_get_literal(block)).utf8.count { $0 == 0x0A }
    return Int(cmark_node_get_end_line(block) - cmark_node_get_start_line(block)) <= lines
  }

  private mutating func add(paragraph node: Node, lists: Int) {
    var prose: Prose = Self.prose(node)
    if prose.text.isEmpty { return }
    if prose.text == "~~" { return isStruck.toggle() }
    if isStruck { prose.text = "~~\(prose.text)~~" }
    prose.depth = lists
    let parent: Node? = cmark_node_parent(node)
    if cmark_node_get_type(parent) == CMARK_NODE_ITEM, cmark_node_previous(node) == nil {
      let isOrdered: Bool =
        cmark_node_get_list_type(cmark_node_parent(parent)) == CMARK_ORDERED_LIST
      let isTask: Bool = ["[ ] ", "[x] ", "[X] "].contains(where: prose.text.hasPrefix)
      if isTask { prose.text.removeFirst(4) }
      prose.role = isOrdered || isTask ? .step : .bullet
    } else if let only = cmark_node_first_child(node),
      cmark_node_get_type(only) == CMARK_NODE_STRONG,
      cmark_node_next(only) == nil, lists == 0, prose.spans.isEmpty, prose.text.count < 100,
      !prose.isInstruction
    {
      // A line in bold serves as a heading below all others.
      return blocks.append(.heading(level: 7, text: prose.plain))
    }
    blocks.append(.prose(prose))
  }

  private static func prose(_ block: Node) -> Prose {
    var text: String = ""
    var spans: [String] = []
    walk(block) { node, isEntering in
      let literal: String = string(cmark_node_get_literal(node))
      switch cmark_node_get_type(node) {
      case CMARK_NODE_TEXT: text += literal
      case CMARK_NODE_CODE:
        text += "`\(literal)`"
        spans.append(literal)
      case CMARK_NODE_HTML_INLINE: text += PageHTML.inline(literal)
      case CMARK_NODE_SOFTBREAK, CMARK_NODE_LINEBREAK: text += "\n"
      case CMARK_NODE_LINK where !isEntering:
        let address: String = string(cmark_node_get_url(node))
        if address.has("://"), !text.hasSuffix(address) { text += " (\(address))" }
      // The asterisks of `cp /a/*.x /b/*.y` in a sentence are read as emphasis.
      case CMARK_NODE_EMPH: text += "*"
      default: break
      }
    }
    return Prose(CommandList.trimmed(text), spans: spans)
  }
}
