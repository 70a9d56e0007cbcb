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
    return ClockText { zone.offset(at: $0) }.withOffset
  }
}
