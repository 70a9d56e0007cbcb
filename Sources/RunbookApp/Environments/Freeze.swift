import RunbookSystem

/// `2026-12-24`, or `2026-12-20 18:00 to 2027-01-03: year end`. A day without a time is included whole.
struct Freeze: Sendable {
  let text: String
  private let period: Range<WallTime>

  init?(_ text: String) {
    let ends = text[..<(text.firstRange(of: /:\s/)?.lowerBound ?? text.endIndex)].split(
      separator: /\s+to\s+/)
    guard (1...2).contains(ends.count), let start = Self.time(ends[0], or: "0:00"),
      let end = Self.time(ends[ends.count - 1], or: "24:00"), start < end
    else { return nil }
    (self.text, period) = (text, start..<end)
  }

  func contains(_ time: WallTime) -> Bool { period.contains(time) }

  private static func time(_ text: Substring, or usual: Substring) -> WallTime? {
    guard let match = text.wholeMatch(of: /([0-9]{4})-([0-9]{2})-([0-9]{2})(?:\s+(\S+))?/),
      let year = Int(match.1), let month = Int(match.2), let day = Int(match.3),
      let minute = WallTime.minute(match.4 ?? usual)
    else { return nil }
    let midnight = WallTime(year: year, month: month, day: day)
    return (midnight.month, midnight.day) == (month, day)
      ? WallTime(seconds: midnight.seconds + 60 * minute) : nil
  }
}
