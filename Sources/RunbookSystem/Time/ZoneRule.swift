/// A yearly rule for daylight saving time in the syntax of `TZ`, such as `CET-1CEST,M3.5.0,M10.5.0/3`. All numbers are seconds.
struct ZoneRule: Hashable, Sendable {
  /// `Mmonth.week.weekday/time`; week 5 is the last.
  private struct Change: Hashable, Sendable {
    let month: Int
    let week: Int
    let weekday: Int
    let time: Int

    init?(_ text: Substring) {
      guard let match = text.wholeMatch(of: /M([0-9]{1,2})\.([1-5])\.([0-6])(?:\/(.+))?/),
        let month = Int(match.1), let week = Int(match.2), let weekday = Int(match.3),
        let time = ZoneRule.seconds(match.4 ?? "2")
      else { return nil }
      (self.month, self.week, self.weekday, self.time) = (month, week, weekday, time)
    }

    /// On the wall clock.
    func moment(in year: Int) -> Int {
      let first = WallTime(year: year, month: month, day: 1)
      let day = WallTime(
        year: year, month: month, day: 1 + (weekday - first.weekday + 7) % 7 + 7 * (week - 1))
      return day.seconds - (day.month == month ? 0 : 7 * 86_400) + time
    }
  }

  private let standard: Int
  private let daylight: Int
  private let start: Change
  private let end: Change

  init?(_ text: String) {
    guard
      let match = text.wholeMatch(
        of: /(?:<[^>]*>|[A-Za-z]+)([0-9:+\-]+)(?:<[^>]*>|[A-Za-z]+)([0-9:+\-]*),(.+),(.+)/),
      let behind = Self.seconds(match.1), let start = Change(match.3), let end = Change(match.4)
    else { return nil }
    (standard, daylight) = (-behind, -(Self.seconds(match.2) ?? behind - 3600))
    (self.start, self.end) = (start, end)
  }

  func offset(at time: Int) -> Int {
    let year = WallTime(seconds: time + standard).year
    let (from, to) = (start.moment(in: year) - standard, end.moment(in: year) - daylight)
    let isDaylight = from < to ? (from..<to).contains(time) : !(to..<from).contains(time)
    return isDaylight ? daylight : standard
  }

  private static func seconds(_ text: Substring) -> Int? {
    guard let match = text.wholeMatch(of: /([+\-]?)([0-9]{1,3}(?::[0-9]{2}){0,2})/) else {
      return nil
    }
    let length = zip(match.2.split(separator: ":"), [3600, 60, 1]).reduce(0) {
      $0 + (Int($1.0) ?? 0) * $1.1
    }
    return match.1 == "-" ? -length : length
  }
}
