import RunbookCore
import RunbookSystem
import Synchronization

/// The tables `shared` and `sharing`: each large plan, set of sources and binding, stored once for all runs that have it.
///
/// Such a run's own column is empty. Its hash chain still starts from the bytes themselves.
enum SharedParts {
  /// The raw values are columns of `run`.
  enum Part: String, Sendable {
    case plan, sources, binding
  }

  /// A reference takes about a tenth of this.
  private static let fewestBytes: Int = 1024

  /// Inserts the row of a run, and returns its number.
  static func insert(_ source: StoredSource, start: [UInt8], _ db: any Database) throws -> Int {
    let parts: [(name: Part, bytes: [UInt8])] = [
      (.plan, source.plan), (.sources, source.sources), (.binding, source.binding),
    ]
    let own = parts.map { $0.bytes.count < fewestBytes ? $0.bytes : [] }
    let inserted = try db.first(
      """
      INSERT INTO run (id, description, plan, sources, binding, start) VALUES (?, ?, ?, ?, ?, ?)
      RETURNING number
      """, source.id, source.description, own[0], own[1], own[2], start
    ) { try $0.int(0) }
    guard let number = inserted else { throw Damage(detail: "run \(source.id): no number") }
    for (name, bytes) in parts where bytes.count >= fewestBytes {
      try db.run(
        "INSERT INTO sharing (run, part, digest) VALUES (?, ?, ?)", number, name.rawValue,
        try keep(bytes, db))
    }
    return number
  }

  /// Empty if the bytes are missing, which breaks the run's chain.
  static func bytes(_ part: Part, of run: Int, _ db: any Database) throws -> [UInt8] {
    let own = try db.first("SELECT \(part.rawValue) FROM run WHERE number = ?", run) { $0.bytes(0) }
    if let own, !own.isEmpty { return own }
    guard let digest = try digest(part, of: run, db) else { return [] }
    return try db.first("SELECT bytes FROM shared WHERE digest = ?", digest) { $0.bytes(0) } ?? []
  }

  /// Nil if the run has its own copy.
  static func digest(_ part: Part, of run: Int, _ db: any Database) throws -> [UInt8]? {
    // A read-only state of an earlier version has no empty column, and no such table.
    let own = "SELECT 1 FROM run WHERE number = ? AND length(\(part.rawValue)) > 0"
    if try db.first(own, run, read: { _ in true }) != nil { return nil }
    return try db.first("SELECT digest FROM sharing WHERE run = ? AND part = ?", run, part.rawValue)
    { $0.bytes(0) }
  }

  /// Deletes a run's references, and the parts that no other run has.
  static func release(_ run: Int, _ db: any Database) throws {
    let digests = try db.all("DELETE FROM sharing WHERE run = ? RETURNING digest", run) {
      $0.bytes(0)
    }
    for digest in digests {
      // Wait for a run that is starting with it, so that the next statement sees that run.
      if db is PostgresDatabase {
        try db.run("SELECT 1 FROM shared WHERE digest = ? FOR UPDATE", digest)
      }
      try db.run(
        """
        DELETE FROM shared WHERE digest = ?
        AND (SELECT run FROM sharing WHERE digest = ? ORDER BY run DESC LIMIT 1) IS NULL
        """, digest, digest)
    }
  }

  /// Stores the bytes unless an intact copy is there, and returns their digest. So no new run inherits damage.
  private static func keep(_ bytes: [UInt8], _ db: any Database) throws -> [UInt8] {
    let digest = SHA256.hash(bytes)
    let lock = db is PostgresDatabase ? " FOR KEY SHARE" : ""
    let isIntact = try db.first(
      "SELECT 1 FROM shared WHERE digest = ? AND bytes = ?" + lock, digest, bytes
    ) { _ in true }
    if isIntact == nil {
      try db.run(
        """
        INSERT INTO shared (digest, bytes) VALUES (?, ?)
        ON CONFLICT (digest) DO UPDATE SET bytes = excluded.bytes
        """, digest, bytes)
    }
    return digest
  }
}

/// The last few shared parts that were decoded, since decoding a large plan takes longer than reading a run.
///
/// A class because the store's thread fills it.
final class DecodedParts<Value: Decodable & Sendable>: Sendable {
  private let part: SharedParts.Part
  private let known: Mutex<[(digest: [UInt8], value: Value)]> = Mutex([])

  init(_ part: SharedParts.Part) { self.part = part }

  func value(of run: RunRows, _ db: any Database) throws -> Value {
    let digest = try SharedParts.digest(part, of: run.number, db)
    if let value = known.withLock({ $0.first { $0.digest == digest }?.value }) { return value }
    let value: Value = try StoredSource.decode(
      SharedParts.bytes(part, of: run.number, db), part.rawValue, of: run.id)
    if let digest { known.withLock { $0 = $0.suffix(7) + [(digest, value)] } }
    return value
  }
}
