import RunbookCore

/// What a failed inventory script wrote to its standard error, taken from Ansible's messages. The other messages are never
/// repeated: they quote lines of inventories and scripts, passwords included.
package struct ScriptFailure {
  package let path: String
  /// On one line. Of a long text only the end, where a traceback has its cause.
  package let message: String

  private static let longest: Int = 400

  /// Nil if no script has failed.
  package init?(ansibleErrors: String) {
    // Before version 2.19, Ansible wraps its messages.
    let text: String = ansibleErrors.replacing(#/\x{1B}\[[0-9;]*m/#, with: "").split(
      whereSeparator: \.isWhitespace
    ).joined(separator: " ")
    let found: (path: Substring, rest: Substring)? =
      Self.parts(of: text, between: "Inventory script (", and: ") had an execution error:")
      ?? Self.parts(of: text, after: "Inventory script returned non-zero exit code")
    guard let (path, rest) = found else { return nil }
    let body: Substring = rest.trimmingPrefix(" Standard error from inventory script:")
    // The script's own message may begin like one of Ansible's.
    let searched: Substring = body.dropFirst(body.hasPrefix(" [WARNING]:") ? 0 : 2)
    let end: String.Index? = ["[WARNING]:", "[ERROR]:", "ERROR! "].compactMap {
      searched.firstRange(of: $0)?.lowerBound
    }.min()
    let said: String = String(body[..<(end ?? body.endIndex)]).trimmed
    self.path = String(path)
    message = said.count > Self.longest ? "…" + said.suffix(Self.longest) : said
  }

  private static func parts(of text: String, after mark: String) -> (
    path: Substring, rest: Substring
  )? {
    text.firstRange(of: mark).flatMap {
      parts(of: String(text[$0.upperBound...]), between: "with source '", and: "'>")
    }
  }

  private static func parts(of text: String, between open: String, and close: String) -> (
    path: Substring, rest: Substring
  )? {
    guard let start = text.firstRange(of: open)?.upperBound,
      let end = text[start...].firstRange(of: close)
    else { return nil }
    return (text[start..<end.lowerBound], text[end.upperBound...])
  }
}
