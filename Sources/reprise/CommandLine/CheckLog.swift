import RunbookCore
import RunbookReport
import RunbookSystem

/// Writes what checks have printed into a log.
struct CheckLog {
  enum Form {
    /// Each line after `TASK ? `.
    case text(Output, Style)
    case json(run: String)
  }

  private struct Question: Hashable {
    let stage: ProbeStage
    let index: Int
  }

  private let form: Form
  /// Also the checks that have passed.
  private let showsAll: Bool
  /// A check that waits prints the same many times within one attempt.
  private var previous: [TaskID: [Question: ProbeAnswer]] = [:]

  init(_ form: Form, showsAll: Bool) { (self.form, self.showsAll) = (form, showsAll) }

  /// The task is tried again, so whatever its checks print is news.
  mutating func startOver(_ task: TaskID) { previous[task] = nil }

  /// Returns whether it has written anything.
  mutating func write(_ answers: [ProbeAnswer], of task: TaskID) -> Bool {
    var hasWritten: Bool = false
    for var answer in answers where isWanted(answer) {
      answer.duration = nil
      let question: Question = Question(stage: answer.stage, index: answer.index)
      guard previous[task, default: [:]].updateValue(answer, forKey: question) != answer else {
        continue
      }
      switch form {
      case .text(let output, let style): output.write(Self.lines(answer, of: task).rendered(style))
      case .json(let run): Self.writeJSON(answer, of: task, run: run)
      }
      hasWritten = true
    }
    return hasWritten
  }

  private func isWanted(_ answer: ProbeAnswer) -> Bool {
    if answer.text.isEmpty, answer.errorText.isEmpty { return false }
    let hasFailed: Bool =
      answer.stage == .unless ? answer.answer == .cannotTell : answer.answer != .holds
    // An output that was read is a value of the run, and no check.
    return hasFailed || showsAll && answer.stage != .output
  }

  private static func lines(_ answer: ProbeAnswer, of task: TaskID) -> [Line] {
    var texts: [String] = []
    for (bytes, isCut) in [
      (answer.text, answer.isTruncated), (answer.errorText, answer.isErrorTextFull),
    ] {
      let all: [ArraySlice<UInt8>] = bytes.split(separator: 0x0A, omittingEmptySubsequences: false)
      texts += all.dropLast(all.last?.isEmpty == true ? 1 : 0).map { Printable.text(bytes: $0) }
      if isCut { texts.append("[only the first \(bytes.count) bytes of this stream are kept]") }
    }
    return texts.map { text in
      var line: Line = Line(task.name + " ? ", .quiet)
      line.append(exact: text)
      return line
    }
  }

  private static func writeJSON(_ answer: ProbeAnswer, of task: TaskID, run: String) {
    let isCut: Bool? = answer.isTruncated || answer.isErrorTextFull ? true : nil
    Output.standard.writeJSON {
      $0.fields(("run", run))
      $0.name(task)
      $0.fields(
        ("stream", "check"), ("stage", answer.stage.rawValue), ("answer", answer.answer.rawValue),
        ("exitStatus", answer.status),
        ("text", String(decoding: answer.text, as: UTF8.self)),
        ("errorText", String(decoding: answer.errorText, as: UTF8.self)),
        ("isCut", isCut))
    }
  }
}

extension ProbeAnswer {
  fileprivate var isErrorTextFull: Bool { errorText.count >= Self.mostErrorText }
}
