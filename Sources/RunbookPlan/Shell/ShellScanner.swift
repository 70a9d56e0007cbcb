/// Scans shell code once, from left to right. Commands are handled here, words in an extension below.
struct ShellScanner {
  enum End {
    case text, parenthesis, backtick, caseItem
  }
  struct HereDocument {
    var delimiter: [UInt8]
    var isQuoted: Bool
    var stripsTabs: Bool
    /// The simple command whose standard input it is.
    var command: Int?
  }

  let bytes: [UInt8]
  /// Where scanning stops: the end of the text, or of the here-document being scanned.
  var limit: Int
  var index = 0
  var depth = 0
  var found = ShellCode()
  var pipelines = PipelineFinder()
  var hereDocuments: [HereDocument] = []
  var wantsCommands = false
  var wantsNestedCode: Bool = false
  var wantsSimpleCommands: Bool = false
  /// Whether nested code and here-documents count only if they have a `|`.
  var wantsOnlyPipelines: Bool = true
  /// Functions whose body is being read, outermost first, each with the brace depth of its body.
  var openFunctions: [(name: String, start: Int, braces: Int)] = []
  /// A function whose body comes next.
  var announced: (name: String, start: Int)?
  var braces = 0
  /// How many substitutions and `( … )` function bodies enclose the current command. Such a command prints
  /// elsewhere, or runs only when called.
  var enclosures = 0
  /// Inside backticks, the next backtick ends the substitution instead of starting one.
  var isInBackticks = false
  /// Inside the condition of an `if` or a loop, where `!` only selects a branch.
  private var isInCondition = false
  var triesPipefail = false

  /// Hand-written code is never nested deeper. At this depth the scanner skips the rest.
  static let depthLimit = 40

  init(_ bytes: [UInt8]) {
    self.bytes = bytes
    limit = bytes.count
  }

  mutating func run() {
    while index < limit {
      commands(until: .text)
      if index < limit { index += 1 }
    }
  }

  /// The scanner's state within the current command.
  private struct Position {
    var isCommand = true
    var builtin: ShellBuiltin?
    var isInBrackets = false
    /// Nil for a compound command, and for a name that is quoted or expanded.
    var command: String?
    var nesting: NestedCodeFinder = NestedCodeFinder()
    /// In `ShellCode.simpleCommands`.
    var simpleCommand: Int?
  }

  /// - Parameter isCode: false for the words of an array or a pattern, which look like commands.
  mutating func commands(until end: End, isCode: Bool = true) {
    guard depth < Self.depthLimit else {
      index = limit
      return
    }
    depth += 1
    let outer = (isInCondition, pipelines.depth)
    isInCondition = false
    pipelines.open(isCode: isCode)
    let floor = pipelines.depth
    defer {
      depth -= 1
      isInCondition = outer.0
      pipelines.close(to: outer.1)
    }
    var position = Position()
    while let byte = peek() {
      let start = index
      switch byte {
      case 0x20, 0x09, 0x0D: index += 1
      case 0x0A:
        index += 1
        readHereDocuments()
        if position.isInBrackets { continue }
        let isBeforeBody = announced != nil && (peek() == UInt8(ascii: "{") || peek() == UInt8(ascii: "("))
        if depth == 1, braces == 0, !isBeforeBody { found.lineEnds.append(index) }
        pipelines.endLine()
        position = Position()
      case UInt8(ascii: "\\") where peek(1) == 0x0A: index += 2
      case UInt8(ascii: "#"): skip { $0 != 0x0A }
      case UInt8(ascii: "`") where end == .backtick:
        index += 1
        return
      case UInt8(ascii: "("), UInt8(ascii: ")"), UInt8(ascii: ";"), UInt8(ascii: "&"),
        UInt8(ascii: "|"):
        if position.isInBrackets {
          index += 1
        } else if control(byte, &position, until: end) {
          return
        }
      case UInt8(ascii: "<"), UInt8(ascii: ">"):
        redirect(isInBrackets: position.isInBrackets)
        noteInput(from: start, position)
        pipelines.take(start..<index)
      default:
        if word(&position, until: end, floor: floor) { return }
      }
    }
  }

