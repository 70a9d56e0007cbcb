import RunbookCore

/// The record that a wrapper writes and announces at the end of an exchange:
/// `VERDICT INDEX STATUS TIMEDOUT CANCELLED OUTPUT ERROR LOG [REASON…]`. `OUTPUT` may end with `+` (a process
/// is still writing), `-` (some output is lost) or `!` (the action removed the state directory). A word
/// `+NAME+PID.START` for each survivor comes before the record.
struct EndRecord {
  var end: ExchangeEnd
  /// Nil: the wrapper could not fork to measure the files.
  var outputSize: Int?
  var errorSize: Int?
  var logSize: Int?

  /// The most probes that one stage of an exchange can have.
  static let mostQuestions = 9_999

  /// Nil if the record is malformed.
  init?(_ text: Substring) {
    var rest = text
    var survivors: [String] = []
    while rest.first == "+" {
      let word = rest.prefix { $0 != " " }
      guard survivors.count < ExchangeEnd.mostSurvivors, let survivor = Self.survivor(word) else {
        return nil
      }
      survivors.append(survivor)
      rest = rest[word.endIndex...].dropFirst()
    }
    let words = rest.split(separator: " ", maxSplits: 8, omittingEmptySubsequences: false)
    guard words.count >= 8 else { return nil }
    // A mark after the size says how the output ended; a lone `-` means that the size is unknown.
    let mark = words[5].count > 1 ? words[5].last.flatMap { ExchangeEnd.OutputEnd(mark: $0) } : nil
    let size = mark == nil ? words[5] : words[5].dropLast()
    guard let index = words[1].number(in: 0...Self.mostQuestions),
      let status = Self.unless(words[2], { $0.number(in: 0...255) }),
      let timedOut = words[3].flag, let cancelled = words[4].flag,
      let output = Self.unless(size, { $0.number() }),
      let error = Self.unless(words[6], { $0.number() }),
      let log = Self.unless(words[7], { $0.number() })
    else { return nil }
    let reason = words.count > 8 ? String(words[8].trimmingTrailingSpaces) : ""
    let verdict: ExchangeEnd.Verdict
    switch words[0] {
    case "c": verdict = .complete
    case "r": verdict = .requireFailed(index)
    case "u": verdict = .unlessCannotTell(index)
    case "s": verdict = .satisfied
    case "a": verdict = .actionFailed
    case "k": verdict = .checkFailed(index)
    case "o": verdict = .outputFailed(index, reason: reason.isEmpty ? nil : reason)
    case "n": verdict = .notStarted(reason)
    case "y": verdict = .alreadyClaimed
    case "i": verdict = .interrupted
    default: return nil
    }
    (outputSize, errorSize, logSize) = (output, error, log)
    end = ExchangeEnd(
      verdict: verdict, status: status, timedOut: timedOut, cancelled: cancelled,
      outputSize: output ?? 0, errorSize: error ?? 0, logSize: log ?? 0)
    end.outputEnd = mark ?? .whole
    end.isShuttingDown = ["a", "k"].contains(words[0]) && reason == "shutdown"
    end.hasCaughtCancel = words[0] == "a" && reason == "caught"
    // A process may be noted both as a survivor and as a stray.
    for survivor in survivors where !end.survivors.contains(survivor) {
      end.survivors.append(survivor)
    }
  }

  var mayHaveOutput: Bool { (outputSize ?? 1) > 0 || (errorSize ?? 1) > 0 }
  var mayHaveLog: Bool { (logSize ?? 1) > 0 }

  /// Turns `+sleep+4711.98765` into `4711 (sleep)`. The name is empty if the host could not read it.
  private static func survivor(_ word: Substring) -> String? {
    let parts = word.split(separator: "+", omittingEmptySubsequences: false)
    guard parts.count == 3, let pid = parts[2].prefix(while: { $0 != "." }).number(in: 1...1 << 31),
      let name = parts[1].isEmpty ? "unknown" : parts[1].identifier, name.utf8.count <= 64
    else { return nil }
    return "\(pid) (\(name))"
  }

  /// Parses a number, or `-` for unknown as `.some(nil)`. Returns nil for anything else.
  private static func unless(_ word: Substring, _ number: (Substring) -> Int?) -> Int?? {
    word == "-" ? .some(nil) : number(word).map(Optional.some)
  }
}

extension ExchangeEnd.OutputEnd {
  fileprivate init?(mark: Character) {
    switch mark {
    case "+": self = .stillWritten
    case "-": self = .cut
    case "!": self = .removed
    default: return nil
    }
  }
}

extension Substring {
  /// Status records are padded with blanks to a fixed size.
  fileprivate var trimmingTrailingSpaces: Substring {
    guard let last = lastIndex(where: { $0 != " " }) else { return "" }
    return self[...last]
  }
}
