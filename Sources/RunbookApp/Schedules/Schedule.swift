import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `[schedule NAME]`: a runbook that is due at certain times.
package struct Schedule: Sendable {
  package let name: String
  package let identity: RunIdentity
  package let cron: Cron
  package let zone: Zone
  package let inputs: [String: String]
  package let limit: String?
  package let overrides: [Safeguard]
  /// How many milliseconds late a run may start.
  let grace: Int
  /// It also starts while an earlier run is open.
  let mayOverlap: Bool
  /// Something else starts it, such as a systemd timer. The service only notices if that does not happen.
  package let isExternal: Bool

  init(_ section: ConfigurationFile.Section, among environments: [Environment])
    throws(ConfigurationFile.Mistake)
  {
    isExternal = try section.flag("external")
    try section.refuseAll(
      but: ["runbook", "environment", "cron", "time-zone", "grace", "external"]
        + (isExternal ? [] : ["input", "limit", "override", "overlap"]))
    let environment: Environment? = try section.environment(among: environments)
    identity = try section.runbook(in: environment)
    guard let times = try section.one("cron") else {
      throw section.lacks("cron", example: "0 3 * * *")
    }
    guard let zone = try section.zone() ?? environment?.zone else {
      throw section.lacks("time-zone", example: "Europe/Paris")
    }
    (name, self.zone) = (section.name, zone)
    if let quartz = times.value.flatMap(QuartzExpression.init) {
      throw times.mistake(
        "this is a Quartz expression, which has seconds and counts Sunday as 1",
        help: quartz.translation.map { "write `cron = \($0)`" }
          ?? "use five fields, without seconds, years or `W`, and name the weekdays")
    }
    if times.value?.contains(/\?\s+\S+\s+(\S*[,\-])?[0-9]\S*$/) == true {
      throw times.mistake(
        "`?` comes from Quartz, which counts Sunday as 1, while cron counts Monday",
        help: "name the weekdays, as in mon-fri or sat#2")
    }
    cron = try times.read(
      "minute, hour, day, month and weekday of a time that exists, such as 30 3 * * mon-fri",
      Cron.init)
    inputs = try section.inputs()
    limit = try section.one("limit")?.read("hosts or groups") { $0 }
    let possible = Safeguard.overridable(by: "run")
    let named: [Safeguard] = try section.all(
      "override", "one of " + possible.map(\.rawValue).joined(separator: ", ")
    ) { name in
      possible.first { $0.rawValue == name }
    }
    grace =
      try section.one("grace")?.read("a duration of at least 1m") { text in
        Period(argument: text)?.milliseconds.flatMap { $0 >= 60_000 ? $0 : nil }
      } ?? 3_600_000
    mayOverlap = try section.flag("overlap") || named.contains(.overlap)
    overrides = (named + (mayOverlap ? [.overlap] : [])).withoutRepeats
  }

  static let personPrefix: String = "schedule "

  /// The name under which it starts runs.
  package var person: String { Self.personPrefix + name }

  /// With other times, or another starter, it is another schedule: nothing was due before the change.
  var cursorName: String {
    "\(person) settled \(cron.text) \(zone.name)" + (isExternal ? " external" : "")
  }

  /// Those of `reprise run`.
  var arguments: [String] {
    let options: [String?] = [
      identity.environment.map { "--environment=" + $0 }, limit.map { "--limit=" + $0 },
    ]
    return [identity.name] + options.compactMap(\.self)
      + inputs.map { "--input=\($0.key)=\($0.value)" }.sorted() + overrides.map(\.argument)
  }

  package func next(after time: Timestamp) -> Timestamp { cron.next(after: time, in: zone) }

  /// The same on every server, and whatever else is changed about the schedule. No guest has an empty name.
  func key(for due: Timestamp) -> StartKey {
    StartKey(key: ["", person, String(due.milliseconds)], request: [])
  }

  /// Whether a run, or the record of a start that did not happen, is one of its own.
  package func includes(_ run: RunSummary) -> Bool {
    run.identity == identity && (isExternal || run.operator == person)
  }

  package var clock: ClockText {
    var clock = ClockText { [zone] in zone.offset(at: $0) }
    clock.zone = { [zone] _ in zone.name }
    return clock
  }
}

extension RunKind {
  package var isScheduled: Bool { `operator`.hasPrefix(Schedule.personPrefix) }
}
