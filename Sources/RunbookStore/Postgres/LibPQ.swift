import Glibc

/// PostgreSQL's client library, loaded on demand: linking it would slow down every start.
struct LibPQ: Sendable {
  typealias Connection = OpaquePointer
  typealias Text = UnsafePointer<CChar>
  typealias Texts = UnsafePointer<Text?>
  typealias Numbers = UnsafePointer<CInt>

  let connect: @Sendable @convention(c) (Texts, Texts, CInt) -> Connection?
  let status: @Sendable @convention(c) (Connection) -> CInt
  let errorMessage: @Sendable @convention(c) (Connection) -> Text?
  let finish: @Sendable @convention(c) (Connection) -> Void
  let socket: @Sendable @convention(c) (Connection) -> CInt
  let setNonblocking: @Sendable @convention(c) (Connection, CInt) -> CInt
  let setNoticeProcessor:
    @Sendable @convention(c) (
      Connection, @convention(c) (UnsafeMutableRawPointer?, Text?) -> Void, UnsafeMutableRawPointer?
    ) -> UnsafeRawPointer?
  let enterPipelineMode: @Sendable @convention(c) (Connection) -> CInt
  let pipelineSync: @Sendable @convention(c) (Connection) -> CInt
  /// The command, how many parameters, their types, values, lengths and formats, the format of the result.
  let sendQuery:
    @Sendable @convention(c) (
      Connection, Text, CInt, UnsafePointer<UInt32>, Texts, Numbers, Numbers, CInt
    ) -> CInt
  let flush: @Sendable @convention(c) (Connection) -> CInt
  let consumeInput: @Sendable @convention(c) (Connection) -> CInt
  let isBusy: @Sendable @convention(c) (Connection) -> CInt
  let getResult: @Sendable @convention(c) (Connection) -> OpaquePointer?

  let clear: @Sendable @convention(c) (OpaquePointer) -> Void
  let resultStatus: @Sendable @convention(c) (OpaquePointer) -> CInt
  let resultErrorField: @Sendable @convention(c) (OpaquePointer, CInt) -> Text?
  let rowCount: @Sendable @convention(c) (OpaquePointer) -> CInt
  let size: @Sendable @convention(c) (OpaquePointer) -> Int
  let columnName: @Sendable @convention(c) (OpaquePointer, CInt) -> Text?
  let columnType: @Sendable @convention(c) (OpaquePointer, CInt) -> UInt32
  let isNull: @Sendable @convention(c) (OpaquePointer, CInt, CInt) -> CInt
  let length: @Sendable @convention(c) (OpaquePointer, CInt, CInt) -> CInt
  let value: @Sendable @convention(c) (OpaquePointer, CInt, CInt) -> UnsafePointer<UInt8>?

  static let loaded = Result { () throws(PostgresError) in try LibPQ() }

  private init() throws(PostgresError) {
    guard let library = dlopen("libpq.so.5", RTLD_NOW | RTLD_LOCAL) else {
      throw .refused(code: "", "libpq is not installed here: apt-get install libpq5")
    }
    let symbols = Symbols(library: library)
    connect = try symbols["PQconnectdbParams"]
    status = try symbols["PQstatus"]
    errorMessage = try symbols["PQerrorMessage"]
    finish = try symbols["PQfinish"]
    socket = try symbols["PQsocket"]
    setNonblocking = try symbols["PQsetnonblocking"]
    setNoticeProcessor = try symbols["PQsetNoticeProcessor"]
    enterPipelineMode = try symbols["PQenterPipelineMode"]
    pipelineSync = try symbols["PQpipelineSync"]
    sendQuery = try symbols["PQsendQueryParams"]
    flush = try symbols["PQflush"]
    consumeInput = try symbols["PQconsumeInput"]
    isBusy = try symbols["PQisBusy"]
    getResult = try symbols["PQgetResult"]
    clear = try symbols["PQclear"]
    resultStatus = try symbols["PQresultStatus"]
    resultErrorField = try symbols["PQresultErrorField"]
    rowCount = try symbols["PQntuples"]
    size = try symbols["PQresultMemorySize"]
    columnName = try symbols["PQfname"]
    columnType = try symbols["PQftype"]
    isNull = try symbols["PQgetisnull"]
    length = try symbols["PQgetlength"]
    value = try symbols["PQgetvalue"]
  }

  private struct Symbols {
    let library: UnsafeMutableRawPointer

    subscript<Function>(name: String) -> Function {
      get throws(PostgresError) {
        guard let symbol = dlsym(library, name) else {
          throw .refused(code: "", "libpq is older than version 14 here")
        }
        return unsafeBitCast(symbol, to: Function.self)
      }
    }
  }
}

/// Values of libpq's `ExecStatusType`.
enum ResultStatus {
  static let done: CInt = 1
  static let rows: CInt = 2
  static let sync: CInt = 10
  /// Skipped because an earlier statement in the pipeline failed.
  static let leftOut: CInt = 11
}
