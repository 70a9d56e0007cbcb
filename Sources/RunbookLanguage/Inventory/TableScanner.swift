import RunbookPlan

/// Splits delimited text into records. As in RFC 4180, a field in double quotes may contain
/// separators, line breaks and doubled quotes.
struct TableScanner {
  enum Separator: UInt8, CaseIterable {
    case tabs = 0x09
    case commas = 0x2C
    case semicolons = 0x3B
  }

  struct Field {
    var text: String
    var range: SourceRange
  }

  struct Record {
    /// Never empty.
    var fields: [Field] = []
    var isComment: Bool
    var quoteProblem: Diagnostic?
    /// Whether an unclosed quote took the rest of the file.
    var isUnterminated: Bool = false

    var range: SourceRange { fields[0].range.through(fields[fields.count - 1].range) }
    var filledCount: Int { fields.count { !$0.text.isEmpty } }
    /// The number of fields, not counting empty ones at the end.
    var width: Int { (fields.lastIndex { !$0.text.isEmpty } ?? -1) + 1 }
  }

  let file: SourceFile
  let separator: Separator
  private var offset: Int = 0
  private static let quote: UInt8 = UInt8(ascii: "\"")

  init(_ file: SourceFile, separator: Separator) {
    self.file = file
    self.separator = separator
  }

  mutating func next() -> Record? {
    guard offset < file.bytes.count else { return nil }
    let start = offset
    var record = Record(isComment: plainField().text.hasPrefix("#"))
    offset = start
    repeat {
      let field = quotedField(in: &record) ?? plainField()
      record.fields.append(field)
      offset += 1
    } while offset <= file.bytes.count && file.bytes[offset - 1] == separator.rawValue
    return record
  }

  private mutating func plainField() -> Field {
    var range = SourceRange(skippingBlanks(from: offset), fieldEnd(from: offset))
    offset = range.end
    while !range.isEmpty, file.bytes[range.end - 1] == 0x20 { range.end -= 1 }
    return Field(text: SavedText.trimmed(file.text(range)), range: range)
  }

  /// Nil if the field is not quoted. In TSV and in comments, stray quotes are ordinary characters.
  private mutating func quotedField(in record: inout Record) -> Field? {
    let start = skippingBlanks(from: offset)
    guard start < file.bytes.count, file.bytes[start] == Self.quote else { return nil }
    let isLenient = separator == .tabs || record.isComment
    guard let (content, end) = quotedContent(from: start + 1) else {
      if isLenient { return nil }
      record.isUnterminated = true
      record.quoteProblem = Diagnostic(
        .inventoryRow, "this quote is not closed, so all rows after it belong to one field",
        at: Place(file, SourceRange(start, start + 1)),
        help: "close it; a quote within quotes is written twice")
      offset = file.bytes.count
      return Field(text: "", range: SourceRange(start, offset))
    }
    let rest = SourceRange(end, fieldEnd(from: end))
    let hasRest = !SavedText.trimmed(file.text(rest)).isEmpty
    if isLenient, hasRest || content.contains(0x0A) && content.contains(separator.rawValue) {
      return nil
    }
    if hasRest, record.quoteProblem == nil {
      record.quoteProblem = Diagnostic(
        .inventoryRow, "unexpected text after the closing quote",
        at: Place(file, SourceRange(start, rest.end)),
        help: "put all of the field between the quotes; a quote within quotes is written twice")
    }
    offset = rest.end
    let text = SavedText.trimmed(String(decoding: content, as: UTF8.self))
    return Field(text: text, range: SourceRange(start, end))
  }

  private func quotedContent(from start: Int) -> (content: [UInt8], end: Int)? {
    var content: [UInt8] = []
    var position = start
    while let found = file.bytes[position...].firstIndex(of: Self.quote) {
      content += file.bytes[position..<found]
      guard file.bytes[(found + 1)...].first == Self.quote else { return (content, found + 1) }
      content.append(Self.quote)
      position = found + 2
    }
    return nil
  }

  private func skippingBlanks(from start: Int) -> Int {
    var end = start
    while end < file.bytes.count,
      file.bytes[end] == 0x20 || file.bytes[end] == 0x09 && separator != .tabs
    {
      end += 1
    }
    return end
  }

  private func fieldEnd(from start: Int) -> Int {
    let stop = separator.rawValue
    var end = start
    while end < file.bytes.count, file.bytes[end] != stop, file.bytes[end] != 0x0A { end += 1 }
    return end
  }
}
