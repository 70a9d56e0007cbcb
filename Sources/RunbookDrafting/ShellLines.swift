import RunbookApp
import RunbookCore
import RunbookSystem

/// Finds where commands end, by asking `bash -n`, which executes nothing.
enum ShellLines {
  /// Each question may start a process.
  private static let questionLimit: Int = 2_000

  static func commands(in lines: [String]) throws(CommandError) -> [String] {
    var commands: [String] = []
    var lines = lines[...]
    var questions = 0
    while let line = lines.popFirst() {
      if line.first(where: { !$0.isWhitespace }) ?? "#" == "#" { continue }
      var command = line
      var rest = lines
      while isOpen(command), !ZshListing.hasLineBreak(line) {
        questions += 1
        guard let more = rest.popFirst(), lines.count - rest.count < Limits.draftBlockLines else {
          // An unbalanced quote is a typo. The body of a block must not become commands.
          if startsBlock(line) { throw unterminated(at: lines.startIndex) }
          (command, rest) = (line, lines)
          break
        }
        command += "\n" + more
      }
      questions += 1
      if questions > questionLimit { throw CommandList.tooMany }
      lines = rest
      commands.append(command)
    }
    return commands
  }

  /// Whether the command is incomplete: it ends in an operator, or lacks a closing quote, a `done`
  /// or the end of a here-document.
  static func isOpen(_ command: String) -> Bool {
    if !command.reversed().prefix(while: { $0 == "\\" }).count.isMultiple(of: 2) { return true }
    guard command.contains(where: "'\"`<({&|;\n".contains) || startsBlock(command) else {
      return false
    }
    let parsed = try? Program.run("env", ["LC_ALL=C", "bash", "-n"], input: Array(command.utf8))
    guard let parsed, parsed.exitStatus != 127 else { return startsBlock(command) }
    return ["unexpected end of file", "by end-of-file", "unexpected EOF"]
      .contains(where: parsed.errors.contains)
  }

  private static func startsBlock(_ line: String) -> Bool {
    let words = TypedShell.outer(line).split(whereSeparator: \.isWhitespace)
    return ["if", "for", "while", "until", "case"].contains(words.first)
      || ["{", "do", "then", "&&", "||", "|"].contains(words.last)
      || words.contains { $0.contains("<<") }
  }

  private static func unterminated(at line: Int) -> CommandError {
    .usage(
      "the here-document or block in line \(line) does not end within \(Limits.draftBlockLines) lines",
      help: "complete or remove it; commands must be in the syntax of bash, not fish")
  }
}