  /// Scans an operator. Returns true if it ends the command list.
  private mutating func control(_ byte: UInt8, _ position: inout Position, until end: End) -> Bool {
    let start = index
    switch (Unicode.Scalar(byte), Unicode.Scalar(peek(1) ?? 0)) {
    case ("(", _):
      open(&position)
      pipelines.take(start..<index)
      return false
    case ("&", ">"):
      noteBash("`&>`", at: index)
      index += 1
      return false
    case (")", _) where end == .parenthesis:
      index += 1
      return true
    case (")", _) where end == .caseItem, (";", ";") where end == .caseItem,
      (";", "&") where end == .caseItem:
      return true
    case ("|", "|"), ("&", "&"):
      index += 2
      pipelines.endCommand()
    case ("|", let next):
      found.bars.append(index)
      if next == "&" { noteBash("`|&`", at: index) }
      index += next == "&" ? 2 : 1
      pipelines.takeBar()
    case (let sign, _):
      index += 1
      pipelines.endCommand(isInBackground: sign == "&")
    }
    position = Position()
    return false
  }

  /// `(` of a subshell, of a function or of arithmetic.
  private mutating func open(_ position: inout Position) {
    let function = announced
    announced = nil
    if peek(1) == UInt8(ascii: "("), position.isCommand {
      let start = index
      index += 2
      arithmetic(isValue: false)
      if bytes[..<index].suffix(2).elementsEqual("))".utf8) { noteBash("`((…))`", at: start) }
    } else {
      index += 1
      // Outside command position, `(` starts an array or a pattern.
      if function == nil, position.isCommand {
        commands(until: .parenthesis)
      } else {
        enclosedCommands(until: .parenthesis, isCode: function != nil)
      }
    }
    if let function {
      found.functions.append(.init(name: function.name, range: function.start..<index))
    }
  }

  /// Scans one word and updates `position` for the next. Returns true if the word ends the command list.
  private mutating func word(_ position: inout Position, until end: End, floor: Int) -> Bool {
    let start = index
    if position.isCommand, let name = assignmentName() {
      found.assigned.append(name)
      if peek() == UInt8(ascii: "(") { noteBash("an array", at: start) }
      if bytes[index - 2] == UInt8(ascii: "+") { noteBash("`+=`", at: index - 2) }
      assignedValue()
      if depth == 1, braces == 0 { found.assignments.append((name, start..<index)) }
      pipelines.take(start..<index)
      return false
    }
    let text = scanWord()
    if index == start { index += 1 }
    let isDescriptor = noteDescriptor(text)
    pipelines.take(first: position.isCommand ? text : nil, start..<index, floor: floor)
    if position.isInBrackets {
      if text == "]]" { position = Position() }
      return false
    }
    if isDescriptor { return false }
    guard position.isCommand else {
      noteBash(argument: text, of: position.command, at: start)
      argument(text, from: start, &position)
      noteNestedCode(text, from: start, &position)
      return false
    }
    noteBash(command: text, at: start)
    position = Position()
    switch text {
    case "!":
      if !isInCondition { found.negations.append(start) }
    case "if", "elif", "while", "until": isInCondition = true
    case "then", "do", "else": isInCondition = false
    case "time", "command", "builtin": break
    case "{": openBrace()
    case "}": closeBrace()
    case "fi", "done":
      command(text, from: start, &position)
      position = Position()
    case "for", "select":
      skipBlanks()
      if peek() == UInt8(ascii: "(") { return false }
      if let name = plainName(scanWord()) { found.assigned.append(name) }
    case "in": position.isCommand = false
    case "coproc":
      // Its name is written only before a compound command.
      let name = bytes[index..<limit].prefix { $0 == 0x20 || isWordByte($0) }
      if peek(name.count) == UInt8(ascii: "{") || peek(name.count) == UInt8(ascii: "(") { index += name.count }
    case "case":
      caseCommand()
      pipelines.take(start..<index)
    case "esac" where end == .caseItem:
      index = start
      return true
    case "function":
      skipBlanks()
      if let name = scanWord() { announce(name, from: start) }
    case "[[": position = Position(isCommand: false, isInBrackets: true)
    default:
      command(text, from: start, &position)
      if !position.isCommand { noteNestedCode(text, from: start, &position) }
    }
    return false
  }

