import Glibc
import Synchronization

/// Reads a line from the terminal without echo, and keeps other readers and the live view away meanwhile.
package enum HiddenInput {
  private static let terminal: Mutex<Void> = Mutex(())
  private static let rows: Atomic<Int> = Atomic(0)
  private static let interrupt: UInt8 = 3

  /// Standard output may be a pipe: prompts go to standard error.
  package static var isAvailable: Bool {
    Terminal.canRead && Terminal.isTerminal(.error)
  }

  /// Nil after Ctrl-C or Ctrl-D, or once `isCancelled`.
  package static func line(
    after prompt: String, isEchoed: Bool = false, isCancelled: () -> Bool = { false }
  ) -> [UInt8]? {
    terminal.withLock { _ in
      for line in prompt.split(separator: "\n", omittingEmptySubsequences: false) {
        rows.add(1 + max(0, line.count - 1) / Terminal.size(.error).width, ordering: .relaxed)
      }
      if let caller = CallerTerminal.current {
        return caller.line(after: prompt, on: .error, isEchoed: isEchoed, isCancelled: isCancelled)
      }
      var before = termios()
      guard tcgetattr(0, &before) == 0 else { return nil }
      var quiet = before
      // Ctrl-C ends the line instead of this process, which would leave a terminal without echo.
      quiet.c_lflag &= ~tcflag_t(isEchoed ? ISIG : ECHO | ECHONL | ISIG)
      withUnsafeMutableBytes(of: &quiet.c_cc) { $0[Int(VEOL)] = interrupt }
      tcsetattr(0, TCSAFLUSH, &quiet)
      defer { tcsetattr(0, TCSAFLUSH, &before) }
      Output.error.write(prompt)
      var hasNewline: Bool = false
      defer { if !hasNewline { Output.error.write("\n") } }
      while !Deadline(after: .milliseconds(100)).wait(for: POLLIN, on: 0) {
        if isCancelled() { return nil }
      }
      // Longer than what a terminal takes as one line.
      var buffer = [UInt8](repeating: 0, count: 8192)
      let count = read(0, &buffer, buffer.count)
      guard count > 0, !buffer[..<count].contains(interrupt) else { return nil }
      hasNewline = isEchoed && buffer[count - 1] == 10
      return Array(buffer[..<count].prefix { $0 != 10 })
    }
  }

  /// Runs `work`, which uses the terminal, unless a prompt is open.
  package static func unlessPrompting(_ work: () -> Void) {
    terminal.withLockIfAvailable { _ in work() }
  }

  /// Like read(2) on standard input; nil if the input was meant for a prompt.
  package static func readOther(into buffer: inout [UInt8]) -> Int? {
    var count: Int?
    unlessPrompting {
      if Deadline(after: .zero).wait(for: POLLIN, on: 0) { count = read(0, &buffer, buffer.count) }
    }
    return count
  }

  /// The rows that prompts have taken on the screen since the last call.
  package static func takeRows() -> Int { rows.exchange(0, ordering: .relaxed) }
}
