/// Turns the tokens of a file into a syntax tree. It reports mistakes and keeps parsing.
///
/// Each mistake is reported once. Text that can't be parsed is left out of the tree, its block is marked as
/// damaged and its words go into `lostWords`, so that later passes can suppress follow-up errors.
struct Parser {
  let file: SourceFile
  /// `file.bytes`, kept here for fast access.
  let bytes: [UInt8]
  let tokens: [Token]
  let comments: [Comment]
  var index = 0
  var diagnostics: [Diagnostic] = []
  var lostWords: Set<String> = []
  /// Whether expected syntax was missing. It might have used any name, so none is reported as unused.
  var lacksSomething = false
  /// Whether a declaration lacks its name. Any unknown name might refer to it.
  var lacksName = false
  /// What the formatter needs to know about each token.
  var layout: [Layout]
  var openBlocks: [OpenBlock] = []
  /// The first block whose `}` is indented less than its opening line. It is blamed if a `}` is missing.
  var suspect: OpenBlock?
  /// Whether the end of the file has been reported as unexpected.
  var hasReportedEnd: Bool
  /// Lines with a missing quote. No other error is reported on them.
  let brokenLines: Set<Int>

  static let depthLimit = 64

  struct OpenBlock {
    var brace: SourceRange
    var title: BlockTitle
    var shown: String { title.shown }
  }

  /// The name of a block in diagnostics. The string is built only when it is needed.
  struct BlockTitle: ExpressibleByStringInterpolation {
    var what: String
    var name: String?

    init(stringLiteral what: String) { self.what = what }

    init(_ what: String, _ name: String) {
      self.what = what
      self.name = name
    }

    var shown: String { name.map { "\(what) `\($0)`" } ?? what }
  }

  /// Where lines begin and may be broken.
  struct Layout: OptionSet {
    let rawValue: UInt8
    static let item = Layout(rawValue: 1)
    static let softBreak = Layout(rawValue: 2)
    static let blockOpen = Layout(rawValue: 4)
    static let blockClose = Layout(rawValue: 8)
    /// A parenthesis that belongs to the name before it.
    static let call = Layout(rawValue: 16)
    /// The first of two words that belong together.
    static let pair = Layout(rawValue: 32)
  }

  init(_ file: SourceFile) {
    let lexer = Lexer.lex(file)
    self.file = file
    bytes = file.bytes
    tokens = lexer.tokens
    comments = lexer.comments
    diagnostics = lexer.diagnostics
    hasReportedEnd = lexer.hasOpenEnd
    brokenLines = lexer.brokenLines
    layout = Array(repeating: [], count: lexer.tokens.count)
  }

  /// Parses a whole file. The tree is nil if not even the file's header can be parsed.
  static func parse(_ file: SourceFile, isSite: Bool) -> (tree: FileSyntax?, parser: Parser) {
    var parser = Parser(file)
    let tree = isSite ? parser.site() : parser.definition()
    return (tree, parser)
  }

  /// Whether text without a file name is a site file: it begins with an unindented declaration.
  static func isSite(_ text: SourceFile) -> Bool {
    let first = Parser(text).current
    return first.form.map(BlockKind.site.allows) ?? false
      && text.range(ofLine: text.line(at: first.start)).start == first.start
  }

  private mutating func site() -> FileSyntax? {
    let start = SourceRange(0, 0)
    var tree = FileSyntax(
      kind: .site, name: Name(text: "site", range: start), title: nil, documentation: "")
    parseItems(of: .site, into: &tree.body)
    if current.kind != .end { trailing(after: "the site file") }
    note(in: &tree)
    return tree
  }

  /// `runbook NAME "title" { … }` or `part NAME(…) { … }`, and nothing beside it.
  private mutating func definition() -> FileSyntax? {
    let documentation = documentation(before: index)
    guard let kind = fileKind() else { return nil }
    layout[index].insert(.item)
    advance()
    guard let name = stepName("the name of the \(kind == .runbook ? "runbook" : "part")") else {
      lose(from: index)
      return nil
    }
    var tree = FileSyntax(kind: kind, name: name, title: nil, documentation: documentation)
    if kind == .part, current.kind == .leftParenthesis { tree.parameters = parameters() }
    if current.kind == .string { tree.title = string() }
    let shown = "\(kind == .runbook ? "runbook" : "part") `\(name.text)`"
    let blockKind: BlockKind = kind == .runbook ? .runbook : .part
    tree.body = block(blockKind, title: BlockTitle(stringLiteral: shown))
    if current.kind != .end { trailing(after: shown) }
    note(in: &tree)
    return tree
  }

  /// Records in the tree what could not be parsed, so that later passes can suppress follow-up errors.
  private func note(in tree: inout FileSyntax) {
    tree.lostWords = lostWords
    tree.lacksSomething = lacksSomething
    tree.lacksName = lacksName
    tree.lacksBrace = hasReportedEnd
  }

  private mutating func fileKind() -> FileSyntax.Kind? {
    if isWord("runbook") { return .runbook }
    if isWord("part") { return .part }
    let found = current
    if found.kind == .end {
      if !hasReportedEnd {
        report(
          .unexpectedToken, "this file is empty", found.range,
          help: "begin with `runbook NAME \"title\" { … }`")
      }
      return nil
    }
    let word = found.kind == .word ? text(found) : ""
    let nearest = Suggestion.nearest(to: word, among: ["runbook", "part"])
    let isSiteForm = found.form.map(BlockKind.site.allows) ?? false
    report(
      .unexpectedToken, "a file begins with `runbook` or `part`, not with \(shown(found))",
      found.range,
      help: nearest.map { "did you mean `\($0)`?" }
        ?? (isSiteForm
          ? "put declarations inside of the runbook's braces, or in site.runbook"
          : "write `runbook NAME \"title\" { … }`"))
    if let nearest { return nearest == "part" ? .part : .runbook }
    lose(from: index)
    return nil
  }

  /// `(a, g: hosts, s: secret, n: int)`
  private mutating func parameters() -> [ParameterSyntax] {
    var result: [ParameterSyntax] = []
    let open = current
    layout[index].insert(.call)
    advance()
    while current.kind != .rightParenthesis {
      if isUnclosed(open) { return result }
      guard let name = valueName("the name of a parameter") else {
        loseList()
        return result
      }
      var parameter = ParameterSyntax(name: name, kind: .value(.string))
      if current.kind == .colon {
        advance()
        let kind = parameterKind()
        parameter.kind = kind ?? parameter.kind
        parameter.isDamaged = kind == nil
      }
      if current.kind == .assign {
        parameter.isDamaged = true
        report(
          .unexpectedToken, "a parameter has no default", current.range,
          help: "each `use` gives its value; a value for all is an `input` of the runbook")
        advance()
        _ = literal()
      }
      result.append(parameter)
      if current.kind == .comma {
        advance()
        layout[index].insert(.softBreak)
      } else if current.kind != .rightParenthesis {
        if isUnclosed(open) { return result }
        expected("`,` or `)`")
        loseList()
        return result
      }
    }
    advance()
    return result
  }

  private mutating func parameterKind() -> ParameterSyntax.Kind? {
    if isWord("hosts") || isWord("secret") {
      defer { advance() }
      return isWord("hosts") ? .hosts : .secret
    }
    return type(alsoAllowed: ["hosts", "secret"]).map { .value($0) }
  }

  /// Reports text that follows the end of the file's definition.
  private mutating func trailing(after shown: String) {
    if !hasReportedEnd {
      let isBrace = current.kind == .rightBrace
      report(
        .trailingContent,
        isBrace ? "this `}` closes nothing" : "nothing may follow \(shown) in its file",
        current.range,
        help: isBrace
          ? "remove it, or look for a `}` too many above"
          : "one file holds one runbook or part; is there a `}` too many above?")
    }
    lose(from: index)
  }
}

/// Inspecting and skipping tokens.
extension Parser {
  var current: Token { tokens[index] }

  var next: Token { tokens[min(index + 1, tokens.count - 1)] }

  mutating func advance() {
    if index < tokens.count - 1 { index += 1 }
  }

  func text(_ token: Token) -> String { file.text(token.range) }

  /// Whether the current token is that word; compares bytes, makes no string.
  func isWord(_ word: StaticString) -> Bool { isWord(word, current) }

  func isWord(_ word: StaticString, _ token: Token) -> Bool {
    guard token.kind == .word, token.end - token.start == word.utf8CodeUnitCount else {
      return false
    }
    return word.stands(in: bytes, at: token.start)
  }

  func isWord(_ word: String, _ token: Token) -> Bool {
    guard token.kind == .word, token.end - token.start == word.utf8.count else { return false }
    var offset = token.start
    for letter in word.utf8 {
      if bytes[offset] != letter { return false }
      offset += 1
    }
    return true
  }

  /// The form that the current word begins, whatever block it belongs to.
  var currentForm: Keyword? { current.form }

  /// Whether a new form seems to begin here. A heuristic that is good enough for error recovery.
  var beginsForm: Bool { current.isFirstOnLine && currentForm != nil }

  /// Whether the current word is a name, and not the next form after a forgotten name. Line breaks have no
  /// meaning, so if the word could be either, the next token decides.
  ///
  /// - Parameter beforeBlock: whether a block can follow the name.
  func isName(beforeBlock: Bool = false) -> Bool {
    guard current.kind == .word else { return false }
    guard current.isFirstOnLine, let form = currentForm else { return true }
    switch form {
    case .inventory, .lock, .report, .notify, .write, .stash, .upload, .confirm, .mode, .owner, .as:
      return next.kind != .string
    case .shell, .run, .apply: return next.kind != .code && next.kind != .fence
    case .content: return ![.code, .fence, .string].contains(next.kind) && !isWord("from", next)
    case .rollback:
      return ![.code, .fence].contains(next.kind) && (next.kind != .leftBrace || beforeBlock)
    case .parallel: return next.kind != .leftBrace || beforeBlock
    case .first: return !isWord("of", next)
    case .on: return !isWord("failure", next)
    case .no: return !isWord("rollback", next)
    case .if: return !isWord("interrupted", next)
    case .keep: return !isWord("nothing", next)
    case .input, .secret, .hosts, .step, .phase, .use, .output, .rolling: return !goesOn(next)
    case .retry: return next.kind != .integer && !goesOn(next)
    case .timeout: return next.kind != .duration && !goesOn(next)
    case .require, .unless, .check:
      return ![.code, .fence, .string].contains(next.kind) && !goesOn(next)
    }
  }

  /// Whether this token looks like the argument of a keyword, and not like an option that follows a name.
  private func goesOn(_ token: Token) -> Bool {
    let following: [StaticString] = [
      "and", "or", "in", "on", "after", "when", "as", "by", "from", "for", "within", "every", "up",
      "to", "lasting", "else", "where",
    ]
    return token.kind == .word && !token.isFirstOnLine
      && !following.contains { isWord($0, token) }
  }

  /// Whether the name was forgotten, and the current word is one of the options that should follow it. An
  /// option word without an argument counts as a name.
  ///
  /// - Parameter following: what else can follow the name.
  private func isForgotten(
    before options: [StaticString],
    following: [Token.Kind] = [.leftBrace, .rightBrace, .string, .end]
  ) -> Bool {
    guard current.kind == .word, !next.isFirstOnLine, !following.contains(next.kind) else {
      return false
    }
    return options.contains { isWord($0) } && !options.contains { isWord($0, next) }
  }

  func shown(_ token: Token) -> String {
    switch token.kind {
    case .word, .integer, .duration: "`\(text(token))`"
    case .string, .code, .fence, .leftBrace, .rightBrace, .leftParenthesis, .rightParenthesis,
      .comma, .colon, .assign, .equal, .unequal, .less, .lessOrEqual, .greater, .greaterOrEqual,
      .end:
      token.kind.shown
    }
  }

  // MARK: - Reports

  mutating func report(
    _ code: DiagnosticCode, _ summary: String, _ range: SourceRange, help: String? = nil,
    notes: [Diagnostic.Note] = []
  ) {
    guard diagnostics.count < DiagnosticList.limit else { return }
    if !brokenLines.isEmpty, brokenLines.contains(file.line(at: range.start)) { return }
    diagnostics.append(
      Diagnostic(code, summary, at: Place(file, range), help: help, notes: notes))
  }

  /// Reports missing syntax. If the current token starts a new line, the error points to the previous token.
  mutating func expected(_ what: String, help: String? = nil) {
    lacksSomething = true
    if current.kind == .end {
      return reportEnd(expecting: what)
    }
    // The lexer has reported it already.
    if current.isDamaged { return }
    let help = help ?? "write \(what) here"
    if current.isFirstOnLine, index > 0 {
      let previous = tokens[index - 1]
      // An unterminated token may have swallowed the expected text.
      if previous.isDamaged { return }
      report(
        .unexpectedToken, "expected \(what) after \(shown(previous))", previous.range, help: help)
    } else {
      report(
        .unexpectedToken, "expected \(what), found \(shown(current))", current.range, help: help)
    }
  }

