import Glibc

/// A connection to a PostgreSQL server.
///
/// Statements are pipelined, so that a commit takes few round trips on a slow network. No wait exceeds
/// `patience`, even if the server accepts bytes and never answers.
///
/// A class because it owns the connection, which is closed with the last reference.
final class PostgresDatabase: Database {
  private let library: LibPQ
  private let handle: LibPQ.Connection
  /// Statements that were sent and whose answers were not read.
  private var unread = 0
  private var cursors = 0
  /// An error in the answer being read. If the server then disconnects, this is why.
  private var lastRefusal: String?
  private var translated: [String: String] = [:]

  /// The timeout for one answer.
  static let patience = Duration.seconds(20)

  /// - Parameter isForWriting: if the address lists several servers, require the writable one.
  init(_ address: PostgresAddress, isForWriting: Bool = true) throws {
    let library = try LibPQ.loaded.get()
    let words = [
      ("fallback_application_name", "reprise"), ("client_encoding", "UTF8"),
      ("connect_timeout", "5"), ("tcp_user_timeout", "10000"),
      ("target_session_attrs", isForWriting ? "read-write" : "any"),
      // Last, so that options in the address override the defaults above.
      ("dbname", address.text),
    ]
    let connected = withTexts(words.map(\.0)) { names in
      withTexts(words.map(\.1)) { values in library.connect(names, values, 1) }
    }
    guard let handle = connected else { throw PostgresError.lost("out of memory") }
    (self.library, self.handle) = (library, handle)
    if library.status(handle) != 0 {
      throw PostgresError(connecting: address.redacted(lost.reason))
    }
    guard library.setNonblocking(handle, 1) == 0,
      library.enterPipelineMode(handle) == 1
    else { throw lost }
    _ = library.setNoticeProcessor(handle, { _, _ in }, nil)
  }

  deinit { library.finish(handle) }

  /// Settings are made per transaction: behind PgBouncer, each one may get a different server connection.
  func begin(_ kind: Transaction) throws {
    cursors = 0
    try perform(
      kind == .writing ? "BEGIN" : "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", [])
    try perform(
      """
      SELECT set_config('search_path', 'reprise', true), set_config('statement_timeout', '20s', true),
        set_config('synchronous_commit', replace(current_setting('synchronous_commit'), 'off', 'on'), true)
      """, [])
    try perform(AbandonedTransactions.limits(for: kind), [])
  }

  func commit() throws {
    try perform("COMMIT", [])
    _ = try answer()
  }

  func abandon() {
    // Drain pending results first. Their errors don't matter: the transaction has already failed.
    _ = try? answer()
    try? perform("ROLLBACK", [])
    _ = try? answer()
  }

  func perform(_ sql: String, _ values: [(any SQLValue)?]) throws {
    try send(sql, values)
    // Read results now and then, or both sides could block on full buffers.
    if unread >= 256 { _ = try answer() }
  }

  func step(_ sql: String, _ values: [(any SQLValue)?], _ take: (Row) throws -> Bool) throws {
    try send(sql, values)
    _ = try handOver(try answer(), take)
  }

  func scan(_ sql: String, _ values: [(any SQLValue)?], _ take: (Row) throws -> Bool) throws {
    cursors += 1
    let name = "c\(cursors)"
    try send("DECLARE \(name) NO SCROLL CURSOR FOR " + sql, values)
    // A row may be a small event or megabytes of output, so start with a small page.
    var count = 8
    while true {
      try send("FETCH \(count) FROM \(name)", [])
      let page = try answer()
      guard try handOver(page, take), page.count == count else { break }
      if page.size < 256 << 10 { count = min(4 * count, 4096) }
    }
    try perform("CLOSE \(name)", [])
  }

  private func handOver(_ result: PostgresResult, _ take: (Row) throws -> Bool) throws -> Bool {
    for row in 0..<result.count {
      guard try take(Row(cells: PostgresCells(result: result, row: CInt(row)))) else {
        return false
      }
    }
    return true
  }

  private func send(_ sql: String, _ values: [(any SQLValue)?]) throws {
    // The type OIDs of the parameters: int8, text or bytea.
    var types: [UInt32] = []
    var bytes: [UInt8] = []
    var places: [(start: Int, length: Int)?] = []
    for value in values {
      let start = bytes.count
      switch value?.sql {
      case nil: types.append(0)
      case .integer(let number)?:
        types.append(PostgresType.integer)
        withUnsafeBytes(of: Int64(number).bigEndian) { bytes.append(contentsOf: $0) }
      case .text(let text)?:
        types.append(PostgresType.text)
        bytes.append(contentsOf: text.utf8)
      case .bytes(let data)?:
        types.append(PostgresType.bytes)
        bytes.append(contentsOf: data)
      }
      places.append(value == nil ? nil : (start, bytes.count - start))
    }
    // Keeps the buffer non-empty, so that an empty value has an address too.
    bytes.append(0)
    let known = translated[sql] ?? PostgresSQL.translated(sql)
    translated[sql] = known
    let sent = bytes.withUnsafeBytes { buffer in
      let start = buffer.baseAddress!.assumingMemoryBound(to: CChar.self)
      return library.sendQuery(
        handle, known, CInt(values.count), types, places.map { $0.map { start + $0.start } },
        places.map { CInt($0?.length ?? 0) }, [CInt](repeating: 1, count: values.count), 1)
    }
    guard sent == 1 else { throw lost }
    unread += 1
  }

