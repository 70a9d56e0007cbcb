import RunbookCore
import RunbookSystem

/// The five fields of crontab(5), with the rules of Debian's cron(8) for a change of the clocks.
package struct Cron: Sendable {
  package let text: String
  private let minutes: Set<Int>
  private let hours: Set<Int>
  private let days: Set<Int>
  private let months: Set<Int>
  private let weekdays: Set<Int>
  /// Both the day of the month and that of the week are restricted, so either will do.
  private let isEitherDay: Bool
  /// It names times of day, which come once a day even if the clocks skip or repeat them.
  private let isFixed: Bool

  private static let minute: Int = 60_000
  private static let monthNames: [String] = [
    "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
  ]
  private static let nicknames: [String: String] = [
    "@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
    "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
  ]

  /// Nil also for a date that never comes.
  init?(_ text: String) {
    let fields = (Self.nicknames[text] ?? text).lowercased().split(whereSeparator: \.isWhitespace)
    guard fields.count == 5, let minutes = Self.values(fields[0], in: 0...59),
      let hours = Self.values(fields[1], in: 0...23),
      let days = Self.values(fields[2], in: 1...31),
      let months = Self.values(fields[3], in: 1...12, names: Self.monthNames),
      let weekdays = Self.values(fields[4], in: 0...7, names: WallTime.weekdays)
    else { return nil }
    self.text = fields.joined(separator: " ")
    (self.minutes, self.hours, self.days, self.months) = (minutes, hours, days, months)
    self.weekdays = Set(weekdays.map { $0 % 7 })
    isEitherDay = !fields[2].hasPrefix("*") && !fields[4].hasPrefix("*")
    isFixed = !fields[0].hasPrefix("*") && !fields[1].hasPrefix("*")
    guard
      isEitherDay
        || months.contains(where: {
          WallTime(year: 2000, month: $0, day: days.min() ?? 1).month == $0
        })
    else { return nil }
  }

  func next(after start: Timestamp, in zone: Zone) -> Timestamp {
    var time = start + (Self.minute - start.milliseconds % Self.minute)
    while true {
      let wall = zone.wallTime(at: time)
      if matches(wall), !(isFixed && Self.isRepeated(time, zone)) { return time }
      let skipped = (zone.offset(at: time) - zone.offset(at: time + -Self.minute)) / 1000
      if isFixed,
        stride(from: 60, through: skipped, by: 60).contains(where: {
          matches(WallTime(seconds: wall.seconds - $0))
        })
      {
        return time
      }
      let unit = !isDay(wall) ? 1440 : hours.contains(wall.minuteOfDay / 60) ? 1 : 60
      let later = time + (unit - wall.minuteOfDay % unit) * Self.minute
      time = zone.offset(at: later) == zone.offset(at: time) ? later : time + Self.minute
    }
  }

  private func matches(_ time: WallTime) -> Bool {
    minutes.contains(time.minuteOfDay % 60) && hours.contains(time.minuteOfDay / 60) && isDay(time)
  }

  private func isDay(_ time: WallTime) -> Bool {
    let (byDate, byWeek) = (days.contains(time.day), weekdays.contains(time.weekday))
    return months.contains(time.month) && (isEitherDay ? byDate || byWeek : byDate && byWeek)
  }

  /// Whether the clocks have shown the same before they were set back.
  private static func isRepeated(_ time: Timestamp, _ zone: Zone) -> Bool {
    let setBack = zone.offset(at: time + -1440 * minute) - zone.offset(at: time)
    return setBack > 0 && zone.wallTime(at: time + -setBack) == zone.wallTime(at: time)
  }

  private static func values(_ field: Substring, in range: ClosedRange<Int>, names: [String] = [])
    -> Set<Int>?
  {
    func number(_ text: Substring?, or usual: Int) -> Int? {
      guard let text else { return usual }
      return Int(text) ?? names.firstIndex(of: String(text)).map { $0 + range.lowerBound }
    }
    var values: Set<Int> = []
    for item in field.split(separator: ",", omittingEmptySubsequences: false) {
      guard let match = item.wholeMatch(of: /(\w+)|(?:\*|(\w+)-(\w+))(?:\/([0-9]+))?/),
        let first = number(match.1 ?? match.2, or: range.lowerBound),
        var last = number(match.1 ?? match.3, or: range.upperBound),
        let step = Int(match.4 ?? "1")
      else { return nil }
      if match.3 == "sun", first > 0 { last = 7 }
      // cron takes `*/90` for minutes, and then runs every 60.
      guard range.contains(first), range.contains(last), first <= last,
        (1...range.count).contains(step)
      else { return nil }
      values.formUnion(stride(from: first, through: last, by: step))
    }
    return values
  }
}
