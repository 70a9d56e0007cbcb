import RunbookCore

/// A minimal SQL interface: statements, rows with columns by position, transactions.
///
/// SQLite and PostgreSQL share the same statements. Use `?` for values and the types of `Schema`, and no
/// syntax that only one of the two supports.
///
///     try db.run("DELETE FROM held WHERE run = ?", number)
///     let ids = try db.all("SELECT id FROM run WHERE number > ?", 7) { try $0.text(0) }
protocol Database: AnyObject {
  /// Runs a statement and discards its rows. An error may be thrown only by a later statement, at the latest
  /// by `commit`.
  func perform(_ sql: String, _ values: [(any SQLValue)?]) throws
  /// Hands over each row until `take` returns false.
  func step(_ sql: String, _ values: [(any SQLValue)?], _ take: (Row) throws -> Bool) throws

  /// Like `step`, for large results: rows are fetched as `take` consumes them.
  func scan(_ sql: String, _ values: [(any SQLValue)?], _ take: (Row) throws -> Bool) throws

  func begin(_ kind: Transaction) throws
  func commit() throws
  /// Rolls the transaction back, ignoring errors.
  func abandon()
}

enum Transaction {
  /// One snapshot of everything; nothing is changed.
  case reading
  case writing
}

extension Database {
  func run(_ sql: String, _ values: (any SQLValue)?...) throws { try perform(sql, values) }

  /// Hands over each row until `take` returns false; there may be very many.
  func forEach(_ sql: String, _ values: (any SQLValue)?..., take: (Row) throws -> Bool) throws {
    try scan(sql, values, take)
  }

  func scan(_ sql: String, _ values: [(any SQLValue)?], _ take: (Row) throws -> Bool) throws {
    try step(sql, values, take)
  }

  func all<Value>(
    _ sql: String, _ values: (any SQLValue)?..., read: (Row) throws -> Value
  ) throws -> [Value] {
    var all: [Value] = []
    try step(sql, values) {
      all.append(try read($0))
      return true
    }
    return all
  }

  /// The first row, converted by `read`; nil if there are no rows.
  func first<Value>(
    _ sql: String, _ values: (any SQLValue)?..., read: (Row) throws -> Value
  ) throws -> Value? {
    var first: Value?
    try step(sql, values) {
      first = try read($0)
      return false
    }
    return first
  }

  /// Runs `work` and commits; rolls back if anything throws.
  func transaction<Success>(_ kind: Transaction, _ work: () throws -> Success) throws -> Success {
    try begin(kind)
    do {
      let result = try work()
      try commit()
      return result
    } catch {
      abandon()
      throw error
    }
  }
}

/// A value that can be bound to a `?` in a statement; nil is NULL.
protocol SQLValue {
  var sql: SQLArgument { get }
}

enum SQLArgument: Sendable {
  case integer(Int)
  case text(String)
  case bytes([UInt8])
}

extension Int: SQLValue {
  var sql: SQLArgument { .integer(self) }
}

extension String: SQLValue {
  var sql: SQLArgument { .text(self) }
}

extension [UInt8]: SQLValue {
  var sql: SQLArgument { .bytes(self) }
}

/// The stored data is not what this program writes: something else has changed it.
struct Damage: Error {
  var detail: String
}

/// The raw columns of the current row; valid until the statement advances.
protocol Cells {
  func name(_ index: CInt) -> String
  func isNull(_ index: CInt) -> Bool
  /// Nil if the column is not an integer.
  func integer(_ index: CInt) -> Int?
  func isText(_ index: CInt) -> Bool
  /// The bytes of a blob or text; empty for NULL.
  func buffer(_ index: CInt) -> UnsafeRawBufferPointer
}

/// A statement's current row, valid until the statement advances. Columns are read by index.
struct Row {
  let cells: any Cells

  func isNull(_ index: CInt) -> Bool { cells.isNull(index) }

  func int(_ index: CInt) throws(Damage) -> Int {
    guard let value = cells.integer(index) else { throw missing(index) }
    return value
  }

  /// A count of bytes or a number of something: never negative, never near the end of `Int`.
  func count(_ index: CInt) throws(Damage) -> Int {
    let value = try int(index)
    guard (0..<1 << 60).contains(value) else { throw missing(index) }
    return value
  }

  func text(_ index: CInt) throws(Damage) -> String {
    guard cells.isText(index) else { throw missing(index) }
    return String(decoding: buffer(index), as: UTF8.self)
  }

  /// Empty for NULL.
  func bytes(_ index: CInt) -> [UInt8] { Array(buffer(index)) }

  /// Like `bytes`, without copying; valid until the statement advances.
  func buffer(_ index: CInt) -> UnsafeRawBufferPointer { cells.buffer(index) }

  /// The column, converted by `read`; nil for NULL.
  func optional<Value>(
    _ index: CInt, _ read: (CInt) throws(Damage) -> Value
  ) throws(Damage) -> Value? {
    isNull(index) ? nil : try read(index)
  }

  private func missing(_ index: CInt) -> Damage { Damage(detail: "no " + cells.name(index)) }
}
