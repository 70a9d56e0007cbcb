import RunbookCore
import RunbookEngine
import RunbookSystem

/// The container clients that a run's local steps call, as in `docker restart app`. Reprise can't pass them the run's
/// place, so the current context has to lead there.
struct LocalClients: Sendable {
  /// One host for each such client.
  private let hosts: [Host]

  init(of state: RunState) {
    let placed = state.binding.hosts.filter {
      $0.containerPlace != nil && $0.containerClient?.machine == nil
    }
    let local =
      placed.isEmpty
      ? []
      : state.index.steps.filter { step in
        step.runsOnEngine
          && (step.rollbackText != nil || state.tasks[TaskID(step.path)]?.hasSucceeded != true)
      }
    let words = Set(local.flatMap(state.plan.wordsOfCode))
    let called = placed.filter { words.contains($0.containerClient?.program.rawValue ?? "") }
    hosts = Dictionary(grouping: called, by: \.containerClient?.placeKey).values.compactMap(\.first)
  }

  /// Nil if each client leads where it did. Blocks the calling thread.
  func refusal() -> TransportError? {
    for host in hosts {
      guard let client = host.containerClient, let meant = host.place,
        let now = ContainerPlaces.present(of: client.placeKey),
        (now.endpoint, now.namespace) != (meant.endpoint, meant.namespace)
      else { continue }
      return .refused(
        "a local step calls \(client.program.rawValue), which now leads to \(now), but this run works in \(meant)",
        remedy: "switch back to that context")
    }
    return nil
  }
}
