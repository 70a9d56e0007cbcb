import RunbookCore
import RunbookEngine

/// Stores runs in an SQLite file or a PostgreSQL database.
///
/// A class because it owns the connection. Several processes may have the store open at once: each writes its
/// own runs, and none blocks the others outside a transaction. Every read uses one short snapshot. All
/// database work runs on a dedicated thread.
package final class DatabaseStore: RunStore {
  let thread: JournalThread
  let backend: any Backend
  private let plans: DecodedParts<Plan> = DecodedParts(.plan)
  private let sources: DecodedParts<[String: String]> = DecodedParts(.sources)

  /// Opens the state at `place`: a directory, or the address of a database (`postgres://…`).
  ///
  /// - Parameters:
  ///   - forWriting: creates the state if it is missing. If false, write access is needed only at the first
  ///     write, so a read-only directory can be read.
  ///   - busySeconds: how long to wait for locks held by other processes.
  /// - Throws: `notFound`, `notWritable` (also where a writer that died left its log in a directory that
  ///   can't be written), `full`, `damaged`, `newerVersion`, `networkFilesystem`, `busy`, `away`.
  package static func open(
    forWriting: Bool = false, at place: String, busySeconds: Int = 30
  ) async throws(JournalError) -> DatabaseStore {
    let thread = JournalThread(name: "journal")
    return try await thread.run { () throws(JournalError) in
      let backend: any Backend =
        if let address = PostgresAddress(place) {
          try PostgresBackend(address, forWriting: forWriting)
        } else {
          try SQLiteBackend(place, forWriting: forWriting, busySeconds: busySeconds)
        }
      return DatabaseStore(backend, thread)
    }
  }

  private init(_ backend: any Backend, _ thread: JournalThread) {
    self.backend = backend
    self.thread = thread
  }

  package func runs(limit: Int = 1000) async throws(JournalError) -> [RunSummary] {
    try await withOwners(read { db in try SummaryRows.newest(limit, db) })
  }

  package func openRuns() async throws(JournalError) -> [RunSummary] {
    try await withOwners(read { db in try SummaryRows.open(db) })
  }

  package func ids(beginningWith prefix: String, limit: Int) async throws(JournalError) -> [String] {
    // Not a range of the index: in some collations, that would miss ids.
    try await read { db in
      try db.all(
        """
        SELECT id FROM run WHERE id LIKE ? AND (SELECT count(*) FROM summary WHERE summary.run = run.number) > 0
        ORDER BY number + 0 DESC LIMIT ?
        """, prefix + "%", limit
      ) { try $0.text(0) }
    }
  }

  package func summaries(of marks: [RunMark]) async throws(JournalError) -> [RunSummary?] {
    if marks.isEmpty { return [] }
    let byNumber = try await read { db in try SummaryRows.some(marks.map(\.number), db) }
    let found = marks.map { byNumber[$0.number] }
    var owned = try await withOwners(found.compactMap(\.self))[...]
    return found.map { $0 == nil ? nil : owned.popFirst() }
  }

  package func summary(of run: String) async throws(JournalError) -> RunSummary {
    let found = try await read { db in try SummaryRows.one(run, db) }
    guard let summary = try await withOwners(found.map { [$0] } ?? []).first else {
      throw .noSuchRun(run, suggestions: [])
    }
    return summary
  }

  private func withOwners(_ summaries: [RunSummary]) async throws(JournalError) -> [RunSummary] {
    let owners = try await thread.run { [backend] () throws(JournalError) in
      try backend.owners(of: summaries.map(\.id))
    }
    return summaries.map { summary in
      var summary = summary
      summary.owner = owners[summary.id]
      if summary.owner != nil, summary.state == .interrupted { summary.state = .running }
      return summary
    }
  }

  package func source(of run: String) async throws(JournalError) -> RunSource {
    try await read { [plans, sources] db in
      let rows = try RunRows(of: run, db)
      return try RunSource(
        description: rows.description(), plan: plans.value(of: rows, db), sources: sources.value(of: rows, db),
        binding: rows.binding())
    }
  }

  package func bindings(of run: String) async throws(JournalError) -> [Binding] {
    try await read { db in try RunRows(of: run, db).bindings() }
  }

  package func facts(
    of run: String, after sequence: Int = 0, limit: Int = .max
  ) async throws(JournalError) -> [StoredFact] {
    try await read { db in try RunRows(of: run, db).facts(after: sequence, limit: limit) }
  }

  package func snapshot(of run: String) async -> StoredSnapshot? {
    // For example, a role that may only read has no privilege on a table that was created later.
    try? await read { db in try SnapshotRows.read(run: RunRows(of: run, db).number, db) }
  }

  package func output(
    of run: String, key: AttemptKey, _ stream: OutputStream,
    from start: OutputPosition = OutputPosition(), limit: Int = 256 << 10
  ) async throws(JournalError) -> [OutputPiece] {
    try await read { db in
      let name = OutputName(run: try RunRows(of: run, db).number, key: key, stream: stream)
      return try OutputRows.pieces(of: name, from: start, limit: limit, db)
    }
  }

  /// Reads the run in pages, each from its own snapshot, so the owner can keep writing. Events appended
  /// meanwhile are verified too.
  package func verify(_ run: String) async throws(JournalError) -> ChainVerdict {
    var check: ChainCheck?
    while true {
      let start = check
      let page: Result<(ChainCheck, isLast: Bool), ChainBreach> = try await read { db in
        do {
          return .success(try RunRows(of: run, db).verify(after: start))
        } catch let breach as ChainBreach {
          return .failure(breach)
        }
      }
      switch page {
      case .failure(let breach): return .broken(breach)
      case .success((let next, true)): return .intact(events: next.sequence, head: next.hash)
      case .success((let next, false)): check = next
      }
    }
  }

  package func event(
    hash: [UInt8]
  ) async throws(JournalError) -> (run: String, sequence: Int)? {
    try await read { db in
      try db.first(
        """
        SELECT run.id, event.sequence FROM event JOIN run ON run.number = event.run
        WHERE event.hash = ?
        """, hash
      ) { (try $0.text(0), try $0.int(1)) }
    }
  }

  package func createRun(_ source: RunSource) async throws(JournalError) -> any Journal {
    precondition(RunID.isValid(source.description.id), "run id \(source.description.id)")
    await shelve()
    return try await thread.run { [self] () throws(JournalError) in
      let stored = try StoredSource(source)
      let ownership = try backend.own(stored.id, isNew: true)
      guard try backend.read({ try RunRows.number(of: stored.id, $0) }) == nil else {
        throw .other("run \(stored.id) already exists")
      }
      return RunJournal(
        run: stored.id, epoch: 1, backend: backend, thread: thread, ownership: ownership,
        head: ChainHead(number: nil, sequence: 0, hash: stored.start),
        beginning: Beginning(
          source: stored, hosts: source.binding.hosts.count,
          receivers: source.plan.receivers?.count ?? 0))
    }
  }

  /// If the previous owner appends before the new owner's first batch, that batch throws `superseded`. This
  /// can happen if somebody removed the lock file by hand.
  package func takeOver(
    run: String
  ) async throws(JournalError) -> (journal: any Journal, stored: StoredRun) {
    try await thread.run { [self] () throws(JournalError) in
      _ = try backend.read { try RunRows(of: run, $0).number }
      let ownership = try backend.own(run, isNew: false)
      let (stored, head) = try backend.read { try RunRows(of: run, $0).load() }
      let journal = RunJournal(
        run: run, epoch: stored.epoch, backend: backend, thread: thread, ownership: ownership,
        head: head, beginning: nil)
      return (journal, stored)
    }
  }

  package func reserve(_ run: String) async throws(JournalError) -> Reservation? {
    let ownership = try await thread.run { [backend] () throws(JournalError) in
      try backend.reserve(run)
    }
    return ownership.map { [thread] ownership in
      Reservation(word: ownership.word) { thread.perform { ownership.release() } }
    }
  }

  package func request(
    _ kind: OperatorRequest.Kind, of run: String, by name: String
  ) async throws(JournalError) -> Int {
    try await write { db in
      try RequestRows.insert(kind, run: RunRows(of: run, db).number, by: name, db)
    }
  }

  package func answer(to request: Int) async throws(JournalError) -> RequestAnswer? {
    let taken = try await read { db in
      try db.first("SELECT taken FROM request WHERE id = ?", request) { try $0.optional(0, $0.int) }
    }
    return taken?.map { $0 == RequestRows.refused ? .refused : .event($0) }
  }

  package func withdraw(_ request: Int) async throws(JournalError) {
    try await write { db in try RequestRows.refuse(request, db) }
  }

  package func untold() async throws(JournalError) -> [ReceiverPosition] {
    try await read { db in try ReceiverRows.behind(db) }
  }

  package func move(
    _ receiver: ReceiverPosition, to next: ReceiverPosition
  ) async throws(JournalError) -> Bool {
    try await write { db in try ReceiverRows.move(receiver, to: next, db) }
  }

  func read<Success: Sendable>(
    _ work: @escaping @Sendable (any Database) throws -> Success
  ) async throws(JournalError) -> Success {
    try await thread.run { [backend] () throws(JournalError) in try backend.read(work) }
  }

  func write<Success: Sendable>(
    _ work: @escaping @Sendable (any Database) throws -> Success
  ) async throws(JournalError) -> Success {
    try await thread.run { [backend] () throws(JournalError) in try backend.write(work) }
  }
}
