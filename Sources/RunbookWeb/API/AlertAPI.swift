import HTTPTypes
import Hummingbird
import RunbookApp
import RunbookCore

/// The webhooks that the configuration defines with `[alert NAME]`.
@MainActor struct AlertAPI {
  let runs: RunCache
  let starter: AlertStarter

  func register(on routes: RouterGroup<Visit>) {
    routes.post("alerts/:alert") { try await deliver($1) }
  }

  private func deliver(_ visit: Visit) async throws -> Response {
    let name: String = try visit.parameter("alert")
    guard let rule = ServiceConfiguration.current?.content.alerts.first(where: { $0.name == name }),
      visit.guest.rights.has(.view, for: rule.identity)
    else { throw HTTPError(.notFound, message: "There is no such alert.") }
    guard visit.query.isEmpty else { throw JSONBody.invalid("This route takes no parameters.") }
    guard visit.guest.rights.has(.start, for: rule.identity) else {
      throw RunControl.Refusal.lacks(.start)
    }
    let alerts: [Alert] = try JSONBody(visit, fields: nil).alerts(from: rule.sender)
    if alerts.isEmpty { return Response(status: .noContent) }
    let started: [(run: String, isNew: Bool)] = try await starter.start(
      alerts, by: rule, for: visit.guest)
    var items: [RunResource] = []
    for (id, _) in started { items.append(try await RunResource(id, in: runs, for: visit.guest)) }
    return try .json(["items": items], status: started.contains(where: \.isNew) ? .created : .ok)
  }
}

extension JSONBody {
  func alerts(from sender: AlertRule.Sender) throws -> [Alert] {
    do { return try Alert.firing(in: value, from: sender) } catch { throw Self.invalid(error.text) }
  }
}
