/// Parses the numbers and names that a host sends. Anything rejected here is a protocol violation.
extension Substring {
  /// Sizes and offsets of files: far above any real one, and far from where arithmetic overflows.
  static let largest = 1 << 50

  /// The word as a number; nil unless it is in `range`.
  func number(in range: ClosedRange<Int> = 0...largest) -> Int? {
    guard let number = Int(self), range.contains(number) else { return nil }
    return number
  }

  /// `1` or `0`.
  var flag: Bool? {
    switch self {
    case "1": true
    case "0": false
    default: nil
    }
  }

  /// The word as an identifier: 1 to 128 printable ASCII characters, without blanks.
  var identifier: String? {
    let isPlain = utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }
    return isPlain && !isEmpty && utf8.count <= 128 ? String(self) : nil
  }
}
