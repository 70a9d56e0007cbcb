import RunbookPlan

/// The context of the cursor. It is derived from tokens, because text being typed seldom parses.
struct TypingPlace {
  enum Inside {
    case words, string, code, comment
  }
  private(set) var inside = Inside.words
  /// The word that is being typed; empty where none is.
  private(set) var word: SourceRange
  /// Whether the word is a variable name: `$na`, `${na`.
  private(set) var isVariable = false
  /// The innermost block; nil where none is open.
  private(set) var block: BlockKind?
  /// The current form: the last one that began in that block.
  private(set) var form: Keyword?
  /// Whether a new form may begin here.
  private(set) var mayBegin = true
  /// The token before the word, and the last word before it.
  private(set) var previous: Token?
  private(set) var lastWord = ""
  /// The part that the current `use` names.
  private(set) var part: String?
  /// The statements before this one in its block.
  private(set) var siblings: [String] = []

  private struct Level {
    var block: BlockKind
    var form: Keyword?
    var siblings: [String] = []
  }

  init(_ file: SourceFile, at offset: Int) {
    let (tree, parser) = Parser.parse(file, isSite: file.isSite)
    let bytes = file.bytes
    word = SourceRange(offset, offset)
    let tokens = parser.cursor.tokens
    if let token = tokens.first(where: { $0.end >= offset && $0.start < offset }) {
      // A cursor after the closing quote is outside the token.
      let isOpen = offset < token.end || token.isDamaged
      switch token.kind {
      case .string where isOpen: inside = .string
      case .code where isOpen, .fence where isOpen: inside = .code
      default: break
      }
    }
    if parser.cursor.comments.contains(where: { $0.range.start < offset && offset <= $0.range.end })
    {
      inside = .comment
    }
    while word.start > 0,
      inside == .words ? isWordPart(bytes[word.start - 1]) : isWordByte(bytes[word.start - 1])
    {
      word.start -= 1
    }
    let before = bytes[max(0, word.start - 3)..<word.start]
    isVariable = VariableReference.all(in: before).last?.reference.name.start == word.start

    var levels: [Level] = []
    var level: Level? = file.isSite ? Level(block: .site) : nil
    let top: BlockKind = tree?.kind == .part ? .part : .runbook
    for (index, token) in tokens.enumerated() {
      guard token.end <= word.start, token.kind != .end else { break }
      previous = token
      let text = token.kind == .word ? file.text(token.range) : ""
      if token.kind == .word { lastWord = text }
      if let form = token.form,
        parser.cursor.layout[index].contains(.item) || token.isFirstOnLine && level != nil
      {
        level?.form = form
      } else if token.kind == .word, index > 0, let form = tokens[index - 1].form,
        form == level?.form, [.step, .phase, .use].contains(form)
      {
        level?.siblings.append(text)
        if form == .use { part = text }
      }
      if token.kind == .leftBrace {
        if let outer = level { levels.append(outer) }
        level = Level(block: level.map { Self.block(of: $0.form) ?? $0.block } ?? top)
      } else if token.kind == .rightBrace {
        level = levels.popLast()
      }
    }
    block = level?.block
    form = level?.form
    siblings = level?.siblings ?? []
    let line = file.range(ofLine: file.line(at: word.start))
    let isFirst = bytes[line.start..<word.start].allSatisfy { $0 == 0x20 || $0 == 0x09 }
    mayBegin = isFirst || previous.map { $0.kind == .leftBrace || $0.kind == .rightBrace } ?? true
  }

  private static func block(of form: Keyword?) -> BlockKind? {
    switch form {
    case .step: .step
    case .phase: .phase
    case .parallel: .parallel
    case .rolling: .rolling
    case .for: .forEach
    case .first: .alternatives
    case .rollback: .rollback
    case .write: .write
    case .upload: .upload
    default: nil
    }
  }
}
