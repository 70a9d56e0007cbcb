private import FoundationEssentials

/// Dates and times of day in UTC. For local time, add the zone's offset to the timestamp first.
extension Timestamp {
  /// `2026-11-23T21:27:16.042Z`
  package var rfc3339: String {
    Date.ISO8601FormatStyle(includingFractionalSeconds: true).format(date)
  }

  /// `2026-11-23`
  package var day: String { Date.ISO8601FormatStyle().year().month().day().format(date) }

  /// `21:27:16`
  package var timeOfDay: String {
    let seconds = (milliseconds - startOfDay.milliseconds) / 1000
    func two(_ number: Int) -> String { (number < 10 ? "0" : "") + String(number) }
    return two(seconds / 3600) + ":" + two(seconds / 60 % 60) + ":" + two(seconds % 60)
  }

  package var startOfDay: Timestamp {
    let day = 86_400_000
    return self + -((milliseconds % day + day) % day)
  }

  /// The formatter truncates a binary fraction. Without the extra quarter, about every second time would be
  /// printed a millisecond early.
  private var date: Date { Date(timeIntervalSince1970: (Double(milliseconds) + 0.25) / 1000) }
}
