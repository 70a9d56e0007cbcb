/// The text of a file, on its way to a host in several variables, since one holds too little: a rendered template, or a
/// local file that `plan` compares line by line.
enum UploadedText {
  /// difference.sh prints as many.
  static let mostPieces: Int = 6
  /// `Limits.uploadDiffBytes` and `Limits.renderedBytes` must fit into the pieces.
  private static let pieceBytes: Int = 90 << 10

  static func variables(for text: String) -> [String: String] {
    pieces(of: Array(text.utf8)).mapValues { String(decoding: $0, as: UTF8.self) }
  }

  /// The last piece takes all that is left, so that a text which is too long is refused, and not cut.
  static func pieces(of bytes: [UInt8]) -> [String: [UInt8]] {
    var pieces: [String: [UInt8]] = [:]
    var rest: ArraySlice<UInt8> = bytes[...]
    repeat {
      var end: Int =
        pieces.count == mostPieces - 1
        ? rest.endIndex : min(rest.startIndex + pieceBytes, rest.endIndex)
      // Not inside a character.
      for _ in 0..<3 where end < rest.endIndex && rest[end] & 0xC0 == 0x80 { end -= 1 }
      pieces["reprise_content" + (pieces.isEmpty ? "" : "_\(pieces.count)")] = Array(rest[..<end])
      rest = rest[end...]
    } while !rest.isEmpty
    return pieces
  }
}
