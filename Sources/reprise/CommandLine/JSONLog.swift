import FoundationEssentials
import RunbookCore
import RunbookSystem

/// Writes one JSON object for each piece of output. Concatenating the pieces of a stream reproduces its
/// output byte for byte.
struct JSONLog: LogWriter {
  let run: String
  /// For each stream, the incomplete UTF-8 character that its last piece ended with.
  var open: [LogSource: [UInt8]] = [:]

  mutating func write(_ bytes: [UInt8], of source: LogSource) {
    var piece = (open.removeValue(forKey: source) ?? []) + bytes
    let rest = UTF8.unfinished(piece)
    if rest > 0 {
      open[source] = Array(piece.suffix(rest))
      piece.removeLast(rest)
    }
    tell(piece, source)
  }

  mutating func skip(_ length: Int, _ reason: SkipReason, of source: LogSource) {
    close(source)
    write(source) { $0.fields(("missingBytes", length), ("reason", reason.rawValue)) }
  }

  mutating func close(_ source: LogSource) {
    if let rest = open.removeValue(forKey: source) { tell(rest, source) }
  }

  mutating func end() {
    for source in open.keys.sorted(by: { $0.task.description < $1.task.description }) {
      close(source)
    }
  }

  private func tell(_ piece: [UInt8], _ source: LogSource) {
    guard !piece.isEmpty else { return }
    let text = String(validating: piece, as: UTF8.self)
    write(source) {
      $0.fields(("text", text), ("base64", text == nil ? Data(piece).base64EncodedString() : nil))
    }
  }

  private func write(_ source: LogSource, _ fields: (inout JSONWriter) -> Void) {
    Output.standard.writeJSON {
      $0.fields(("run", run))
      $0.name(source.task)
      $0.fields(
        ("attempt", source.attempt.number),
        ("kind", source.attempt.purpose == .rollback ? "rollback" : "attempt"),
        ("stream", source.stream.rawValue))
      fields(&$0)
    }
  }
}
