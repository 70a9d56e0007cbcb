import RunbookCore

/// What the events of releases before 2.0 mean today.
///
/// Events are hash-chained, so they are converted each time they are read, and never rewritten. Those releases
/// expressed some facts only through a name or a message. The texts here are thus part of the stored format.
enum OldEvents {
  /// An event of a kind that is no longer written.
  static func event(_ name: String, _ json: Fields) throws(EventCodingError) -> Event {
    switch name {
    // This event only made still older releases refuse the run.
    case "featureUsed":
      return try .retired(fields: ["event": name, "feature": json("feature")], meaning: [])
    case "driftIgnored":
      let person: String = try json("by")
      return .retired(
        fields: ["event": name, "by": person], meaning: drift.map { .overridden($0, by: person) })
    default: throw .unknown(what: "event", name: name)
    }
  }

  /// The safeguards that `resume --ignore-drift` passed.
  private static let drift: [Safeguard] = [
    .missedStep, .lastingCheck, .movedRole, .reinstalledHost, .replacedHost, .rollbackLock,
    .lostCopy,
  ]

  /// The answer for an `ownerTook` without the field `standby`.
  static func isStandby(_ json: Fields) throws(EventCodingError) -> Bool {
    try (json("operator") as String).hasPrefix("standby@")
  }

  /// The cause of a `hostGivenUp` that names none.
  static func giveUpCause(_ json: Fields) throws(EventCodingError) -> GiveUpCause {
    let (reason, isDistrusted): (String, Bool?) = try (json("reason"), json("distrusted"))
    if isDistrusted == true { return .distrusted }
    if reason.hasPrefix("its host key is not known") { return .unknownHostKey }
    return reason == "it has nothing left of this run" ? .stateMissing : .unreachable
  }

  /// The stop reason `answered` was stored as `detached`, with a flag.
  static func wasAnswered(_ json: Fields) throws(EventCodingError) -> Bool {
    try json("answered") ?? false
  }

  /// The answer for the stop reason `stateUnusable` without the field `forgotten`.
  static func isForgotten(_ json: Fields) throws(EventCodingError) -> Bool {
    try (json("detail") as String).hasSuffix(" has nothing left of the run")
  }

  /// A failed download was stored as `notStarted`, with a phrase before its reason.
  static func downloadProblem(in reason: String) -> String? {
    let phrase: String = "the file can't be downloaded: "
    return reason.hasPrefix(phrase) ? String(reason.dropFirst(phrase.count)) : nil
  }
}
