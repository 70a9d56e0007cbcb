import CSQLite

/// An open SQLite file.
///
/// A class because it owns the file, which is closed with the last reference. Compiled statements are cached
/// by their text and never evicted, so use only a small, fixed set of texts.
final class SQLiteDatabase: Database {
  private let handle: OpaquePointer
  private var statements: [String: OpaquePointer] = [:]
  private let patience: BusyTimeout?
  private var logPages: Int = 0

  /// - Parameters:
  ///   - address: a path, or a URI that begins with `file:`.
  ///   - patience: how long a busy file is waited for; nil: not at all.
  init(
    _ address: String, isReadOnly: Bool = false, patience: BusyTimeout? = nil
  ) throws(SQLiteError) {
    var opened: OpaquePointer?
    let access = isReadOnly ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE
    let flags = access | SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX
    let code = sqlite3_open_v2(address, &opened, flags, nil)
    guard code == SQLITE_OK, let handle = opened else {
      let error = SQLiteError(code, opened)
      sqlite3_close_v2(opened)
      throw error
    }
    self.handle = handle
    self.patience = patience
    sqlite3_extended_result_codes(handle, 1)
    // This hook replaces SQLite's automatic checkpoints: see `WALCheckpoint`.
    sqlite3_wal_hook(
      handle,
      { database, _, _, pages in
        Unmanaged<SQLiteDatabase>.fromOpaque(database!).takeUnretainedValue().logPages = Int(pages)
        return SQLITE_OK
      }, Unmanaged.passUnretained(self).toOpaque())
    guard let patience else { return }
    // Unretained is safe: `deinit` closes the handle, and so removes the handler, before `patience` is freed.
    sqlite3_busy_handler(
      handle,
      { patience, attempt in
        Unmanaged<BusyTimeout>.fromOpaque(patience!).takeUnretainedValue().shouldRetry(Int(attempt))
          ? 1 : 0
      }, Unmanaged.passUnretained(patience).toOpaque())
  }

  deinit {
    for statement in statements.values { sqlite3_finalize(statement) }
    sqlite3_close_v2(handle)
  }

  /// The size of the write-ahead log after this connection's last commit; 0 without a commit since the last call.
  func takeLogPages() -> Int {
    defer { logPages = 0 }
    return logPages
  }

  /// Runs several statements, separated by semicolons.
  func runAll(_ sql: String) throws(SQLiteError) {
    let code = sqlite3_exec(handle, sql, nil, nil, nil)
    guard code == SQLITE_OK else { throw SQLiteError(code, handle) }
  }

  /// A writing transaction takes the write lock at once.
  func begin(_ kind: Transaction) throws {
    try run(kind == .writing ? "BEGIN IMMEDIATE" : "BEGIN DEFERRED")
  }

  func commit() throws { try run("COMMIT") }

  /// SQLite has rolled back by itself after some errors.
  func abandon() {
    if sqlite3_get_autocommit(handle) == 0 { try? run("ROLLBACK") }
  }

  func perform(_ sql: String, _ values: [(any SQLValue)?]) throws {
    try step(sql, values) { _ in true }
  }

  func step(_ sql: String, _ values: [(any SQLValue)?], _ take: (Row) throws -> Bool) throws {
    let statement = try statement(sql)
    precondition(sqlite3_stmt_busy(statement) == 0, "used again before its end: \(sql)")
    defer {
      sqlite3_reset(statement)
      sqlite3_clear_bindings(statement)
    }
    for (index, value) in values.enumerated() {
      guard let value else { continue }
      let code = Self.bind(value.sql, to: statement, at: CInt(index + 1))
      guard code == SQLITE_OK else { throw SQLiteError(code, handle) }
    }
    let row = Row(cells: SQLiteCells(statement: statement))
    while true {
      switch sqlite3_step(statement) {
      case SQLITE_ROW: guard try take(row) else { return }
      case SQLITE_DONE: return
      case let code: throw SQLiteError(code, handle)
      }
    }
  }

  private func statement(_ sql: String) throws(SQLiteError) -> OpaquePointer {
    if let known = statements[sql] { return known }
    var made: OpaquePointer?
    let code = sqlite3_prepare_v3(
      handle, sql, -1, CUnsignedInt(SQLITE_PREPARE_PERSISTENT), &made, nil)
    guard code == SQLITE_OK, let statement = made else { throw SQLiteError(code, handle) }
    statements[sql] = statement
    return statement
  }

  private static func bind(
    _ argument: SQLArgument, to statement: OpaquePointer, at index: CInt
  ) -> CInt {
    // `SQLITE_TRANSIENT`: SQLite copies the bytes before the call returns.
    let copied = unsafeBitCast(-1, to: sqlite3_destructor_type.self)
    switch argument {
    case .integer(let number): return sqlite3_bind_int64(statement, index, sqlite3_int64(number))
    case .text(let text):
      return sqlite3_bind_text(statement, index, text, CInt(text.utf8.count), copied)
    // An empty array may have no address, which SQLite would bind as NULL.
    case .bytes([]): return sqlite3_bind_zeroblob(statement, index, 0)
    case .bytes(let bytes):
      return sqlite3_bind_blob64(statement, index, bytes, sqlite3_uint64(bytes.count), copied)
    }
  }
}

private struct SQLiteCells: Cells {
  let statement: OpaquePointer

  func name(_ index: CInt) -> String {
    sqlite3_column_name(statement, index).map { String(cString: $0) } ?? ""
  }

  func isNull(_ index: CInt) -> Bool { sqlite3_column_type(statement, index) == SQLITE_NULL }

  func integer(_ index: CInt) -> Int? {
    guard sqlite3_column_type(statement, index) == SQLITE_INTEGER else { return nil }
    return Int(sqlite3_column_int64(statement, index))
  }

  func isText(_ index: CInt) -> Bool { sqlite3_column_type(statement, index) == SQLITE_TEXT }

  func buffer(_ index: CInt) -> UnsafeRawBufferPointer {
    // In this order: the first call may convert the value.
    let start = sqlite3_column_blob(statement, index)
    return UnsafeRawBufferPointer(start: start, count: Int(sqlite3_column_bytes(statement, index)))
  }
}

struct SQLiteError: Error {
  /// The extended result code: `SQLITE_IOERR_SHMSIZE`, not `SQLITE_IOERR`.
  var code: CInt
  var message: String
  /// The primary result code.
  var kind: CInt { code & 0xFF }

  init(_ code: CInt, message: String) {
    self.code = code
    self.message = message
  }

  fileprivate init(_ code: CInt, _ handle: OpaquePointer?) {
    self.init(
      code, message: String(cString: handle == nil ? sqlite3_errstr(code) : sqlite3_errmsg(handle)))
  }
}