  /// Reports that the file ends too early, pointing to the unclosed block if there is one.
  private mutating func reportEnd(expecting what: String) {
    guard !hasReportedEnd else { return }
    hasReportedEnd = true
    guard let open = suspect ?? openBlocks.last else {
      return report(
        .unexpectedToken, "the file ends where \(what) was expected", current.range,
        help: "write \(what)")
    }
    report(
      .unclosedBlock, "the block of \(open.shown) is never closed", open.brace,
      help: "close it with `}`")
  }

  // MARK: - What is lost

  /// Skips to the next form or the end of the block, and adds the skipped words to `lostWords`.
  ///
  /// - Parameter kind: also stop at a line that seems to start with a misspelt keyword of such a block.
  mutating func recover(to kind: BlockKind? = nil) {
    var depth = 0
    while current.kind != .end {
      if depth == 0, current.kind == .rightBrace || beginsForm { return }
      if depth == 0, let kind, current.kind == .word, current.isFirstOnLine,
        nearestForm(to: text(current), in: kind) != nil
      {
        return
      }
      if current.kind == .leftBrace { depth += 1 }
      if current.kind == .rightBrace { depth -= 1 }
      lose(current)
      advance()
    }
  }

  /// Gives up on the whole rest of the file.
  mutating func lose(from start: Int) {
    for token in tokens[start...] { lose(token) }
    index = tokens.count - 1
  }

  /// Skips the rest of a list in parentheses. Stops early at a form or a brace.
  mutating func loseList() {
    while current.kind != .end, current.kind != .leftBrace, current.kind != .rightBrace,
      !beginsForm
    {
      let isClosing = current.kind == .rightParenthesis
      lose(current)
      advance()
      if isClosing { return }
    }
  }

  /// Remembers the words of a token that is left out of the tree.
  mutating func lose(_ token: Token) {
    switch token.kind {
    case .word, .string, .code, .fence:
      for word in CodeWords(bytes[token.start..<token.end]) { lostWords.insert(word) }
    case .integer, .duration, .leftBrace, .rightBrace, .leftParenthesis, .rightParenthesis, .comma,
      .colon, .assign, .equal, .unequal, .less, .lessOrEqual, .greater, .greaterOrEqual, .end:
      break
    }
  }

  // MARK: - Documentation

  /// The `///` lines right before a token, without their slashes.
  func documentation(before token: Int) -> String {
    var low = 0
    var high = comments.count
    while low < high {
      let middle = (low + high) / 2
      if comments[middle].nextToken < token { low = middle + 1 } else { high = middle }
    }
    guard low < comments.count, comments[low].nextToken == token else { return "" }
    var lines: [String] = []
    while low < comments.count, comments[low].nextToken == token {
      let comment = comments[low]
      low += 1
      guard comment.isDocumentation, comment.isFirstOnLine else { continue }
      let line = file.text(SourceRange(comment.range.start + 3, comment.range.end))
      lines.append(line.hasPrefix(" ") ? String(line.dropFirst()) : line)
    }
    return lines.joined(separator: "\n")
  }
}

/// The words of a text that could be names of values: letters, digits and underscores.
struct CodeWords: Sequence, IteratorProtocol {
  private let bytes: ArraySlice<UInt8>
  private var index: Int

  init(_ bytes: ArraySlice<UInt8>) {
    self.bytes = bytes
    index = bytes.startIndex
  }

  mutating func next() -> String? {
    while index < bytes.endIndex {
      guard isWordStart(bytes[index]) else {
        index += 1
        continue
      }
      let start = index
      while index < bytes.endIndex, isWordPart(bytes[index]), bytes[index] != UInt8(ascii: "-") {
        index += 1
      }
      return String(decoding: bytes[start..<index], as: UTF8.self)
    }
    return nil
  }
}

/// Names and types.
extension Parser {
  private static let reserved: [StaticString] = ["and", "or", "not", "in", "true", "false"]

  /// `[a-z][a-z0-9_]*`: the name of a value or group. These names become variables.
  ///
  /// - Parameter options: the option words that may follow the name.
  mutating func valueName(
    _ what: String, before options: StaticString..., following: [Token.Kind] = []
  ) -> Name? {
    let isForgotten = isForgotten(before: options, following: following)
    return name(what, separator: UInt8(ascii: "_"), isForgotten: isForgotten)
  }

  /// `[a-z][a-z0-9-]*`: a step, phase, part or runbook.
  mutating func stepName(_ what: String, before options: StaticString...) -> Name? {
    name(what, separator: UInt8(ascii: "-"), isForgotten: isForgotten(before: options))
  }

  /// Parses a reference to a name. The spelling is not checked here: a bad one fails the lookup.
  mutating func reference(
    _ what: String, before options: StaticString..., beforeBlock: Bool = false,
    help: String? = nil
  ) -> Name? {
    guard isName(beforeBlock: beforeBlock), !isForgotten(before: options) else {
      expected(what, help: help)
      return nil
    }
    let name = Name(text: text(current), range: current.range)
    if isDoubtful(current) { lose(current) }
    advance()
    return name
  }

  private mutating func name(
    _ what: String, separator: UInt8, isForgotten: Bool
  ) -> Name? {
    guard current.kind == .word, !isForgotten else {
      lacksName = true
      let isQuoted = current.kind == .string
      expected(what, help: isQuoted ? "names stand without quotes" : nil)
      return nil
    }
    let token = current
    let name = Name(text: text(token), range: token.range)
    advance()
    if Self.reserved.contains(where: { isWord($0, token) }) {
      lostWords.insert(name.text)
      report(
        .reservedName, "`\(name.text)` is a word of the language, not a name", name.range,
        help: "choose another name")
    } else if !isWellFormed(token, separator: separator) {
      let better = Self.wellFormed(name.text, separator: separator)
      lostWords.formUnion([name.text, better])
      report(
        .badName, "`\(name.text)` can't be \(what)", name.range,
        help: (separator == UInt8(ascii: "_")
          ? "names of values and groups are lower-case letters, digits and `_`"
          : "names of steps, phases, parts and runbooks are lower-case letters, digits and `-`")
          + (better.isEmpty || !name.text.utf8.allSatisfy { $0 < 0x80 } ? "" : ": `\(better)`"))
    }
    return name
  }

  private func isWellFormed(_ token: Token, separator: UInt8) -> Bool {
    guard isLowerLetter(bytes[token.start]) else { return false }
    for offset in token.start..<token.end {
      let byte = bytes[offset]
      if !isLowerLetter(byte), !isDigit(byte), byte != separator { return false }
    }
    return true
  }

  private static func wellFormed(_ text: String, separator: UInt8) -> String {
    let separator = Character(UnicodeScalar(separator))
    let cleaned = text.lowercased().map { character in
      character.isASCII && (character.isLetter || character.isNumber) ? character : separator
    }
    return String(cleaned.drop { !("a"..."z").contains($0) })
  }

  /// Help for a host name written in place of a group; nil if the text can't be a host name.
  static func help(forHost name: String) -> String? {
    let group = wellFormed(name, separator: UInt8(ascii: "_"))
    guard !group.isEmpty, !name.contains(where: { " \"\\$".contains($0) }) else { return nil }
    return "for a host declare `hosts \(group) is \"\(name)\"`, and write `\(group)` here"
  }

  // MARK: - Types

  /// `string`, `int`, `bool` or `duration`.
  mutating func type(alsoAllowed: [String] = []) -> ValueType? {
    guard current.kind == .word else {
      expected("a type: string, int, bool or duration")
      return nil
    }
    let word = text(current)
    let range = current.range
    advance()
    if let type = ValueType(rawValue: word) { return type }
    let names = ["string", "int", "bool", "duration"] + alsoAllowed
    let nearest = Suggestion.nearest(to: word, among: names)
    report(
      .unexpectedToken, "`\(word)` is no type", range,
      help: nearest.map { "did you mean `\($0)`?" }
        ?? "types are \(names.map { "`\($0)`" }.joined(separator: ", "))")
    return nearest.flatMap(ValueType.init(rawValue:))
  }

  /// `[: TYPE] [= DEFAULT]`. `isUntyped` means that an error left the type unknown.
  private mutating func typeAndDefault(
    _ name: Name
  ) -> (type: ValueType?, value: LiteralSyntax?, isUntyped: Bool) {
    var type: ValueType?
    var isUntyped = false
    let lacksColon =
      current.kind == .word && !current.isFirstOnLine && ValueType(rawValue: text(current)) != nil
    if lacksColon { expected("`:`", help: "write `: \(text(current))`") }
    if current.kind == .colon || lacksColon {
      if !lacksColon { advance() }
      type = self.type()
      isUntyped = type == nil
    }
    let isBare = !current.isFirstOnLine && (beginsLiteral || current.kind == .equal)
    guard current.kind == .assign || isBare else { return (type, nil, isUntyped) }
    if isBare {
      let isEqual = current.kind == .equal
      report(
        .unexpectedToken, "a default stands after `=`", current.range,
        help: isEqual ? "write `=`" : "write `= \(text(current))`")
      if isEqual { advance() }
    } else {
      advance()
    }
    if let value = literal() { return (type, value, isUntyped || value.isDamaged) }
    let isName = isName() && !isWord("from")
    let near = isName ? Suggestion.nearest(to: text(current).lowercased(), among: Self.truths) : nil
    let same = isName ? Self.truths.first { $0 == text(current).lowercased() } : nil
    expected(
      "a default",
      help: (same ?? near).map { "did you mean `\($0)`?" }
        ?? (isName
          ? type == .bool
            ? "a bool is `true` or `false`" : "a default is a literal; text stands in double quotes"
          : nil))
    if isName || current.kind == .code || current.kind == .fence {
      lose(current)
      advance()
    }
    return (type, nil, type == nil)
  }

  private static let truths = ["true", "false"]
}

/// Strings, numbers and durations.
extension Parser {
  /// Parses a string, or reports an error. A wrong literal or a bare word yields the placeholder "?", which
  /// later checks skip. Anything else yields nil.
  private mutating func requiredString(_ what: String) -> StringSyntax? {
    guard current.kind == .string else {
      expected(what, help: help(forTextIn: current))
      guard stepsOverLiteral() || stepsOverBareWord() else { return nil }
      let range = tokens[index - 1].range
      return StringSyntax(pieces: [.init(content: .text("?"), range: range)], range: range)
    }
    return string()
  }

  private func help(forTextIn token: Token) -> String? {
    if token.kind == .code || token.kind == .fence || token.kind == .rightBrace {
      return "text stands in double quotes"
    }
    guard token.kind == .word, !token.isFirstOnLine, token.form == nil else {
      return nil
    }
    return "text stands in double quotes: `\"\(text(token))\"`"
  }

  /// Skips a literal of the wrong kind as if it were the expected one, to avoid follow-up errors.
  private mutating func stepsOverLiteral() -> Bool {
    switch current.kind {
    case .string, .code, .fence, .integer, .duration:
      guard !current.isFirstOnLine else { return false }
      lose(current)
      advance()
      return true
    case .word, .leftBrace, .rightBrace, .leftParenthesis, .rightParenthesis, .comma, .colon,
      .assign, .equal, .unequal, .less, .lessOrEqual, .greater, .greaterOrEqual, .end:
      return false
    }
  }

  /// Words that can follow a string. Finding one in its place means that the string was forgotten.
  private static let followers: [StaticString] = [
    "to", "is", "says", "key", "section", "language", "from", "else", "lasting", "after", "when",
    "as",
  ]

  /// Skips a word that was probably meant as a string but has no quotes.
  private mutating func stepsOverBareWord() -> Bool {
    guard current.kind == .word, !current.isFirstOnLine, currentForm == nil, !beginsOption,
      !Self.followers.contains(where: { isWord($0) })
    else { return false }
    lose(current)
    advance()
    return true
  }

  /// The current token, which is a string.
  mutating func string() -> StringSyntax {
    let token = current
    advance()
    guard !isDoubtful(token) else {
      lose(token)
      let piece = StringSyntax.Piece(content: .text("?"), range: token.range)
      return StringSyntax(pieces: [piece], range: token.range)
    }
    let end = token.end - 1
    let inner = SourceRange(token.start + 1, end)
    let isPlain = !bytes[inner.start..<inner.end].contains {
      $0 == UInt8(ascii: "$") || $0 == UInt8(ascii: "\\") || $0 == 0x0D
    }
    if isPlain {
      let piece = StringSyntax.Piece(content: .text(file.text(inner)), range: inner)
      return StringSyntax(pieces: inner.isEmpty ? [] : [piece], range: token.range)
    }
    var pieces: [StringSyntax.Piece] = []
    var text: [UInt8] = []
    var textStart = inner.start
    var offset = inner.start
    func flush(_ pieces: inout [StringSyntax.Piece]) {
      guard !text.isEmpty else { return }
      pieces.append(
        StringSyntax.Piece(
          content: .text(String(decoding: text, as: UTF8.self)),
          range: SourceRange(textStart, offset)))
      text = []
    }
    while offset < end {
      let start = offset
      switch bytes[offset] {
      case UInt8(ascii: "\\"): text.append(escape(at: &offset, end))
      case 0x0D: offset += 1
      case UInt8(ascii: "$"):
        switch dollar(at: start, end) {
        case .sign:
          text.append(UInt8(ascii: "$"))
          offset += 2
        case .name(let name, let range):
          flush(&pieces)
          pieces.append(.init(content: .name(name), range: range))
          offset = range.end
          textStart = offset
        case .damaged(let next):
          text.append(UInt8(ascii: "?"))
          offset = next
        }
      default:
        text.append(bytes[offset])
        offset += 1
      }
    }
    flush(&pieces)
    return StringSyntax(pieces: pieces, range: token.range)
  }

