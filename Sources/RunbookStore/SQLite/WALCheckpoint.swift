/// Copies the write-ahead log into the database while no connection can commit.
///
/// Before 3.51.3 (and the backports 3.44.6 and 3.50.7), SQLite can lose a commit that resets the log while
/// another connection starts a checkpoint: https://sqlite.org/wal.html#walresetbug. Holding the write lock
/// rules that out. Automatic checkpoints don't hold it, and a FULL one proceeds without it if it is busy. The
/// checkpoint of the last connection to close is safe, because it locks the whole file.
enum WALCheckpoint {
  /// The log size in pages at which SQLite itself would start a checkpoint.
  private static let threshold: Int = 1000

  /// Errors are ignored, as for an automatic checkpoint: the commits are durable in the log, and the next
  /// one tries again.
  static func runIfDue(_ db: SQLiteDatabase, path: String) {
    guard db.takeLogPages() >= threshold else { return }
    try? db.transaction(.writing) {
      // A connection can't checkpoint inside its own transaction.
      try SQLiteDatabase(path).runAll("PRAGMA synchronous = FULL; PRAGMA wal_checkpoint(PASSIVE)")
    }
  }
}
