import RunbookCore
import RunbookEngine

/// The small files that a wrapper has sent with the end of an exchange. They answer the engine's last status request,
/// so that it need not travel. The host keeps the files, and is asked as usual if any of them is not whole.
struct Attachments {
  /// For output, errors and log together. `_attach` in supervisor.sh has the same number.
  private static let limit: Int = 2048

  private var output: [UInt8] = []
  private var error: [UInt8] = []
  private var log: [UInt8] = []
  private var end: ExchangeEnd?

  /// - Parameter kind: the file's extension.
  mutating func add(_ text: ArraySlice<UInt8>, kind: Substring, newline: ArraySlice<UInt8>) {
    let bytes = Array(text).replacing(newline, with: [UInt8(ascii: "\n")])
    guard bytes.count <= Self.limit else { return }
    switch kind {
    case "o": output = bytes
    case "e": error = bytes
    case "l": log = bytes
    default: break
    }
  }

  /// Nil unless the files have the sizes that the record gives.
  func completed(by record: EndRecord) -> Attachments? {
    guard record.end.verdict != .alreadyClaimed, record.outputSize == output.count,
      record.errorSize == error.count, record.logSize == log.count
    else { return nil }
    var whole = self
    whole.end = record.end
    return whole
  }

  func report(for request: StatusRequest, bootID: String) -> StatusReport? {
    guard let end, request.logOffset <= log.count else { return nil }
    let (answers, ends, _) = AnswerLog.read(Array(log[request.logOffset...]))
    return StatusReport(
      key: request.key, bootID: bootID, claim: end.status == nil ? .absent : .present, end: end,
      actionStatus: end.status, outputSize: output.count, errorSize: error.count,
      logSize: log.count,
      output: Array(output.dropFirst(request.outputOffset).prefix(request.limit)),
      error: Array(error.dropFirst(request.errorOffset).prefix(request.limit)), answers: answers,
      answerEnds: ends.map { request.logOffset + $0 }, logOffset: log.count)
  }
}
