import RunbookCore

/// A question about a state's runs, which the store answers from its indexes.
package struct RunQuery: Sendable {
  /// How many of the newest matching runs are wanted.
  package var limit: Int
  /// The id of a run: only those that the state has had for longer.
  package var before: String?
  /// Bounds on the time of a run's newest event, both inclusive.
  package let activeSince: Timestamp?
  package let idleSince: Timestamp?
  package let isWanted: @Sendable (RunKind) -> Bool
  /// Runs that are known to lack one of these are left out. The caller still checks the bindings of the others.
  package var labels: [RunLabel] = []

  package init(
    limit: Int = .max, before: String? = nil, activeSince: Timestamp? = nil,
    idleSince: Timestamp? = nil,
    where isWanted: @escaping @Sendable (RunKind) -> Bool = { _ in true }
  ) {
    (self.limit, self.before, self.isWanted) = (limit, before, isWanted)
    (self.activeSince, self.idleSince) = (activeSince, idleSince)
  }

  package func matches(_ run: RunSummary) -> Bool {
    run.lastEvent >= activeSince ?? run.lastEvent && run.lastEvent <= idleSince ?? run.lastEvent
      && isWanted(run.kind)
  }
}

/// Reads the runs that match a query a page at a time, so that any number of them takes little memory.
package struct RunCursor: Sendable {
  /// How many matched at the start. One that has changed or gone since is left out.
  package let count: Int
  private let store: any RunStore
  private let query: RunQuery
  private var marks: ArraySlice<RunMark>
  private var page: ArraySlice<RunSummary> = []
  /// Most searches end within the first few runs.
  private var pageSize: Int = 8

  package init(_ query: RunQuery, in store: any RunStore, isOldestFirst: Bool = false)
    async throws(JournalError)
  {
    let newestFirst = try await store.marks(query)
    (self.store, self.query, count) = (store, query, newestFirst.count)
    marks = (isOldestFirst ? newestFirst.reversed() : newestFirst)[...]
  }

  package mutating func next() async throws(JournalError) -> RunSummary? {
    while page.isEmpty, !marks.isEmpty {
      let found = try await store.summaries(of: Array(marks.prefix(pageSize)))
      page = found.compactMap(\.self).filter(query.matches)[...]
      (marks, pageSize) = (marks.dropFirst(pageSize), 128)
    }
    return page.popFirst()
  }
}

extension RunStore {
  /// Newest first.
  package func runs(_ query: RunQuery) async throws(JournalError) -> [RunSummary] {
    try await summaries(of: marks(query)).compactMap(\.self).filter(query.matches)
  }

  /// Nil if no run has this id.
  package func summary(ifAny run: String) async throws(JournalError) -> RunSummary? {
    guard RunID.isValid(run) else { return nil }
    do throws(JournalError) {
      return try await summary(of: run)
    } catch .noSuchRun {
      return nil
    }
  }

  /// The newest run of a runbook, which is given by its plain name, its listed name or its whole identity.
  ///
  /// - Parameter isMeant: the newest unfinished run that passes this test is preferred.
  package func latest(
    of name: String, among isVisible: @escaping @Sendable (RunKind) -> Bool = { _ in true },
    where isMeant: (@Sendable (RunSummary) -> Bool)? = nil
  ) async throws(JournalError) -> RunSummary? {
    @Sendable func whole(_ kind: RunKind) -> String {
      "\(kind.identity.name)@\(kind.identity.environment ?? "")"
    }
    @Sendable func isOwn(_ kind: RunKind) -> Bool {
      kind.hasStarted && [kind.runbook, kind.identity.name, whole(kind)].contains(name)
        && isVisible(kind)
    }
    let kinds = try await census().keys.filter(isOwn)
    // The latest run of any environment would too often be that of the wrong one.
    if Set(kinds.map(\.identity.environment)).count > 1 {
      throw .ambiguousRun(name, matches: Set(kinds.map(whole)).sorted())
    }
    if kinds.isEmpty { return nil }
    if let isMeant {
      var unfinished = try await RunCursor(RunQuery { isOwn($0) && !$0.isOver }, in: self)
      while let run = try await unfinished.next() {
        if isMeant(run) { return run }
      }
    }
    return try await runs(RunQuery(limit: 1, where: isOwn)).first
  }

  /// The run that was worked on last. On a tie, the newer run wins.
  func lastActive(among isVisible: @escaping @Sendable (RunKind) -> Bool)
    async throws(JournalError) -> RunSummary?
  {
    @Sendable func counts(_ kind: RunKind) -> Bool { kind.hasStarted && isVisible(kind) }
    let times = try await census().filter { counts($0.key) }.map(\.value.lastEvent)
    guard let time = times.max() else { return nil }
    return try await runs(RunQuery(activeSince: time, where: counts)).max {
      $0.lastEvent < $1.lastEvent
    }
  }
}