  private mutating func command(_ text: String?, from start: Int, _ position: inout Position) {
    guard let text else {
      let word = String(decoding: bytes[start..<index], as: UTF8.self)
      if pipelines.isInCode, ["$", "`", "eval"].contains(where: { word.contains($0) }) { found.callsAnything = true }
      position.isCommand = false
      return
    }
    if isFollowedByParentheses { return announce(text, from: start) }
    if text == "eval" || text == "source" || text == "." { found.setsAnything = true }
    if text == "eval" { found.callsAnything = true }
    if wantsCommands {
      let isOutside = enclosures == 0 && openFunctions.isEmpty && announced == nil
      found.commands.append(.init(name: text, offset: start, isOutside: isOutside))
    }
    position = Position(isCommand: false, builtin: ShellBuiltin(text), command: text)
  }

  /// An argument may name a variable that its command sets.
  private mutating func argument(_ text: String?, from start: Int, _ position: inout Position) {
    guard position.builtin != nil else { return }
    let written = text ?? String(decoding: bytes[start..<index], as: UTF8.self)
    if let name = position.builtin?.assigned(by: written).flatMap(plainName) {
      found.assigned.append(name)
    }
  }

  private mutating func noteWord(from start: Int, _ position: inout Position) {
    if position.simpleCommand == nil {
      position.simpleCommand = found.simpleCommands.count
      found.simpleCommands.append(SimpleCommand(offset: start, hasInput: pipelines.isAfterBar))
    }
    guard let command = position.simpleCommand else { return }
    found.simpleCommands[command].words.append(String(decoding: bytes[start..<index], as: UTF8.self))
    found.simpleCommands[command].end = index
  }

  /// Takes the redirection that has just been scanned.
  private mutating func noteInput(from start: Int, _ position: Position) {
    guard let command = position.simpleCommand, bytes[start] == UInt8(ascii: "<") else { return }
    // As in `3<<EOF`.
    if start > 1, isDigit(bytes[start - 1]), bytes[start - 1] != UInt8(ascii: "0"), bytes[start - 2] <= 0x20 { return }
    found.simpleCommands[command].hasInput = true
    let sign = bytes[start..<index].prefix { $0 == UInt8(ascii: "<") }
    if sign.count == 3 {
      let word: ArraySlice<UInt8> = bytes[sign.endIndex..<index].drop { $0 <= 0x20 }
      found.simpleCommands[command].hereString = word.startIndex..<word.endIndex
    }
    guard sign.count == 2, !hereDocuments.isEmpty, !pipelines.isLenient else { return }
    hereDocuments[hereDocuments.count - 1].command = command
  }

  private mutating func noteNestedCode(_ text: String?, from start: Int, _ position: inout Position) {
    if wantsSimpleCommands { noteWord(from: start, &position) }
    guard wantsNestedCode, var code = position.nesting.take(text, start..<index, in: bytes),
      isWanted(code.range), !pipelines.isLenient,
      position.command != "eval" || isAfterLastWord
    else { return }
    code.losesEscapes = isInBackticks && Self.unescaped(bytes[code.range]).count < code.range.count
    found.nested.append(code)
  }

  private func isWanted(_ code: Range<Int>) -> Bool {
    !wantsOnlyPipelines || bytes[code].contains(UInt8(ascii: "|"))
  }

  /// `eval` joins its words, so only a single one is code by itself.
  private var isAfterLastWord: Bool {
    let rest: ArraySlice<UInt8> = bytes[index..<limit].drop { $0 == 0x20 || $0 == 0x09 }
    guard let next = rest.first else { return true }
    return endsWord(next) || next == UInt8(ascii: "#") || next == UInt8(ascii: "`") && isInBackticks
      || rest.starts(with: "2>".utf8)
  }

  // MARK: - Bytes

  func peek(_ distance: Int = 0) -> UInt8? {
    index + distance < limit ? bytes[index + distance] : nil
  }

  mutating func skip(_ condition: (UInt8) -> Bool) {
    while let byte = peek(), condition(byte) { index += 1 }
  }

  mutating func skipBlanks() {
    while let byte = peek() {
      if byte == 0x0A {
        index += 1
        readHereDocuments()
      } else if byte == 0x20 || byte == 0x09 || byte == 0x0D {
        index += 1
      } else if byte == UInt8(ascii: "\\"), peek(1) == 0x0A {
        index += 2
      } else {
        return
      }
    }
  }
}

