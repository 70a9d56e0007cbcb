import Glibc
import RunbookCore

/// Properties of the terminal that a stream is connected to, here or at a remote caller.
package enum Terminal {
  package static func isTerminal(_ output: Output) -> Bool {
    CallerTerminal.current?.description.terminals.contains(output.descriptor) ?? (isatty(output.descriptor) == 1)
  }

  /// Standard input is a terminal, and this process is in the foreground.
  static var canRead: Bool {
    CallerTerminal.current?.description.terminals.contains(0) ?? (isatty(0) == 1 && tcgetpgrp(0) == getpgrp())
  }

  /// A terminal on which the cursor can be moved.
  package static func isCapable(_ output: Output) -> Bool {
    isTerminal(output) && setting("TERM") != nil && setting("TERM") != "dumb"
  }

  /// Whether a person can be asked: stdin and stdout are terminals, and this process is in the foreground.
  package static var isAttended: Bool {
    canRead && isTerminal(.standard)
  }

  /// Asks a question and returns the answer in lower case, without whitespace.
  package static func answer(to question: String, on output: Output = .standard) -> String {
    defer { AnswerDebouncer.terminal.questionClosed() }
    return line(after: question + " ", on: output)?.lowercased().filter { !$0.isWhitespace } ?? ""
  }

  private static func line(after prompt: String, on output: Output) -> String? {
    if let caller = CallerTerminal.current {
      return caller.line(after: prompt, on: output, isEchoed: true) { false }.map { String(decoding: $0, as: UTF8.self) }
    }
    discardTypeahead()
    output.write(prompt)
    return readLine()
  }

  /// Drops unread input: what was typed before a question appeared is not an answer to it.
  package static func discardTypeahead() {
    if let caller = CallerTerminal.current { caller.discardTypeahead() } else { tcflush(0, TCIFLUSH) }
  }

  package static func isYes(to question: String, on output: Output = .standard) -> Bool {
    ["y", "yes"].contains(answer(to: question + " [y/n]", on: output))
  }

  /// Columns and rows of the screen; 80 by 24 where it does not say.
  package static func size(_ output: Output) -> (width: Int, height: Int) {
    if let caller = CallerTerminal.current { return caller.size }
    var size = winsize()
    guard ioctl(output.descriptor, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0, size.ws_row > 0
    else { return (80, 24) }
    return (Int(size.ws_col), Int(size.ws_row))
  }

  /// A variable that describes the terminal, such as `TERM`.
  package static func setting(_ name: String) -> String? {
    CallerTerminal.current.map { $0.description.variables[name] } ?? environment(name)
  }

  /// A variable that is set and not empty.
  package static func environment(_ name: String) -> String? {
    guard let value = getenv(name), value.pointee != 0 else { return nil }
    return String(cString: value)
  }
}
