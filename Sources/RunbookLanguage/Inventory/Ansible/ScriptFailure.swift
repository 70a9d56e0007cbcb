import RunbookPlan

/// What a failed inventory script wrote to its standard error, taken from Ansible's messages. The other messages are never
/// repeated: they quote lines of inventories and scripts, passwords included.
package struct ScriptFailure {
  package let path: String
  /// On one line. Of a long text only the end, where a traceback has its cause.
  package let message: String

  /// Nil if no script has failed.
  package init?(ansibleErrors: String) {
    let text: String = Self.unwrapped(ansibleErrors.replacing(#/\x{1B}\[[0-9;]*m/#, with: ""))
    let found: (path: Substring, rest: Substring)? =
      Self.parts(of: text, between: "Inventory script (", and: ") had an execution error:")
      ?? Self.parts(of: text, after: "Inventory script returned non-zero exit code")
    guard let (path, rest) = found else { return nil }
    let body: Substring = rest.trimmingPrefix(" Standard error from inventory script:")
    // The script may use Ansible's prefixes too, so a prefix alone counts only if no known message follows.
    let known: Range<String.Index>? = body.firstRange(
      of:
        #/\[WARNING\]: (\* )?Failed to parse|(\[ERROR\]:|ERROR!) Completely failed|File "[^"]*/ansible/inventory/manager\.py"/#
    )
    let end: String.Index? = (known ?? body.firstRange(of: #/\[WARNING\]:|\[ERROR\]:|ERROR! /#))?
      .lowerBound
    let said: String = String(body[..<(end ?? body.endIndex)]).trimmed
    self.path = String(path)
    message =
      said.count > Limits.scriptErrorCharacters
      ? "…" + said.suffix(Limits.scriptErrorCharacters) : said
  }

  /// The text on one line. Before version 2.19, Ansible wraps its messages: at spaces, after hyphens, and inside words
  /// that are longer than a line.
  private static func unwrapped(_ text: String) -> String {
    let width: Int = 79
    var words: [String] = []
    var wasFull: Bool = false
    for line in text.split(whereSeparator: \.isNewline) {
      var new: [String] = line.split(whereSeparator: \.isWhitespace).map(String.init)
      if let last = words.last, let first = new.first,
        last.count > 2 && last.hasSuffix("-") || wasFull && last.count + first.count > width
      {
        words[words.count - 1] += new.removeFirst()
      }
      words += new
      wasFull = line.count == width
    }
    return words.joined(separator: " ")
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
