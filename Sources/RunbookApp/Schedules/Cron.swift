import RunbookCore
import RunbookSystem

/// The five fields of crontab(5), with Quartz's `?`, `L`, `#` and `0/15`, and the rules of Debian's cron(8) for a change of the clocks.
package struct Cron: Sendable {
  package let text: String
  private let minutes: Set<Int>
  private let hours: Set<Int>
  private let days: [CronDay]
  private let months: Set<Int>
  private let weekdays: [CronDay]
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
    guard fields.count == 5, let minutes = CronField.values(fields[0], in: 0...59),
      let hours = CronField.values(fields[1], in: 0...23),
      let days = Self.days(fields[2], CronDay.ofMonth),
      let months = CronField.values(fields[3], in: 1...12, names: Self.monthNames),
      let weekdays = Self.days(fields[4], CronDay.ofWeek)
    else { return nil }
    self.text = fields.joined(separator: " ")
    (self.minutes, self.hours, self.months) = (minutes, hours, months)
    (self.days, self.weekdays) = (days, weekdays)
    isEitherDay = [fields[2], fields[4]].allSatisfy { !$0.hasPrefix("*") && $0 != "?" }
    isFixed = fields[0...1].allSatisfy { !$0.hasPrefix("*") && !$0.hasPrefix("0/") }
    // The calendar repeats after 28 years.
    guard (0..<28 * 366).contains(where: { isDay(WallTime(seconds: $0 * 86_400)) }) else {
      return nil
    }
  }

  private static func days(_ field: Substring, _ read: (Substring) -> CronDay?) -> [CronDay]? {
    let items = (field == "?" ? "*" : field).split(separator: ",", omittingEmptySubsequences: false)
    let days = items.compactMap(read)
    return days.count == items.count ? days : nil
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
    let byDate = days.contains { $0.contains(time) }
    let byWeek = weekdays.contains { $0.contains(time) }
    return months.contains(time.month) && (isEitherDay ? byDate || byWeek : byDate && byWeek)
  }

  /// Whether the clocks have shown the same before they were set back.
  private static func isRepeated(_ time: Timestamp, _ zone: Zone) -> Bool {
    let setBack = zone.offset(at: time + -1440 * minute) - zone.offset(at: time)
    return setBack > 0 && zone.wallTime(at: time + -setBack) == zone.wallTime(at: time)
  }
}
