import RunbookCore

extension UTF8 {
  /// The number of trailing bytes that form an incomplete UTF-8 character.
  package static func unfinished(_ bytes: [UInt8]) -> Int {
    for (count, byte) in bytes.suffix(3).reversed().enumerated() {
      let length = byte >= 0xF0 ? 4 : byte >= 0xE0 ? 3 : byte >= 0xC0 ? 2 : 1
      if byte >= 0xC0 { return count + 1 < length ? count + 1 : 0 }
      if byte < 0x80 { return 0 }
    }
    return 0
  }
}
