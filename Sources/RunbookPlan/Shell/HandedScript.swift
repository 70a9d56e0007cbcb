/// Code that other code hands to a new shell, where it goes on after a failure that its author can't have meant to ignore:
/// that of any line but the last of a here-document, or that of a `cd`. Such a shell has no `-e`, unless the author says so.
package struct HandedScript {
  package static let summary: String =
    "this script gets a shell of its own, which continues after a command has failed"
  package static let help: String =
    "begin the script with `set -e`, or with `set +e` if it checks each status itself; after a `cd`, `&&` does too"

  /// Where the shell is started.
  package let offset: Int
  /// Where the text of a here-document begins.
  package let firstLine: Int?

  /// The first one in the code.
  package init?(in text: String) {
    let bytes: [UInt8] = Array(text.utf8)
    guard bytes.contains("<<".utf8) || bytes.contains("cd ".utf8) else { return nil }
    var scanner: ShellScanner = ShellScanner(bytes)
    (scanner.wantsNestedCode, scanner.wantsSimpleCommands) = (true, true)
    scanner.wantsOnlyPipelines = false
    scanner.run()
    let outer: ShellCode = scanner.found
    for code in outer.nested where code.runner != .sameShell {
      let launcher: SimpleCommand? = outer.simpleCommands.last { $0.offset < code.range.lowerBound }
      guard let word = code.word(in: bytes), !Self.hasErrexit(launcher?.words ?? []),
        Self.goesOn(word.text, countingLines: false)
      else { continue }
      (offset, firstLine) = (code.range.lowerBound, nil)
      return
    }
    for document in outer.documents {
      guard let shell = document.shell(among: outer), !Self.hasErrexit(shell.words),
        Self.goesOn(
          QuotedWord(document.body, in: bytes, as: document.form).text, countingLines: true)
      else { continue }
      (offset, firstLine) = (shell.offset, document.body.lowerBound)
      return
    }
    return nil
  }

  /// Whether the words of a `#!` line or of `set` have that option. Turning it off counts too: the author has thought of it.
  package static func namesErrexit(_ command: Substring) -> Bool {
    command.split(whereSeparator: \.isWhitespace).contains { word in
      word == "errexit"
        || (word.first == "-" || word.first == "+") && word.dropFirst().allSatisfy(\.isLetter)
          && word.contains("e")
    }
  }

  /// Only the options right after the shell's name count. `ssh` may take both in one word.
  private static func hasErrexit(_ launcher: [String]) -> Bool {
    launcher.joined(separator: " ").matches(
      of: #/\b(?:ba|da|a)?sh((?: +(?:[-+]\w+|errexit|pipefail))+)/#
    )
    .contains { namesErrexit($0.1) }
  }

  /// The lines after a command that reads them are its data.
  private static func goesOn(_ text: String, countingLines: Bool) -> Bool {
    var scanner: ShellScanner = ShellScanner(Array(text.utf8))
    scanner.wantsSimpleCommands = true
    scanner.run()
    let all: [SimpleCommand] = scanner.found.simpleCommands
    let setting: Int? = all.firstIndex {
      $0.words[0] == "set" && namesErrexit($0.words.joined(separator: " ")[...])
    }
    for command in all[..<(setting ?? all.endIndex)] {
      if command.takesFollowingLines, command.offset == all[0].offset { return false }
      guard let next = all.first(where: { $0.offset > command.end }) else { continue }
      let gap: String = String(decoding: scanner.bytes[command.end..<next.offset], as: UTF8.self)
      // What is left after the redirections is the operator.
      let rest: Substring = gap.trimmingPrefix(#/(?:[ \t]*\d?[<>]+[-&]?[ \t]*[^\s;&|]+)*[ \t]*/#)
      if rest.hasPrefix("&") || rest.hasPrefix("|") || rest.contains(#/^[;\s]+then\b/#) { continue }
      if command.words[0] == "cd", command.words != ["cd"], command.words != ["cd", "/"] {
        return true
      }
      if countingLines, setting == nil, rest.contains("\n") { return true }
    }
    return false
  }
}
