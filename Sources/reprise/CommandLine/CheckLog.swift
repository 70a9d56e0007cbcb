import RunbookCore
import RunbookReport
import RunbookSystem

/// Writes what failed checks have printed into a log, each line after `TASK ? `.
struct CheckLog {
  private let output: Output
  private let style: Style
  /// A check that waits prints the same many times.
  private var previous: [TaskID: [UInt8]] = [:]

  init(to output: Output, style: Style) { (self.output, self.style) = (output, style) }

  /// Returns whether it has written anything.
  mutating func write(_ answers: [ProbeAnswer], of task: TaskID) -> Bool {
    let failed: [ProbeAnswer] = answers.filter {
      $0.stage == .unless ? $0.answer == .cannotTell : $0.answer != .holds
    }
    let streams: [[UInt8]] = failed.flatMap { [$0.text, $0.errorText] }.filter { !$0.isEmpty }
    let all: [UInt8] = Array(streams.joined())
    guard !all.isEmpty, previous.updateValue(all, forKey: task) != all else { return false }
    let lines: [Line] = streams.flatMap { $0.split(separator: 0x0A) }.map { bytes in
      var line: Line = Line(task.name + " ? ", .quiet)
      line.append(exact: Printable.text(bytes: bytes))
      return line
    }
    output.write(lines.rendered(style))
    return true
  }
}
