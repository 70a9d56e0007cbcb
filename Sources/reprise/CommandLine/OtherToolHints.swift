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
    guard let command = words.first, ["run", "plan", "hosts", "exec", "resume"].contains(command) else { return nil }
    if command == "resume" {
      return reason.contains(/'--(only|skip|start-at)\b[=']/)
        ? .usage("a run keeps the steps that it was started with", help: "edit the runbook and add --adopt, or start a new run") : nil
    }
    if command == "exec" { return meaning(ofExecRefusal: reason) }
    let rest = words.dropFirst()
    if command == "run", let look = rest.first(where: ["--check", "--dry-run", "--dryrun"].contains) {
      return .usage(
        "`reprise run` has no \(look)",
        help: "what it would do: `\(typed(["plan"] + rest.filter { $0 != look }))`")
    }
    // Ansible splits such a value, or reads it as JSON.
    if zip(rest, rest.dropFirst()).contains(where: { option($0)?.words == ["--input"] && $1.contains(where: " {".contains) }) {
      return .usage("`reprise \(command)` has no -e", help: "give each value its own `--input NAME=VALUE`, or all in `--input @FILE`")
    }
    if let first = rest.lazy.compactMap(option).first {
      return .usage(
        "`reprise \(command)` has no \(first.name)", help: "\(first.purpose): `\(typed(words.flatMap { option($0)?.words ?? [$0] }))`")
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

  private static let options: [(names: [String], ours: String, purpose: String)] = [
    (["-l", "--hosts"], "--limit", "only on some hosts"),
    (["-i", "--inventory-file"], "--inventory", "with another inventory"),
    (["-e", "--extra-vars"], "--input", "with a value for an input"),
    (["-t", "--tags"], "--only", "only some steps or phases"),
    (["--skip-tags"], "--skip", "without some steps or phases"),
    (["--start-at-task", "--from"], "--start-at", "from a later step"),
    (["-K", "--ask-become-pass"], "--ask-sudo-password", "with a password for sudo"),
  ]

  /// Also for `--hosts=web-1` and `-lweb-1`.
  private static func option(_ word: String) -> (name: String, words: [String], purpose: String)? {
    for (names, ours, purpose) in options {
      guard let name = names.first(where: { word == $0 || word.hasPrefix($0.count == 2 ? $0 : $0 + "=") }) else { continue }
      let value = word.dropFirst(name.count)
      return (name, value.isEmpty || value.hasPrefix("=") ? [ours + value] : [ours, String(value)], purpose)
    }
    return nil
  }

  /// An option that `exec` does not know is more likely the command's than Ansible's.
  private static func meaning(ofExecRefusal reason: String) -> CommandError? {
    guard let name = reason.firstMatch(of: /Unknown option '([^']+)'/)?.1 else { return nil }
    if name == "--limit" { return .usage("`reprise exec` has no --limit", help: "its first word is a pattern: `reprise exec 'web:&eu' COMMAND`") }
    return .usage(
      "`reprise exec` has no \(name)",
      help: "put -- before a command that has options: `reprise exec HOSTS \(name == "-i" ? "--inventory FILE " : "")-- COMMAND`")
  }

  private static func typed(_ words: [String]) -> String {
    (["reprise"] + words.map(Commands.quoted)).joined(separator: " ")
  }
}
