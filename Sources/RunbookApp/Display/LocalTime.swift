import Glibc
import RunbookCore
import RunbookReport

extension ClockText {
  /// Times of day in the zone of this machine.
  package static let local = ClockText { time in
    var seconds = time.milliseconds / 1000
    var parts = tm()
    return localtime_r(&seconds, &parts) == nil ? 0 : parts.tm_gmtoff * 1000
  }

  /// The same with the zone's name, for readers who may be anywhere.
  package static let zoned: ClockText = {
    var clock: ClockText = local
    clock.zone = { String(SessionReporter.local($0).split(separator: " ").last ?? "") }
    return clock
  }()
}