  private mutating func escape(at offset: inout Int, _ end: Int) -> UInt8 {
    let start = offset
    offset += 2
    switch bytes[start + 1] {
    case UInt8(ascii: "\""): return UInt8(ascii: "\"")
    case UInt8(ascii: "\\"): return UInt8(ascii: "\\")
    case UInt8(ascii: "n"): return 0x0A
    case UInt8(ascii: "t"): return 0x09
    default:
      while offset < end, bytes[offset] & 0xC0 == 0x80 { offset += 1 }
      report(
        .badEscape, "`\(file.text(SourceRange(start, offset)))` is no escape",
        SourceRange(start, offset),
        help: bytes[start + 1] == UInt8(ascii: "$")
          ? "a dollar is written `$$`"
          : "escapes are `\\\"`, `\\\\`, `\\n` and `\\t`; a backslash itself is `\\\\`")
      return UInt8(ascii: "?")
    }
  }

  private enum Dollar {
    case sign
    case name(String, SourceRange)
    /// Invalid and already reported. Holds the offset at which the text continues.
    case damaged(Int)
  }

  /// `$name`, `${name}` or `$$`.
  private mutating func dollar(at start: Int, _ end: Int) -> Dollar {
    var offset = start + 1
    if offset < end, bytes[offset] == UInt8(ascii: "$") { return .sign }
    let isBraced = offset < end && bytes[offset] == UInt8(ascii: "{")
    if isBraced { offset += 1 }
    let nameStart = offset
    while offset < end,
      isLowerLetter(bytes[offset]) || offset > nameStart && isNamePart(bytes[offset])
    {
      offset += 1
    }
    let isNamed = offset > nameStart
    let isClosed = !isBraced || offset < end && bytes[offset] == UInt8(ascii: "}")
    if isNamed, isClosed {
      let name = file.text(SourceRange(nameStart, offset))
      return .name(name, SourceRange(start, isBraced ? offset + 1 : offset))
    }
    while offset < end, isWordPart(bytes[offset]) { offset += 1 }
    for word in CodeWords(bytes[nameStart..<offset]) { lostWords.insert(word) }
    let help =
      isBraced && isNamed
      ? "close it: `${\(file.text(SourceRange(nameStart, offset)))}`"
      : "write `$$` for a dollar; only `$name` and `${name}` are replaced, by names of the runbook"
    report(
      .badDollar, "this `$` is followed by no name", SourceRange(start, offset), help: help)
    return .damaged(offset)
  }

  private func isNamePart(_ byte: UInt8) -> Bool {
    isLowerLetter(byte) || isDigit(byte) || byte == UInt8(ascii: "_")
  }

  // MARK: - Values

  /// Parses a literal of any type. Returns nil, without an error, if there is none.
  mutating func literal() -> LiteralSyntax? {
    let token = current
    switch token.kind {
    case .string:
      let string = string()
      guard let text = string.literal else {
        lose(token)
        report(
          .literalNeeded, "no names can stand in this string", string.nameRange ?? string.range,
          help: "write it without `$`; `$$` is a dollar")
        return LiteralSyntax(value: .string("?"), range: string.range, isDamaged: true)
      }
      return LiteralSyntax(
        value: .string(text), range: string.range, isDamaged: isDoubtful(token))
    case .integer:
      advance()
      return LiteralSyntax(
        value: .int(integer(token)), range: token.range, isDamaged: token.isDamaged)
    case .duration:
      advance()
      return LiteralSyntax(
        value: .duration(duration(token)), range: token.range, isDamaged: token.isDamaged)
    case .word where isWord("true") || isWord("false"):
      defer { advance() }
      return LiteralSyntax(value: .bool(isWord("true")), range: token.range)
    case .word, .code, .fence, .leftBrace, .rightBrace, .leftParenthesis, .rightParenthesis,
      .comma, .colon, .assign, .equal, .unequal, .less, .lessOrEqual, .greater, .greaterOrEqual,
      .end:
      return nil
    }
  }

  /// Whether `literal()` would accept the current token.
  var beginsLiteral: Bool {
    [.string, .integer, .duration].contains(current.kind) || isWord("true") || isWord("false")
  }

  private mutating func integer(_ token: Token) -> Int {
    if token.isDamaged { return 1 }
    if let number = Int(text(token)), number.magnitude <= Amounts.limit { return number }
    report(.badNumber, "this number is too large", token.range, help: "write a smaller one")
    return 1
  }

  private mutating func duration(_ token: Token) -> Int {
    if token.isDamaged { return 1000 }
    switch Amounts.duration(text(token)) {
    case .milliseconds(let count):
      if count >= 0 { return count }
      report(
        .badNumber, "a duration can't be less than nothing", token.range,
        help: "write it without `-`; code can subtract")
    case .badUnit(let unit):
      report(
        .durationUnit, "`\(unit)` is no unit of time", token.range,
        help: "units are `ms`, `s`, `m` and `h`: `500ms`, `30s`, `5m`, `2h`")
    case .tooLarge:
      report(.badNumber, "this duration is too long", token.range, help: "write a shorter one")
    }
    return 1000
  }
}

/// Expressions, from lowest to highest precedence: `or`, `and`, `not`, comparisons, operands.
extension Parser {
  /// The most operators and parentheses in one expression. Keeps it readable and bounds recursion.
  private static let sizeLimit = 100

  /// Parses an expression. If there is none, reports that and returns `damaged`.
  mutating func expression() -> ExpressionSyntax {
    var size = 0
    let start = current.range
    let expression = disjunction(&size)
    guard size <= Self.sizeLimit else {
      report(
        .tooDeep, "this expression has more than \(Self.sizeLimit) operators", start,
        help: "split it: declare groups, or ask in a step's code")
      return .damaged(start)
    }
    return expression
  }

  private mutating func disjunction(_ size: inout Int) -> ExpressionSyntax {
    var left = conjunction(&size)
    while isWord("or") || lacksConnective {
      if !isWord("or") {
        reportConnective(&size)
        left = .damaged(left.range)
      } else {
        let operation = operatorToken(&size)
        left = join(.or, left, conjunction(&size), operation, size)
      }
    }
    return left
  }

  private mutating func conjunction(_ size: inout Int) -> ExpressionSyntax {
    var left = negation(&size)
    while isWord("and") {
      let operation = operatorToken(&size)
      left = join(.and, left, negation(&size), operation, size)
    }
    return left
  }

  /// Builds a binary node. Over the size limit it drops the right side, so that the tree stays shallow.
  private func join(
    _ operation: ExpressionSyntax.Operator, _ left: ExpressionSyntax, _ right: ExpressionSyntax,
    _ range: SourceRange, _ size: Int
  ) -> ExpressionSyntax {
    size > Self.sizeLimit ? left : .binary(operation, left, right, at: range)
  }

  private mutating func operatorToken(_ size: inout Int) -> SourceRange {
    let range = current.range
    layout[index].insert(.softBreak)
    size += 1
    advance()
    return range
  }

  /// Whether the expression continues with a missing or misspelt `and` or `or`.
  private var lacksConnective: Bool {
    guard !current.isFirstOnLine else { return false }
    switch current.kind {
    // A string before a block is a misplaced title.
    case .string: return next.kind != .leftBrace
    case .integer, .duration, .leftParenthesis: return true
    case .word:
      if isWord("not") || isWord("true") || isWord("false") { return true }
      return isMisspeltConnective
    case .code, .fence, .leftBrace, .rightBrace, .rightParenthesis, .comma, .colon, .assign,
      .equal, .unequal, .less, .lessOrEqual, .greater, .greaterOrEqual, .end:
      return false
    }
  }

  /// Whether the current word is a misspelt `and` or `or`, and not an option or form after the expression.
  private var isMisspeltConnective: Bool {
    let word = text(current)
    guard currentForm == nil, !beginsOption, !isWord("after"), next.kind != .leftBrace else {
      return false
    }
    return Suggestion.nearest(to: word, among: ["and", "or"]) != nil
      && [.word, .string, .integer, .duration, .leftParenthesis].contains(next.kind)
  }

  /// Reports a missing `and` or `or`, then skips the next condition without further errors.
  private mutating func reportConnective(_ size: inout Int) {
    let isMisspelt = isMisspeltConnective
    let near = isMisspelt ? Suggestion.nearest(to: text(current), among: ["and", "or"]) : nil
    expected(
      isMisspelt || isWord("not") || isWord("true") || isWord("false")
        ? "`and` or `or`" : "an operator",
      help: near.map { "did you mean `\($0)`?" } ?? "write `and` or `or` between two conditions")
    size += 1
    if isMisspelt {
      lose(current)
      advance()
    }
    let reported = diagnostics.count
    _ = size > Self.sizeLimit ? skipOperand() : conjunction(&size)
    diagnostics.removeSubrange(min(reported, diagnostics.count)...)
  }

  private mutating func negation(_ size: inout Int) -> ExpressionSyntax {
    if isMisspeltNot {
      expected("a value", help: "did you mean `not`?")
      lose(current)
      advance()
      return .damaged(negation(&size).range)
    }
    guard isWord("not") else { return comparison(&size) }
    let range = current.range
    size += 1
    guard size <= Self.sizeLimit else { return skipOperand() }
    advance()
    let operand = negation(&size)
    return .not(operand, range.through(operand.range))
  }

  /// Whether the current word is a misspelt `not` before an operand.
  private var isMisspeltNot: Bool {
    guard current.kind == .word, !next.isFirstOnLine, !isWord("in", next), !isWord("not", next),
      next.kind == .leftParenthesis || next.kind == .word && !isOption(at: index + 1),
      !isWord("and", next), !isWord("or", next), isName()
    else { return false }
    return text(current) != "not" && Suggestion.nearest(to: text(current), among: ["not"]) != nil
      && next.form == nil
  }

  private mutating func comparison(_ size: inout Int) -> ExpressionSyntax {
    var left = operand(&size)
    var isChained = false
    if isWord("not"), isWord("in", next) {
      report(
        .unexpectedToken, "`not in` is no comparison", current.range.through(next.range),
        help: "write `not` before it: `not a in \"…\"`")
      advance()
    } else if lacksComparison {
      expected(
        "a comparison", help: "write `==`, `!=`, `<`, `<=`, `>`, `>=` or `in` before it")
      size += 1
      var range = left.range.through(operand(&size).range)
      // Skip the comparisons that follow: they are part of the same mistake.
      while size <= Self.sizeLimit, comparisonOperator(current) != nil {
        size += 1
        advance()
        range = range.through(operand(&size).range)
      }
      return .damaged(range)
    }
    while let operation = comparisonOperator(current) {
      let range = current.range
      if isChained {
        report(
          .chainedComparison, "comparisons are not chained", range,
          help: "write `a < b and b < c`")
      }
      if current.kind == .assign {
        report(
          .unexpectedToken, "`=` compares nothing", range, help: "a comparison is written `==`")
      }
      size += 1
      advance()
      let right = operand(&size)
      left = isChained || size > Self.sizeLimit ? left : .binary(operation, left, right, at: range)
      isChained = true
    }
    return left
  }

  /// Whether a second operand follows without a comparison operator.
  private var lacksComparison: Bool {
    guard !current.isFirstOnLine else { return false }
    if [.string, .integer, .duration].contains(current.kind) { return true }
    return current.kind == .word && isAfterArithmetic
  }

  /// Whether an arithmetic operator precedes the current token. The lexer has already reported it.
  private var isAfterArithmetic: Bool {
    guard current.isDamaged, index > 0 else { return false }
    return bytes[tokens[index - 1].end..<current.start].contains { "+-*%".utf8.contains($0) }
  }

  private func comparisonOperator(_ token: Token) -> ExpressionSyntax.Operator? {
    switch token.kind {
    case .equal, .assign: .equal
    case .unequal: .unequal
    case .less: .less
    case .lessOrEqual: .lessOrEqual
    case .greater: .greater
    case .greaterOrEqual: .greaterOrEqual
    case .word: isWord("in", token) ? .isWordOf : nil
    case .string, .code, .fence, .integer, .duration, .leftBrace, .rightBrace, .leftParenthesis,
      .rightParenthesis, .comma, .colon, .end:
      nil
    }
  }

