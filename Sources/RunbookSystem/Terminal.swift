import Glibc
import RunbookCore

/// Properties of the terminal that a stream is connected to.
package enum Terminal {
  package static func isTerminal(_ output: Output) -> Bool { isatty(output.descriptor) == 1 }

  /// A terminal on which the cursor can be moved.
  package static func isCapable(_ output: Output) -> Bool {
    isTerminal(output) && environment("TERM") != nil && environment("TERM") != "dumb"
  }

  /// Whether a person can be asked: stdin and stdout are terminals, and this process is in the foreground.
  package static var isAttended: Bool {
    isatty(0) == 1 && isTerminal(.standard) && tcgetpgrp(0) == getpgrp()
  }

  /// Asks a question and returns the answer in lower case, without whitespace.
  package static func answer(to question: String, on output: Output = .standard) -> String {
    discardTypeahead()
    output.write(question + " ")
    defer { AnswerDebouncer.terminal.questionClosed() }
    return readLine()?.lowercased().filter { !$0.isWhitespace } ?? ""
  }

  /// Drops unread input: what was typed before a question appeared is not an answer to it.
  package static func discardTypeahead() { tcflush(0, TCIFLUSH) }

  package static func isYes(to question: String, on output: Output = .standard) -> Bool {
    ["y", "yes"].contains(answer(to: question + " [y/n]", on: output))
  }

  /// Columns and rows of the screen; 80 by 24 where it does not say.
  package static func size(_ output: Output) -> (width: Int, height: Int) {
    var size = winsize()
    guard ioctl(output.descriptor, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0, size.ws_row > 0
    else { return (80, 24) }
    return (Int(size.ws_col), Int(size.ws_row))
  }

  /// A variable that is set and not empty.
  package static func environment(_ name: String) -> String? {
    guard let value = getenv(name), value.pointee != 0 else { return nil }
    return String(cString: value)
  }
}
