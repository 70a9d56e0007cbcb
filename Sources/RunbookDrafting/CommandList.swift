import RunbookApp
import RunbookCore
import RunbookLanguage

/// Commands that somebody typed, as `fc`, `history` or a file lists them.
struct CommandList {
  static let tooMany: CommandError = .usage(
    "too many commands for a runbook: the limit is \(Limits.draftCommands)",
    help: "use fewer, such as the last 20: `fc -ln -20 | reprise new NAME --from -`")

  let format: HistoryFormat
  private(set) var commands: [String] = []
  /// For each command that is not safe to run as it was read, the reason.
  private(set) var doubts: [String: String] = [:]
  /// What the list as a whole may have got wrong.
  private(set) var caution: String?

  /// Splits the list into commands. Drops noise, such as `clear` and the listing command itself.
  ///
  /// - Parameter shell: the name of the shell that printed the list, if known.
  init(_ file: SourceFile, shell: String?) throws(CommandError) {
    guard file.bytes.count <= Limits.draftHistoryBytes else { throw Self.tooMany }
    // A history may have a damaged line, which must not cost the others.
    if file.normalized.hasWideCharacters { _ = try file.decoded() }
    let lines = SavedText.normalized(HistoryFormat.unmetafied(file.bytes) ?? file.bytes)
      .split(separator: 0x0A, omittingEmptySubsequences: false)
      .map { String(decoding: $0, as: UTF8.self) }
    format = HistoryFormat(of: Array(lines.drop { Self.trimmed($0).isEmpty }), fileName: file.name)
    if format.isFile {
      caution = "a history file may mix terminals and omit repeated commands; check each `cd`"
    } else if format == .plain, shell == "fish" {
      caution = "fish's `history` lists the newest command first; check the order of the steps"
    }
    for entry in try format.commands(in: lines) {
      if format == .plain, Transcript.hasPrompt(entry) {
        throw .usage(
          "some lines have a prompt, but the first has none, so it may be a command or output",
          help: "remove the lines before the first prompt, or remove all prompts")
      }
      add(Self.withPlainSpaces(Self.trimmed(entry)), shell: shell)
      if commands.count > Limits.draftCommands { throw Self.tooMany }
    }
  }

  private mutating func add(_ entry: String, shell: String?) {
    let endsSession = format.isFile && ["exit", "logout"].contains(entry)
    guard endsSession || !Self.isNoise(entry) else { return }
    let mayBeZsh = format == .plain || format == .numbered
    let restored = mayBeZsh ? ZshListing.restored(entry, isZsh: shell == "zsh") : entry
    let command = restored ?? entry
    // Drop repeated commands, except directory changes: `cd ..` twice differs from once.
    guard command != commands.last || TypedShell.moves(in: command) > 0 else { return }
    commands.append(command)
    if restored == nil {
      doubts[command] = "zsh lists line breaks as \\n, so this is ambiguous; use its history file"
    } else if format == .fishFile || format == .plain && shell == "fish", Self.isOfFish(command) {
      doubts[command] = "it uses fish syntax"
    } else if command.contains("<<") || command.hasSuffix("\\"), ShellLines.isOpen(command) {
      doubts[command] = "the command is incomplete"
    }
  }

  /// Whether the command may mean something else in fish than in sh.
  private static func isOfFish(_ command: String) -> Bool {
    let keywords: Set<Substring?> = ["and", "or", "not", "set", "begin", "end", "string", "math"]
    let outer = TypedShell.outer(command.replacing("(", with: "\\ **"))
    return outer.contains("**") || command.contains("\\") || command.contains("`")
      || outer.split(whereSeparator: ";|&\n".contains).contains {
        keywords.contains($0.split(separator: " ").first)
      }
  }

  /// Replaces the no-break spaces of copied text, except in quotes and here-documents.
  static func withPlainSpaces(_ command: String) -> String {
    let end = command.firstRange(of: "<<")?.lowerBound ?? command.endIndex
    let head = String(command[..<end].drop { $0.unicodeScalars.allSatisfy(SavedText.isInvisible) })
    let plain = zip(head, TypedShell.outer(head)).map { typed, outer -> Character in
      outer.unicodeScalars.allSatisfy(SavedText.isNoBreakSpace) ? " " : typed
    }
    return String(plain) + command[end...]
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