  private mutating func operand(_ size: inout Int) -> ExpressionSyntax {
    if let literal = literal() { return .literal(literal) }
    if current.kind == .leftParenthesis { return parentheses(&size) }
    let words: [StaticString] = ["and", "or", "in", "not"]
    if isName(beforeBlock: true), !words.contains(where: { isWord($0) }) {
      let name = Name(text: text(current), range: current.range)
      advance()
      return .name(name)
    }
    let range = current.range
    expected("a value", help: "a value is a name, a literal or an expression in parentheses")
    return .damaged(range)
  }

  private mutating func parentheses(_ size: inout Int) -> ExpressionSyntax {
    let open = current.range
    size += 1
    guard size <= Self.sizeLimit else { return skipOperand() }
    advance()
    let reported = diagnostics.count
    let inner = disjunction(&size)
    guard current.kind == .rightParenthesis else {
      if size <= Self.sizeLimit, diagnostics.count == reported {
        report(
          .unclosedBlock, "this parenthesis is never closed", open, help: "close it with `)`")
      }
      return inner
    }
    let range = open.through(current.range)
    advance()
    return .parentheses(inner, range)
  }

  /// Steps over the rest of an expression that is too deep.
  private mutating func skipOperand() -> ExpressionSyntax {
    let range = current.range
    var depth = 0
    while current.kind != .end, current.kind != .leftBrace, current.kind != .rightBrace,
      !beginsForm
    {
      if current.kind == .leftParenthesis { depth += 1 }
      if current.kind == .rightParenthesis {
        if depth == 0 { break }
        depth -= 1
      }
      lose(current)
      advance()
    }
    return .damaged(range)
  }
}

/// `inventory`, `input`, `secret`, `hosts`, `shell`, `lock`, `report`, `on failure`.
extension Parser {
  mutating func inventory() -> InventorySyntax? {
    let keyword = current.range
    advance()
    guard let path = requiredString("the file of the inventory") else { return nil }
    var inventory = InventorySyntax(keyword: keyword, path: path)
    inventory.isDamaged = isDoubtful(tokens[index - 1])
    guard current.kind == .leftBrace else {
      if current.kind == .word, !current.isFirstOnLine, Self.roles.contains(text(current)) {
        inventory.isDamaged = true
        expected("`{`")
        columns(of: &inventory)
        if current.kind == .rightBrace { advance() }
      }
      return inventory
    }
    _ = braces(.write, title: "`inventory`") { parser in
      parser.columns(of: &inventory)
    }
    return inventory
  }

  private static let roles = ["name", "address", "user", "port"]

  /// `name hostname  address ip_privee`
  private mutating func columns(of inventory: inout InventorySyntax) {
    while current.kind == .word, !beginsForm {
      let role = current.range
      layout[index].insert([.pair, .softBreak])
      let reported = diagnostics.count
      guard let name = oneOf(Self.roles) else {
        inventory.isDamaged = true
        return loseList()
      }
      if diagnostics.count > reported { inventory.isDamaged = true }
      guard current.kind == .word || current.kind == .string else {
        inventory.isDamaged = true
        expected("the column that holds the \(name)")
        return
      }
      let column =
        current.kind == .string
        ? Name(text: string().literal ?? "", range: tokens[index - 1].range)
        : Name(text: text(current), range: current.range)
      if current.kind == .word, current.range == column.range { advance() }
      if inventory.columns.updateValue(column, forKey: name) != nil {
        report(.repeatedForm, "`\(name)` stands twice", role, help: "keep one of them")
      }
      if current.kind == .comma {
        report(
          .unexpectedToken, "columns are separated by blanks", current.range, help: "remove the `,`"
        )
        advance()
      }
    }
    if current.kind != .rightBrace {
      inventory.isDamaged = true
      if beginsForm, let open = openBlocks.last, open.title.what == "`inventory`" {
        return report(
          .unclosedBlock, "the block of \(open.shown) is never closed", open.brace,
          help: "close it with `}`")
      }
      expected("`name`, `address`, `user`, `port` or `}`")
      while current.kind != .rightBrace, current.kind != .end, !beginsForm { advance() }
    }
  }

  mutating func input() -> InputSyntax? {
    let documentation = documentation(before: index)
    let keyword = current.range
    advance()
    guard let name = valueName("the name of an input") else { return nil }
    var input = InputSyntax(keyword: keyword, name: name, documentation: documentation)
    (input.type, input.defaultValue, input.isUntyped) = typeAndDefault(name)
    return input
  }

  mutating func secret() -> SecretSyntax? {
    let keyword = current.range
    advance()
    guard let name = valueName("the name of a secret", before: "from") else { return nil }
    var secret = SecretSyntax(keyword: keyword, name: name, source: .damaged)
    guard require("from"), let kind = oneOf(["env", "file", "command", "prompt"]) else {
      return lost(secret)
    }
    switch kind {
    case "env":
      guard let variable = requiredString("the name of a variable") else { return lost(secret) }
      secret.source = .environment(variable)
    case "file":
      guard let path = requiredString("the path of a file") else { return lost(secret) }
      var key: StringSyntax?
      var options = Options("key")
      while option(&options) != nil { key = requiredString("the key of a line") }
      secret.source = .file(path, key: key)
    case "command":
      guard let code = requiredCode("the command that prints the secret") else {
        return lost(secret)
      }
      secret.source = .command(code)
    case _: secret.source = .prompt
    }
    return secret
  }

  /// Recovers from an invalid source. The secret is kept, so that its name is still declared.
  private mutating func lost(_ secret: SecretSyntax) -> SecretSyntax {
    lostWords.insert(secret.name.text)
    recover()
    return secret
  }

  mutating func hosts() -> HostsSyntax? {
    let documentation = documentation(before: index)
    let keyword = current.range
    advance()
    guard let name = valueName("the name of a group", before: "where", "is", "in") else {
      return nil
    }
    if name.text == "failure" {
      lostWords.insert(name.text)
      report(
        .reservedName, "no group can be called `failure`", name.range,
        help: "`on failure` says what happens when something fails; choose another name")
    }
    var hosts = HostsSyntax(
      keyword: keyword, name: name, selection: .damaged, documentation: documentation)
    switch oneOf(["where", "is", "in"]) {
    case "where": hosts.selection = .condition(expression())
    case "is":
      var names: [StringSyntax] = []
      repeat {
        if !names.isEmpty {
          advance()
          layout[index].insert(.softBreak)
        }
        guard let name = requiredString("the name of a host") else {
          recover()
          break
        }
        names.append(name)
      } while current.kind == .comma
      if !names.isEmpty { hosts.selection = .names(names) } else { lostWords.insert(name.text) }
    case "in":
      guard let group = reference("the group to look in"), require("from"), require("output"),
        let output = reference("the name of an output")
      else {
        lostWords.insert(name.text)
        recover()
        break
      }
      hosts.selection = .found(within: group, output: output)
    case _:
      lostWords.insert(name.text)
      recover()
    }
    return hosts
  }

  mutating func shell() -> (CodeSyntax, SourceRange)? {
    let keyword = current.range
    advance()
    return requiredCode("code").map { ($0, keyword) }
  }

  mutating func lock() -> LockSyntax? {
    let keyword = current.range
    advance()
    guard let text = requiredString("the text of the lock") else { return nil }
    var lock = LockSyntax(keyword: keyword, text: text)
    var options = Options("on")
    while !beginsOnFailure, option(&options) != nil {
      lock.group = reference("the name of a group")
    }
    return lock
  }

  private mutating func reportDeclaration() -> ReportSyntax? {
    let keyword = current.range
    advance()
    guard let path = requiredString("the path of the report") else { return nil }
    var report = ReportSyntax(keyword: keyword, path: path)
    var options = Options("section", "language", "on")
    while !beginsOnFailure, !(isWord("on") && has("on", in: options)),
      let option = option(&options)
    {
      switch option.name {
      case "section": report.section = requiredString("the name of the section")
      case "language":
        let range = current.range
        report.language = oneOf(["en", "fr"], before: ["on"]).map { Name(text: $0, range: range) }
      case _: report.group = reference("the name of a group")
      }
    }
    return report
  }

  private var beginsOnFailure: Bool { isWord("on") && isWord("failure", next) }

  /// `on failure stop | rollback | continue`, in a `rolling` also `continue up to N`
  mutating func onFailure(
    in kind: BlockKind
  ) -> (policy: FailurePolicy, mayFail: AmountSyntax?)? {
    advance()
    guard require("failure"),
      let policy = oneOf(["stop", "rollback", "continue"]).flatMap(FailurePolicy.init(rawValue:))
    else { return nil }
    guard isWord("up"), !current.isFirstOnLine else { return (policy, nil) }
    let keyword = current.range
    advance()
    guard require("to"), let count = count("how many hosts may fail") else { return nil }
    if kind == .rolling, policy == .continue { return (policy, count) }
    report(
      .misplacedForm, "only `on failure continue` of a `rolling` block takes `up to`", keyword,
      help: "leave it out: nothing else counts the hosts that failed")
    return (policy, nil)
  }
}

/// Uses of parts, and options that are misplaced in a header.
extension Parser {
  /// `use PART [(a: value, b)] [as NAME] [when EXPR]`
  mutating func use() -> UseSyntax? {
    let documentation = documentation(before: index)
    let keyword = current.range
    advance()
    guard let part = reference("the name of a part", before: "as", "when") else { return nil }
    var use = UseSyntax(keyword: keyword, part: part, documentation: documentation)
    let lacksParenthesis =
      current.kind == .word && next.kind == .colon && !current.isFirstOnLine
    if lacksParenthesis { expected("`(`") }
    if current.kind == .leftParenthesis || lacksParenthesis { arguments(of: &use) }
    if lacksParenthesis { use.isDamaged = true }
    var options = Options("as", "when")
    repeat {
      while let option = option(&options) {
        switch option.name {
        case "as": use.alias = stepName("the name of this use", before: "when")
        case _: use.when = expression()
        }
      }
    } while skipOn(
      "`use`", help: "write it on the steps of the part, which takes groups as `(g: hosts)`")
    skipAfter("`use`")
    return use
  }

  /// Reports and skips `on GROUP` on something that is not a step. Returns false if there is none.
  private mutating func skipOn(_ what: String, help: String = "write it on its steps") -> Bool {
    guard isWord("on"), !isWord("failure", next), !current.isFirstOnLine else { return false }
    report(.misplacedForm, "\(what) has no `on`", current.range, help: help)
    advance()
    if current.kind == .word, !current.isFirstOnLine, !isWord("when"), !isWord("after") {
      lose(current)
      advance()
    }
    return true
  }

  private mutating func lateTitle() -> StringSyntax? {
    guard current.kind == .string, !current.isFirstOnLine else { return nil }
    report(
      .formOrder, "the title stands too late", current.range,
      help: "write it right behind the name")
    return string()
  }

  /// Reports and skips `after` on something that is not a step.
  private mutating func skipAfter(_ what: String) {
    guard isWord("after"), !current.isFirstOnLine else { return }
    report(
      .misplacedForm, "\(what) has no `after`", current.range,
      help: "only steps of a `parallel` block wait by name; elsewhere the order of reading counts")
    advance()
    for name in afterNames() { lostWords.insert(name.text) }
  }

  private mutating func arguments(of use: inout UseSyntax) {
    let open = current
    if current.kind == .leftParenthesis {
      layout[index].insert(.call)
      advance()
    }
    while current.kind != .rightParenthesis {
      if isUnclosed(open) {
        use.isDamaged = true
        return
      }
      guard let argument = argument() else {
        use.isDamaged = true
        return loseList()
      }
      use.arguments.append(argument)
      if current.kind == .comma {
        advance()
        layout[index].insert(.softBreak)
      } else if current.kind != .rightParenthesis {
        use.isDamaged = true
        if isUnclosed(open) { return }
        expected("`,` or `)`")
        return loseList()
      }
    }
    advance()
  }

  /// Whether a list has ended without its `)`. Reports that at the opening parenthesis.
  private mutating func isUnclosed(_ open: Token) -> Bool {
    guard open.kind == .leftParenthesis, leavesList else { return false }
    lacksSomething = true
    report(
      .unclosedBlock, "this parenthesis is never closed", open.range, help: "close it with `)`")
    return true
  }

  /// Whether the current token can't be part of a list in parentheses.
  private var leavesList: Bool {
    switch current.kind {
    case .leftBrace, .rightBrace: true
    case .word:
      beginsForm && !isName()
        || (isWord("as") || isWord("when")) && next.kind == .word && !next.isFirstOnLine
    case .string, .code, .fence, .integer, .duration, .leftParenthesis, .rightParenthesis, .comma,
      .colon, .assign, .equal, .unequal, .less, .lessOrEqual, .greater, .greaterOrEqual, .end:
      false
    }
  }

