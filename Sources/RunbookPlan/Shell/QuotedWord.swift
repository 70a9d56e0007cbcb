/// A shell word without its quotes, or the text of a here-document, which knows where each of its bytes is written.
struct QuotedWord {
  /// Stands for an expansion, whose value is known only on the host.
  static let unknown: UInt8 = 0x01

  enum Quoting: Sendable {
    case bare, single, double, literalDocument, expandedDocument
  }

  struct Document: Sendable {
    let isQuoted: Bool
    let stripsTabs: Bool
  }

  private var value: [UInt8] = []
  private var places: [(range: Range<Int>, quoting: Quoting)] = []

  var text: String { String(decoding: value, as: UTF8.self) }

  /// Nil for a word with bash's `$'…'`.
  init?(_ range: Range<Int>, in bytes: [UInt8]) {
    var scanner: ShellScanner = ShellScanner(bytes)
    (scanner.index, scanner.limit) = (range.lowerBound, range.upperBound)
    var quoting: Quoting = .bare
    while let byte = scanner.peek() {
      let (start, next): (Int, UInt8) = (scanner.index, scanner.peek(1) ?? 0)
      var meant: UInt8? = byte
      scanner.index += 1
      switch (quoting, Unicode.Scalar(byte)) {
      case (.bare, "'"): (quoting, meant) = (.single, nil)
      case (.bare, "\""): (quoting, meant) = (.double, nil)
      case (.single, "'"), (.double, "\""): (quoting, meant) = (.bare, nil)
      case (.single, _): break
      case (_, "\\") where next != 0 && (quoting == .bare || "$`\"\\\n".utf8.contains(next)):
        scanner.index += 1
        meant = next == 0x0A ? nil : next
      case (.bare, "$") where next == UInt8(ascii: "'"): return nil
      case (_, "$"), (_, "`"): meant = Self.expansion(at: start, &scanner)
      default: break
      }
      add(meant, writtenAt: start..<scanner.index, quoting)
    }
  }

  init(_ range: Range<Int>, in bytes: [UInt8], as document: Document) {
    var scanner: ShellScanner = ShellScanner(bytes)
    (scanner.index, scanner.limit) = (range.lowerBound, range.upperBound)
    while let byte = scanner.peek() {
      let (start, next): (Int, UInt8) = (scanner.index, scanner.peek(1) ?? 0)
      var meant: UInt8? = byte
      scanner.index += 1
      switch Unicode.Scalar(byte) {
      case "\t" where document.stripsTabs && (value.last ?? 0x0A) == 0x0A: meant = nil
      case _ where document.isQuoted: break
      case "\\" where "$`\\\n".utf8.contains(next):
        scanner.index += 1
        meant = next == 0x0A ? nil : next
      case "$", "`": meant = Self.expansion(at: start, &scanner)
      default: break
      }
      add(
        meant, writtenAt: start..<scanner.index,
        document.isQuoted ? .literalDocument : .expandedDocument)
    }
  }

  /// Scans what a `$` or a backtick begins. A `$` that begins nothing stands for itself.
  private static func expansion(at start: Int, _ scanner: inout ShellScanner) -> UInt8 {
    let sign: UInt8 = scanner.bytes[start]
    scanner.index = start
    scanner.expandable(sign)
    return scanner.index > start + 1 ? unknown : sign
  }

  private mutating func add(_ byte: UInt8?, writtenAt range: Range<Int>, _ quoting: Quoting) {
    guard let byte else { return }
    value.append(byte)
    places.append((range, quoting))
  }

  /// Where the byte at this offset of the value is written; nil after the last.
  func place(of offset: Int) -> Int? {
    offset < places.count ? places[offset].range.lowerBound : nil
  }

  /// What to add to the written word so that its value gains the insertion. A word needs no backslash for that, which
  /// backticks would read differently.
  func written(_ insertion: CodeInsertion) -> CodeInsertion {
    let isAtEnd: Bool = insertion.offset >= places.count
    let (range, quoting) = places[min(insertion.offset, places.count - 1)]
    let inSingleQuotes: String = insertion.text.split(
      separator: "'", omittingEmptySubsequences: false
    ).joined(separator: #"'"'"'"#)
    let text: String =
      switch quoting {
      case .single: inSingleQuotes
      case .bare: "'" + inSingleQuotes + "'"
      case .double: "\"'" + inSingleQuotes + "'\""
      case .literalDocument: insertion.text
      case .expandedDocument:
        insertion.text.replacing("\\", with: "\\\\").replacing("$", with: "\\$")
      }
    return CodeInsertion(offset: isAtEnd ? range.upperBound : range.lowerBound, text: text)
  }
}
