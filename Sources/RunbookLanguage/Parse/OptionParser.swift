import RunbookPlan

/// The words that follow a form: `within 30s every 2s lasting`.
struct OptionParser: Grammar {
  let parser: Parser

  /// Consumes the next option and returns its name and range; nil at the end of the form.
  ///
  /// A misspelt or out-of-order option is reported, then accepted. A repeated one is reported,
  /// and its second value wins.
  func option(_ options: inout FormOptions) -> (name: String, range: SourceRange)? {
    let token = current
    guard token.kind == .word else { return nil }
    // `on`, `for` and `as` are the only keywords that are also options. `as "USER"` is always a form.
    if token.isFirstOnLine, let form = token.form, form != .on, form != .for || cursor.beginsLoop,
      form != .as || next.kind == .string
    {
      return nil
    }
    var written = options.names.firstIndex { cursor.isWord($0, token) }
    if written == nil {
      // Suggest only options that have not been given yet.
      guard !token.isFirstOnLine, cursor.currentForm == nil,
        let near = Suggestion.nearest(to: cursor.text(token), among: options.unseen)
      else { return nil }
      errors.report(
        .unknownForm, "unknown option `\(cursor.text(token))`", token.range,
        help: "did you mean `\(near)`?")
      written = options.names.firstIndex(of: near)
    }
    guard let position = written else { return nil }
    let word = options.names[position]
    if options.refused & (1 << position) != 0 {
      cursor.mark(.softBreak)
      advance()
      return (word, token.range)
    }
    func quoted(_ name: String) -> String { name == "not" ? "`not secret`" : "`\(name)`" }
    if options.seen & (1 << position) != 0 {
      errors.report(
        .repeatedForm, "\(quoted(word)) appears twice", token.range, help: "keep one of them")
    } else if position < options.last {
      errors.report(
        .formOrder, "\(quoted(word)) is out of order", token.range,
        help: "the order is \(options.names.map(quoted).joined(separator: ", "))")
    }
    options.seen |= 1 << position
    options.last = max(options.last, position)
    cursor.mark(.softBreak)
    advance()
    return (word, token.range)
  }

  /// A word that must follow: `of` in `first of`.
  func require(_ word: String) -> Bool {
    guard current.kind == .word, !current.isFirstOnLine || cursor.text(current) == word else {
      errors.expected("`\(word)`")
      return false
    }
    let written = cursor.text(current)
    if written != word {
      let isNear = Suggestion.nearest(to: written, among: [word]) != nil
      errors.expected("`\(word)`", help: isNear ? "did you mean `\(word)`?" : nil)
      guard isNear else { return false }
    }
    advance()
    return true
  }

  /// Parses one of several required words.
  ///
  /// - Parameter following: words that may come next. Finding one means that the required word was forgotten.
  func oneOf(_ words: [String], before following: [String] = []) -> String? {
    let shown = words.map { "`\($0)`" }
    let list =
      shown.count == 1
      ? shown[0]
      : shown.dropLast().joined(separator: ", ")
        + " or " + (shown.last ?? "")
    guard current.kind == .word, !cursor.beginsForm || words.contains(cursor.text(current)),
      !following.contains(cursor.text(current))
    else {
      errors.expected(list)
      return nil
    }
    let written = cursor.text(current)
    if words.contains(written) {
      advance()
      return written
    }
    let near = Suggestion.nearest(to: written, among: words)
    errors.expected(list, help: near.map { "did you mean `\($0)`?" })
    // Skip the wrong word, so that it is not parsed as the start of something else.
    if near != nil || !current.isFirstOnLine {
      errors.lose(current)
      advance()
    }
    return near
  }
}

/// The options of one form, in their required order.
struct FormOptions {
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

  /// Whether the option was given, even with an invalid value.
  func has(_ name: String) -> Bool {
    names.firstIndex(of: name).map { seen & (1 << $0) != 0 } ?? false
  }

  /// The names that have not been written.
  var unseen: [String] {
    names.enumerated().filter { seen & (1 << $0.offset) == 0 }.map(\.element)
  }

  static let ofCheck = FormOptions("for", "within", "every", "lasting", "else")
  static let ofHTTP = FormOptions("is", "says")
  static let ofSays = FormOptions("says")
  static let ofOutput = FormOptions("from", "not", "agreed", "lasting", "fresh", "result")
  static let ofRetry = FormOptions("every", "up")
  static let ofStep = FormOptions("on", "where", "after", "when")
}