  /// `a: value`, or `b` for `b: b`.
  private mutating func argument() -> UseSyntax.Argument? {
    guard let name = reference("an argument", help: "write `parameter: value`") else {
      return nil
    }
    guard current.kind == .colon else {
      if current.kind == .comma || current.kind == .rightParenthesis || leavesList {
        return .init(name: name, value: .name(name))
      }
      lose(tokens[index - 1])
      expected("`:`, `,` or `)`")
      return nil
    }
    advance()
    if let literal = literal() { return .init(name: name, value: .literal(literal)) }
    return reference("a value").map { .init(name: name, value: .name($0)) }
  }
}

/// Braces, and recovery from missing ones.
extension Parser {
  /// A block of declarations and statements with its braces.
  mutating func block(_ kind: BlockKind, title: BlockTitle) -> BlockSyntax {
    var block = BlockSyntax()
    block.range =
      braces(kind, title: title) { parser in
        parser.parseItems(of: kind, into: &block)
      } ?? SourceRange(0, 0)
    if block.range.isEmpty { block.isDamaged = true }
    return block
  }

  /// Parses `{`, `content` and `}`. Returns their range, or nil if the block is incomplete.
  mutating func braces(
    _ kind: BlockKind, title: BlockTitle, content: (inout Parser) -> Void
  ) -> SourceRange? {
    if kind == .parallel || kind == .rolling || kind == .alternatives { _ = skipOn(title.shown) }
    guard openBrace(title) else { return nil }
    // If `{` is missing, diagnostics point to the token before it.
    let hasBrace = current.kind == .leftBrace
    let open = hasBrace ? current : tokens[max(0, index - 1)]
    if hasBrace {
      layout[index].insert(.blockOpen)
      advance()
    }
    // A one-line `write` with neither brace: don't consume the `}` of the enclosing block.
    let lacksBoth = kind == .write && !hasBrace && !current.isFirstOnLine && !lacksBraceOnLine
    openBlocks.append(OpenBlock(brace: open.range, title: title))
    defer { openBlocks.removeLast() }
    guard openBlocks.count <= Self.depthLimit else {
      report(
        .tooDeep, "blocks are nested more than \(Self.depthLimit) deep", open.range,
        help: "move what is inside into a part")
      skipBlock()
      return nil
    }
    content(&self)
    return lacksBoth ? nil : closeBrace(open: open)
  }

  /// Whether a block begins here. A missing `{` is reported and then assumed.
  private mutating func openBrace(_ title: BlockTitle) -> Bool {
    if current.kind == .leftBrace { return true }
    if currentForm == nil, current.kind != .end, !current.isFirstOnLine {
      expected("`{`", help: isBareTitle ? Self.titleHelp : nil)
      while current.kind != .leftBrace, current.kind != .end, current.kind != .rightBrace,
        !current.isFirstOnLine
      {
        lose(current)
        advance()
      }
      if current.kind == .leftBrace { return true }
    } else {
      expected("`{`", help: "the block of \(title.shown) stands between `{` and `}`")
    }
    return currentForm != nil
  }

  /// Whether an unquoted word is in the place of the title, right after the name.
  private var isBareTitle: Bool {
    let titled: [StaticString] = ["runbook", "part", "phase", "step"]
    return current.kind == .word && index > 1
      && titled.contains { isWord($0, tokens[index - 2]) }
  }

  private static let titleHelp = "a title stands in double quotes"

  private mutating func closeBrace(open: Token) -> SourceRange? {
    guard current.kind == .rightBrace else {
      guard current.kind == .end else { return open.range }
      // If both braces are missing, report only the opening one.
      if open.kind != .leftBrace { hasReportedEnd = true }
      reportEnd(expecting: "`}`")
      return nil
    }
    if suspect == nil, current.isFirstOnLine,
      indentation(at: current.start) < indentation(at: open.start)
    {
      suspect = openBlocks.last
    }
    layout[index].insert(.blockClose)
    let close = current.range
    advance()
    return open.range.through(close)
  }

  /// Whether the rest of this line closes more braces than the whole line opens.
  var lacksBraceOnLine: Bool {
    guard !current.isFirstOnLine else { return false }
    let line = file.line(at: current.start)
    var depth = openBlocks.reduce(0) { $0 + (file.line(at: $1.brace.start) == line ? 1 : 0) }
    var place = index
    // Bound the search: no hand-written line has more tokens.
    while place < min(tokens.count, index + 200), !tokens[place].isFirstOnLine {
      if tokens[place].kind == .leftBrace { depth += 1 }
      if tokens[place].kind == .rightBrace { depth -= 1 }
      place += 1
    }
    return depth < 0
  }

  /// Skips a block without parsing it, and without recursion.
  private mutating func skipBlock() {
    var depth = 0
    while current.kind != .end {
      if current.kind == .leftBrace { depth += 1 }
      if current.kind == .rightBrace {
        if depth == 0 { return advance() }
        depth -= 1
      }
      lose(current)
      advance()
    }
    hasReportedEnd = true
  }

  /// The indentation of the line that contains an offset.
  private func indentation(at start: Int) -> Int {
    var lineStart = start
    while lineStart > 0, bytes[lineStart - 1] != 0x0A { lineStart -= 1 }
    var offset = lineStart
    while offset < start, bytes[offset] == 0x20 || bytes[offset] == 0x09 {
      offset += 1
    }
    return offset - lineStart
  }

  /// Reports the open block as unclosed if the current line is not indented deeper than its opening line.
  private mutating func isUnclosed() -> Bool {
    guard let open = openBlocks.last, current.isFirstOnLine else { return false }
    guard indentation(at: current.start) <= indentation(at: open.brace.start) else { return false }
    if hasReportedEnd { return true }
    let note = Diagnostic.Note(
      text: "the next statement begins here", place: Place(file, current.range))
    report(
      .unclosedBlock, "the block of \(open.shown) is never closed", open.brace,
      help: "close it with `}`", notes: [note])
    return true
  }
}

/// Steps, phases, uses and blocks. The bodies of steps are parsed in the next extension.
extension Parser {
  /// Parses one declaration or statement into `block`. Marks the block as damaged if that fails.
  private mutating func parseItem(
    _ form: Keyword, of kind: BlockKind, into block: inout BlockSyntax
  ) {
    let start = index
    switch form {
    case .inventory: declare(inventory().map(DeclarationSyntax.inventory), in: &block)
    case .input: declare(input().map(DeclarationSyntax.input), in: &block)
    case .secret: declare(secret().map(DeclarationSyntax.secret), in: &block)
    case .shell: declare(shell().map { .shell($0.0, $0.1) }, in: &block)
    case .lock: declare(lock().map(DeclarationSyntax.lock), in: &block)
    case .report: declare(reportDeclaration().map(DeclarationSyntax.report), in: &block)
    case .notify:
      let keyword = current.range
      advance()
      let address = requiredString("an address, as \"https://…\"")
      declare(address.map { .notify($0, keyword: keyword) }, in: &block)
    case .hosts: declareHosts(in: &block, of: kind)
    case .step: state(step().map { .step($0) }, in: &block)
    case .phase: state(phase().map { .phase(Shared($0)) }, in: &block)
    case .use: state(use().map { .use(Shared($0)) }, in: &block)
    case .rolling: state(rolling().map { .rolling(Shared($0)) }, in: &block)
    case .parallel:
      let keyword = current.range
      advance()
      let body = self.block(.parallel, title: "`parallel`")
      block.statements.append(.parallel(Shared(body), keyword: keyword))
    case .first:
      let keyword = current.range
      advance()
      guard require("of") else {
        block.isDamaged = true
        return
      }
      let body = self.block(.alternatives, title: "`first of`")
      block.statements.append(.firstOf(Shared(body), keyword: keyword))
    case .on:
      guard let (policy, mayFail) = onFailure(in: kind) else {
        block.isDamaged = true
        break
      }
      if block.onFailure != nil { reportRepeated(form, tokens[start].range, in: kind.shown) }
      block.onFailure = policy
      block.mayFail = mayFail
    case .apply:
      if block.apply != nil { reportRepeated(form, tokens[start].range, in: kind.shown) }
      if let apply = apply() { block.apply = apply } else { block.isDamaged = true }
    case .as:
      if block.user != nil { reportRepeated(form, tokens[start].range, in: kind.shown) }
      advance()
      if let user = requiredString("the name of a user") {
        block.user = user
      } else {
        block.isDamaged = true
      }
    case .require, .unless, .run, .write, .stash, .upload, .confirm, .check, .rollback, .no,
      .output, .keep, .retry, .timeout, .if, .content, .mode, .owner:
      // Already reported as misplaced; parsed to know where it ends.
      skipStepForm(form)
    }
    if block.isDamaged { for token in tokens[start..<index] { lose(token) } }
  }

  private mutating func apply() -> ApplySyntax? {
    let keyword = current.range
    advance()
    return requiredCode("code").map { ApplySyntax(keyword: keyword, code: $0) }
  }

  private mutating func declare(_ declaration: DeclarationSyntax?, in block: inout BlockSyntax) {
    if let declaration {
      block.declarations.append(declaration)
    } else {
      block.isDamaged = true
    }
  }

  private mutating func state(_ statement: StatementSyntax?, in block: inout BlockSyntax) {
    if let statement { block.statements.append(statement) } else { block.isDamaged = true }
  }

  /// A `from output` group is a statement. Every other group is a declaration of the file.
  private mutating func declareHosts(in block: inout BlockSyntax, of kind: BlockKind) {
    let keyword = current.range
    guard let hosts = hosts() else {
      block.isDamaged = true
      return
    }
    switch hosts.selection {
    case .found:
      if kind == .site {
        report(
          .misplacedForm, "hosts can't be found from an output here", keyword,
          help: "the site file has no outputs; declare the group in the runbook")
        lostWords.insert(hosts.name.text)
      } else {
        block.statements.append(.found(Shared(hosts)))
      }
    case .condition, .names:
      if kind == .phase || kind == .rolling {
        report(
          .misplacedForm, "groups are declared directly in the file's block", keyword,
          help: "move it there; only `hosts NAME in GROUP from output NAME` stands here")
        lostWords.insert(hosts.name.text)
      } else {
        block.declarations.append(.hosts(hosts))
      }
    case .damaged: lostWords.insert(hosts.name.text)
    }
  }

  private mutating func phase() -> PhaseSyntax? {
    let documentation = documentation(before: index)
    let keyword = current.range
    advance()
    guard let name = stepName("the name of a phase", before: "when") else {
      return nameless(block: .phase, "the phase")
    }
    var phase = PhaseSyntax(keyword: keyword, name: name, documentation: documentation)
    if current.kind == .string { phase.title = string() }
    var options = Options("when")
    repeat {
      while option(&options) != nil { phase.when = expression() }
    } while skipOn("a phase")
    skipAfter("a phase")
    if let title = lateTitle() { phase.title = title }
    phase.body = block(.phase, title: BlockTitle("phase", name.text))
    return phase
  }

  /// Parses the block of a nameless statement to report the mistakes in it, then discards it.
  mutating func nameless<Lost>(block kind: BlockKind, _ title: BlockTitle) -> Lost? {
    while current.kind != .leftBrace, current.kind != .rightBrace, current.kind != .end,
      !beginsForm
    {
      advance()
    }
    if current.kind == .leftBrace { _ = block(kind, title: title) }
    return nil
  }

  /// `rolling GROUP by N { … }`
  private mutating func rolling() -> RollingSyntax? {
    let keyword = current.range
    advance()
    guard let group = reference("the name of a group", before: "by"), require("by"),
      let size = count("how many hosts at a time")
    else { return nameless(block: .rolling, "`rolling`") }
    var rolling = RollingSyntax(keyword: keyword, group: group, size: size)
    rolling.body = block(.rolling, title: "`rolling \(group.text)`")
    return rolling
  }

  /// `step NAME ["title"] [on GROUP [where EXPR]] [after A, B] [when EXPR] { … }`
  private mutating func step() -> StepSyntax? {
    let documentation = documentation(before: index)
    let keyword = current.range
    advance()
    guard let name = stepName("the name of a step", before: "on", "where", "after", "when") else {
      while current.kind != .leftBrace, current.kind != .rightBrace, current.kind != .end,
        !beginsForm
      {
        advance()
      }
      if current.kind == .leftBrace {
        let lost = StepSyntax(
          keyword: keyword, name: Name(text: "", range: keyword), documentation: "")
        stepBody(of: lost)
      }
      return nil
    }
    let step = StepSyntax(keyword: keyword, name: name, documentation: documentation)
    if current.kind == .string { step.title = string() }
    header(of: step)
    stepBody(of: step)
    return step
  }

