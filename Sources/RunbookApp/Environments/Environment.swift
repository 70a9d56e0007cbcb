import RunbookCore
import RunbookSystem

/// `[environment NAME]`: where runbooks run, with which values, and when.
package struct Environment: Sendable {
  package let name: String
  /// The path of the configuration. The environment's own paths are relative to its directory.
  package let file: String
  package let inventory: String?
  package let inputs: [String: String]
  let secrets: [String: SecretDeclaration.Source]
  private(set) var receivers: [ReceiverDeclaration] = []
  let isCommittedOnly: Bool
  let remindAfter: Period?
  let zone: Zone?
  let offered: [RunbookPattern]
  private let windows: [Window]
  private let freezes: [Freeze]
  /// The file has a change to it that is not in force, because of a mistake.
  var hasUnreadChange: Bool = false

  private static let sources: String =
    "from file PATH [key KEY], from env VARIABLE or from command CODE"

  private static var addressWithCredential: some RegexComponent {
    /^(on\s+failure\s+)?(smtps?:\/\/[^?]*@|https?:\S*\/v2\/enqueue\?\S*routing_key=)/
  }

  init(_ section: ConfigurationFile.Section, in file: String) throws(ConfigurationFile.Mistake) {
    try section.refuseAll(but: [
      "inventory", "offer", "input", "secret", "notify", "remind-after", "time-zone", "window",
      "freeze", "committed-only",
    ])
    (name, self.file) = (section.name, file)
    inventory = try section.one("inventory")?.read("a path") {
      Path.join(Path.directory(of: file), $0)
    }
    offered = try section.all(
      "offer", "one name from `reprise list`, or DIR/*", RunbookPattern.init(argument:))
    inputs = try section.inputs()
    secrets = try section.named("secret", "a name, and then " + Self.sources) { text, line in
      guard let match = text.wholeMatch(of: /([a-z][a-z0-9_]*)\s+(.+)/) else { return nil }
      return Self.source(String(match.2), at: Origin(file: file, line: line, column: 1)).map {
        (String(match.1), $0)
      }
    }
    isCommittedOnly = try section.flag("committed-only")
    remindAfter = try section.one("remind-after")?.read(
      "a duration such as 30m, or never", Period.init(argument:))
    zone = try section.zone()
    windows = try section.all(
      "window", "days, hours or both, such as Mon-Thu 22:00-04:00", Window.init)
    freezes = try section.all(
      "freeze", "a period and a reason, such as 2026-12-20 18:00 to 2027-01-03: year end",
      Freeze.init)
    if zone == nil, !windows.isEmpty || !freezes.isEmpty {
      throw section.lacks("time-zone", example: "Europe/Paris")
    }
    for setting in section.all("notify") {
      let origin = Origin(file: file, line: setting.line, column: 1)
      if setting.value?.contains(Self.addressWithCredential) == true {
        throw setting.mistake(
          "the password or routing key in this address would be stored with every run",
          help: "save the address in a file, and write `from file PATH` in its place")
      }
      receivers.append(
        try setting.read("`on failure` or nothing, and then a URL, " + Self.sources) {
          Self.receiver($0, at: origin)
        })
    }
  }

  /// It restricts when runs may start, or what they may run.
  package var isProtected: Bool { isCommittedOnly || !windows.isEmpty || !freezes.isEmpty }

  package func offers(_ runbook: String) -> Bool {
    offered.isEmpty || offered.contains { $0.matches(runbook) }
  }

  /// Nil if work may start at that time.
  package func blackout(at time: Timestamp, overriding overrides: Set<Safeguard> = []) -> Blackout?
  {
    // The change may be a window or a freeze.
    if hasUnreadChange,
      let needed = Safeguard.calendar.filter({ !overrides.contains($0) }).unlessEmpty
    {
      return Blackout(safeguards: needed, reason: "\(name) is " + Blackout.untilCorrected)
    }
    guard let zone else { return nil }
    let now = zone.wallTime(at: time)
    var causes: [(safeguard: Safeguard, text: String)] = []
    if let freeze = freezes.first(where: { $0.contains(now) }) {
      causes.append((.freeze, "frozen (\(freeze.text); \(zone.name))"))
    }
    if !windows.isEmpty, !windows.contains(where: { $0.contains(now) }) {
      causes.append(
        (
          .window,
          "outside its windows (\(windows.map(\.text).joined(separator: ", ")); \(zone.name))"
        ))
    }
    causes.removeAll { overrides.contains($0.safeguard) }
    if causes.isEmpty { return nil }
    return Blackout(
      safeguards: causes.map(\.safeguard),
      reason: "\(name) is " + causes.map(\.text).joined(separator: " and "))
  }

  private static func source(_ text: String, at origin: Origin) -> SecretDeclaration.Source? {
    if let match = text.wholeMatch(of: /from\s+env\s+([A-Za-z_]\w*)/) {
      return .environment(String(match.1))
    }
    if let match = text.wholeMatch(of: /from\s+command\s+([^`\s].*)/) {
      return .command(Code(text: String(match.1), origin: origin))
    }
    return text.wholeMatch(of: /from\s+file\s+([^"'~\s].*?)(?:\s+key\s+(\w+))?/).map {
      .file(Path.join(Path.directory(of: origin.file), String($0.1)), key: $0.2.map(String.init))
    }
  }

  private static func receiver(_ text: String, at origin: Origin) -> ReceiverDeclaration? {
    if let match = text.wholeMatch(of: /on\s+failure\s+([hfs].*)/) {
      var receiver = receiver(String(match.1), at: origin)
      receiver?.isForFailures = true
      return receiver
    }
    if text.wholeMatch(of: /(http|smtp)s?:\/\/[!-~]+/) != nil {
      return ReceiverDeclaration(address: Template(text: text), origin: origin)
    }
    return source(text, at: origin).map { source in
      // No runbook can declare this name.
      let secret = SecretDeclaration(
        id: "environment.notify", name: "notify", source: source, origin: origin)
      return ReceiverDeclaration(
        address: Template([.name(secret.id)]), secrets: [secret], origin: origin)
    }
  }
}