/// A letter or underscore: what begins the name of a shell variable.
package func isNameStart(_ byte: UInt8) -> Bool { byte < 0x80 && isWordStart(byte) }

/// Functions, `case`, and other constructs that are recognized by the character after a word.
extension ShellScanner {
  /// Scans the commands of a substitution or function body; see `enclosures`.
  private mutating func enclosedCommands(until end: End, isCode: Bool = true) {
    enclosures += 1
    commands(until: end, isCode: isCode)
    enclosures -= 1
  }

  /// Whether `()` follows, perhaps after blanks.
  var isFollowedByParentheses: Bool {
    var offset = 0
    while let byte = peek(offset), byte == 0x20 || byte == 0x09 { offset += 1 }
    guard peek(offset) == UInt8(ascii: "(") else { return false }
    offset += 1
    while let byte = peek(offset), byte == 0x20 || byte == 0x09 { offset += 1 }
    return peek(offset) == UInt8(ascii: ")")
  }

  /// Records a function's name and skips its `()`. The body comes next.
  private mutating func announce(_ name: String, from start: Int) {
    if isFollowedByParentheses {
      skip { $0 != UInt8(ascii: ")") }
      index += 1
    }
    announced = (name, start)
  }

  mutating func openBrace() {
    braces += 1
    guard let function = announced else { return }
    announced = nil
    openFunctions.append((function.name, function.start, braces))
  }

  mutating func closeBrace() {
    if let function = openFunctions.last, function.braces == braces {
      openFunctions.removeLast()
      found.functions.append(.init(name: function.name, range: function.start..<index))
    }
    braces -= 1
  }

  /// Whether the word begins a redirection: the number in `2>file`, or the name in `{name}>file`, which the
  /// shell sets to a number.
  mutating func noteDescriptor(_ text: String?) -> Bool {
    guard let text, peek() == UInt8(ascii: "<") || peek() == UInt8(ascii: ">") else { return false }
    if let number = UInt8(text) {
      found.descriptors.insert(Int(number))
    } else if text.hasPrefix("{"), let name = plainName(String(text.dropFirst().dropLast())) {
      found.assigned.append(name)
    } else {
      return false
    }
    return true
  }

  /// `case WORD in a|b) … ;; esac`: a `|` in a pattern is not a pipeline.
  private mutating func caseCommand() {
    skipBlanks()
    _ = scanWord()
    skipBlanks()
    _ = scanWord()
    while index < limit {
      skipBlanks()
      if index == limit { return }
      if peek() == UInt8(ascii: "#") {
        skip { $0 != 0x0A }
        continue
      }
      let start = index
      if peek() == UInt8(ascii: "(") { index += 1 }
      if scanWord() == "esac" { return }
      var groups = 0
      while let byte = peek(), byte != UInt8(ascii: ")") || groups > 0 {
        let before = index
        // Bash has patterns such as `@(a|b)`.
        groups += byte == UInt8(ascii: "(") ? 1 : byte == UInt8(ascii: ")") ? -1 : 0
        if byte == 0x0A { index += 1 } else { _ = scanWord() }
        if index == before { index += 1 }
      }
      if index < limit { index += 1 }
      commands(until: .caseItem)
      while let byte = peek(), byte == UInt8(ascii: ";") || byte == UInt8(ascii: "&") {
        index += 1
      }
      if index == start { index += 1 }
    }
  }

  /// Returns the text if it is a valid variable name.
  private func plainName(_ text: String?) -> String? {
    guard let text, let first = text.utf8.first, isNameStart(first),
      text.utf8.allSatisfy({ isNameStart($0) || isDigit($0) })
    else { return nil }
    return text
  }
}

/// Redirections and here-documents.
extension ShellScanner {
  private mutating func redirect(isInBrackets: Bool) {
    let sign = peek()
    index += 1
    if isInBrackets { return }
    if peek() == UInt8(ascii: "(") {
      noteBash("process substitution", at: index - 1)
      index += 1
      let first: Int = found.simpleCommands.count
      enclosedCommands(until: .parenthesis)
      // The commands of `>(…)` read what is written to it.
      for inner in first..<found.simpleCommands.count where sign == UInt8(ascii: ">") {
        found.simpleCommands[inner].hasInput = true
      }
      return
    }
    if sign == UInt8(ascii: "<"), peek() == UInt8(ascii: "<") {
      index += 1
      if peek() == UInt8(ascii: "<") {
        noteBash("`<<<`", at: index - 2)
        index += 1
      } else {
        return hereDocument()
      }
    }
    while let byte = peek(),
      [UInt8(ascii: ">"), UInt8(ascii: "&"), UInt8(ascii: "|")].contains(byte)
    {
      index += 1
    }
    let isCopy = bytes[index - 1] == UInt8(ascii: "&")
    skip { $0 == 0x20 || $0 == 0x09 }
    if let number = scanWord().flatMap({ UInt8($0) }), isCopy { found.descriptors.insert(Int(number)) }
  }

