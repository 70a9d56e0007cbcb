import RunbookPlan

/// A place as editors count it: lines and columns from 0, columns in bytes or in UTF-16.
package struct TextPosition: Hashable, Sendable {
  package var line: Int
  package var column: Int

  package init(line: Int, column: Int) {
    self.line = line
    self.column = column
  }
}

extension SourceFile {
  package func position(of offset: Int, isUTF16: Bool) -> TextPosition {
    let line = line(at: offset)
    let start = lineStarts[line - 1]
    let column =
      isUTF16 ? bytes[start..<offset].reduce(0) { $0 + Self.units($1) } : offset - start
    return TextPosition(line: line - 1, column: column)
  }

  /// A position past the end of its line, or of the file, is clamped to that end.
  package func offset(of position: TextPosition, isUTF16: Bool) -> Int {
    guard position.line < lineStarts.count else { return bytes.count }
    let range = range(ofLine: max(0, position.line) + 1)
    if !isUTF16 { return range.start + min(max(0, position.column), range.end - range.start) }
    var (offset, column) = (range.start, 0)
    while offset < range.end, column < position.column || bytes[offset] & 0xC0 == 0x80 {
      column += Self.units(bytes[offset])
      offset += 1
    }
    return offset
  }

  /// The UTF-16 length of the character that starts with this byte; 0 for a continuation byte.
  private static func units(_ byte: UInt8) -> Int {
    byte & 0xC0 == 0x80 ? 0 : byte >= 0xF0 ? 2 : 1
  }
}
