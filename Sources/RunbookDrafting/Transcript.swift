import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport

/// Text copied from a terminal: commands follow prompts, and other lines are output.
enum Transcript {
  struct Prompt {
    var login: Substring?
    var directory: Substring?
    var command: Substring
  }

  static func hasPrompt(_ line: String) -> Bool { prompt(line) != nil }

  static func commands(in lines: [String]) throws(CommandError) -> [String] {
    var commands: [String] = []
    var lines = lines[...]
    var previous: Prompt?
    while let line = lines.popFirst() {
      guard let prompt = prompt(line) else { continue }
      if let previous, previous.login != prompt.login {
        throw .usage(
          "the prompt in line \(lines.startIndex) belongs to another user or host",
          help: "draft one runbook for each")
      }
      // The prompt knows the directory better than the commands do: a `cd` may have failed.
      if let directory = prompt.directory,
        directory != previous?.directory || TypedShell.moves(in: commands.last ?? "") > 0
      {
        commands.append("cd " + quoted(directory))
      }
      previous = prompt
      var command = String(prompt.command)
      while let next = lines.first, !hasPrompt(next), ShellLines.isOpen(command) {
        command += "\n" + (next == ">" ? "" : next.trimmingPrefix("> "))
        lines.removeFirst()
      }
      commands.append(command)
      if commands.count > Limits.draftCommands { throw CommandList.tooMany }
    }
    return commands
  }

  static func prompt(_ line: String) -> Prompt? {
    let line = line.drop(while: \.isWhitespace)
    if let sign = line.first, "$%❯".contains(sign), line.dropFirst().first?.isWhitespace ?? false {
      return Prompt(command: line.dropFirst(2))
    }
    guard line.prefix(80).contains("@") else { return nil }
    let pattern = #/(?:\(\S+\) )?\[?([\w.-]+@[\w.-]+)(?:[: ]([^$#%>\]]*?))?\]? ?[$#%](?:\s|$)/#
    guard let match = line.prefix(400).prefixMatch(of: pattern) else { return nil }
    let directory = match.2.flatMap { $0.hasPrefix("/") || $0.hasPrefix("~") ? $0 : nil }
    return Prompt(login: match.1, directory: directory, command: line[match.range.upperBound...])
  }

  static func quoted(_ directory: Substring) -> String {
    if directory == "~" { return "~" }
    let home = directory.hasPrefix("~/") ? "~/" : ""
    return home + Commands.quoted(String(directory.dropFirst(home.count)))
  }
}
