import RunbookPlan

/// The words of a text that could be names of values: letters, digits and underscores.
struct CodeWords: Sequence, IteratorProtocol {
  private let bytes: ArraySlice<UInt8>
  private var index: Int

  init(_ bytes: ArraySlice<UInt8>) {
    self.bytes = bytes
    index = bytes.startIndex
  }

  mutating func next() -> String? {
    while index < bytes.endIndex {
      guard isWordStart(bytes[index]) else {
        index += 1
        continue
      }
      let start = index
      while index < bytes.endIndex, isWordPart(bytes[index]), bytes[index] != UInt8(ascii: "-") {
        index += 1
      }
      return String(decoding: bytes[start..<index], as: UTF8.self)
    }
    return nil
  }
}
