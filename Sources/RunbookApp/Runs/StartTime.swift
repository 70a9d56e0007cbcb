import RunbookCore
import RunbookReport
import RunbookSystem

/// The value of `run --at`: `window`, `02:00`, `2027-03-01 02:00`, or that with an offset.
package struct StartTime: Sendable {
  package static let forms: String = "02:00, '2027-03-01 02:00', 2027-03-01T02:00+01:00 or window"

  package let text: String
  /// Nil for the next window.
  private let minute: Int?
  private var midnight: WallTime?
  /// In milliseconds.
  private var offset: Int?
  private var seconds: Int = 0

  package init?(argument: String) {
    text = argument
    guard argument != "window" else {
      minute = nil
      return
    }
    let form =
      /(?:(\d{4})-(\d\d)-(\d\d)[T ])?(\d?\d:\d\d)(?::([0-5]\d)(?:\.\d+)?)? ?(Z|[+\-]\d\d:\d\d)?/
    guard let match = argument.trimmed.wholeMatch(of: form), let time = WallTime.minute(match.4)
    else { return nil }
    (minute, seconds) = (time, match.5.flatMap { Int($0) } ?? 0)
    if case let date = [match.1, match.2, match.3].compactMap({ Int($0 ?? "") }), date.count == 3 {
      midnight = WallTime(year: date[0], month: date[1], day: date[2])
      guard midnight?.month == date[1], midnight?.day == date[2] else { return nil }
    }
    guard let zone = match.6 else { return }
    guard let size = zone == "Z" ? 0 : WallTime.minute(zone.dropFirst()) else { return nil }
    offset = (zone.first == "-" ? -size : size) * 60_000
  }

  package var isWindow: Bool { minute == nil }

  /// Whether it is the same instant on every machine.
  package var isAbsolute: Bool { isWindow || offset != nil && midnight != nil }

  /// Nil for the next window. A time without a date is the next one that the clock shows.
  package func instant(after now: Timestamp, on own: ClockText) throws(CommandError) -> Timestamp? {
    guard let minute else { return nil }
    let clock: ClockText = offset.map { fixed in ClockText { _ in fixed } } ?? own
    let (day, present): (Int, Int) = (86_400_000, (now + clock.offset(now)).milliseconds)
    var wall: Int =
      (midnight.map { $0.seconds * 1000 } ?? present - present % day) + minute * 60_000
      + seconds * 1000
    if midnight == nil, wall <= present { wall += day }
    let offsets: Set<Int> = Set(
      [-day, day].map { clock.offset(Timestamp(milliseconds: wall + $0)) })
    let instants: [Timestamp] = offsets.map { Timestamp(milliseconds: wall - $0) }.filter {
      ($0 + clock.offset($0)).milliseconds == wall
    }
    let text: String = ClockText.utc.dateAndMinute(Timestamp(milliseconds: wall))
    guard instants.count == 1, let instant = instants.first else {
      throw .usage(
        "the clocks change, so \(text) " + (instants.isEmpty ? "does not exist" : "comes twice"),
        help: "add the offset that you mean, as in 2027-03-01T02:00+01:00")
    }
    guard instant > now else {
      throw .usage(
        "\(clock.withOffset.dateAndMinute(instant)) has passed", help: "choose a later time")
    }
    return instant
  }
}
