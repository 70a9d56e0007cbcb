import RunbookCore

/// The lines of a check's output that show why it has failed.
///
/// A health tool lists what is well before what is wrong, so its first line says little. A short output is shown whole.
/// Of a long one, the first line is followed by those that report trouble, or else by the last.
package struct CheckExcerpt: Hashable, Sendable {
  package let lines: [String]
  /// The output has more lines than these.
  package let isCut: Bool

  private static let mostLines: Int = 6
  private static let alarms: [String] = [
    "err", "fail", "fatal", "panic", "crit", "warn", "broken", "down", "denied", "refused",
    "unable",
    "cannot", "unhealthy", "missing", "timeout", "timed out", "not ",
  ]

  package init(_ answer: ProbeAnswer) { self.init([answer.text, answer.errorText]) }

  init(_ streams: [[UInt8]]) {
    let all: [String] = streams.flatMap(Printable.lines)
    var shown: [String] = all
    if all.count > Self.mostLines {
      let alarming: [String] = all.dropFirst().filter { line in
        let words: String = " " + String(line.lowercased().map { $0.isLetter ? $0 : " " })
        return Self.alarms.contains { words.contains(" " + $0) }
      }
      let count: Int = Self.mostLines - 1
      shown = [all[0]] + (alarming.isEmpty ? all.suffix(count) : alarming.prefix(count))
    }
    lines = shown.map { Printable.head(of: $0, width: 300) }
    isCut = shown.count < all.count
  }
}
