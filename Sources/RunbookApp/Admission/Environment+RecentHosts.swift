import RunbookCore
import RunbookEngine

extension Environment {
  private static let runsPerRunbook: Int = 10

  /// The hosts of its latest runs, which stand in for an inventory that is missing or can't be read.
  @MainActor func recentHosts(in store: any RunStore) async -> [Host] {
    let runs: [RunSummary] = ((try? await store.runs(limit: Int(Int32.max))) ?? []).filter {
      $0.environment == name && $0.notStarted == nil
    }
    var hosts: Set<Host> = []
    for ofRunbook in Dictionary(grouping: runs, by: \.identity.name).values {
      for run in ofRunbook.prefix(Self.runsPerRunbook) {
        // A damaged run must not keep all others from starting.
        for binding in (try? await store.bindings(of: run.id)) ?? [] {
          hosts.formUnion(binding.hosts + (binding.outside ?? []))
        }
      }
    }
    return Array(hosts)
  }
}