  /// Waits for all pending statements and returns the result of the last.
  ///
  /// - Throws: the first error; the server skipped the statements after it.
  private func answer() throws -> PostgresResult {
    guard library.pipelineSync(handle) == 1 else { throw lost }
    var last: PostgresResult?
    var problem: PostgresError?
    let count = unread
    unread = 0
    defer { lastRefusal = nil }
    for _ in 0..<count {
      guard let result = try next() else { throw lost }
      switch result.status {
      case ResultStatus.done, ResultStatus.rows: last = result
      case ResultStatus.leftOut: break
      default:
        problem = problem ?? result.problem
        lastRefusal = problem?.reason
      }
      // libpq ends the results of each statement with nil.
      guard try next() == nil else { throw lost }
    }
    guard try next()?.status == ResultStatus.sync else { throw lost }
    if let problem { throw problem }
    guard let last else { throw lost }
    return last
  }

  private func next() throws -> PostgresResult? {
    let deadline = ContinuousClock.now + Self.patience
    while true {
      let rest = library.flush(handle)
      guard rest >= 0 else { throw lost }
      if library.isBusy(handle) == 0 { break }
      let left = deadline - ContinuousClock.now
      guard left > .zero else { throw PostgresError.lost("it is not responding") }
      var request = pollfd(
        fd: library.socket(handle), events: Int16(POLLIN | (rest > 0 ? POLLOUT : 0)), revents: 0)
      poll(&request, 1, CInt(left.components.seconds * 1000 + 1))
      guard library.consumeInput(handle) == 1 else { throw lost }
    }
    return library.getResult(handle).map { PostgresResult(library: library, handle: $0) }
  }

  private var lost: PostgresError {
    .lost(
      lastRefusal
        ?? PostgresError.plain(library.errorMessage(handle).map { String(cString: $0) } ?? ""))
  }
}

/// The server's type OIDs.
enum PostgresType {
  static let bytes: UInt32 = 17
  static let integer: UInt32 = 20
  static let text: UInt32 = 25
}

/// The result of a statement. A class so that libpq's memory is freed with the last reference.
final class PostgresResult {
  let library: LibPQ
  let handle: OpaquePointer

  init(library: LibPQ, handle: OpaquePointer) { (self.library, self.handle) = (library, handle) }

  deinit { library.clear(handle) }

  var status: CInt { library.resultStatus(handle) }
  var count: Int { Int(library.rowCount(handle)) }

  var size: Int { library.size(handle) }

  var problem: PostgresError {
    func field(_ letter: Character) -> String {
      library.resultErrorField(handle, CInt(letter.asciiValue!)).map { String(cString: $0) } ?? ""
    }
    return .refused(code: field("C"), PostgresError.plain(field("M")))
  }
}

private struct PostgresCells: Cells {
  let result: PostgresResult
  let row: CInt

  func name(_ index: CInt) -> String {
    result.library.columnName(result.handle, index).map { String(cString: $0) } ?? ""
  }

  func isNull(_ index: CInt) -> Bool { result.library.isNull(result.handle, row, index) != 0 }

  func integer(_ index: CInt) -> Int? {
    guard !isNull(index), result.library.columnType(result.handle, index) == PostgresType.integer
    else { return nil }
    return buffer(index).reduce(0) { $0 << 8 | Int($1) }
  }

  func isText(_ index: CInt) -> Bool {
    !isNull(index) && result.library.columnType(result.handle, index) == PostgresType.text
  }

  func buffer(_ index: CInt) -> UnsafeRawBufferPointer {
    UnsafeRawBufferPointer(
      start: result.library.value(result.handle, row, index),
      count: Int(result.library.length(result.handle, row, index)))
  }
}

/// Calls `body` with C strings, which last as long as the call.
private func withTexts<Result>(_ texts: [String], _ body: (LibPQ.Texts) -> Result) -> Result {
  let copies = texts.map { strdup($0) }
  defer { for copy in copies { free(copy) } }
  return body(copies.map { UnsafePointer($0) } + [nil])
}