  private mutating func header(of step: StepSyntax) {
    var options = Options.ofStep
    while true {
      if let option = option(&options) {
        switch option.name {
        case "on": step.group = groupOfStep()
        case "where":
          step.condition = expression()
          if step.group == nil {
            report(
              .formOrder, "`where` chooses hosts of a group, and this step names none",
              option.range,
              help: "write `on GROUP where …`; whether a step runs at all is said by `when`")
          }
        case "after": step.after += afterNames()
        case _: step.when = expression()
        }
      } else if current.kind == .word, !current.isFirstOnLine, currentForm == nil,
        step.group == nil, options.seen == 0
      {
        // Names of groups have no capital letters.
        if isBareTitle, !isLowerLetter(bytes[current.start]) {
          expected("`on` or `{`", help: Self.titleHelp)
          while current.kind == .word, !current.isFirstOnLine,
            !Options.ofStep.names.contains(where: { isWord($0, current) })
          {
            lose(current)
            advance()
          }
          continue
        }
        expected("`on` or `{`", help: "write `on \(text(current))`")
        step.group = groupOfStep()
      } else if let title = lateTitle() {
        step.title = title
      } else {
        return
      }
    }
  }

  /// Parses the group after `on`. A missing one becomes a placeholder, to avoid "no host" errors as well.
  private mutating func groupOfStep() -> Name {
    let quoted = current.kind == .string ? String(text(current).dropFirst().dropLast()) : nil
    if let group = reference(
      "the name of a group", before: "where", "after", "when", beforeBlock: true,
      help: quoted.flatMap(Self.help(forHost:)).map { "a group stands without quotes; " + $0 })
    {
      return group
    }
    if quoted != nil { _ = stepsOverLiteral() }
    lostWords.insert("")
    return Name(text: "", range: current.range)
  }

  private mutating func afterNames() -> [Name] {
    var names: [Name] = []
    while let name = reference("the name of a step", before: "when", beforeBlock: true) {
      names.append(name)
      guard current.kind == .comma else { break }
      advance()
      layout[index].insert(.softBreak)
    }
    return names
  }
}

/// The forms of a step.
extension Parser {
  /// The braces of a step with its forms.
  private mutating func stepBody(of step: StepSyntax) {
    var seen = KeywordSet()
    let title =
      step.name.text.isEmpty ? "the step" : BlockTitle("step", step.name.text)
    let range = braces(.step, title: title) { parser in
      while let form = parser.nextForm(in: .step, isDamaged: &step.isDamaged) {
        let start = parser.index
        guard BlockKind.step.allows(form) else {
          step.isDamaged = true
          parser.reportMisplaced(form, in: .step)
          parser.skip(form)
          for token in parser.tokens[start..<parser.index] { parser.lose(token) }
          continue
        }
        // Only the forms in `repeatable` may occur more than once.
        if !Self.repeatable.contains(form), !seen.insert(form) {
          parser.reportRepeated(form, parser.current.range, in: "this step")
        }
        if !parser.stepForm(form, into: step) {
          step.isDamaged = true
          parser.recover()
          for token in parser.tokens[start..<parser.index] { parser.lose(token) }
        }
      }
    }
    step.range = range ?? SourceRange(0, 0)
    if range == nil { step.isDamaged = true }
  }

  private static let repeatable = KeywordSet([.require, .unless, .check, .output])

  /// Parses a misplaced form only to find its end, then discards it.
  mutating func skip(_ form: Keyword) {
    if form == .content || form == .mode || form == .owner { return skipStepForm(form) }
    var lost = BlockSyntax()
    guard openBlocks.count < Self.depthLimit else {
      advance()
      return recover()
    }
    parseItem(form, of: .phase, into: &lost)
    if lost.isDamaged { recover() }
  }

  /// Skips a form that belongs in a step or a `write` block but is elsewhere.
  private mutating func skipStepForm(_ form: Keyword) {
    if form == .content || form == .mode || form == .owner {
      advance()
      return recover()
    }
    let lost = StepSyntax(
      keyword: current.range, name: Name(text: "", range: current.range), documentation: "")
    if !stepForm(form, into: lost) { recover() }
  }

  /// Parses one form of a step. Returns false if it is invalid; the caller must then skip the rest.
  private mutating func stepForm(_ form: Keyword, into step: StepSyntax) -> Bool {
    let keyword = current.range
    switch form {
    case .require:
      advance()
      return add(check(.remedy, of: form), to: &step.requires)
    case .unless:
      advance()
      return add(check([], of: form), to: &step.unless)
    case .check:
      advance()
      return add(check(.all, of: form), to: &step.checks)
    case .run: return action(into: step) { $0.run($1) }
    case .write: return action(into: step) { $0.write($1) }
    case .stash: return action(into: step) { $0.stash($1) }
    case .upload: return action(into: step) { $0.upload($1) }
    case .confirm: return action(into: step) { $0.confirm($1) }
    case .rollback, .no: return rollback(form, into: step)
    case .output: return output(into: step)
    case .retry: return retry(into: step)
    case .timeout:
      advance()
      guard let amount = time("a duration") else { return false }
      step.timeout = TimeoutSyntax(keyword: keyword, amount: amount)
    case .as:
      advance()
      guard let user = requiredString("the name of a user") else { return false }
      step.user = user
    case .if:
      advance()
      step.rerunIfInterrupted = keyword
      return require("interrupted") && require("rerun")
    case .keep:
      advance()
      step.keepsNothing = keyword
      return require("nothing")
    case .on:
      guard let (policy, _) = onFailure(in: .step) else { return false }
      step.onFailure = policy
    case .apply:
      guard let apply = apply() else { return false }
      step.apply = apply
    case .inventory, .input, .secret, .hosts, .shell, .lock, .report, .notify, .step, .phase, .use,
      .parallel, .rolling, .first, .content, .mode, .owner:
      preconditionFailure("\(form) is no form of a step")
    }
    return true
  }

  private func add(_ check: CheckSyntax?, to list: inout [CheckSyntax]) -> Bool {
    guard let check else { return false }
    list.append(check)
    return true
  }

  /// `rollback [at end] CODE`, `rollback [at end] { run CODE check CHECK }` or `no rollback "why"`.
  private mutating func rollback(_ form: Keyword, into step: StepSyntax) -> Bool {
    let keyword = current.range
    advance()
    var rollback = RollbackSyntax.damaged
    if form == .no {
      // `norollback` is already reported, and counts as both words.
      guard formWord(keyword) != "no" || require("rollback"),
        let reason = requiredString("why there is none")
      else {
        step.rollback = step.rollback ?? .damaged
        return false
      }
      rollback = .refused(reason, keyword: keyword.through(tokens[index - 2].range))
    } else if isWord("at"), !current.isFirstOnLine, !atEnd(of: step) {
      step.rollback = step.rollback ?? .damaged
      return false
    } else if step.rollbackAtEnd != nil, ![.code, .fence, .leftBrace].contains(current.kind),
      !isWord("run")
    {
      rollback = .byAction(keyword: keyword)
    } else if current.kind == .leftBrace || isWord("run") && lacksBraceOnLine {
      rollback = rollbackBlock(keyword)
    } else {
      if isWord("run"), !current.isFirstOnLine {
        expected("code or `{`", help: "write `rollback` and its code, without `run`")
        advance()
        guard current.kind == .code || current.kind == .fence else { return false }
      }
      guard let code = requiredCode("code or `{`") else {
        step.rollback = step.rollback ?? .damaged
        return false
      }
      rollback = .code(code, checks: [], keyword: keyword)
    }
    if let first = step.rollback?.keyword, formWord(first).first != formWord(keyword).first {
      report(
        .repeatedForm, "a step has one way back, and this is its second", keyword,
        help: "keep `rollback` or `no rollback`",
        notes: [.init(text: "the first one", place: Place(file, first))])
    }
    step.rollback = rollback
    return true
  }

  /// `at end` after `rollback`.
  private mutating func atEnd(of step: StepSyntax) -> Bool {
    let start = current.range
    advance()
    guard require("end") else { return false }
    step.rollbackAtEnd = start.through(tokens[index - 1].range)
    return true
  }

  private mutating func rollbackBlock(_ keyword: SourceRange) -> RollbackSyntax {
    var code: CodeSyntax?
    var checks: [CheckSyntax] = []
    var isDamaged = false
    let range = braces(.rollback, title: "`rollback`") { parser in
      while let form = parser.nextForm(in: .rollback, isDamaged: &isDamaged) {
        var isWhole = true
        if form == .run {
          if code != nil {
            parser.reportRepeated(.run, parser.current.range, in: "this `rollback`")
          }
          parser.advance()
          code = parser.requiredCode("code")
          isWhole = code != nil
        } else if form == .check {
          parser.advance()
          let check = parser.check([.length, .within, .every, .remedy], of: .check)
          isWhole = parser.add(check, to: &checks)
        } else {
          isDamaged = true
          parser.reportMisplaced(form, in: .rollback)
          parser.skip(form)
        }
        guard !isWhole else { continue }
        isDamaged = true
        parser.recover()
      }
    }
    if let code { return .code(code, checks: checks, keyword: keyword) }
    if !isDamaged, range != nil {
      report(
        .emptyBlock, "this `rollback` runs nothing", keyword, help: "write `run` with its code")
    }
    return .damaged
  }

  /// `output NAME [: TYPE] [= DEFAULT] [from CODE]`
  private mutating func output(into step: StepSyntax) -> Bool {
    advance()
    let following: [Token.Kind] = [.assign, .colon, .word, .rightBrace, .end]
    guard let name = valueName("the name of an output", before: "from", following: following)
    else { return false }
    var output = OutputSyntax(name: name)
    (output.type, output.defaultValue, output.isUntyped) = typeAndDefault(name)
    var options = Options.ofOutput
    while option(&options) != nil {
      output.source = requiredCode("code")
      if output.source == nil { step.isDamaged = true }
    }
    step.outputs.append(output)
    return true
  }

  /// `retry N [every D [up to D]]`
  private mutating func retry(into step: StepSyntax) -> Bool {
    let keyword = current.range
    advance()
    guard let attempts = count("how many attempts") else { return false }
    var retry = RetrySyntax(keyword: keyword, attempts: attempts)
    var options = Options.ofRetry
    while let option = option(&options) {
      switch option.name {
      case "every":
        retry.every = time("a duration")
        // A bare `to` can only mean `up to`.
        if isWord("to"), !current.isFirstOnLine {
          expected("`up to`")
          advance()
          retry.upTo = time("a duration")
        }
      case _:
        guard require("to") else { return false }
        retry.upTo = time("a duration")
        if !has("every", in: options) {
          report(
            .formOrder, "`up to` needs `every`", option.range,
            help: "write `retry 5 every 2s up to 1m`")
        }
      }
    }
    step.retry = retry
    return true
  }
}

/// Checks: the argument of `require`, `unless` and `check`.
extension Parser {
  /// `[not] SUBJECT [for D] [within D] [every D] [lasting] [else "what to do"]`; options that the form
  /// does not take are reported and left out.
  mutating func check(_ takes: CheckOptions, of form: Keyword) -> CheckSyntax? {
    let start = current.range
    let first = index
    let isNegated = isNegation
    if isNegated { advance() }
    guard let subject = subject() else { return nil }
    let range = SourceRange(start.start, max(start.end, tokens[max(0, index - 1)].end))
    var words = ""
    if case .code = subject {} else { words = self.words(tokens[first..<index]) }
    var length: AmountSyntax?
    var within: AmountSyntax?
    var every: AmountSyntax?
    var isLasting = false
    var remedy: StringSyntax?
    var options = Options.ofCheck
    options.refused = takes.symmetricDifference(.all).rawValue
    while let option = option(&options) {
      // If `for` or `within` was already refused, `every` is part of the same mistake.
      let isTold = option.name == "every" && (length ?? within) != nil
      if options.refuses(option.name), !isTold {
        report(
          .misplacedForm, "\(form.shown) takes no `\(option.name)`", option.range,
          help: optionHelp(option.name, form))
      }
      switch option.name {
      case "for": length = time("a duration")
      case "within": within = time("a duration")
      case "every":
        every = time("a duration")
        if !has("for", in: options), !has("within", in: options), takes.contains(.every) {
          report(
            .formOrder, "`every` needs `within` or `for`", option.range,
            help: "write `within 30s every 2s`")
        }
      case "lasting": isLasting = true
      case _: remedy = requiredString("what to do")
      }
    }
    return CheckSyntax(
      subject: subject, isNegated: isNegated, length: length, within: within, every: every,
      isLasting: isLasting, remedy: remedy, range: range, words: words)
  }

  /// The options that a form allows after its check. The bits follow the order of `Options.ofCheck`.
  struct CheckOptions: OptionSet {
    let rawValue: Int
    static let length = CheckOptions(rawValue: 1)
    static let within = CheckOptions(rawValue: 2)
    static let every = CheckOptions(rawValue: 4)
    static let lasting = CheckOptions(rawValue: 8)
    static let remedy = CheckOptions(rawValue: 16)
    static let all: CheckOptions = [.length, .within, .every, .lasting, .remedy]
  }

  private func words(_ tokens: ArraySlice<Token>) -> String {
    var text = ""
    var isTight = true
    for token in tokens {
      if !isTight, token.kind != .rightParenthesis { text += " " }
      text += self.text(token)
      isTight = token.kind == .leftParenthesis
    }
    return text
  }

