/// The first place at which a file is not text in UTF-8, and the likely cause.
package struct EncodingFlaw {
  /// Counted from 1.
  package let line: Int
  /// Follows a subject such as "line 3".
  package let reason: String
}

extension SourceFile {
  /// Nil for text. Ask the `normalized` file, in which UTF-16 with a byte order mark is decoded already.
  package var encodingFlaw: EncodingFlaw? {
    func isText(_ bytes: ArraySlice<UInt8>) -> Bool {
      !bytes.contains(0) && String(validating: bytes, as: UTF8.self) != nil
    }
    if isText(bytes[...]) { return nil }
    let lines: [ArraySlice<UInt8>] = bytes.split(separator: 0x0A, omittingEmptySubsequences: false)
    guard let index = lines.firstIndex(where: { !isText($0) }) else { return nil }
    let reason: String =
      if bytes.starts(with: [0xFF, 0xFE, 0, 0]) || bytes.starts(with: [0, 0, 0xFE, 0xFF]) {
        "is not UTF-8: the file is UTF-32"
      } else if bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF]) {
        "is not UTF-8: the file is damaged UTF-16"
      } else if lines[index].contains(0) {
        "is not text in UTF-8: it has a NUL byte, like UTF-16 without a byte order mark, or a binary file"
      } else {
        "is not UTF-8"
      }
    return EncodingFlaw(line: index + 1, reason: reason)
  }

  /// Whether the file begins like UTF-16 or UTF-32 that was not decoded, so that none of its lines can be read.
  package var hasWideCharacters: Bool { bytes.prefix(4).contains(0) }
}
