import RunbookCore
import RunbookEngine

/// Keeps the runs of schedules from pushing people's runs out of a list. Of those that have ended, a list shows only the
/// newest for each schedule and outcome.
package struct FoldedRuns: Sendable {
  /// The runs that stand for the others, newest first.
  package private(set) var newest: [RunSummary] = []
  /// By the ids of those: how many earlier runs each stands for.
  package private(set) var earlier: [String: Int] = [:]

  package init() {}

  package init(
    among counts: [RunKind: RunCount], in store: any RunStore
  ) async throws(JournalError) {
    for (kind, count) in counts where Self.folds(kind) {
      guard let run = try await store.runs(RunQuery(limit: 1) { $0 == kind }).first else {
        continue
      }
      newest.append(run)
      if count.runs > 1 { earlier[run.id] = count.runs - 1 }
    }
    newest.sort { $0.started > $1.started }
  }

  package static func folds(_ kind: RunKind) -> Bool { kind.isScheduled && kind.outcome != nil }

  /// Puts some of them into a list by their times, without changing the order of the list.
  package static func merge(_ folded: [RunSummary], into runs: [RunSummary]) -> [RunSummary] {
    var (rest, merged) = (folded[...], [RunSummary]())
    for run in runs {
      while let next = rest.first, next.started > run.started { merged.append(rest.removeFirst()) }
      merged.append(run)
    }
    return merged + rest
  }
}