  private func optionHelp(_ option: String, _ form: Keyword) -> String {
    if option == "else" { return "it stands after `require` and `check`" }
    if option == "lasting" { return "only the `check` of a step is asked again by resume" }
    return "to wait for something, put it in a step of its own before: `check … \(option) …`"
  }

  /// Whether the current token is a `not` that negates the check, and is not part of an expression.
  private var isNegation: Bool {
    guard isWord("not") else { return false }
    let after = tokens[min(index + 2, tokens.count - 1)]
    return isQuestion(next, after: after) || isMisspelt(next, after) || isOption(at: index + 1)
  }

  private mutating func subject() -> CheckSyntax.Subject? {
    if beginsOption {
      expected("a check", help: CheckWord.help)
      return .damaged
    }
    if isMisspelt(current, next) { return misspelt() }
    if next.kind == .string, let word = checkWord(current) {
      advance()
      switch word {
      case .tcp: return .tcp(string())
      case .http: return http(string())
      }
    }
    switch current.kind {
    case .code, .fence:
      let code = code()
      return .code(code, says: says())
    case .word
    where isWord("tcp") && next.kind == .word && !next.isFirstOnLine
      && tokens[min(index + 2, tokens.count - 1)].kind == .colon:
      advance()
      expected("an address, as \"db-1:5432\"", help: "text stands in double quotes")
      while !current.isFirstOnLine, current.form == nil,
        [.word, .colon, .integer].contains(current.kind)
      {
        lose(current)
        advance()
      }
      return .damaged
    case .word where isWord("http") && (isWord("is", next) || isWord("says", next)):
      advance()
      expected("an address, as \"http://db-1:8008/\"")
      _ = http(StringSyntax(pieces: [], range: current.range))
      return .damaged
    case .string where comparisonOperator(next) != nil: return .expression(expression())
    case .string:
      let token = current
      let text = file.text(token.range)
      let address = string()
      if token.isDamaged { return .damaged }
      report(
        .unexpectedToken, "expected a check, found a string", token.range,
        help: text.contains("://")
          ? "write `http \(text)`" : "code stands between backticks: `` `command` ``")
      _ = http(address)
      return .damaged
    case .word, .integer, .duration, .leftBrace, .rightBrace, .leftParenthesis, .rightParenthesis,
      .comma, .colon, .assign, .equal, .unequal, .less, .lessOrEqual, .greater, .greaterOrEqual,
      .end:
      guard
        isName() || current.kind == .leftParenthesis
          || current.kind == .integer || current.kind == .duration
      else {
        expected("a check", help: CheckWord.help)
        return nil
      }
      return .expression(expression())
    }
  }

  /// Whether an unknown word precedes code or a string. Only `not`, `tcp` and `http` may.
  private func isMisspelt(_ token: Token, _ following: Token) -> Bool {
    guard token.kind == .word, !following.isFirstOnLine,
      [.code, .fence, .string].contains(following.kind)
    else { return false }
    return !isWord("not", token) && !isQuestion(token, after: following)
      && !(token.isFirstOnLine && token.form != nil)
  }

  private mutating func misspelt() -> CheckSyntax.Subject? {
    let isCode = next.kind != .string
    let near = Suggestion.nearest(
      to: text(current), among: isCode ? ["not"] : CheckWord.allCases.map(\.rawValue))
    expected(
      "a check",
      help: near.map { "did you mean `\($0)`?" }
        ?? CheckWord.help)
    lose(current)
    advance()
    if isCode {
      _ = code()
      _ = says()
    } else {
      _ = http(string())
    }
    return .damaged
  }

  private func checkWord(_ token: Token) -> CheckWord? {
    token.kind == .word ? CheckWord(rawValue: text(token)) : nil
  }

  /// Whether a code, `tcp` or `http` check begins at `token`.
  private func isQuestion(_ token: Token, after following: Token) -> Bool {
    switch token.kind {
    case .code, .fence: true
    case .word: following.kind == .string && checkWord(token) != nil
    case .string, .integer, .duration, .leftBrace, .rightBrace, .leftParenthesis,
      .rightParenthesis, .comma, .colon, .assign, .equal, .unequal, .less, .lessOrEqual, .greater,
      .greaterOrEqual, .end:
      false
    }
  }

  /// `http "url" [is 200] [says "…"]`
  private mutating func http(_ url: StringSyntax) -> CheckSyntax.Subject {
    var status: LiteralSyntax?
    var words: StringSyntax?
    var options = Options.ofHTTP
    while let option = option(&options) {
      if option.name == "says" {
        words = requiredString("what it says")
      } else {
        status = requiredInteger("a status, as 200")
      }
    }
    return .http(url, status: status, says: words)
  }

  private mutating func says() -> StringSyntax? {
    guard current.kind == .word, current.form == nil else { return nil }
    var words: StringSyntax?
    var options = Options.ofSays
    while !isAnyOption, option(&options) != nil { words = requiredString("what it says") }
    return words
  }

  /// Whether the current word is an option of the check, which must not be taken for a misspelt `says`.
  private var isAnyOption: Bool {
    isWord("for") || isWord("within") || isWord("every") || isWord("lasting") || isWord("else")
  }
}

/// The words that follow a form: `within 30s every 2s lasting`.
extension Parser {
  /// The options of one form, in their required order.
  struct Options {
    let names: [String]
    var last = -1
    /// A bit for each name that has been written.
    var seen = 0
    /// A bit for each name that the current form does not allow. The order of these is not checked.
    var refused = 0

    init(_ names: String...) { self.names = names }

    func refuses(_ name: String) -> Bool {
      names.firstIndex(of: name).map { refused & (1 << $0) != 0 } ?? true
    }

    /// The names that have not been written.
    var unseen: [String] {
      names.enumerated().filter { seen & (1 << $0.offset) == 0 }.map(\.element)
    }

    static let ofCheck = Options("for", "within", "every", "lasting", "else")
    static let ofHTTP = Options("is", "says")
    static let ofSays = Options("says")
    static let ofOutput = Options("from")
    static let ofRetry = Options("every", "up")
    static let ofStep = Options("on", "where", "after", "when")
  }

  /// Consumes the next option and returns its name and range; nil at the end of the form.
  ///
  /// A misspelt or out-of-order option is reported, then accepted. A repeated one is reported,
  /// and its second value wins.
  mutating func option(_ options: inout Options) -> (name: String, range: SourceRange)? {
    let token = current
    guard token.kind == .word else { return nil }
    // `on` and `as` are the only keywords that are also options. `as "USER"` is always a form.
    if token.isFirstOnLine, let form = token.form, form != .on,
      form != .as || next.kind == .string
    {
      return nil
    }
    var written = options.names.firstIndex { isWord($0, token) }
    if written == nil {
      // Suggest only options that have not been given yet.
      guard !token.isFirstOnLine, currentForm == nil,
        let near = Suggestion.nearest(to: text(token), among: options.unseen)
      else { return nil }
      report(
        .unknownForm, "`\(text(token))` is not known here", token.range,
        help: "did you mean `\(near)`?")
      written = options.names.firstIndex(of: near)
    }
    guard let position = written else { return nil }
    let word = options.names[position]
    if options.refused & (1 << position) != 0 {
      layout[index].insert(.softBreak)
      advance()
      return (word, token.range)
    }
    if options.seen & (1 << position) != 0 {
      report(.repeatedForm, "`\(word)` stands twice", token.range, help: "keep one of them")
    } else if position < options.last {
      report(
        .formOrder, "`\(word)` stands too late", token.range,
        help: "the order is \(options.names.map { "`\($0)`" }.joined(separator: ", "))")
    }
    options.seen |= 1 << position
    options.last = max(options.last, position)
    layout[index].insert(.softBreak)
    advance()
    return (word, token.range)
  }

  /// Whether the option was given, even with an invalid value.
  func has(_ name: String, in options: Options) -> Bool {
    options.names.firstIndex(of: name).map { options.seen & (1 << $0) != 0 } ?? false
  }

  /// A word that must follow: `of` in `first of`.
  mutating func require(_ word: String) -> Bool {
    guard current.kind == .word, !current.isFirstOnLine || text(current) == word else {
      expected("`\(word)`")
      return false
    }
    let written = text(current)
    if written != word {
      let isNear = Suggestion.nearest(to: written, among: [word]) != nil
      expected("`\(word)`", help: isNear ? "did you mean `\(word)`?" : nil)
      guard isNear else { return false }
    }
    advance()
    return true
  }

  /// Parses one of several required words.
  ///
  /// - Parameter following: words that may come next. Finding one means that the required word was forgotten.
  private mutating func oneOf(_ words: [String], before following: [String] = []) -> String? {
    let shown = words.map { "`\($0)`" }
    let list =
      shown.count == 1
      ? shown[0]
      : shown.dropLast().joined(separator: ", ")
        + " or " + (shown.last ?? "")
    guard current.kind == .word, !beginsForm || words.contains(text(current)),
      !following.contains(text(current))
    else {
      expected(list)
      return nil
    }
    let written = text(current)
    if words.contains(written) {
      advance()
      return written
    }
    let near = Suggestion.nearest(to: written, among: words)
    expected(list, help: near.map { "did you mean `\($0)`?" })
    // Skip the wrong word, so that it is not parsed as the start of something else.
    if near != nil || !current.isFirstOnLine {
      lose(current)
      advance()
    }
    return near
  }
}

/// The forms of a block, and errors for misspelt or misplaced ones.
extension Parser {
  /// The declarations and statements up to the closing brace or the end of the file.
  private mutating func parseItems(of kind: BlockKind, into block: inout BlockSyntax) {
    while let form = nextForm(in: kind, isDamaged: &block.isDamaged) {
      if kind.allows(form) {
        parseWhole(form, of: kind, into: &block)
        continue
      }
      let start = index
      reportMisplaced(form, in: kind)
      var lost = BlockSyntax()
      parseWhole(form, of: kind, into: &lost)
      block.isDamaged = true
      for token in tokens[start..<max(start, index)] { lose(token) }
    }
  }

  /// Parses one item. After an error, skips to the next form.
  private mutating func parseWhole(
    _ form: Keyword, of kind: BlockKind, into block: inout BlockSyntax
  ) {
    let wasDamaged = block.isDamaged
    block.isDamaged = false
    parseItem(form, of: kind, into: &block)
    if block.isDamaged, !current.isFirstOnLine || !beginsForm { recover() }
    if wasDamaged { block.isDamaged = true }
  }

  /// The next form, or nil at the end of the block. A misspelt keyword is reported and treated as the
  /// intended one. Anything else is reported and skipped.
  private mutating func nextForm(in kind: BlockKind, isDamaged: inout Bool) -> Keyword? {
    while true {
      switch current.kind {
      case .end, .rightBrace: return nil
      case _ where current.isDamaged:
        isDamaged = true
        lose(current)
        advance()
        recover()
      case .word:
        if let form = currentForm {
          if form == .if, kind.allows(.step), !isWord("interrupted", next) {
            isDamaged = true
            reportMisplaced(form, in: kind)
            lose(current)
            advance()
            skipNameless()
            continue
          }
          layout[index].insert(.item)
          let isInner = kind == .step || kind == .rollback || kind == .write || kind == .upload
          if isInner, !kind.allows(form), isUnclosed() {
            isDamaged = true
            return nil
          }
          return form
        }
        isDamaged = true
        let word = text(current)
        let help = helpForForgotten(in: kind)
        let near = help == nil ? nearestForm(to: word, in: kind) : nil
        let meant =
          near == .no ? "no rollback" : near == .keep ? "keep nothing" : near?.word.description
        report(
          .unknownForm, "`\(word)` is no form of \(kind.shown)", current.range,
          help: help ?? meant.map { "did you mean `\($0)`?" } ?? listing(kind))
        if let near { return near }
        lose(current)
        advance()
        if help != nil, kind.allows(.step) {
          skipNameless()
        } else {
          recover(to: kind)
        }
      case .string, .code, .fence, .integer, .duration, .leftBrace, .leftParenthesis,
        .rightParenthesis, .comma, .colon, .assign, .equal, .unequal, .less, .lessOrEqual,
        .greater, .greaterOrEqual:
        isDamaged = true
        let isBare = (current.kind == .code || current.kind == .fence) && kind == .step
        report(
          .unexpectedToken, "expected a form of \(kind.shown), found \(shown(current))",
          current.range,
          help: isBare ? "write `run`, `check` or another form before it" : listing(kind))
        if current.kind == .leftBrace {
          advance()
          skipBlock()
        } else {
          lose(current)
          advance()
        }
        recover()
      }
    }
  }

