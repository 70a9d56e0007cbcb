import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport

/// The inputs that runs were given, as the list shows them. Masking them takes a run's plan, so this class keeps them.
@MainActor final class ListedInputs {
  /// Inputs change only when a process takes the run over.
  private struct Key: Hashable {
    let run: String
    let started: Timestamp
    let owner: Int?
    let events: Int?
  }

  private static let mostKept: Int = 5000
  private let store: any RunStore
  private var known: [Key: Task<[RunInput]?, Never>] = [:]

  init(store: any RunStore) { self.store = store }

  /// By the runs' ids. A run that can't be read has none.
  func of(_ runs: [RunSummary]) async -> [String: [RunInput]] {
    if known.count > Self.mostKept { known = [:] }
    // All at once: one after the other, each read would wait for all other work on the store.
    let readings = runs.map { run in
      let key = Key(
        run: run.id, started: run.started, owner: run.owner?.process,
        events: run.state == .running ? nil : run.eventCount)
      let reading = known[key] ?? Task { try? await read(run.id) }
      known[key] = reading
      return (key, reading)
    }
    var inputs: [String: [RunInput]] = [:]
    for (key, reading) in readings {
      inputs[key.run] = await reading.value
      if inputs[key.run] == nil { known[key] = nil }
    }
    return inputs
  }

  private func read(_ run: String) async throws -> [RunInput] {
    let bindings = try await store.bindings(of: run)
    guard let binding = bindings.last, !binding.inputs.isEmpty else { return [] }
    let plan = try await bindings.count > 1 ? store.state(of: run).plan : store.source(of: run).plan
    return RunInput.all(of: plan, binding).filter { $0.source == .given }
  }
}
