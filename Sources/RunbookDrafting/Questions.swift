import Glibc
import RunbookSystem
import SystemPackage

/// Asks questions on `/dev/tty`, so that it works even if standard input is redirected.
struct Questions {
  /// Nothing that is typed at a terminal is longer.
  private static let longest = 4096
  private let terminal: Int32
  /// Whether the user has ended the questions with Ctrl-D.
  private(set) var isOver = false

  /// Returns nil if nobody is at a terminal.
  ///
  /// - Parameter isInputTaken: whether standard input carries data, and so need not be a terminal.
  init?(isInputTaken: Bool) {
    guard isInputTaken || isatty(0) == 1, isatty(1) == 1 || isatty(2) == 1 else { return nil }
    terminal = open("/dev/tty", O_RDWR | O_CLOEXEC)
    guard terminal >= 0, tcgetpgrp(terminal) == getpgrp() else { return nil }
  }

  /// Returns the answer; nil if it is empty.
  mutating func ask(_ question: String) -> String? {
    if isOver { return nil }
    Output(descriptor: terminal).write(question + "\n  > ")
    let line = (try? FileDescriptor(rawValue: terminal).read(upTo: Self.longest)) ?? []
    if line.isEmpty {
      isOver = true
      say("")
    }
    let answer = CommandList.trimmed(String(decoding: line, as: UTF8.self))
    return answer.isEmpty ? nil : answer
  }

  func say(_ text: String) { Output(descriptor: terminal).write(text + "\n") }
}
