import RunbookApp
import RunbookCore
import RunbookEngine

/// The runs that lists have asked for, kept so that a list reads only those that have changed.
@MainActor final class RunIndex {
  /// A run at one `RunMark`. What takes more than its summary is read when it is first needed.
  @MainActor final class Run {
    fileprivate let mark: RunMark
    fileprivate(set) var summary: RunSummary
    fileprivate var bound: Task<Bound, any Error>?
    fileprivate var hiddenInputs: Set<String>?
    fileprivate var detailed: (of: RunSummary, is: RunSummary)?

    fileprivate init(_ summary: RunSummary, at mark: RunMark) {
      (self.summary, self.mark) = (summary, mark)
    }

    /// A process can come or go without an event only if this holds.
    fileprivate var mayChangeSilently: Bool { summary.owner != nil || summary.ended == nil }
  }

  typealias Bound = (hosts: Set<String>, inputs: [String: Value])

  /// How many runs a search reads at a time. One by one, each would wait for all other work on the store.
  private static let page: Int = 256
  private static let mostKept: Int = 20_000

  let store: any RunStore
  private var byNumber: [Int: Run] = [:]
  /// Most runs have the same hosts as many others, and share one set.
  private var hostSets: Set<Set<String>> = []

  /// The state of a run whose page somebody has open.
  private let watchedState: @MainActor (_ run: String) async -> RunState?

  init(store: any RunStore, watchedState: @escaping @MainActor (String) async -> RunState?) {
    (self.store, self.watchedState) = (store, watchedState)
  }

  /// The newest runs that match the query and pass the test, up to the query's limit.
  ///
  /// - Parameter readsBindings: the test asks for `binding(of:)`.
  func runs(
    _ query: RunQuery, readsBindings: Bool = false,
    where isWanted: (Run) async throws -> Bool = { _ in true }
  ) async throws -> [Run] {
    var (part, found) = (query, [Run]())
    var below = Int.max
    // The test seldom rejects a run. If it does, the search goes on among more and more others.
    for limit in sequence(first: query.limit, next: { $0 < .max / 4 ? $0 * 4 : .max }) {
      part.limit = limit
      let marks = try await store.marks(part)
      var rest = marks.drop { $0.number >= below }
      while !rest.isEmpty {
        let runs = try await read(Array(rest.prefix(Self.page))).filter {
          query.matches($0.summary)
        }
        if readsBindings { for run in runs { _ = reading(of: run) } }
        for run in runs where try await isWanted(run) {
          found.append(run)
          if found.count == query.limit { return found }
        }
        rest = rest.dropFirst(Self.page)
      }
      guard marks.count == limit, let last = marks.last else { break }
      below = last.number
    }
    return found
  }

  /// Every host that the run has had, and its present inputs.
  func binding(of run: Run) async throws -> Bound { try await reading(of: run).value }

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

  /// One for all who ask.
  private func reading(of run: Run) -> Task<Bound, any Error> {
    if let known = run.bound { return known }
    let task = Task { () -> Bound in
      do {
        let bindings = try await ifReadable { try await store.bindings(of: run.summary.id) } ?? []
        let hosts = hostSets.insert(Set(bindings.flatMap(\.hosts).map(\.name))).memberAfterInsert
        return (hosts, bindings.last?.inputs ?? [:])
      } catch {
        run.bound = nil
        throw error
      }
    }
    run.bound = task
    return task
  }

  /// Nil for a run that has just been archived, or that only a newer version can read.
  private func ifReadable<Content>(_ read: () async throws -> Content) async throws -> Content? {
    do {
      return try await read()
    } catch JournalError.noSuchRun, JournalError.newerVersion {
      return nil
    }
  }

  private func read(_ marks: [RunMark]) async throws -> [Run] {
    if byNumber.count > Self.mostKept { (byNumber, hostSets) = ([:], []) }
    var runs = marks.map { mark in byNumber[mark.number].flatMap { $0.mark == mark ? $0 : nil } }
    let outdated = marks.indices.filter { runs[$0]?.mayChangeSilently ?? true }
    for (index, summary) in zip(outdated, try await store.summaries(of: outdated.map { marks[$0] }))
    {
      if let known = runs[index], let summary {
        known.summary = summary
      } else {
        runs[index] = summary.map { Run($0, at: marks[index]) }
        byNumber[marks[index].number] = runs[index]
      }
    }
    return runs.compactMap(\.self)
  }
}
