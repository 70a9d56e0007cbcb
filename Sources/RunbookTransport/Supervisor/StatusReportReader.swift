import RunbookCore
import RunbookEngine

/// Assembles a status report as its parts arrive.
///
/// The first line says how many bytes of each stream follow. A script may truncate its own output file
/// meanwhile, so a part ends at its end marker, not after that count.
struct StatusReportReader {
  private enum Part: Hashable {
    case output, error, log
  }

  /// The most bytes of a log that the supervisor sends at a time.
  private static let logLimit = 131_072

  private var result: StatusReport
  private var waiting: [(part: Part, limit: Int)] = []
  private let question: StatusRequest

  /// The words after the `L`: key, boot id, claim, wrapper, group, offsets, sizes, counts, status.
  ///
  /// Nil if they are not a valid answer to `question`.
  init?(_ words: ArraySlice<Substring>, to question: StatusRequest, longestLog: Int) {
    let words = Array(words)
    guard words.count >= 14, StateName.decode(words[0]) == question.key,
      let bootID = words[1].identifier, let wrapper = words[3].flag
    else { return nil }
    let offsets = words[5..<8].compactMap { $0.number() }
    let sizes = words[8..<11].compactMap { $0.number() }
    let limits = [question.limit, question.limit, Self.logLimit]
    // Below 0 where a file is shorter than the offset that was asked for.
    let counts = zip(words[11..<14], limits).compactMap { word, limit in
      word.number(in: -Substring.largest...limit)
    }
    guard offsets == [question.outputOffset, question.errorOffset, question.logOffset],
      sizes.count == 3, counts.count == 3, sizes[2] <= longestLog
    else { return nil }
    let claim: StatusReport.Claim
    switch words[2] {
    case "a": claim = .absent
    case "p": claim = .present
    case "t": claim = .torn
    default: return nil
    }
    self.question = question
    result = StatusReport(key: question.key, bootID: bootID, claim: claim)
    result.wrapperIsAlive = wrapper
    result.logOffset = question.logOffset
    (result.outputSize, result.errorSize, result.logSize) = (sizes[0], sizes[1], sizes[2])
    if words[4] != "-" {
      guard let action = words[4].flag else { return nil }
      result.actionIsAlive = action
    }
    guard read(words[14...]) else { return nil }
    // A hole has a count below 0 too, but lies within the file.
    for (position, stream) in [OutputStream.output, .error].enumerated()
    where counts[position] < 0 && sizes[position] > offsets[position] {
      result.holes[stream] = min(-counts[position], sizes[position] - offsets[position])
    }
    for (part, count) in zip([Part.output, .error, .log], counts) where count > 0 {
      waiting.append((part, count))
    }
  }

  /// The report, once all parts have arrived.
  var statusReport: StatusReport? { waiting.isEmpty ? result : nil }

  /// How many bytes the next part has at most.
  var limit: Int { waiting.first?.limit ?? 0 }

  mutating func take(_ bytes: [UInt8]) {
    switch waiting.removeFirst().part {
    case .output: result.output = Self.cut(bytes, question.outputOffset, result.outputSize)
    case .error: result.error = Self.cut(bytes, question.errorOffset, result.errorSize)
    case .log:
      let (answers, ends, length) = AnswerLog.read(bytes)
      // A full disk or a killed wrapper may leave a torn last record. Skip it once the exchange has ended or
      // the wrapper is dead: it will never be completed.
      let isOver = result.end != nil || !result.wrapperIsAlive
      let hasAll = result.logOffset + bytes.count >= result.logSize
      result.answers = answers
      result.answerEnds = ends.map { question.logOffset + $0 }
      result.logOffset = isOver && hasAll ? result.logSize : result.logOffset + length
    }
  }

  /// Parses the status: empty, `A` and the action's exit status, or `E` and the end record. False otherwise.
  private mutating func read(_ words: ArraySlice<Substring>) -> Bool {
    switch words.first {
    case nil, "": return true
    case "A":
      guard let status = words.dropFirst().first?.number(in: 0...255) else { return false }
      result.actionStatus = status
    case "E":
      guard let record = EndRecord(words.dropFirst().joined(separator: " ")[...]),
        record.end.verdict != .alreadyClaimed
      else { return false }
      var end = record.end
      if let size = record.outputSize { result.outputSize = min(result.outputSize, size) }
      if let size = record.errorSize { result.errorSize = min(result.errorSize, size) }
      if let size = record.logSize { result.logSize = min(result.logSize, size) }
      end.outputSize = record.outputSize ?? result.outputSize
      end.errorSize = record.errorSize ?? result.errorSize
      end.logSize = record.logSize ?? result.logSize
      result.end = end
      result.actionStatus = end.status
    default: return false
    }
    return true
  }

  /// Drops bytes that a daemon started by the action appended after the action had ended.
  private static func cut(_ bytes: [UInt8], _ offset: Int, _ size: Int) -> [UInt8] {
    offset + bytes.count <= size ? bytes : Array(bytes.prefix(max(0, size - offset)))
  }
}
