import RunbookCore

/// The log in which a wrapper writes what probes answered:
/// `=R STAGE INDEX ANSWER STATUS TIMEDOUT OUTPUT ERROR TRUNCATED MILLISECONDS`, a newline, so many
/// bytes of output and of errors, a newline, a dot, a newline.
enum AnswerLog {
  /// The complete records of `bytes`, where each ends, and how many bytes were consumed.
  ///
  /// A killed wrapper may leave a torn record, and its successor appends after that. The torn record is
  /// skipped up to the next line that starts a record.
  static func read(_ bytes: [UInt8]) -> (answers: [ProbeAnswer], ends: [Int], length: Int) {
    var answers: [ProbeAnswer] = []
    var ends: [Int] = []
    var position = 0
    while position < bytes.count {
      switch record(bytes[position...]) {
      case .whole(let answer, let length):
        answers.append(answer)
        position += length
        ends.append(position)
      case .torn:
        guard let next = nextStart(bytes[...], after: position) else {
          return (answers, ends, position)
        }
        position = next
      case .incomplete:
        return (answers, ends, position)
      }
    }
    return (answers, ends, position)
  }

  private enum Record {
    case whole(ProbeAnswer, length: Int)
    case incomplete, torn
  }

  private static let start = Array("=R ".utf8)
  private static let end = Array("\n.\n".utf8)
  private static let longestHead = 128
  static let longestRecord = longestHead + mostText + ProbeAnswer.mostErrorText + end.count
  /// The size limit for the log of an exchange that was sent on an earlier link.
  static let longest = 16 << 20
  /// How many bytes of a probe's standard output a wrapper keeps.
  private static let mostText = 65_536

  private static func record(_ bytes: ArraySlice<UInt8>) -> Record {
    guard let newline = bytes.prefix(longestHead).firstIndex(of: UInt8(ascii: "\n")) else {
      return bytes.count < longestHead ? .incomplete : .torn
    }
    let words = String(decoding: bytes[..<newline], as: UTF8.self).split(separator: " ")
    guard words.count == 10, words[0] == "=R", let stage = ProbeStage(letter: words[1]),
      let index = words[2].number(in: 0...EndRecord.mostQuestions),
      let verdict = Answer(letter: words[3]), let status = words[4].number(in: 0...255),
      let timedOut = words[5].flag, let textCount = words[6].number(in: 0...mostText),
      let errorCount = words[7].number(in: 0...ProbeAnswer.mostErrorText),
      let isTruncated = words[8].flag, let duration = words[9].number()
    else { return .torn }
    let text = newline + 1
    let error = text + textCount
    let tail = error + errorCount
    guard tail + end.count <= bytes.endIndex else {
      // If another record follows, this one is torn and will never be completed.
      return nextStart(bytes, after: bytes.startIndex) == nil ? .incomplete : .torn
    }
    guard bytes[tail..<tail + end.count].elementsEqual(end) else { return .torn }
    let answer = ProbeAnswer(
      stage: stage, index: index, answer: verdict, status: status, timedOut: timedOut,
      text: Array(bytes[text..<error]), errorText: Array(bytes[error..<tail]),
      isTruncated: isTruncated, duration: duration)
    return .whole(answer, length: tail + end.count - bytes.startIndex)
  }

  /// The position of the next line that looks like the start of a record.
  private static func nextStart(_ bytes: ArraySlice<UInt8>, after position: Int) -> Int? {
    var from = position + 1
    while let hit = bytes[from...].firstIndex(of: start[0]) {
      if bytes[hit - 1] == UInt8(ascii: "\n"), bytes[hit...].starts(with: start) { return hit }
      from = hit + 1
    }
    return nil
  }
}

extension ProbeStage {
  init?(letter: Substring) {
    guard let stage = Self.allLetters[String(letter)] else { return nil }
    self = stage
  }

  private static let allLetters: [String: ProbeStage] = [
    "r": .require, "u": .unless, "c": .check, "o": .output,
  ]
}

extension Answer {
  fileprivate init?(letter: Substring) {
    switch letter {
    case "h": self = .holds
    case "d": self = .doesNotHold
    case "c": self = .cannotTell
    default: return nil
    }
  }
}
