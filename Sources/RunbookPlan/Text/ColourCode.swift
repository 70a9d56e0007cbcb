/// The control sequences by which programs colour their output. Views hide exactly these, so the redactor has to look
/// through exactly these.
package enum ColourCode {
  package enum Match: Equatable {
    case code(length: Int)
    /// The bytes end before it is known.
    case unfinished
    case other
  }

  package static let escape: UInt8 = 0x1B
  private static let mostParameterBytes: Int = 64

  /// What `bytes` begins with. Besides SGR (`ESC [ 31 m`), the codes are `ESC [ K` or `ESC [ 0 K`, which grep and gcc add to every
  /// colour, and `ESC ( B`, which `tput sgr0` adds.
  package static func match(_ bytes: ArraySlice<UInt8>) -> Match {
    guard bytes.first == escape else { return .other }
    guard let kind = bytes.dropFirst().first else { return .unfinished }
    guard kind == UInt8(ascii: "[") || kind == UInt8(ascii: "(") else { return .other }
    let rest: ArraySlice<UInt8> = bytes.dropFirst(2)
    let count: Int =
      rest.prefix(kind == UInt8(ascii: "[") ? mostParameterBytes : 0)
      .prefix { (UInt8(ascii: "0")...UInt8(ascii: ";")).contains($0) }.count
    guard let last = rest.dropFirst(count).first else { return .unfinished }
    switch (kind, last) {
    case (UInt8(ascii: "["), UInt8(ascii: "m")), (UInt8(ascii: "("), UInt8(ascii: "B")):
      return .code(length: count + 3)
    case (UInt8(ascii: "["), UInt8(ascii: "K"))
    where count == 0 || count == 1 && rest.first == UInt8(ascii: "0"):
      return .code(length: count + 3)
    default: return .other
    }
  }

  /// The number of trailing bytes that may be the start of a code.
  package static func unfinished(_ bytes: [UInt8]) -> Int {
    guard let start = bytes.suffix(mostParameterBytes + 2).lastIndex(of: escape),
      match(bytes[start...]) == .unfinished
    else { return 0 }
    return bytes.count - start
  }
}