  /// The delimiter of a here-document; its text follows at the next line.
  private mutating func hereDocument() {
    var document = HereDocument(delimiter: [], isQuoted: false, stripsTabs: false)
    if peek() == UInt8(ascii: "-") {
      document.stripsTabs = true
      index += 1
    }
    skip { $0 == 0x20 || $0 == 0x09 }
    while let byte = peek(), !endsWord(byte) {
      index += 1
      if byte == UInt8(ascii: "'") || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") {
        document.isQuoted = true
      } else {
        document.delimiter.append(byte)
      }
    }
    if !document.delimiter.isEmpty { hereDocuments.append(document) }
  }

  /// The here-documents announced on the line that has just ended.
  private mutating func readHereDocuments() {
    let waiting = hereDocuments
    hereDocuments = []
    for document in waiting {
      let start = index
      var end = limit
      // An indented delimiter may be text, as the `END` of an SQL block is, unless no other line ends the document.
      var indented: Int?
      while index < limit {
        let lineStart = index
        skip { $0 != 0x0A }
        var line = bytes[lineStart..<index]
        if document.stripsTabs { line = line.drop { $0 == 0x09 } }
        index = min(index + 1, limit)
        if line.elementsEqual(document.delimiter) {
          (end, indented) = (lineStart, nil)
          break
        }
        let word = line.drop { $0 == 0x20 || $0 == 0x09 }
        guard word.starts(with: document.delimiter), !document.delimiter.isEmpty,
          word.dropFirst(document.delimiter.count).allSatisfy({ $0 == 0x20 || $0 == 0x09 })
        else { continue }
        if word.count == line.count { found.paddedDelimiters.append(lineStart) } else { indented = indented ?? lineStart }
      }
      if let indented { found.paddedDelimiters.append(indented) }
      if let command = document.command, isWanted(start..<end) {
        found.documents.append(
          ScriptDocument(
            command: command, body: start..<end,
            form: .init(isQuoted: document.isQuoted, stripsTabs: document.stripsTabs), isInBackticks: isInBackticks))
      }
      if document.isQuoted { continue }
      let (after, outerLimit) = (index, limit)
      (index, limit) = (start, end)
      while let byte = peek() { expandable(byte) }
      (index, limit) = (after, outerLimit)
    }
  }
}

/// Words, quotes and expansions.
extension ShellScanner {
  private func endsWord(_ byte: UInt8) -> Bool {
    switch byte {
    case 0x20, 0x09, 0x0D, 0x0A, UInt8(ascii: ";"), UInt8(ascii: "&"), UInt8(ascii: "|"),
      UInt8(ascii: "("), UInt8(ascii: ")"), UInt8(ascii: "<"), UInt8(ascii: ">"):
      true
    default: false
    }
  }

  /// Scans one word. Returns its text if it is short and nothing in it is quoted or expanded.
  private mutating func scanWord() -> String? {
    let start = index
    var isPlain = true
    while let byte = peek(), !endsWord(byte) {
      switch byte {
      case UInt8(ascii: "'"):
        isPlain = false
        singleQuotes()
      case UInt8(ascii: "\""):
        isPlain = false
        doubleQuotes()
      case UInt8(ascii: "$"):
        isPlain = false
        dollar(isQuoted: false)
      case UInt8(ascii: "`"):
        if isInBackticks { return nil }
        isPlain = false
        backticks()
      case UInt8(ascii: "\\"):
        isPlain = false
        index = min(index + 2, limit)
      case UInt8(ascii: "{"):
        noteBraceExpansion()
        index += 1
      default: index += 1
      }
    }
    guard isPlain, index - start <= 64 else { return nil }
    return String(decoding: bytes[start..<index], as: UTF8.self)
  }

