/// Shell code, with the quoting in force at each of its bytes.
struct QuotedCode {
  enum Quoting {
    case none, single, double, escaped, comment
    /// The body of a here-document. In a literal one, variables are not expanded.
    case document, literalDocument
  }

  let bytes: [UInt8]
  private(set) var quoting: [Quoting] = []
  /// Whether a here-document still lacks its last line.
  private(set) var isInDocument: Bool = false

  init(_ code: String) {
    bytes = Array(code.utf8)
    var current: Quoting = .none
    // The quoting outside each open parenthesis.
    var outside: [Quoting] = []
    var documents: [(end: String, isLiteral: Bool)] = []
    while quoting.count < bytes.count {
      let index: Int = quoting.count
      let previous: UInt8 = index > 0 ? bytes[index - 1] : 0x0A
      quoting.append(current)
      switch (Unicode.Scalar(bytes[index]), current) {
      case ("'", .single), ("\"", .double): current = .none
      case (_, .single): break
      case ("\\", _): if quoting.count < bytes.count { quoting.append(.escaped) }
      case ("'", .none): current = .single
      case ("\"", .none): current = .double
      case ("(", _) where current == .none || previous == UInt8(ascii: "$"):
        outside.append(current)
        current = .none
      case (")", .none): current = outside.popLast() ?? .none
      case ("#", .none) where previous <= 0x20:
        quoting.removeLast()
        quoting += repeatElement(.comment, count: line(at: index).count)
      case ("<", .none) where previous != UInt8(ascii: "<"):
        if let document = Self.document(bytes[index...]) { documents.append(document) }
      case ("\n", .none):
        for document in documents { skip(document) }
        documents = []
      default: break
      }
    }
    if !documents.isEmpty { isInDocument = true }
  }

  /// The names that `$name` and `${name…}` read, in order.
  var variables: [String] { reads.map(\.name) }

  /// Each variable that is read, and whether it has a fallback, as in `${name:-none}`.
  var reads: [(name: String, hasFallback: Bool)] {
    bytes.indices.compactMap { index in
      guard bytes[index] == UInt8(ascii: "$"),
        [.none, .double, .document].contains(quoting[index]),
        quoting[index] != .document || bytes[index - 1] != UInt8(ascii: "\\")
      else { return nil }
      let isBraced: Bool = bytes.dropFirst(index + 1).first == UInt8(ascii: "{")
      let name: ArraySlice<UInt8> = bytes.dropFirst(index + (isBraced ? 2 : 1))
        .prefix(while: \.isOfIdentifier)
      guard name.first?.isDigit == false else { return nil }
      let sign: UInt8? = bytes[name.endIndex...].prefix(2).first { $0 != UInt8(ascii: ":") }
      return (String(decoding: name, as: UTF8.self), isBraced && "-=+".utf8.contains(sign ?? 0))
    }
  }

  /// For code on one line: the code, and the comment at its end.
  var withoutComment: (code: String, comment: String?) {
    let start: Int = (bytes.contains(0x0A) ? nil : quoting.firstIndex(of: .comment)) ?? bytes.count
    let comment: String = String(decoding: bytes[start...].drop { $0 == 0x23 }, as: UTF8.self)
    return (
      CommandList.trimmed(String(decoding: bytes[..<start], as: UTF8.self)),
      comment.isEmpty ? nil : CommandList.trimmed(comment)
    )
  }

  private func line(at index: Int) -> ArraySlice<UInt8> { bytes[index...].prefix { $0 != 0x0A } }

  /// The here-document that `<<END` or `<<-'END'` announces.
  private static func document(_ text: ArraySlice<UInt8>) -> (end: String, isLiteral: Bool)? {
    guard text.starts(with: "<<".utf8) else { return nil }
    let word: ArraySlice<UInt8> = text.dropFirst(2).drop { "- ".utf8.contains($0) }
      .prefix { !" \t\n;&|<>()".utf8.contains($0) }
    let end: [UInt8] = word.filter { !"'\"\\".utf8.contains($0) }
    // `$((1<<2))` is a shift.
    guard end.first?.isDigit == false else { return nil }
    return (String(decoding: end, as: UTF8.self), end.count < word.count)
  }

  private mutating func skip(_ document: (end: String, isLiteral: Bool)) {
    isInDocument = true
    while isInDocument, quoting.count < bytes.count {
      let line: ArraySlice<UInt8> = line(at: quoting.count)
      isInDocument = !line.drop { $0 == 0x09 }.elementsEqual(document.end.utf8)
      quoting += repeatElement(
        document.isLiteral ? .literalDocument : .document,
        count: min(line.count + 1, bytes.count - quoting.count))
    }
  }
}
