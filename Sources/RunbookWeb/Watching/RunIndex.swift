import RunbookApp
import RunbookCore
import RunbookEngine

/// The summaries of all runs, kept so that a list reads only the runs that have changed.
@MainActor final class RunIndex {
  /// A run at one `RunMark`. What takes more than its summary is read when it is first needed.
  @MainActor final class Run {
    fileprivate(set) var summary: RunSummary
    fileprivate var bound: Part<Bound> = .unread
    fileprivate var hiddenInputs: Set<String>?
    fileprivate var detailed: (of: RunSummary, is: RunSummary)?

    fileprivate init(_ summary: RunSummary) { self.summary = summary }

    /// A process can come or go without an event only if this holds.
    fileprivate var mayChangeSilently: Bool { summary.owner != nil || summary.ended == nil }
  }

  typealias Bound = (hosts: Set<String>, inputs: [String: Value])

  fileprivate enum Part<Content: Sendable> {
    case unread
    case reading(Task<Content, any Error>)
    case read(Content)
  }

  /// How many runs are read at a time. One by one, each would wait for all other work on the store.
  private static let readAhead: Int = 200

  private let store: any RunStore
  private var byMark: [RunMark: Run] = [:]
  private var newestFirst: [Run] = []
  /// Most runs have the same hosts as many others, and share one set.
  private var hostSets: Set<Set<String>> = []
  private var reading: Task<Void, any Error>?
  private var nextReading: Task<Void, any Error>?

  /// The state of a run whose page somebody has open.
  private let watchedState: @MainActor (_ run: String) async -> RunState?

  init(store: any RunStore, watchedState: @escaping @MainActor (String) async -> RunState?) {
    (self.store, self.watchedState) = (store, watchedState)
  }

  /// Newest first, and as of a moment after the call.
  func runs(visibleTo guest: Invitations.Guest) async throws -> [Run] {
    try await refresh()
    return guest.rights.seesEverything ? newestFirst : newestFirst.filter { guest.sees($0.summary) }
  }

  /// Every host that the run has had, and its present inputs.
  func binding(of run: Run) async throws -> Bound {
    try await part(\.bound, of: run) { [self] summary in
      let bindings = try await ifReadable { try await store.bindings(of: summary.id) } ?? []
      let hosts = hostSets.insert(Set(bindings.flatMap(\.hosts).map(\.name))).memberAfterInsert
      return (hosts, bindings.last?.inputs ?? [:])
    }
  }

  /// Whether the run's pages show the input. A filter that matched any other would confirm a guess.
  func shows(_ input: String, of run: Run) async throws -> Bool {
    if run.hiddenInputs == nil {
      run.hiddenInputs = try await ifReadable { try await store.state(of: run.summary.id) }?
        .hiddenInputs
    }
    return run.hiddenInputs?.contains(input) == false
  }

  /// With what only the runs' events tell.
  func detailed(_ runs: some Sequence<Run>) async throws -> [RunSummary] {
    var summaries: [RunSummary] = []
    for run in runs {
      let summary = run.summary
      // A driven run changes between any two lists, and its viewers have read most of its events.
      if summary.owner != nil, let state = await watchedState(summary.id) {
        summaries.append(try await store.detailed(summary, state: state))
        continue
      }
      if summary.hasDetails, run.detailed?.of != summary {
        run.detailed = (summary, try await store.detailed(summary))
      }
      summaries.append(run.detailed?.is ?? summary)
    }
    return summaries
  }

  /// Reads a part once for all who ask, and with it that of the next runs in the list.
  private func part<Content>(
    _ part: ReferenceWritableKeyPath<Run, Part<Content>>, of run: Run,
    _ read: @escaping @MainActor (RunSummary) async throws -> Content
  ) async throws -> Content {
    @discardableResult func start(_ run: Run) -> Task<Content, any Error> {
      let task = Task {
        var outcome: Part<Content> = .unread
        defer { run[keyPath: part] = outcome }
        let content = try await read(run.summary)
        outcome = .read(content)
        return content
      }
      run[keyPath: part] = .reading(task)
      return task
    }
    switch run[keyPath: part] {
    case .read(let content): return content
    case .reading(let task): return try await task.value
    case .unread:
      let task = start(run)
      for next in newestFirst.drop(while: { $0 !== run }).prefix(Self.readAhead) {
        if case .unread = next[keyPath: part] { start(next) }
      }
      return try await task.value
    }
  }

  /// Nil for a run that has just been archived, or that only a newer version can read.
  private func ifReadable<Content>(_ read: () async throws -> Content) async throws -> Content? {
    do {
      return try await read()
    } catch JournalError.noSuchRun, JournalError.newerVersion {
      return nil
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
