import RunbookCore

/// A length of time as options and settings take it: `90s`, `8h`, `30d`, or `never`.
package struct Period: Hashable, Sendable {
  package static let hour: Period = Period(milliseconds: 3_600_000)

  /// Nil for `never`.
  package let milliseconds: Int?
}

extension Period {
  package init?(argument text: String) {
    if text == "never" {
      self.init(milliseconds: nil)
      return
    }
    // The language's durations have no days.
    let isDays = text.last == "d"
    guard text.last?.isLetter == true,
      let length = Value.milliseconds(of: isDays ? text.dropLast() + "h" : text), length > 0
    else { return nil }
    self.init(milliseconds: isDays ? length * 24 : length)
  }
}
