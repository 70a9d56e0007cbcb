import RunbookCore
import RunbookEngine

extension Environment {
  private static let runsPerRunbook: Int = 10

  /// The hosts of its latest runs, which stand in for an inventory that is missing or can't be read.
  @MainActor func recentHosts(in store: any RunStore) async -> [Host] {
    let kinds = ((try? await store.census()) ?? [:]).keys
    var hosts: Set<Host> = []
    for identity in Set(kinds.map(\.identity)) where identity.environment == name {
      let query = RunQuery(limit: Self.runsPerRunbook) { $0.identity == identity && $0.hasStarted }
      for run in (try? await store.runs(query)) ?? [] {
        // A damaged run must not keep all others from starting.
        for binding in (try? await store.bindings(of: run.id)) ?? [] {
          hosts.formUnion(binding.hosts + (binding.outside ?? []))
        }
      }
    }
    return Array(hosts)
  }
}
