import Glibc
import RunbookCore
import RunbookReport
import RunbookSystem

/// A log of timed lines. Its file is opened for each line, so it can be rotated without a signal.
package struct LogFile: Sendable {
  package static let standardError: LogFile = LogFile(path: "-")

  private let path: String

  /// - Parameter path: `-` is standard error.
  package init(path: String) { self.path = path }

  /// Returns why the line could not be written, or nil.
  package func append(_ text: String) -> String? {
    let line = SystemClock().now().rfc3339 + " " + Printable.text(text) + "\n"
    let descriptor = path == "-" ? 2 : open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0o600)
    defer { if descriptor > 2 { close(descriptor) } }
    if descriptor >= 0, write(descriptor, line, line.utf8.count) == line.utf8.count { return nil }
    return "\(path): \(systemMessage())"
  }
}
