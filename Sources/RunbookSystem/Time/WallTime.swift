import Glibc

/// What a calendar and a clock on the wall show. It names no instant without a `Zone`.
package struct WallTime: Hashable, Comparable, Sendable {
  /// Since that clock showed 1970.
  package let seconds: Int
  package let year: Int
  package let month: Int
  package let day: Int
  /// 0 is Sunday.
  package let weekday: Int
  package let minuteOfDay: Int

  package init(seconds: Int) {
    var (time, parts) = (seconds, tm())
    gmtime_r(&time, &parts)
    self.seconds = seconds
    (year, month, day) = (Int(parts.tm_year) + 1900, Int(parts.tm_mon) + 1, Int(parts.tm_mday))
    (weekday, minuteOfDay) = (Int(parts.tm_wday), Int(parts.tm_hour * 60 + parts.tm_min))
  }

  /// Midnight. A day past the end of the month counts on into the next.
  package init(year: Int, month: Int, day: Int) {
    var parts = tm()
    (parts.tm_year, parts.tm_mon, parts.tm_mday) = (
      Int32(year - 1900), Int32(month - 1), Int32(day)
    )
    self.init(seconds: timegm(&parts))
  }

  package static func < (one: WallTime, other: WallTime) -> Bool { one.seconds < other.seconds }
}
