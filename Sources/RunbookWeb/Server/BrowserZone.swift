import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

/// The time zone that `page.js` reports in a cookie.
struct BrowserZone: Hashable, Sendable {
  static let cookie: String = "reprise-zone"

  private let zone: Zone?

  /// An unknown zone stands for the server's.
  init(named name: String? = nil) { zone = name.flatMap(Zone.init(named:)) }

  /// Its times end with their offset, such as `UTC+5:30`.
  var clock: ClockText {
    guard let zone else { return .zoned }
    var clock = ClockText { zone.offset(at: $0) }
    clock.zone = { time in
      let minutes = zone.offset(at: time) / 60_000
      let (hours, rest) = abs(minutes).quotientAndRemainder(dividingBy: 60)
      return minutes == 0
        ? "UTC" : "UTC\(minutes < 0 ? "-" : "+")\(hours)" + (rest == 0 ? "" : ":\(rest)")
    }
    return clock
  }
}
