import RunbookPlan

/// Decodes text as editors, spreadsheets and Windows tools save it.
package enum SavedText {
  /// The text as UTF-8, without a byte order mark and with LF line endings.
  ///
  /// No code page is guessed, since the same bytes are `Привет` in one and `Ïðèâåò` in another. Such bytes are kept, so that
  /// the caller can report where they are.
  package static func normalized(_ bytes: [UInt8]) -> [UInt8] {
    withLineFeeds(fromUnicode(bytes) ?? bytes)
  }

  /// UTF-8 for text that has the byte order mark of UTF-8 or UTF-16; nil for anything else.
  package static func fromUnicode(_ bytes: [UInt8]) -> [UInt8]? {
    if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { return Array(bytes.dropFirst(3)) }
    if bytes.starts(with: [0xFF, 0xFE]) { return fromUTF16(bytes.dropFirst(2), highByte: 1) }
    if bytes.starts(with: [0xFE, 0xFF]) { return fromUTF16(bytes.dropFirst(2), highByte: 0) }
    return nil
  }

  /// The text without invisible characters around it, and with plain spaces for no-break spaces.
  package static func trimmed(_ text: String) -> String {
    if text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x80 }) { return text }
    var scalars = text.unicodeScalars.drop(while: isInvisible)
    while let last = scalars.last, isInvisible(last) { scalars = scalars.dropLast() }
    return String(String.UnicodeScalarView(scalars.map { isNoBreakSpace($0) ? " " : $0 }))
  }

  package static func isNoBreakSpace(_ scalar: Unicode.Scalar) -> Bool {
    scalar == "\u{A0}" || scalar == "\u{2007}" || scalar == "\u{202F}"
  }

  /// Whitespace, zero-width characters, direction marks, and the end-of-file mark of DOS.
  package static func isInvisible(_ scalar: Unicode.Scalar) -> Bool {
    scalar.properties.isWhitespace || scalar.properties.generalCategory == .format
      || scalar == "\u{1A}"
  }

  private static func fromUTF16(_ bytes: ArraySlice<UInt8>, highByte: Int) -> [UInt8]? {
    guard bytes.count.isMultiple(of: 2) else { return nil }
    let units = stride(from: bytes.startIndex, to: bytes.endIndex, by: 2).map { index -> UInt16 in
      let high = UInt16(bytes[index + highByte])
      return high << 8 | UInt16(bytes[index + 1 - highByte])
    }
    if units.contains(0) { return nil }
    return String(validating: units, as: UTF16.self).map { Array($0.utf8) }
  }

  /// A lone CR is a line ending only in a file where most lines end that way.
  private static func withLineFeeds(_ bytes: [UInt8]) -> [UInt8] {
    guard bytes.contains(0x0D) else { return bytes }
    var result: [UInt8] = []
    result.reserveCapacity(bytes.count)
    for byte in bytes {
      while byte == 0x0A, result.last == 0x0D { result.removeLast() }
      result.append(byte)
    }
    let returns = result.count { $0 == 0x0D }
    let feeds = result.count { $0 == 0x0A }
    return returns > feeds ? result.map { $0 == 0x0D ? 0x0A : $0 } : result
  }
}

extension SourceFile {
  /// The file as `SavedText` decodes it.
  package var normalized: SourceFile {
    let text = SavedText.normalized(bytes)
    return text == bytes ? self : SourceFile(name: name, bytes: text, mode: privateMode ?? 0o644)
  }
}
