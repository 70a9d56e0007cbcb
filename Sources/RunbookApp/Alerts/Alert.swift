import RunbookCore

/// One firing alert of a webhook's delivery.
package struct Alert: Sendable {
  /// Shared by the alerts that a sender reports together.
  private let group: String
  /// When it began to fire, as the sender writes it. Empty if `group` identifies one occurrence.
  private let start: String
  private let name: String?
  private let fields: JSON

  /// Those of a delivery that call for a run. Throws if it is not in the sender's format.
  package static func firing(in body: JSON, from sender: AlertRule.Sender) throws(Malformed)
    -> [Alert]
  {
    switch sender {
    case .alertmanager:
      guard case .string(let group)? = body["groupKey"] else {
        throw Malformed(text: "`groupKey` is required.")
      }
      guard let alerts = body["alerts"]?.elements else {
        throw Malformed(text: "`alerts` must be an array.")
      }
      var firing: [Alert] = []
      for alert in alerts {
        guard case .string(let status)? = alert["status"],
          case .string(let start)? = alert["startsAt"]
        else {
          throw Malformed(text: "Each alert needs `status` and `startsAt`.")
        }
        if status == "firing" {
          firing.append(
            Alert(
              group: group, start: start, name: alert["labels"]?["alertname"]?.text, fields: alert))
        }
      }
      return firing
    case .pagerDuty:
      guard let kind = body["event"]?["event_type"]?.text else {
        throw Malformed(text: "`event.event_type` is required.")
      }
      guard kind == "incident.triggered" else { return [] }
      guard let incident = body["event"]?["data"], let id = incident["id"]?.text else {
        throw Malformed(text: "`event.data.id` is required.")
      }
      return [Alert(group: id, start: "", name: incident["title"]?.text, fields: incident)]
    case .other(let key):
      guard let id = text(of: key, in: body) else { throw Malformed(text: "`\(key)` is required.") }
      return [Alert(group: id, start: "", name: nil, fields: body)]
    }
  }

  package struct Malformed: Error {
    package let text: String
  }

  /// The one that has fired longest. It stands for all of them, however often they are repeated and whichever join them.
  package static func oldest(of alerts: [Alert]) -> Alert? {
    // The text of a time with a fraction would sort before the whole second.
    alerts.min {
      ($0.start.prefix(19), $0.start.count, $0.start) < (
        $1.start.prefix(19), $1.start.count, $1.start
      )
    }
  }

  /// Identifies this occurrence.
  package var episode: [String] { [group, start] }

  /// What the run records.
  package var summary: String {
    let (name, occurrence): (String?, String) = (
      name.map { Self.cut($0) }, Self.cut(start.isEmpty ? group : "since " + start)
    )
    return name.map { "\($0) (\(occurrence))" } ?? occurrence
  }

  static func cut(_ text: String) -> String { String(text.unicodeScalars.prefix(200)) }

  func text(of field: String) throws(RunLauncher.Refusal) -> String {
    if let text = Self.text(of: field, in: fields) { return text }
    throw RunLauncher.Refusal(kind: .invalid, reason: "The alert has no value for `\(field)`.")
  }

  /// Dots separate the keys of a path, but a key may have dots of its own. A number is a position in an array.
  private static func text(of path: String, in value: JSON) -> String? {
    let keys: [String] = path.pieces(between: ".")
    for count in keys.indices.reversed().map({ $0 + 1 }) {
      let key: String = keys.prefix(count).joined(separator: ".")
      guard
        let inner = value[key] ?? UInt16(key).flatMap({ value.elements?.dropFirst(Int($0)).first })
      else { continue }
      if count < keys.count {
        return text(of: keys.dropFirst(count).joined(separator: "."), in: inner)
      }
      return inner.text.flatMap { $0.allSatisfy(\.isWhitespace) ? nil : $0 }
    }
    return nil
  }
}
