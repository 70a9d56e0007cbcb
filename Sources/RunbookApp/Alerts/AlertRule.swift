import RunbookCore

/// `[alert NAME]`: which runbook a webhook starts, and which fields of its JSON give the host and the inputs.
package struct AlertRule: Sendable {
  /// The program that sends the webhook. It decides what one alert is, and what identifies it.
  package enum Sender: Hashable, Sendable {
    /// Grafana sends the same format.
    case alertmanager
    case pagerDuty
    /// The whole body is one alert, which this field identifies.
    case other(key: String)
  }

  /// The values that an alert gives to its run.
  struct Values: Hashable, Sendable {
    var host: String?
    let inputs: [String: String]
  }

  package let name: String
  package let identity: RunIdentity
  package let sender: Sender
  private let hostField: String?
  private let inputFields: [String: String]
  private let inputs: [String: String]

  private static let senders: [String: Sender] = [
    "alertmanager": .alertmanager, "grafana": .alertmanager, "pagerduty": .pagerDuty,
  ]

  init(_ section: ConfigurationFile.Section, among environments: [Environment])
    throws(ConfigurationFile.Mistake)
  {
    let known: Sender? = try section.one("sender")?.read("alertmanager, grafana or pagerduty") {
      Self.senders[$0]
    }
    try section.refuseAll(
      but: ["runbook", "environment", "sender", "host-from", "input-from", "input"]
        + (known == nil ? ["key-from"] : []))
    func field(_ key: String) throws(ConfigurationFile.Mistake) -> String? {
      try section.one(key)?.read("a field such as labels.instance") { $0 }
    }
    let other: Sender? = try field("key-from").map(Sender.other)
    guard let sender = known ?? other else {
      throw section.lacks("sender", example: "alertmanager")
    }
    (name, self.sender) = (section.name, sender)
    identity = try section.runbook(in: section.environment(among: environments))
    hostField = try field("host-from")
    inputs = try section.inputs()
    inputFields = try section.inputs("input-from", form: "NAME=FIELD")
    if let twice = Set(inputs.keys).intersection(inputFields.keys).min() {
      throw section.all("input-from")[0].mistake(
        "the input `\(twice)` is set twice", help: "remove one")
    }
  }

  /// A field that is missing is an error even if its input has a default, which may reach further than the alert does.
  func values(of alert: Alert) throws(RunLauncher.Refusal) -> Values {
    var all: [String: String] = inputs
    for (name, field) in inputFields.sorted(by: { $0.key < $1.key }) {
      all[name] = try alert.text(of: field)
    }
    return Values(host: try hostField.map(alert.text), inputs: all)
  }
}
