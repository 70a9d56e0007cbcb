import RunbookApp
import RunbookCore
import RunbookReport

/// Commands and options that users know from other tools, and their equivalents here.
enum OtherToolHints {
  static let commands = [
    "start": "run", "status": "runs", "undo": "rollback", "version": "--version",
  ]

  /// Suggests a correction for `run` or `plan` arguments that the parser rejected; nil if none is known.
  ///
  /// - Parameter reason: the parser's error message.
  static func meaning(of words: [String], refused reason: String) -> CommandError? {
    guard let command = words.first, ["run", "plan"].contains(command) else { return nil }
    let rest = words.dropFirst()
    if command == "run", let look = rest.first(where: ["--check", "--dry-run"].contains) {
      return .usage(
        "`reprise run` has no \(look)",
        help: "what it would do: `\(typed(["plan"] + rest.filter { $0 != look }))`")
    }
    for name in ["-l", "--hosts"] {
      // `--hosts=web-1` as well.
      guard let given = rest.first(where: { $0 == name || $0.hasPrefix(name + "=") }) else {
        continue
      }
      let mended = "--limit" + given.dropFirst(name.count)
      return .usage(
        "`reprise \(command)` has no \(name)",
        help: "only on some hosts: `\(typed(words.map { $0 == given ? mended : $0 }))`")
    }
    // Only options may follow the runbook's name. Other words are probably hosts or inputs.
    guard reason.contains("nexpected argument") else { return nil }
    let others = reason.matches(of: /'([^']+)'/).map { String($0.1) }.filter(rest.contains)
    guard !others.isEmpty else { return nil }
    let hosts = others.filter { !$0.contains("=") }
    var mended = words.filter { !others.contains($0) }
    mended += others.filter { $0.contains("=") }.flatMap { ["--input", $0] }
    if !hosts.isEmpty { mended += ["--limit", hosts.joined(separator: ",")] }
    return .usage(
      "`reprise \(command)` takes one runbook, not \(Words.list(others))",
      help: (hosts.isEmpty ? "with a value for an input" : "only on some hosts")
        + ": `\(typed(mended))`")
  }

  private static func typed(_ words: [String]) -> String {
    (["reprise"] + words.map(Commands.quoted)).joined(separator: " ")
  }
}
