import Glibc
import RunbookCore
import RunbookReport

extension ClockText {
  /// Times of day in the zone of whoever has typed the command.
  package static let local: ClockText = Caller.current?.request.clock ?? machine

  private static let machine: ClockText = ClockText { time in
    var seconds = time.milliseconds / 1000
    var parts = tm()
    return localtime_r(&seconds, &parts) == nil ? 0 : parts.tm_gmtoff * 1000
  }

  /// Those of this machine, with the zone's name, for readers who may be anywhere.
  package static let zoned: ClockText = {
    var clock: ClockText = machine
    clock.zone = { String(SessionReporter.local($0).split(separator: " ").last ?? "") }
    return clock
  }()
}
