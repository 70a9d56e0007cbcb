import RunbookCore

/// The lines of a check's output that show why it has failed.
///
/// A health tool lists what is well before what is wrong, so its first line says little. A short output is shown whole.
/// Of a long one, the first line is followed by those that report trouble, and by the last.
package struct CheckExcerpt: Hashable, Sendable {
  package let lines: [String]
  /// The output has more lines than these.
  package let isCut: Bool

  private static let mostLines: Int = 6
  private static let alarms: [String] = [
    "err", "fail", "fatal", "panic", "crit", "warn", "broken", "down", "denied", "refused",
    "unable",
    "cannot", "unhealthy", "missing", "timeout", "timed",
  ]

  package init(_ answer: ProbeAnswer) { self.init([answer.text, answer.errorText]) }

  init(_ streams: [[UInt8]]) {
    let all: [String] = streams.flatMap(Printable.lines)
    var shown: [String] = all
    if all.count > Self.mostLines {
      let middle: ArraySlice<String> = all.dropFirst().dropLast()
      let alarming: [String] = middle.filter(Self.isAlarming)
      let count: Int = Self.mostLines - 2
      shown =
        [all[0]] + (alarming.isEmpty ? middle.suffix(count) : alarming.prefix(count))
        + all.suffix(1)
    }
    lines = shown.map { Printable.head(of: $0, width: 300) }
    isCut = shown.count < all.count
  }

  /// For a view with room for one line.
  var cause: String? { lines.first(where: Self.isAlarming) ?? lines.first }

  /// For a view that does not lead to the whole output.
  var markedLines: [String] { lines + (isCut ? ["…"] : []) }

  /// `errors=0` and `no errors` report none.
  private static func isAlarming(_ line: String) -> Bool {
    let words: [Substring] = [""] + line.lowercased().split { !$0.isLetter && !$0.isNumber } + [""]
    return words.indices.dropFirst().dropLast().contains { position in
      (words[position] == "not" || alarms.contains { words[position].hasPrefix($0) })
        && words[position + 1] != "0" && !["0", "no"].contains(words[position - 1])
    }
  }
}
