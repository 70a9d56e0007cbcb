import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// Starts the runs that the alerts of a delivery call for: one for each host and set of inputs that they name.
@MainActor package final class AlertStarter {
  private let launcher: RunLauncher
  private let store: any RunStore
  /// The runbooks with a `rolling` for which an alert's run is being started.
  private var starting: Set<RunIdentity> = []

  package init(_ launcher: RunLauncher, store: any RunStore) {
    self.launcher = launcher
    self.store = store
  }

  /// An alert that is refused does not hold up the others. The first refusal is thrown at the end, so that the sender
  /// repeats the delivery.
  package func start(_ alerts: [Alert], by rule: AlertRule, for guest: Invitations.Guest)
    async throws -> [(run: String, isNew: Bool)]
  {
    let isRolling: Bool = PlanIndex(try launcher.catalog.inputs(of: rule.identity, for: guest).plan)
      .nodes
      .contains { $0.loop?.group != nil }
    var refusals: [any Error] = []
    var fleets: [[String: String]: RunState] = [:]
    var work: [(values: AlertRule.Values, alert: Alert)] = []
    for alert in alerts {
      do {
        var values: AlertRule.Values = try rule.values(of: alert)
        if let named = values.host {
          let fleet: RunState =
            if let known = fleets[values.inputs] { known } else {
              try await launcher.fleet(
                of: launcher.request(
                  for: rule.identity, inputs: values.inputs, limit: nil, by: guest))
            }
          fleets[values.inputs] = fleet
          values.host = try fleet.host(namedByAlert: named)
        }
        work.append((values, alert))
      } catch { refusals.append(error) }
    }
    var started: [(run: String, isNew: Bool)] = []
    for values in work.map(\.values).withoutRepeats {
      guard let alert = Alert.oldest(of: work.filter { $0.values == values }.map(\.alert)) else {
        continue
      }
      do {
        started.append(
          try await start(
            alert, with: values, by: rule, for: guest, takingTurns: isRolling && values.host != nil)
        )
      } catch { refusals.append(error) }
    }
    if let first = refusals.first { throw first }
    return started
  }

  /// - Parameter takingTurns: runs side by side would work on more hosts at once than the runbook's `rolling` allows.
  private func start(
    _ alert: Alert, with values: AlertRule.Values, by rule: AlertRule, for guest: Invitations.Guest,
    takingTurns: Bool
  ) async throws -> (run: String, isNew: Bool) {
    let request: RunLauncher.Request = try launcher.request(
      for: rule.identity, inputs: values.inputs, limit: values.host, by: guest)
    let key: [String] =
      ["alert", rule.name] + alert.episode + [values.host ?? ""]
      + values.inputs.map { "\($0.key)=\($0.value)" }.sorted()
    if let earlier = try await StartKey(key: [guest.name] + key, request: []).run(in: store) {
      return (earlier.id, false)
    }
    let busy: RunLauncher.Refusal = RunLauncher.Refusal(
      kind: .busy,
      reason:
        "\(rule.identity.name) works on its hosts in turn, and another of its runs is open or has failed."
    )
    if takingTurns, !starting.insert(rule.identity).inserted { throw busy }
    defer { if takingTurns { starting.remove(rule.identity) } }
    if takingTurns, try await isUnfinished(rule.identity) { throw busy }
    return try await launcher.start(
      request, previewed: nil, reason: "alert \(rule.name): \(alert.summary)", as: guest.name,
      idempotencyKey: key)
  }

  /// A `rolling` would not go on to the next host after a failure either.
  private func isUnfinished(_ runbook: RunIdentity) async throws -> Bool {
    if try await store.openRuns().contains(where: { $0.identity == runbook }) { return true }
    return try await store.runs(RunQuery(limit: 1) { $0.identity == runbook && $0.hasStarted })
      .first?.isOver == false
  }
}

extension RunState {
  /// The one host that has this name or address. Monitors add the port that they scrape, as in `web-2:9100`.
  ///
  /// It is never a pattern or a group, so an alert can't select more than one host.
  fileprivate func host(namedByAlert text: String) throws(RunLauncher.Refusal) -> String {
    let bare: String =
      text.wholeMatch(of: /\[(.+)\](?::\d+)?|([^:]+):\d+/).map { String($0.1 ?? $0.2 ?? "") }
      ?? text
    let tests: [(Host) -> Bool] = [
      { $0.name == text }, { $0.name == bare }, { $0.address == bare },
    ]
    let names: [String] =
      tests.lazy.compactMap { binding.hosts.filter($0).map(\.name).withoutRepeats.unlessEmpty }
      .first ?? []
    if names.count == 1,
      (try? HostLimit.hosts(names[0].pieces(between: ","), of: self)) == Set(names)
    {
      return names[0]
    }
    let shown: String = Printable.text(Alert.cut(text))
    throw RunLauncher.Refusal(
      kind: .invalid,
      reason: names.isEmpty
        ? "\(plan.name) has no host `\(shown)`."
        : "`\(shown)` does not stand for exactly one host of \(plan.name).")
  }
}
