/// Deletes a run from all tables, in the caller's transaction.
enum RunRemoval {
  static func remove(_ run: Int, _ db: any Database) throws {
    // PostgreSQL limits the time of a statement, and a run may have gigabytes of output.
    let page = """
      DELETE FROM output WHERE piece IN (SELECT piece FROM output WHERE run = ? LIMIT 1000)
      RETURNING piece
      """
    while try !db.all(page, run, read: { try $0.int(0) }).isEmpty {}
    try Shelves.takeOff(run, db)
    try SharedParts.release(run, db)
    for table in ["event", "request", "summary", "held", "told", "head"] {
      try db.run("DELETE FROM \(table) WHERE run = ?", run)
    }
    try db.run("DELETE FROM run WHERE number = ?", run)
  }
}
