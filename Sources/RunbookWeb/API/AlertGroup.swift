import RunbookCore

/// A notification from Alertmanager's webhook: one group of alerts, repeated for as long as it fires.
struct AlertGroup {
  /// Identifies this occurrence of the group, however often it is repeated and whichever alerts join it.
  /// Nil if nothing is firing.
  let episode: [String]?

  init(_ body: JSONBody) throws {
    let group = try body.required("groupKey")
    guard let alerts = body["alerts"]?.elements else {
      throw JSONBody.invalid("`alerts` must be an array.")
    }
    var starts: [String] = []
    for alert in alerts {
      guard case .string(let status)? = alert["status"],
        case .string(let start)? = alert["startsAt"]
      else { throw JSONBody.invalid("Each alert needs `status` and `startsAt`.") }
      if status == "firing" { starts.append(start) }
    }
    // The text of a time with a fraction would sort before the whole second.
    let earliest = starts.min { ($0.prefix(19), $0.count, $0) < ($1.prefix(19), $1.count, $1) }
    episode = earliest.map { [group, $0] }
  }
}
