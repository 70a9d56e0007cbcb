import RunbookApp
import RunbookCore
import RunbookEngine

/// The summaries of all runs, kept so that a list reads only the runs that have changed.
@MainActor final class RunIndex {
  /// A run at one `RunMark`. What takes more than its summary is read when it is first needed.
  @MainActor final class Run {
    fileprivate(set) var summary: RunSummary
    fileprivate var listedName: String?
    fileprivate var bound: (hosts: Set<String>, inputs: [String: Value])?
    fileprivate var hiddenInputs: Set<String>?
    fileprivate var detailed: (of: RunSummary, is: RunSummary)?

    fileprivate init(_ summary: RunSummary) { self.summary = summary }

    /// A process can come or go without an event only if this holds.
    fileprivate var mayChangeSilently: Bool { summary.owner != nil || summary.ended == nil }
  }

  private let store: any RunStore
  private var byMark: [RunMark: Run] = [:]
  private var newestFirst: [Run] = []
  /// Most runs have the same hosts as many others, and share one set.
  private var hostSets: Set<Set<String>> = []
  private var reading: Task<Void, any Error>?
  private var nextReading: Task<Void, any Error>?

  init(store: any RunStore) { self.store = store }

  /// Newest first, and as of a moment after the call.
  func runs(visibleTo guest: Invitations.Guest) async throws -> [Run] {
    try await refresh()
    if guest.rights.seesEverything { return newestFirst }
    var visible: [Run] = []
    for run in newestFirst where guest.rights.has(.view, for: try await listedName(of: run)) {
      visible.append(run)
    }
    return visible
  }

  /// The name under which the run's runbook is listed. `runbook` alone would not tell `diagnose` from
  /// `patroni/diagnose`.
  func listedName(of run: Run) async throws -> String {
    if let name = run.listedName { return name }
    let name = try await store.description(of: run.summary.id)?.listedName ?? run.summary.runbook
    run.listedName = name
    return name
  }

  /// Every host that the run has had, and its present inputs.
  func binding(of run: Run) async throws -> (hosts: Set<String>, inputs: [String: Value]) {
    if let bound = run.bound { return bound }
    let bindings = try await readBindings(of: run.summary.id)
    let hosts = hostSets.insert(Set(bindings.flatMap(\.hosts).map(\.name))).memberAfterInsert
    run.bound = (hosts, bindings.last?.inputs ?? [:])
    return try await binding(of: run)
  }

  /// The inputs that no page shows in full. A filter that matched them would confirm a guess.
  func hiddenInputs(of run: Run) async throws -> Set<String> {
    if let hidden = run.hiddenInputs { return hidden }
    let state = try await store.state(of: run.summary.id)
    let mask = CredentialMask(state.plan, state.binding)
    let hidden = Set(state.binding.inputs.filter { mask($1.inputText) != $1.inputText }.keys)
    run.hiddenInputs = hidden
    return hidden
  }

  /// With what only the runs' events tell.
  func detailed(_ runs: some Sequence<Run>) async throws -> [RunSummary] {
    var summaries: [RunSummary] = []
    for run in runs {
      let summary = run.summary
      if summary.hasDetails, run.detailed?.of != summary {
        run.detailed = (summary, try await store.detailed(summary))
      }
      summaries.append(run.detailed?.is ?? summary)
    }
    return summaries
  }

  /// None for a run that has just been archived, or that only a newer version can read.
  private func readBindings(of run: String) async throws(JournalError) -> [Binding] {
    do {
      return try await store.bindings(of: run)
    } catch {
      switch error {
      case .noSuchRun, .newerVersion: return []
      default: throw error
      }
    }
  }

  /// All who ask during one reading share the next.
  private func refresh() async throws {
    if nextReading == nil {
      nextReading = Task { [previous = reading] in
        _ = await previous?.result
        (reading, nextReading) = (nextReading, nil)
        try await read()
      }
    }
    try await nextReading?.value
  }

  private func read() async throws {
    let marks = try await store.marks()
    let outdated = marks.filter { byMark[$0]?.mayChangeSilently ?? true }
    for (mark, summary) in zip(outdated, try await store.summaries(of: outdated)) {
      if let known = byMark[mark], let summary {
        known.summary = summary
      } else {
        byMark[mark] = summary.map(Run.init)
      }
    }
    newestFirst = marks.compactMap { byMark[$0] }
    if byMark.count > newestFirst.count + 100 {
      let current = Set(marks)
      byMark = byMark.filter { current.contains($0.key) }
    }
  }
}
