import RunbookCore
import RunbookSystem

/// `Mon-Thu 22:00-04:00`, `Sat,Sun` or `09:00-17:00`. The days are those on which it opens.
struct Window: Sendable {
  let text: String
  private var days: Set<Int> = []
  private var opens: Int = 0
  private var closes: Int = 1440

  init?(_ text: String) {
    guard
      let match = text.lowercased().wholeMatch(of: /([a-z,\s\-]*)(?:([0-9:]+)\s*-\s*([0-9:]+))?/)
    else { return nil }
    self.text = text
    if let from = match.2, let to = match.3 {
      guard let from = WallTime.minute(from), let to = WallTime.minute(to), from != to, from < 1440
      else { return nil }
      (opens, closes) = (from, to)
    }
    for range in (match.1.isEmpty ? "sun-sat" : String(match.1)).pieces(between: ",") {
      let names = range.pieces(between: "-")
      let ends = names.compactMap { WallTime.weekdays.firstIndex(of: $0.trimmed) }
      guard ends.count == names.count, ends.count <= 2, let first = ends.first, let last = ends.last
      else { return nil }
      days.formUnion((0...(last - first + 7) % 7).map { (first + $0) % 7 })
    }
  }

  func contains(_ time: WallTime) -> Bool {
    let minute = time.minuteOfDay
    if opens < closes { return days.contains(time.weekday) && (opens..<closes).contains(minute) }
    return minute >= opens && days.contains(time.weekday)
      || minute < closes && days.contains((time.weekday + 6) % 7)
  }
}

extension WallTime {
  static let weekdays: [String] = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"]

  /// The minute of the day for `0:00` to `24:00`.
  static func minute(_ text: Substring) -> Int? {
    guard let match = text.wholeMatch(of: /([0-9]{1,2}):([0-5][0-9])/), let hour = Int(match.1),
      let minute = Int(match.2),
      hour * 60 + minute <= 1440
    else { return nil }
    return hour * 60 + minute
  }
}
