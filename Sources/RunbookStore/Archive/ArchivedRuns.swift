import RunbookCore
import RunbookEngine

/// The ids of the runs that a state has archived, each as a setting whose value is the archive's directory. Hosts may
/// still keep backups under these ids, so no new run gets one.
enum ArchivedRuns {
  static func setting(of run: String) -> String { "archived run " + run }

  /// In the caller's transaction.
  static func add(_ run: String, to directory: String, _ db: any Database) throws {
    try DatabaseStore.set(setting(of: run), to: directory, db)
  }

  /// Adds the runs that an earlier release has moved to this archive.
  static func addAll(of archive: DatabaseStore, in directory: String, to store: DatabaseStore)
    async throws(JournalError)
  {
    let ids = try await archive.read { db in try db.all("SELECT id FROM run") { try $0.text(0) } }
    let unknown = try await store.read { db in
      try ids.filter {
        try DatabaseStore.setting(setting(of: $0), db) == nil && RunRows.number(of: $0, db) == nil
      }
    }
    if unknown.isEmpty { return }
    try await store.write { db in
      for id in unknown { try add(id, to: directory, db) }
    }
  }
}

extension RunStore {
  /// The archive to which this state has moved the run with this id, if any.
  package func archiveDirectory(of run: String) async throws(JournalError) -> String? {
    try await setting(ArchivedRuns.setting(of: run))
  }
}