  /// Help for a word whose keyword was forgotten; nil if the keyword can't be guessed.
  private func helpForForgotten(in kind: BlockKind) -> String? {
    let before = tokens[max(0, index - 1)]
    if before.kind == .code, before.end == current.start, !kind.allows(.step) {
      return "code ends at the next backtick: inside it write `$(…)`"
    }
    if isWord("of"), next.kind == .leftBrace { return "write `first of`" }
    if kind == .step, isWord("not") || checkWord(current) != nil {
      return "write `check`, `require` or `unless` before it"
    }
    let beginsHeader =
      next.kind == .leftBrace
      || isWord("on", next) || isWord("after", next) || isWord("when", next)
    guard kind.allows(.step), beginsHeader, !next.isFirstOnLine,
      next.kind != .leftBrace || nearestForm(to: text(current), in: kind) != .parallel
    else { return nil }
    return "write `step \(text(current))`"
  }

  private func nearestForm(to word: String, in kind: BlockKind) -> Keyword? {
    // Two letters are too few to guess from.
    if word.utf8.count < 3 { return nil }
    // Without this, `norollback` would be corrected to `rollback`.
    if kind.allows(.no) {
      let fused = word.filter { $0 != "-" && $0 != "_" }
      let near = Suggestion.nearest(to: fused, among: [Self.fused, "rollback"])
      if fused == Self.fused || near == Self.fused { return .no }
    }
    return Suggestion.nearest(to: word, among: kind.forms.lazy.map(\.word.description)).flatMap(
      Keyword.named)
  }

  private static let fused = "norollback"

  /// Skips a statement whose keyword is missing. Its block is still parsed, to report the mistakes in it;
  /// normal parsing resumes after the block.
  private mutating func skipNameless() {
    let start = index
    while current.kind != .leftBrace, current.kind != .rightBrace, current.kind != .end,
      !beginsForm
    {
      advance()
    }
    if current.kind == .leftBrace {
      let first = next.form
      if let first, BlockKind.phase.allows(first) {
        _ = block(.phase, title: "this")
      } else {
        let lost = StepSyntax(
          keyword: current.range, name: Name(text: "", range: current.range), documentation: "")
        stepBody(of: lost)
      }
    }
    for token in tokens[start..<index] { lose(token) }
  }

  private func listing(_ kind: BlockKind) -> String {
    "\(kind.shown) holds \(kind.forms.map(\.shown).joined(separator: ", "))"
  }

  // MARK: - Reports

  private mutating func reportMisplaced(_ form: Keyword, in kind: BlockKind) {
    report(
      .misplacedForm, "\(form.shown) can't stand in \(kind.shown)", current.range,
      help: placeHelp(form, in: kind))
  }

  private func placeHelp(_ form: Keyword, in kind: BlockKind) -> String {
    switch kind {
    case .part where form == .input: return "make it a parameter of the part: `part NAME(…)`"
    case .part where form == .inventory: return "declare it in the runbook or in site.runbook"
    case .parallel where form == .hosts: return "find the hosts before the `parallel` block"
    case .alternatives where form == .step: return "put the step in a phase of its own"
    case .step where form.isStatement: return "a step holds no statements; close it before"
    case .runbook, .part, .site, .phase, .rolling, .parallel, .alternatives, .step, .rollback,
      .write, .upload:
      break
    }
    switch form {
    // Outside a step, `if` is probably meant as a condition.
    case .if: return "a condition is `when EXPRESSION`, in the header of a step or a phase"
    case .inventory, .input, .report: return "it stands directly in the runbook's block"
    case .secret, .hosts, .shell, .lock: return "it stands directly in the file's block"
    case .notify: return "it stands in site.runbook, or directly in the runbook's block"
    case .step, .phase, .use, .parallel, .rolling, .first:
      return "statements stand in a runbook, a part, a phase or a block"
    case .on: return "it stands in a runbook, a phase, a `rolling` block or a step"
    case .require, .unless, .run, .write, .stash, .upload, .confirm, .check, .rollback, .no,
      .output, .keep, .retry, .timeout:
      return "it stands in a step"
    case .as: return "it stands in a step, or in a block for all its steps"
    case .apply: return "it stands in a phase, or in a step that changes files"
    case .content: return "it stands in the block of `write`"
    case .mode, .owner: return "it stands in the block of `write` or `upload`"
    }
  }

  private mutating func reportRepeated(_ form: Keyword, _ range: SourceRange, in place: String) {
    report(
      .repeatedForm, "\(form.shown) stands twice in \(place)", range, help: "keep one of them")
  }
}

/// What a step does: `run`, `write`, `stash`, `upload`, `confirm`.
extension Parser {
  /// - Parameter parse: reads what follows the action's keyword.
  private mutating func action(
    into step: StepSyntax, _ parse: (inout Parser, SourceRange) -> ActionSyntax?
  ) -> Bool {
    let keyword = current.range
    advance()
    guard let action = parse(&self, keyword) else { return false }
    if let first = step.action {
      if first.keyword != keyword, formWord(first.keyword) != formWord(keyword) {
        report(
          .severalActions, "a step has one action, and this one is its second", keyword,
          help: "put it in a step of its own, so that each is checkpointed by itself",
          notes: [.init(text: "the first one", place: Place(file, first.keyword))])
      }
    } else {
      step.action = action
    }
    return true
  }

  private func formWord(_ range: SourceRange) -> String { file.text(range) }

  /// `run CODE`
  private mutating func run(_ keyword: SourceRange) -> ActionSyntax? {
    requiredCode("code").map { .run($0, keyword: keyword) }
  }

  /// `confirm "QUESTION" [by …]`
  private mutating func confirm(_ keyword: SourceRange) -> ActionSyntax? {
    guard let text = requiredString("what to confirm") else { return nil }
    var by: AnswererSyntax?
    var options = Options("by")
    while option(&options) != nil {
      by = answerers()
      if by == nil { return nil }
    }
    return .confirm(text, by: by, keyword: keyword)
  }

  /// `upload "LOCAL" to "PATH" [{ [mode "0644"] [owner "u:g"] }]`
  private mutating func upload(_ keyword: SourceRange) -> ActionSyntax? {
    guard let local = requiredString("the file to copy"), require("to"),
      let path = requiredString("where to put it")
    else { return nil }
    var manner = WriteSyntax(keyword: keyword, path: path)
    if current.kind == .leftBrace {
      _ = braces(.upload, title: "`upload`") { parser in
        parser.writeForms(of: &manner, in: .upload)
      }
    }
    return .upload(local, to: manner)
  }

  private mutating func answerers() -> AnswererSyntax? {
    var by = AnswererSyntax()
    if isWord("another") {
      by.isAnother = true
      advance()
      guard isWord("of"), !current.isFirstOnLine else { return by }
      advance()
    }
    repeat {
      if !by.names.isEmpty {
        advance()
        layout[index].insert(.softBreak)
      }
      guard let name = requiredString("the name of a person, or `another`") else { return nil }
      by.names.append(name)
    } while current.kind == .comma
    return by
  }

  /// `stash "GLOB" … [to "DIR"]`
  private mutating func stash(_ keyword: SourceRange) -> ActionSyntax? {
    guard let first = requiredString("what to move aside") else { return nil }
    var globs = [first]
    while current.kind == .string || current.kind == .comma {
      if current.kind == .comma {
        report(
          .unexpectedToken, "paths are separated by blanks", current.range, help: "remove the `,`")
        advance()
        continue
      }
      layout[index].insert(.softBreak)
      globs.append(string())
    }
    var directory: StringSyntax?
    var options = Options("to")
    while option(&options) != nil { directory = requiredString("a directory") }
    return .stash(globs, to: directory, keyword: keyword)
  }

  /// `write "PATH" { content CODE-or-"text" [mode "0644"] [owner "u:g"] }`
  private mutating func write(_ keyword: SourceRange) -> ActionSyntax? {
    guard let path = requiredString("the path of a file") else { return nil }
    var write = WriteSyntax(keyword: keyword, path: path)
    let range = braces(.write, title: "`write`") { parser in
      parser.writeForms(of: &write, in: .write)
    }
    if range == nil { write.isDamaged = true }
    return .write(write)
  }

  private mutating func writeForms(of write: inout WriteSyntax, in kind: BlockKind) {
    var seen = KeywordSet()
    while let form = nextForm(in: kind, isDamaged: &write.isDamaged) {
      guard kind.allows(form) else {
        write.isDamaged = true
        reportMisplaced(form, in: kind)
        skip(form)
        continue
      }
      if !seen.insert(form) {
        reportRepeated(form, current.range, in: "this `\(formWord(write.keyword))`")
      }
      advance()
      if form == .mode {
        write.mode = requiredString("a file mode, as \"0644\"")
      } else if form == .owner {
        write.owner = requiredString("an owner, as \"user:group\"")
      } else if current.kind == .code || current.kind == .fence {
        write.content = .code(code())
      } else if isWord("from"), !current.isFirstOnLine {
        write.content = contentOfFile()
        if write.content == nil { write.isDamaged = true }
      } else {
        let text = requiredString("code or a string")
        if text == nil { write.isDamaged = true }
        write.content = text.map { .text($0) }
      }
    }
  }
}

extension Parser {
  /// `content from file "F" [with NAME, …]`
  private mutating func contentOfFile() -> WriteSyntax.Content? {
    advance()
    guard require("file"), let path = requiredString("a file beside the runbook") else {
      return nil
    }
    var names: [Name] = []
    guard isWord("with"), !current.isFirstOnLine else { return .file(path, names: names) }
    repeat {
      advance()
      guard isName() else {
        expected("a name that stands in the file", help: "write it without `$`")
        break
      }
      names.append(Name(text: text(current), range: current.range))
      advance()
    } while current.kind == .comma
    return .file(path, names: names)
  }
}

/// Numbers and durations of forms: literals, or names of inputs.
extension Parser {
  /// A number of something, or the name of an input.
  mutating func count(_ what: String) -> AmountSyntax? {
    if current.kind == .integer, let literal = literal() { return .literal(literal) }
    if current.kind == .duration {
      report(
        .unexpectedToken, "expected \(what), found \(shown(current))", current.range,
        help: "write it without a unit")
      advance()
      return .literal(LiteralSyntax(value: .int(1), range: tokens[index - 1].range))
    }
    return amountName(what, else: .int(1))
  }

  /// A duration, or the name of an input.
  mutating func time(_ what: String) -> AmountSyntax? {
    if current.kind == .duration, let literal = literal() { return .literal(literal) }
    if current.kind == .integer {
      let token = current
      advance()
      if !token.isDamaged {
        report(
          .durationUnit, "a duration needs a unit", token.range,
          help: "write `\(text(token))s`, or one of the units `ms`, `m`, `h`")
      }
      return .literal(LiteralSyntax(value: .duration(1000), range: token.range))
    }
    return amountName(what, else: .duration(1000))
  }

  /// - Parameter value: the placeholder to use for a literal of the wrong kind.
  private mutating func amountName(_ what: String, else value: Value) -> AmountSyntax? {
    guard isName(), !beginsOption else {
      expected(what, help: current.kind == .string ? "write it without quotes" : nil)
      guard stepsOverLiteral() else { return nil }
      return .literal(LiteralSyntax(value: value, range: tokens[index - 1].range))
    }
    let name = Name(text: text(current), range: current.range)
    advance()
    return .name(name)
  }

  /// Whether an option begins here, so that the value before it was forgotten. An option word without its
  /// argument counts as a name.
  var beginsOption: Bool { isOption(at: index) }

  private static let timed: [StaticString] = ["for", "within", "every", "up", "to"]

  private func isOption(at index: Int) -> Bool {
    let token = tokens[index]
    let next = tokens[min(index + 1, tokens.count - 1)]
    if isWord("else", token) { return next.kind == .string }
    if isWord("lasting", token) { return ![.equal, .unequal].contains(next.kind) }
    guard Self.timed.contains(where: { isWord($0, token) }), !next.isFirstOnLine else {
      return false
    }
    return [.duration, .integer, .word].contains(next.kind)
  }

  /// Whether a token is unreliable: it is damaged, or on a line with a missing quote.
  func isDoubtful(_ token: Token) -> Bool {
    token.isDamaged
      || !brokenLines.isEmpty && brokenLines.contains(file.line(at: token.start))
  }
}

/// Required code and numbers.
extension Parser {
  private mutating func requiredCode(_ what: String) -> CodeSyntax? {
    guard current.kind == .code || current.kind == .fence else {
      expected(what, help: "code stands between backticks")
      guard stepsOverLiteral() else { return nil }
      return CodeSyntax(text: "", range: tokens[index - 1].range, isDamaged: true)
    }
    return code()
  }

  /// Parses an integer, or reports that `what` was expected and returns nil.
  private mutating func requiredInteger(_ what: String) -> LiteralSyntax? {
    if current.kind == .integer { return literal() }
    expected(what, help: current.kind == .string ? "write it without quotes" : nil)
    _ = stepsOverLiteral()
    return nil
  }

  /// The current token, which is code.
  mutating func code() -> CodeSyntax {
    let token = current
    advance()
    if token.isDamaged { lose(token) }
    return CodeSyntax(
      text: token.isDamaged ? "" : CodeText.text(file, token), range: token.range,
      isDamaged: token.isDamaged)
  }
}
