/// The options of `serve` and `standby` in a file. A line is `NAME = VALUE`, or `NAME` for a flag, and is read as
/// `--NAME=VALUE`. Those under `[serve]` or `[standby]` are for that command, and those before any section for both.
package enum ConfigurationFile {
  private static let sections: [String] = ["[serve]", "[standby]"]

  package static func options(in path: String, for command: String) throws(CommandError) -> [String]
  {
    let text = String(decoding: try TextFile.read(path).normalized.bytes, as: UTF8.self)
    var (options, isOurs) = ([String](), true)
    for (index, whole) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
      .enumerated()
    {
      let line = trimmed(whole)
      if line.isEmpty || line.hasPrefix("#") { continue }
      if sections.contains(String(line)) {
        isOurs = line == "[\(command)]"
        continue
      }
      let parts = line.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(
        trimmed)
      // The line itself is not shown: it may hold a password.
      if let problem = problem(with: parts) {
        throw .usage(
          "\(path):\(index + 1): \(problem)",
          help: "write `NAME = VALUE` without quotes, `NAME` for a flag, `[serve]` or `[standby]`")
      }
      if isOurs { options.append("--" + parts.joined(separator: "=")) }
    }
    return options
  }

  private static func problem(with parts: [Substring]) -> String? {
    if parts[0].wholeMatch(of: /[a-z][a-z\-]*/) == nil || ["config", "help"].contains(parts[0]) {
      return "this is not an option"
    }
    guard parts.count == 2 else { return nil }
    if parts[1].isEmpty { return "`\(parts[0])` has no value" }
    if parts[1].hasPrefix("~") { return "`~` is not expanded here; write the whole path" }
    if parts[1].contains(/\s#/) { return "a comment needs a line of its own" }
    return parts[1].contains(/^["']|\u{0}/) ? "the value of `\(parts[0])` is not plain text" : nil
  }

  private static func trimmed(_ text: Substring) -> Substring {
    var text = text.drop(while: \.isWhitespace)
    while text.last?.isWhitespace == true { text.removeLast() }
    return text
  }
}