  private mutating func singleQuotes() {
    index += 1
    skip { $0 != UInt8(ascii: "'") }
    index = min(index + 1, limit)
  }

  private mutating func doubleQuotes() {
    index += 1
    while let byte = peek() {
      switch byte {
      case UInt8(ascii: "\""):
        index += 1
        return
      default: expandable(byte)
      }
    }
  }

  /// Advances in text where `$` and backticks expand but quotes have no meaning.
  mutating func expandable(_ byte: UInt8) {
    switch byte {
    case UInt8(ascii: "\\"): index = min(index + 2, limit)
    case UInt8(ascii: "$"): dollar(isQuoted: true)
    case UInt8(ascii: "`"): backticks()
    default: index += 1
    }
  }

  private mutating func backticks() {
    index += 1
    let (outer, start, known) = (isInBackticks, index, pipelines.found.count)
    isInBackticks = true
    enclosedCommands(until: .backtick)
    isInBackticks = outer
    guard pipelines.found.count > known, bytes[start..<index].contains(UInt8(ascii: "\\"))
    else { return }
    // The shell removes some backslashes before it parses this code, so a `|` may not be what it seems.
    var parsed = ShellScanner(Self.unescaped(bytes[start..<index - 1]))
    // Each level scans its code twice, so only a few may follow.
    parsed.depth = max(depth + 1, Self.depthLimit - 4)
    parsed.run()
    let seen = pipelines.found[known...].flatMap(\.stages).map { Self.unescaped(bytes[$0]) }
    if seen == parsed.pipelines.found.flatMap(\.stages).map({ Array(parsed.bytes[$0]) }) { return }
    found.obscurePipelines.append(pipelines.found[known].range.lowerBound)
    pipelines.found.removeSubrange(known...)
  }

  private static func unescaped(_ code: ArraySlice<UInt8>) -> [UInt8] {
    var (rest, result) = (code, [UInt8]())
    while let byte = rest.popFirst() {
      let isEscape = byte == UInt8(ascii: "\\") && rest.first.map(#"\`"$"#.utf8.contains) == true
      result.append(isEscape ? rest.removeFirst() : byte)
    }
    return result
  }

  // MARK: - Expansions

  /// What follows a `$`.
  private mutating func dollar(isQuoted: Bool) {
    let start = index
    index += 1
    guard let byte = peek() else { return }
    let reference = VariableReference(bytes[start..<limit])
    switch byte {
    case UInt8(ascii: "("):
      index += 1
      if peek() == UInt8(ascii: "(") {
        index += 1
        arithmetic(isValue: true)
      } else {
        enclosedCommands(until: .parenthesis)
      }
    case _ where reference.isBraced: braces(reference, from: start, isQuoted: isQuoted)
    case UInt8(ascii: "'") where !isQuoted:
      noteBash("`$'…'`", at: start)
      index += 1
      while let next = peek(), next != UInt8(ascii: "'") {
        index = min(index + (next == UInt8(ascii: "\\") ? 2 : 1), limit)
      }
      index = min(index + 1, limit)
    case _ where !reference.name.isEmpty:
      let name = takeName(of: reference)
      noteBash(variable: name, at: start)
      found.reads.append(.init(name: name, offset: start))
    case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "@"), UInt8(ascii: "*"),
      UInt8(ascii: "#"), UInt8(ascii: "?"), UInt8(ascii: "-"), UInt8(ascii: "$"),
      UInt8(ascii: "!"):
      index += 1
    default: break
    }
  }

  private mutating func name() -> String {
    let start = index
    skip { isWordByte($0) }
    return String(decoding: bytes[start..<index], as: UTF8.self)
  }

  private mutating func takeName(of reference: VariableReference) -> String {
    index = reference.name.end
    return String(decoding: bytes[reference.name.start..<index], as: UTF8.self)
  }

