import Glibc
import RunbookCore
import RunbookEngine

extension DatabaseStore {
  package func isStored(in directory: String) -> Bool {
    guard let path = (backend as? SQLiteBackend)?.connection.path else { return false }
    var (own, other) = (stat(), stat())
    return stat(path, &own) == 0 && stat(StateDirectory(path: directory).database, &other) == 0
      && (own.st_dev, own.st_ino) == (other.st_dev, other.st_ino)
  }

  package func archive(in directory: String) async throws(JournalError) -> any RunArchive {
    guard !isStored(in: directory) else { throw .other("\(directory) is the state itself") }
    let target = try await DatabaseStore.open(forWriting: true, at: directory)
    return DatabaseArchive(source: self, target: target, directory: directory)
  }
}

private struct DatabaseArchive: RunArchive {
  let source: DatabaseStore
  let target: DatabaseStore
  let directory: String

  func move(_ run: RunSummary) async throws(JournalError) -> ArchiveObstacle? {
    let (here, there): (any Ownership, any Ownership)
    do throws(JournalError) {
      there = try await target.own(run.id)
      here = try await source.own(run.id)
    } catch {
      if case .owned = error { return .owned }
      throw error
    }
    let result: Result<ArchiveObstacle?, JournalError>
    do throws(JournalError) {
      result = .success(try await move(run, as: here))
    } catch {
      result = .failure(error)
    }
    try await source.thread.run { () throws(JournalError) in
      here.release()
      there.release()
    }
    return try result.get()
  }

  func finish() async throws(JournalError) {
    await target.shelve()
    try await target.thread.run { [backend = target.backend] () throws(JournalError) in
      try (backend as? SQLiteBackend).map(SQLiteSpace.init)?.emptyLog()
    }
    try await ArchivedRuns.addAll(of: target, in: directory, to: source)
  }

  private func move(
    _ run: RunSummary, as owner: any Ownership
  ) async throws(JournalError) -> ArchiveObstacle? {
    let id = run.id
    guard case .intact(let events, let hash) = try await source.verify(id) else { return .damaged }
    // A rollback has started since the run was selected.
    guard events == run.eventCount else { return .owned }
    let left = try await source.read { db in try DatabaseStore.departure(of: id, db) }
    // The history that the archive must have: all but a mark that the run was copied.
    let (count, digest) = left.map { ($0.sequence, $0.hash) } ?? (events, hash)
    if try await needsCopy(id, upTo: count, digest) {
      try await target.write { db in
        if let number = try RunRows.number(of: id, db), try RunRows.head(number, db) != nil {
          try RunRemoval.remove(number, db)
        }
      }
      try await source.copyRows(id, to: target, directory) { () async throws(JournalError) in
        // If the move is interrupted while the run is in both places, only the archive's copy can be rolled back.
        try await source.append(.runCopied(to: directory), to: run, as: owner)
      }
    }
    // The archive may have more events: the run can be rolled back there.
    guard try await has(target, id, event: count, digest),
      case .intact = try await target.verify(id)
    else { return .conflict }
    let isSQLite = source.backend is SQLiteBackend
    return try await source.write { db -> ArchiveObstacle? in
      // A transaction is retried if its acknowledgement was lost.
      guard let number = try RunRows.number(of: id, db) else { return nil }
      let last = try DatabaseStore.departure(of: id, db)?.hash ?? RunRows.head(number, db)?.hash
      guard try owner.assert(number, db), last == digest else { return .owned }
      // Debian's SQLite would write zeros for every deleted page to the log, on a disk that may be full.
      if isSQLite { try db.run("PRAGMA secure_delete = FAST") }
      try RunRemoval.remove(number, db)
      try ArchivedRuns.add([id], to: directory, lastEvent: run.lastEvent.milliseconds, db)
      return nil
    }
  }

  /// Whether the archive lacks the run, or has only an older copy or one that gave the run away.
  private func needsCopy(_ run: String, upTo count: Int, _ hash: [UInt8]) async throws(JournalError)
    -> Bool
  {
    let archived = try await target.read { db -> (events: Int, hash: [UInt8], isLeft: Bool)? in
      if let left = try DatabaseStore.departure(of: run, db) {
        return (left.sequence, left.hash, true)
      }
      let head = try RunRows.number(of: run, db).flatMap { try RunRows.head($0, db) }
      return head.map { ($0.events, $0.hash, false) }
    }
    guard let archived else { return true }
    guard try await has(source, run, event: archived.events, archived.hash) else { return false }
    if archived.isLeft || archived.events < count { return true }
    return try await target.verify(run) != .intact(events: count, head: hash)
  }

  private func has(
    _ store: DatabaseStore, _ run: String, event sequence: Int, _ hash: [UInt8]
  ) async throws(JournalError) -> Bool {
    try await store.read { db in
      try db.first(
        "SELECT hash FROM event WHERE run = ? AND sequence = ?", RunRows(of: run, db).number,
        sequence
      ) { $0.bytes(0) } == hash
    }
  }
}
