import RunbookCore
import RunbookReport
import RunbookSystem

/// One of the two streams of an attempt.
struct LogSource: Hashable {
  var task: TaskID
  var attempt: Attempt
  var stream: OutputStream
}

/// Where `logs` writes what actions printed.
protocol LogWriter {
  mutating func write(_ bytes: [UInt8], of source: LogSource)
  /// Notes that `length` bytes were printed but are not in the journal.
  mutating func skip(_ length: Int, _ reason: SkipReason, of source: LogSource)
  /// The action has ended: writes out an unfinished last line.
  mutating func close(_ source: LogSource)
  mutating func end()
  /// Whether a program or file has got output with a hole that it can't see.
  var isIncomplete: Bool { get }
}

extension LogWriter {
  var isIncomplete: Bool { false }
}

/// Replays one task's stdout and stderr byte for byte. On a terminal, colours are dropped and other control characters
/// are made visible.
struct TaskLog: LogWriter {
  var chunks: ChunkJoiner = .init()
  var isIncomplete: Bool = false

  mutating func write(_ bytes: [UInt8], of source: LogSource) {
    guard Terminal.isTerminal(output(source)) else { return output(source).write(bytes) }
    show(chunks.join(bytes, of: source.task, source.stream), of: source)
  }

  private func output(_ source: LogSource) -> Output { source.stream == .output ? .standard : .error }

  private func show(_ bytes: [UInt8], of source: LogSource) {
    if bytes.isEmpty { return }
    let lines = bytes.split(separator: 0x0A, omittingEmptySubsequences: false)
    output(source).write(lines.map { Printable.text(bytes: $0) }.joined(separator: "\n"))
  }

  mutating func skip(_ length: Int, _ reason: SkipReason, of source: LogSource) {
    close(source)
    if length > 0, source.stream == .output, !Terminal.isTerminal(.standard) { isIncomplete = true }
    let name = source.stream == .output ? "standard output" : "standard error"
    Output.error.write("[\(reason.remark(length, of: name))]\n")
  }

  mutating func close(_ source: LogSource) { show(chunks.release(source.task, source.stream), of: source) }
  mutating func end() {}
}

extension SkipReason {
  /// The note shown in place of `length` missing bytes.
  fileprivate func remark(_ length: Int, of name: String? = nil) -> String {
    let gap = "\(length) bytes\(name.map { " of " + $0 } ?? "") are missing here: "
    return switch self {
    case .limit: gap + "more was printed than --output-limit keeps"
    case .unwanted: gap + "the step has `keep nothing`"
    case .secretChanged: gap + "withheld, as a secret has changed since they were printed"
    case .lost where length == 0: "more was printed and is lost: the host's disk was full"
    case .lost: gap + "the host has lost them"
    case .stillWritten:
      "a background process still holds its output open; further output is not kept"
    }
  }
}

/// The output of several tasks, each line prefixed with its task.
struct PrefixedLog: LogWriter {
  let style: Style
  /// Beginnings of lines that have not ended yet.
  var open: [LogSource: [UInt8]] = [:]
  /// A line longer than this is broken.
  private static let longest = 16 << 10

  mutating func write(_ bytes: [UInt8], of source: LogSource) {
    var lines = ((open[source] ?? []) + bytes).split(
      separator: 0x0A, omittingEmptySubsequences: false)
    let rest = lines.removeLast()
    for line in lines { write(line, source) }
    if rest.count > Self.longest {
      let held: Int = ChunkJoiner.unfinished(Array(rest))
      write(rest.dropLast(held), source)
      open[source] = Array(rest.suffix(held)).unlessEmpty
    } else {
      open[source] = rest.isEmpty ? nil : Array(rest)
    }
  }

  mutating func skip(_ length: Int, _ reason: SkipReason, of source: LogSource) {
    if let line = open.removeValue(forKey: source) { write(line[...], source) }
    write(Array("[\(reason.remark(length))]".utf8)[...], source)
  }

  mutating func close(_ source: LogSource) {
    if let line = open.removeValue(forKey: source) { write(line[...], source) }
  }

  mutating func end() {
    for source in open.keys.sorted(by: { $0.task.description < $1.task.description }) {
      close(source)
    }
  }

  private func write(_ line: ArraySlice<UInt8>, _ source: LogSource) {
    var shown = Line(source.task.name + (source.stream == .error ? " ! " : " | "), .quiet)
    shown.append(exact: Printable.text(bytes: line))
    Output.standard.write([shown].rendered(style))
  }
}
