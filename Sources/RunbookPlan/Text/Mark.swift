/// A short digest of what a person was shown. A decision that carries it can't apply to anything else.
package enum Mark {
  /// Eight hexadecimal digits (FNV-1a, folded).
  package static func of(_ texts: [String]) -> String {
    var hash: UInt64 = 0xcbf2_9ce4_8422_2325
    for text in texts {
      // No UTF-8 text contains the separator.
      for byte in Array(text.utf8) + [0xFF] { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
    }
    return (0..<4).map { UInt8(truncatingIfNeeded: (hash ^ hash >> 32) >> (8 * $0)) }.hexadecimal
  }
}

extension Sequence<UInt8> {
  /// Two lower-case digits for each byte, as checksums are written.
  package var hexadecimal: String { map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() }
}
