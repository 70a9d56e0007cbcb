import Runbook
import RunbookSystem

/// Commands that somebody typed, as `fc`, `history` or a file lists them.
enum CommandList {
  /// Splits the list into commands. Drops noise, such as `clear` and the listing command itself.
  static func read(_ bytes: [UInt8]) -> [String] {
    let lines = bytes.split(separator: 0x0A, omittingEmptySubsequences: false).map { line in
      String(decoding: line.last == 0x0D ? line.dropLast() : line, as: UTF8.self)
    }.drop(while: \.isEmpty)
    // Detect the format from the first line only: lines of a here-document may look like another format.
    let mark = [withoutTab, withoutNumber].first { lines.first.flatMap($0) != nil }
    var kept: [String] = []
    for command in mark.map({ marked(lines, $0) }) ?? unmarked(lines) {
      let command = trimmed(command)
      // Drop repeated commands, except directory changes: `cd ..` twice differs from once.
      let isNew = command != kept.last || TypedShell.moves(in: command) > 0
      if isNew, !isNoise(command) { kept.append(command) }
    }
    return kept
  }

  private static func marked(
    _ lines: ArraySlice<String>, _ withoutMark: (String) -> String?
  ) -> [String] {
    var commands: [String] = []
    for line in lines {
      if let command = withoutMark(line) {
        commands.append(command)
      } else {
        commands[commands.count - 1] += "\n" + line
      }
    }
    return commands
  }

  /// Splits lines that have no history markers, by asking bash where each command ends.
  private static func unmarked(_ lines: ArraySlice<String>) -> [String] {
    var commands: [String] = []
    var lines = lines
    // Each `isOpen` may start a process, so limit them. A hand-typed list needs few.
    var questions = 1000
    while let line = lines.popFirst() {
      var command = line
      var rest = lines
      while questions > 0, isOpen(command) {
        questions -= 1
        guard let more = rest.popFirst(), lines.count - rest.count < longest else {
          (command, rest) = (line, lines)
          break
        }
        command += "\n" + more
      }
      questions -= 1
      lines = rest
      commands.append(command)
    }
    return commands
  }

  /// The most lines in one command.
  private static let longest = 100

  /// Whether the command is incomplete: it lacks a closing quote, a `done`, the end of a here-document.
  private static func isOpen(_ command: String) -> Bool {
    if command.hasSuffix("\\") { return true }
    guard
      command.contains(where: { "'\"`<({".contains($0) }) || command.contains("\n")
        || ["if ", "for ", "while ", "until ", "case "].contains(where: command.hasPrefix),
      let parsed = try? Program.run("env", ["LC_ALL=C", "bash", "-n"], input: Array(command.utf8))
    else { return false }
    return ["end of file", "end-of-file", "EOF"].contains(where: parsed.errors.contains)
  }

  /// Strips the tab prefix that bash's `fc -ln` puts before a command; nil if there is none.
  private static func withoutTab(_ line: String) -> String? {
    line.hasPrefix("\t ") || line.hasPrefix("\t*") ? String(line.dropFirst(2)) : nil
  }

  /// Strips the entry number of `history` and `fc -l`; nil if there is none. They never separate it from the
  /// command with just one space.
  private static func withoutNumber(_ line: String) -> String? {
    let number = line.drop { $0 == " " }
    let rest = number.drop { $0.isNumber }
    guard number.first?.isNumber ?? false, ["  ", "\t", "*"].contains(where: rest.hasPrefix) else {
      return nil
    }
    return String(rest.drop { " \t*".contains($0) })
  }

  static func trimmed(_ text: String) -> String {
    let start = text.drop(while: \.isWhitespace)
    return String(start.prefix(start.count - start.reversed().prefix(while: \.isWhitespace).count))
  }

  private static func isNoise(_ command: String) -> Bool {
    let words = command.split(whereSeparator: \.isWhitespace)
    guard let first = words.first, !first.hasPrefix("#") else { return true }
    // `clear && make` does more than clear.
    if command.contains(where: { "&;\n".contains($0) }) || command.contains("||") { return false }
    return ["bg", "clear", "exit", "fc", "fg", "history", "jobs", "logout", "pwd", "reset"]
      .contains(first) || words.prefix(2) == ["reprise", "new"]
  }
}
