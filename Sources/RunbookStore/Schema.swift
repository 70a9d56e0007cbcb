import RunbookCore
import RunbookEngine

/// The tables by version, in SQLite's dialect; `PostgresSQL` translates them. Never change a released
/// version: add a migration step after it.
///
/// The version also covers events and plans. A program refuses a later one, so it never misreads a field that it
/// does not know. An owner that was running during a migration still appends in its own format, and uses its own
/// tables: a step may add to them, but must not change or drop any.
enum Schema {
  /// The newest version, which this program reads and writes; stored as SQLite's `user_version`.
  static let version = steps.count
  /// "RPRS": tells our file from any other SQLite file.
  static let applicationID = 0x5250_5253

  /// Brings the file to the newest version, in one transaction.
  static func migrate(_ db: SQLiteDatabase, path: String) throws {
    // In one transaction: another process could create the tables between two queries.
    if try db.transaction(.reading, { try isCurrent(db, path: path) }) { return }
    try db.transaction(.writing) {
      // Another process may have done it while this one waited for the lock.
      if try isCurrent(db, path: path) { return }
      for step in try steps[number("PRAGMA user_version", db)...] { try db.runAll(step) }
      try db.run("PRAGMA application_id = \(applicationID)")
      try db.run("PRAGMA user_version = \(version)")
    }
  }

  /// True for the newest version, false for an older one or an empty file.
  ///
  /// - Throws: `newerVersion`; `damaged` for a file that is not ours.
  static func isCurrent(_ db: any Database, path: String) throws -> Bool {
    let found = try number("PRAGMA user_version", db)
    let application = try number("PRAGMA application_id", db)
    let tables = try number("SELECT count(*) FROM sqlite_schema", db)
    guard application == applicationID || found == 0 && tables == 0 && application == 0 else {
      throw Damage(detail: "not a file of reprise")
    }
    guard found <= version else {
      throw JournalError.newerVersion(path: path, found: found, supported: version)
    }
    return found == version
  }

  private static func number(_ sql: String, _ db: any Database) throws -> Int {
    try db.first(sql) { try $0.int(0) } ?? 0
  }

  static let steps = [version1, version2, version3, version4, version5]

  private static let version1 = """
    -- What a run began with; never changed afterwards. description, plan, sources and binding are
    -- JSON; start is the hash that the first event is chained to.
    CREATE TABLE run (
      number INTEGER PRIMARY KEY,
      id TEXT NOT NULL UNIQUE,
      description BLOB NOT NULL,
      plan BLOB NOT NULL,
      sources BLOB NOT NULL,
      binding BLOB NOT NULL,
      start BLOB NOT NULL
    ) STRICT;

    -- The newest owner's epoch, the number of events and the hash of the last one.
    CREATE TABLE head (
      run INTEGER PRIMARY KEY REFERENCES run (number),
      epoch INTEGER NOT NULL,
      events INTEGER NOT NULL,
      hash BLOB NOT NULL
    ) STRICT;

    -- Facts, from sequence 1; time in milliseconds since 1970, body as JSON, output the SHA-256 of
    -- the bytes that the event speaks of.
    CREATE TABLE event (
      run INTEGER NOT NULL REFERENCES run (number),
      sequence INTEGER NOT NULL,
      time INTEGER NOT NULL,
      body BLOB NOT NULL,
      output BLOB,
      hash BLOB NOT NULL,
      PRIMARY KEY (run, sequence)
    ) STRICT, WITHOUT ROWID;

    -- What actions printed, by raw offset. Without bytes: a gap, which the output limit made.
    CREATE TABLE output (
      piece INTEGER PRIMARY KEY,
      run INTEGER NOT NULL REFERENCES run (number),
      key TEXT NOT NULL,
      stream TEXT NOT NULL,
      generation INTEGER NOT NULL,
      offset INTEGER NOT NULL,
      length INTEGER NOT NULL,
      bytes BLOB
    ) STRICT;
    CREATE UNIQUE INDEX output_by_offset ON output (run, key, stream, generation, offset);

    -- What other processes ask of a run's owner; taken is the sequence of the event that answers.
    CREATE TABLE request (
      id INTEGER PRIMARY KEY AUTOINCREMENT,
      run INTEGER NOT NULL REFERENCES run (number),
      kind TEXT NOT NULL,
      step TEXT,
      by TEXT NOT NULL,
      taken INTEGER
    ) STRICT;
    CREATE INDEX request_waiting ON request (run) WHERE taken IS NULL;

    -- One line for each run, made from its events and rebuildable from them.
    CREATE TABLE summary (
      run INTEGER PRIMARY KEY REFERENCES run (number),
      runbook TEXT NOT NULL,
      title TEXT,
      operator TEXT NOT NULL,
      machine TEXT NOT NULL,
      hosts INTEGER NOT NULL,
      started INTEGER,
      ended INTEGER,
      outcome TEXT,
      stopped BLOB
    ) STRICT;
    CREATE INDEX summary_by_runbook ON summary (runbook, run);

    -- Locks by their names, each with the run that holds it from `locksTaken` to `runEnded`, also
    -- while no process drives the run; made from the events too.
    CREATE TABLE held (
      name TEXT PRIMARY KEY,
      run INTEGER NOT NULL REFERENCES run (number)
    ) STRICT, WITHOUT ROWID;
    CREATE INDEX held_by_run ON held (run);
    """

