/// The text of a `says`, which counts only where it is not part of a longer word or number.
///
/// `healthy` is not in `unhealthy`, and `1.1` is neither in `1.10` nor in `1.1.4`. An end of the text that is no letter
/// or digit may touch anything, so `1.1.` is in `1.1.4`. A color code before the text is no letter.
///
/// The host decides, because its action follows at once. The rule is therefore a list of the bytes that may stand on each
/// side, from which both a shell pattern and the simulator's answer are derived.
package struct SaidText: Sendable {
  private struct Bytes {
    let ranges: [ClosedRange<UInt8>]
    var isNegated: Bool = false

    func contains(_ byte: UInt8) -> Bool { ranges.contains { $0.contains(byte) } != isNegated }

    var pattern: [UInt8] {
      let members: [UInt8] = ranges.flatMap { range -> [UInt8] in
        range.count == 1
          ? [0x5C, range.lowerBound] : [range.lowerBound, 0x2D, range.upperBound]
      }
      return Array((isNegated ? "[!" : "[").utf8) + members + "]".utf8
    }

    static func any(of signs: String) -> Bytes { Bytes(ranges: signs.utf8.map { $0...$0 }) }

    static func none(of others: [Bytes]) -> Bytes {
      Bytes(ranges: others.flatMap(\.ranges), isNegated: true)
    }

    static let digit: Bytes = Bytes(ranges: [0x30...0x39])
    static let word: Bytes = Bytes(ranges: [0x30...0x39, 0x41...0x5A, 0x61...0x7A, 0x5F...0x5F])
    static let dot: Bytes = any(of: ".")
    /// In UTF-8, these begin the letters of the Latin, Greek and Cyrillic alphabets beyond ASCII.
    static let letterStart: Bytes = Bytes(ranges: [0xC3...0xD4])
    static let continuation: Bytes = Bytes(ranges: [0x80...0xBF])
  }

  private let text: [UInt8]

  package init(_ text: String) { self.text = Array(text.utf8) }

  /// Blanks around the output give the text a neighbor at its start and end.
  private static let margin: String = "  "

  package func isIn(_ output: String) -> Bool {
    let bytes: [UInt8] = Array((Self.margin + output + Self.margin).utf8)
    func fits(_ sides: [[Bytes]], _ beside: (Int) -> ArraySlice<UInt8>) -> Bool {
      sides.contains { side in beside(side.count).elementsEqual(side) { $1.contains($0) } }
    }
    return bytes.indices.contains { start in
      bytes[start...].starts(with: text) && fits(before) { bytes[..<start].suffix($0) }
        && fits(after) { bytes[(start + text.count)...].prefix($0) }
    }
  }

  /// Shell code for the C locale that succeeds if `$1` has the text.
  ///
  /// - Parameter quoted: makes one word of any bytes.
  package func shellTest(quoted: ([UInt8]) -> [UInt8]) -> [UInt8] {
    let patterns: [[UInt8]] = before.flatMap { left in
      after.map { right in
        let pieces: [[UInt8]] =
          [[0x2A]] + left.map(\.pattern) + [Array(#""$2""#.utf8)] + right.map(\.pattern) + [[0x2A]]
        return Array(pieces.joined())
      }
    }
    var code: [UInt8] = Array(#"set -- "\#(Self.margin)$1\#(Self.margin)" "#.utf8) + quoted(text)
    code += ";case $1 in ".utf8
    code += patterns.joined(separator: "|".utf8)
    return code + ");;*)false;esac".utf8
  }

  private var before: [[Bytes]] {
    guard let first = text.first, Bytes.word.contains(first) || Bytes.letterStart.contains(first)
    else { return [[]] }
    let colors: [[Bytes]] = (0...3).map { digits in
      [.any(of: "[;")] + Array(repeating: .digit, count: digits) + [.any(of: "m")]
    }
    let others: [[Bytes]] = [[.none(of: [.letterStart]), .continuation]] + colors
    return Bytes.digit.contains(first)
      ? [[.none(of: [.word, .continuation, .dot])], [.none(of: [.digit]), .dot]] + others
      : [[.none(of: [.word, .continuation])]] + others
  }

  private var after: [[Bytes]] {
    guard let last = text.last,
      Bytes.word.contains(last) || text.dropLast().last.map(Bytes.letterStart.contains) == true
    else { return [[]] }
    return Bytes.digit.contains(last)
      ? [[.none(of: [.word, .letterStart, .dot])], [.dot, .none(of: [.digit])]]
      : [[.none(of: [.word, .letterStart])]]
  }
}