  /// Scans `${…}`. With `-`, `=`, `?` or `+` the code handles an unset variable, so
  /// it does not count as a read.
  private mutating func braces(_ reference: VariableReference, from start: Int, isQuoted: Bool) {
    guard depth < Self.depthLimit else {
      index = limit
      return
    }
    depth += 1
    defer { depth -= 1 }
    let name = takeName(of: reference)
    noteBashExpansion(of: name, at: start)
    let before = found.reads.count
    var set: String?
    if !name.isEmpty {
      var operation = peek()
      if operation == UInt8(ascii: ":") { operation = peek(1) }
      switch operation {
      case UInt8(ascii: "="): found.assigned.append(name)
      case UInt8(ascii: "+"): set = name
      case UInt8(ascii: "-"), UInt8(ascii: "?"): break
      default:
        noteBash(variable: name, at: start)
        found.reads.append(.init(name: name, offset: start))
      }
    }
    while let byte = peek(), byte != UInt8(ascii: "}") {
      switch byte {
      case UInt8(ascii: "'") where !isQuoted: singleQuotes()
      case UInt8(ascii: "\""): doubleQuotes()
      default: expandable(byte)
      }
    }
    index = min(index + 1, limit)
    // `${port:+-p $port}` reads `port` only if it is set.
    if let set {
      let others = found.reads[before...].filter { $0.name != set }
      found.reads.replaceSubrange(before..., with: others)
    }
  }

  /// Scans `$((…))` or `((…))`, starting after the opening parentheses.
  ///
  /// - Parameter isValue: whether a `$` precedes them. A bare `((` may also start two subshells.
  mutating func arithmetic(isValue: Bool) {
    guard depth < Self.depthLimit else {
      index = limit
      return
    }
    depth += 1
    defer { depth -= 1 }
    var parentheses = 2
    var reads: [ShellCode.Read] = []
    while let byte = peek(), parentheses > 0 {
      switch byte {
      case UInt8(ascii: "("):
        parentheses += 1
        index += 1
      case UInt8(ascii: ")"):
        parentheses -= 1
        index += 1
      case _ where isNameStart(byte):
        let start = index
        let isStepped = ["++", "--"].contains { bytes[..<start].suffix(2).elementsEqual($0.utf8) }
        let name = name()
        skip { $0 == 0x20 }
        if isStepped || setsArithmetically() {
          found.assigned.append(name)
        } else {
          reads.append(.init(name: name, offset: start))
        }
      // `16#ff` is a number.
      case UInt8(ascii: "0")...UInt8(ascii: "9"): skip { isWordPart($0) || $0 == UInt8(ascii: "#") }
      default: expandable(byte)
      }
    }
    // Without a closing `))` this was a subshell in `$(…)`, and the names were commands.
    if isValue, bytes[..<index].suffix(2).elementsEqual("))".utf8) { found.reads += reads }
  }

  /// `=`, `+=`, `++` and their like, but not `==`.
  private func setsArithmetically() -> Bool {
    guard let first = peek() else { return false }
    let second = peek(1)
    if first == UInt8(ascii: "=") { return second != UInt8(ascii: "=") }
    let signs = Set("+-*/%&|^".utf8)
    let repeats = Set("+-".utf8)
    return signs.contains(first)
      && (second == UInt8(ascii: "=") || second == first && repeats.contains(first))
  }

  // MARK: - Assignments

  /// If an assignment starts here (`x=`, `x+=`, `x[i]=`), moves past the `=` and returns the variable's name.
  private mutating func assignmentName() -> String? {
    guard let first = peek(), isNameStart(first) else { return nil }
    var end = index
    while end < limit, isNameStart(bytes[end]) || isDigit(bytes[end]) { end += 1 }
    let nameEnd = end
    if end < limit, bytes[end] == UInt8(ascii: "[") {
      while end < limit, bytes[end] != UInt8(ascii: "]"), bytes[end] != 0x0A { end += 1 }
      end += 1
    }
    if end < limit, bytes[end] == UInt8(ascii: "+") { end += 1 }
    guard end < limit, bytes[end] == UInt8(ascii: "=") else { return nil }
    let name = String(decoding: bytes[index..<nameEnd], as: UTF8.self)
    index = end + 1
    return name
  }

  /// The value of an assignment; `(` begins an array.
  private mutating func assignedValue() {
    guard peek() == UInt8(ascii: "(") else {
      _ = scanWord()
      return
    }
    index += 1
    while let byte = peek(), byte != UInt8(ascii: ")") {
      let start = index
      if byte == UInt8(ascii: "#") { skip { $0 != 0x0A } } else { _ = scanWord() }
      if index == start { index += 1 }
    }
    index = min(index + 1, limit)
  }
}