  private static let version2 = """
    -- What a person said beside a yes or a no.
    ALTER TABLE request ADD COLUMN comment TEXT;

    -- The last event that a receiver of a run's messages knows of; receivers are numbered as the plan has
    -- them. Until that time (milliseconds since 1970) a process is at the next message, or lets it rest.
    CREATE TABLE told (
      run INTEGER NOT NULL REFERENCES run (number),
      receiver INTEGER NOT NULL,
      event INTEGER NOT NULL,
      until INTEGER NOT NULL,
      PRIMARY KEY (run, receiver)
    ) STRICT, WITHOUT ROWID;
    """

  private static let version3: String = """
    -- The runs of one kind that have ended (`Shelves`). A summary's shelf is 0 while the run is loose.
    CREATE TABLE shelf (
      number INTEGER PRIMARY KEY,
      runbook TEXT NOT NULL,
      name TEXT NOT NULL,
      environment TEXT,
      operator TEXT NOT NULL,
      not_started TEXT,
      outcome TEXT NOT NULL,
      runs INTEGER NOT NULL,
      newest INTEGER NOT NULL
    ) STRICT;
    ALTER TABLE summary ADD COLUMN shelf INTEGER NOT NULL DEFAULT 0;
    CREATE INDEX summary_by_shelf ON summary (shelf, run);
    CREATE INDEX summary_by_end ON summary (shelf, ended);
    CREATE INDEX summary_open ON summary (run) WHERE outcome IS NULL;
    DROP INDEX summary_by_runbook;
    CREATE INDEX request_by_run ON request (run);

    -- Large plans, sources and bindings by their SHA-256, and the runs that have them (`SharedParts`).
    CREATE TABLE shared (digest BLOB PRIMARY KEY, bytes BLOB NOT NULL) STRICT;
    CREATE TABLE sharing (
      run INTEGER NOT NULL REFERENCES run (number),
      part TEXT NOT NULL,
      digest BLOB NOT NULL REFERENCES shared (digest),
      PRIMARY KEY (run, part)
    ) STRICT, WITHOUT ROWID;
    CREATE INDEX sharing_by_digest ON sharing (digest, run);

    -- Where runs were moved to, with the time of the newest event among them (`ArchivedRuns`).
    CREATE TABLE archive (
      number INTEGER PRIMARY KEY,
      directory TEXT NOT NULL UNIQUE,
      last_event INTEGER NOT NULL
    ) STRICT;
    CREATE TABLE archived (id TEXT PRIMARY KEY, archive INTEGER NOT NULL) STRICT, WITHOUT ROWID;
    """

  /// Earlier releases created these two tables on first use.
  private static let version4: String = """
    -- Texts that the processes of one state share, such as how far each schedule has come.
    CREATE TABLE IF NOT EXISTS setting (name TEXT PRIMARY KEY, value TEXT NOT NULL) STRICT;

    -- The state of a long run after one of its events, in parts (`SnapshotRows`).
    CREATE TABLE IF NOT EXISTS snapshot (
      run INTEGER NOT NULL REFERENCES run (number) ON DELETE CASCADE,
      part INTEGER NOT NULL,
      sequence INTEGER NOT NULL,
      checksum BLOB NOT NULL,
      body BLOB NOT NULL,
      PRIMARY KEY (run, part)
    ) STRICT;
    """

  private static let version5: String = """
    -- The hosts and inputs of shelved runs (`LabelRows`). They hold while a summary's labelled equals its ended.
    CREATE TABLE label (
      digest INTEGER NOT NULL,
      shelf INTEGER NOT NULL,
      run INTEGER NOT NULL REFERENCES run (number) ON DELETE CASCADE,
      PRIMARY KEY (digest, shelf, run)
    ) STRICT, WITHOUT ROWID;
    CREATE INDEX label_by_run ON label (run);
    ALTER TABLE summary ADD COLUMN labelled INTEGER NOT NULL DEFAULT 0;
    CREATE INDEX summary_unlabelled ON summary (run)
      WHERE CASE WHEN shelf <> 0 AND labelled <> ended THEN 1 ELSE 0 END = 1;
    """
}

extension Database {
  /// A state that can only be read is not migrated, so it may lack the tables of later versions.
  func hasTable(_ name: String) throws -> Bool {
    if self is PostgresDatabase { return try PostgresSchema.owner(of: name, self) != nil }
    return try first("SELECT 1 FROM sqlite_schema WHERE name = ?", name) { _ in true } ?? false
  }
}
