import RunbookApp
import RunbookCore

/// Divides the code blocks of a page into commands, comments, output, and what only a person can judge.
struct CodeBlockReader {
  enum Entry {
    case command(String, prompt: Prompt?)
    /// Commands that work only in one shell together.
    case script(String)
    case comment(String)
    case output(String)
    case manual(String, reason: String)

    var text: String {
      switch self {
      case .command(let text, _), .script(let text), .output(let text), .manual(let text, _): text
      case .comment(let text): "# " + text
      }
    }
  }

  struct Prompt {
    var user: String?
    var host: String?
    var directory: String?
    /// The prompt itself.
    var text: String = ""
    var command: String
  }

  private static let shells: Set<String> = ["bash", "ksh", "sh", "shell", "shell-script", "zsh"]
  private static let sessions: Set<String> = [
    "", "bash-session", "console", "sh-session", "shell-session", "shellsession", "terminal",
  ]
  private static let texts: Set<String> = ["none", "plain", "plaintext", "text", "txt"]
  private static let printed: Set<String> = ["log", "logs", "mermaid", "output", "plantuml"]
  static let warned: String = "the page warns against it"
  private static let unsure: String = "this may be a command, its output or a sentence"

  private var questions: Int = 0

  /// - Parameter introduction: the paragraph just before the block.
  mutating func entries(
    info: String, text: String, introduction: Prose?
  ) throws(CommandError) -> [Entry] {
    var lines: [String] = Self.dedented(text.lines)
    var language: String =
      info.lowercased().split { " {},:.".contains($0) }.first.map(String.init) ?? ""
    // A command on the line of the opening fence.
    if !Self.shells.contains(language), info.words.count > 1, !info.has("="),
      CommandWords.isKnown(info)
    {
      (language, lines) = ("", [info] + lines)
    }
    guard let first = lines.first else { return [] }
    let whole: String = lines.joined(separator: "\n")
    let isShell: Bool = Self.shells.contains(language)
    let isSession: Bool = isShell || Self.sessions.contains(language)
    if introduction?.isProhibition == true {
      return [.manual(whole, reason: Self.warned)]
    }
    if isSession || Self.texts.contains(language), try hasPrompts(lines) {
      return try transcript(lines, isShell: isShell)
    }
    let isOutput: Bool =
      Self.printed.contains(language) || introduction?.showsOutput == true
      || introduction?.announcesOutput == true && introduction?.isInstruction == false
        && (isSession && !isShell || Self.texts.contains(language)
          || ["json", "yaml"].contains(language))
    if isOutput, !lines.contains(where: CommandWords.isLikely),
      !lines.contains(where: Self.isClient)
    {
      return [.output(whole)]
    }
    if introduction?.showsOutput == true { return [.manual(whole, reason: Self.unsure)] }
    guard isSession else { return [.manual(whole, reason: "`\(language)` is not shell code")] }
    if introduction?.announcesFile == true {
      return [.manual(whole, reason: "it belongs in a file")]
    }
    if first.hasPrefix("#!") {
      let isBash: Bool = first.identifiers.contains { $0 == "sh" || $0 == "bash" }
      return isBash && !["$1", "${1", "$@"].contains(where: whole.has(_:))
        ? [.script(lines.dropFirst().joined(separator: "\n"))]
        : [.manual(whole, reason: "it is a program to save and call")]
    }
    return try script(lines, isShell: isShell)
  }

  private static func dedented(_ lines: [String]) -> [String] {
    let isBlank: (String) -> Bool = { CommandList.trimmed($0).isEmpty }
    let kept: [String] = lines.drop(while: isBlank).reversed().drop(while: isBlank).reversed()
    let indentation: Int =
      kept.filter { !isBlank($0) }.map { $0.utf8.prefix { $0 == 0x20 }.count }.min() ?? 0
    return kept.map { String(decoding: $0.utf8.dropFirst(indentation), as: UTF8.self) }
  }

  // MARK: - Prompts

  private static func prompt(_ line: String) -> Prompt? {
    guard line.has(anyOf: "$#%❯") else { return nil }
    if let prompt = Transcript.prompt(line) {
      let login: [String] = prompt.login?.split(separator: "@").map(String.init) ?? []
      let isTable: Bool = line.drop(while: \.isWhitespace).hasPrefix("% Total")
      return isTable
        ? nil
        : Prompt(
          user: login.first, host: login.last, directory: prompt.directory.map(Transcript.quoted),
          text: CommandList.trimmed(String(line[..<prompt.command.startIndex])),
          command: String(prompt.command))
    }
    if line.hasPrefix("$"), line.words.count > 1,
      CommandWords.isKnown(line.dropFirst().words.first ?? ""),
      !line.words[0].has(anyOf: "/{(.")
    {
      return Prompt(command: String(line.dropFirst()))
    }
    // `db-1 $ `, `db-1:~# `, `sh-5.1# `, `~/src$ `
    guard !CommandWords.isKnown(line),
      let match = line.prefix(200).prefixMatch(
        of: #/(?:([\w.-]+)(?::([~\/][^\s$#]*))?|([~\/][^\s$#]*))( ?\$|#) /#),
      CommandWords.isPossible(String(line[match.range.upperBound...]))
    else { return nil }
    let isHost: Bool = !["sh-", "bash-"].contains { match.1?.hasPrefix($0) ?? true }
    return Prompt(
      user: match.4 == "#" ? "root" : nil, host: isHost ? match.1.map(String.init) : nil,
      directory: (match.2 ?? match.3).map(Transcript.quoted),
      text: CommandList.trimmed(String(match.0)),
      command: String(line[match.range.upperBound...]))
  }

  /// `postgres=# `, `redis> `, `10.0.0.1:6379> `, `MariaDB [app]> `, `irb(main):001:0> `, `>>> `
  private static func isClient(_ line: String) -> Bool {
    line.has(anyOf: "#>")
      && line.prefix(100).prefixMatch(
        of: /\s*(?:[\w-]+[=-]\*?[#>]|\w[\w.:()\[\]-]*>|MariaDB \[\S*\]>|\[\S+\] \S+>|>>>) +\S/)
        != nil
      && !CommandWords.isKnown(line)
  }

  /// What follows `# `, if it reads as a command.
  private static func afterHash(_ line: String) -> String? {
    let line: String = CommandList.trimmed(line)
    return line.hasPrefix("# ") && CommandWords.isLikely(String(line.dropFirst(2)))
      ? String(line.dropFirst(2)) : nil
  }

  private mutating func hasPrompts(_ lines: [String]) throws(CommandError) -> Bool {
    if let index = lines.firstIndex(where: { Self.prompt($0) != nil || Self.isClient($0) }) {
      // A here-document may hold anything.
      return !QuotedCode(lines[..<index].joined(separator: "\n")).isInDocument
    }
    // With commands beside them, lines that start with `#` are comments.
    guard lines.contains(where: { Self.afterHash($0) != nil }) else { return false }
    var rest: ArraySlice<String> = lines[...]
    while let line = rest.popFirst() {
      if let start = Self.afterHash(line) {
        _ = try command(start, &rest)
      } else if CommandWords.isLikely(line) || CommandWords.isAssignment(line) {
        return false
      }
    }
    return lines.first?.hasPrefix("#") == true
  }

  private mutating func transcript(_ lines: [String], isShell: Bool) throws(CommandError) -> [Entry]
  {
    var entries: [Entry] = []
    var rest: ArraySlice<String> = lines[...]
    let hasOtherPrompts: Bool = lines.contains { Self.prompt($0) != nil }
    while let line = rest.popFirst() {
      let isRoot: Bool = !isShell && !hasOtherPrompts
      let root: Prompt? =
        isRoot ? Self.afterHash(line).map { Prompt(user: "root", command: $0) } : nil
      if let prompt = Self.prompt(line) ?? root {
        let start: String = CommandList.trimmed(prompt.command)
        if start.isEmpty { continue }
        if start.hasPrefix("#") {
          entries.append(.comment(String(start.drop { "# ".contains($0) })))
        } else if let command = try command(start, &rest, isPrompted: true) {
          let isCommand: Bool =
            CommandWords.isPossible(start) || CommandWords.isKnown(start.words[0])
          entries.append(
            isCommand ? .command(command, prompt: prompt) : .manual(command, reason: Self.unsure))
        } else {
          let text: String = Self.take(start, &rest) { Self.prompt($0) == nil }
          entries.append(.manual(text, reason: "the command is incomplete"))
        }
      } else if Self.isClient(line) {
        let text: String = Self.take(line, &rest) { Self.prompt($0) == nil }
        entries.append(.manual(text, reason: "it is typed into another program"))
      } else if Self.afterHash(line) != nil {
        let text: String = try command(String(line.drop { "# ".contains($0) }), &rest) ?? line
        entries.append(.manual(text, reason: "`#` may be a prompt, or may disable the command"))
      } else if line.hasPrefix("# ") {
        entries.append(.comment(String(line.dropFirst(2))))
      } else if CommandWords.isKnown(line) || entries.isEmpty && CommandWords.isPossible(line) {
        entries.append(.manual(try command(line, &rest) ?? line, reason: Self.unsure))
      } else if !CommandList.trimmed(line).isEmpty {
        entries.append(.output(line))
      }
    }
    return entries
  }

  private static func take(
    _ first: String, _ rest: inout ArraySlice<String>, while belongs: (String) -> Bool
  ) -> String {
    let more: ArraySlice<String> = rest.prefix(while: belongs)
    rest = rest.dropFirst(more.count)
    return CommandList.trimmed(([first] + more).joined(separator: "\n"))
  }

  // MARK: - Without prompts

  private mutating func script(_ lines: [String], isShell: Bool) throws(CommandError) -> [Entry] {
    var entries: [Entry] = []
    var commands: [String] = []
    var rest: ArraySlice<String> = lines[...]
    let whole: String = lines.joined(separator: "\n")
    while let next = rest.popFirst() {
      let line: String = CommandList.withPlainSpaces(CommandList.trimmed(next))
      if line.isEmpty { continue }
      if line.hasPrefix("#!") {
        let text: String = Self.take(next, &rest) { _ in true }
        entries.append(.manual(text, reason: "it is the content of a file"))
        continue
      }
      if line.hasPrefix("#") {
        entries.append(.comment(String(line.drop { "# ".contains($0) })))
        continue
      }
      let first: String = line.words.first ?? ""
      // The start of this construct was misread, so its body must not run.
      if ["do", "done", "then", "else", "elif", "fi", "esac", "}", ")"].contains(first),
        !commands.isEmpty
      {
        return [.manual(whole, reason: "a shell can't parse it")]
      }
      let isAssignment: Bool = CommandWords.isAssignment(first)
      let isCommand: Bool =
        CommandWords.isLikely(line)
        || isAssignment
          && (isShell || lines.contains(where: CommandWords.isKnown) || line.has("$("))
        || isShell && CommandWords.isPossible(line)
          && (commands.isEmpty || line.has(anyOf: "$'\"|(")
            || line.words.count > 1 && line.has(anyOf: "-/")
            || commands.contains { $0.words.first == first || $0.hasPrefix(first + "(") })
      guard isCommand, !Self.isListed(line, after: entries.last) else {
        // After output or a sentence, nothing tells the next command from more of the same.
        let text: String = Self.take(next, &rest) { !$0.hasPrefix("#") || !isShell }
        entries.append(.manual(text, reason: Self.unsure))
        continue
      }
      guard let command = try command(line, &rest) else {
        return [.manual(whole, reason: "a command in it is incomplete")]
      }
      commands.append(command)
      entries.append(.command(command, prompt: nil))
    }
    guard Self.needOneShell(commands) else { return entries }
    let isPlain: Bool = !entries.contains { if case .manual = $0 { true } else { false } }
    return isPlain && !commands.contains { SessionCommand($0) != nil }
      ? [.script(whole)] : [.manual(whole, reason: "its commands depend on each other")]
  }

  /// Whether the line is a path that the command before it may have printed, as `which` does.
  private static func isListed(_ line: String, after entry: Entry?) -> Bool {
    guard case .command(let command, _)? = entry, line.words.count == 1 else { return false }
    let program: String = command.words.first { $0 != "sudo" } ?? ""
    return TypedCommand(command).isReadOnly
      ? line.has("/") || ["cat", "ls"].contains(program)
      : ["command", "find", "locate", "readlink", "realpath", "type"].contains(program)
        && line.has("/")
  }

  /// Whether a command depends on state that a step can't repeat, such as an exit status or a trap.
  private static func needOneShell(_ commands: [String]) -> Bool {
    commands.count > 1
      && commands.enumerated().contains { index, command in
        if ["$?", "$!", "$_"].contains(where: command.has(_:)) && index > 0 { return true }
        let first: String = command.words.first ?? ""
        if ["trap", "wait", "eval", "exec", "declare", "pushd", "mapfile"].contains(first) {
          return true
        }
        guard ["if", "for", "while", "until", "case", "[", "test"].contains(first) else {
          return false
        }
        let later: Set<String> = Set(commands[(index + 1)...].flatMap { QuotedCode($0).variables })
        return command.identifiers.contains("exit") || later.contains { command.has($0 + "=") }
      }
  }

  /// The command that starts with this line, taking its other lines from `rest`; nil if it never ends.
  private mutating func command(
    _ first: String, _ rest: inout ArraySlice<String>, isPrompted: Bool = false
  ) throws(CommandError) -> String? {
    var command: String = CommandList.withPlainSpaces(first)
    var lines: ArraySlice<String> = rest
    let hasSecondPrompt: Bool =
      isPrompted && (rest.first == ">" || rest.first?.hasPrefix("> ") == true)
    while true {
      let isInDocument: Bool = QuotedCode(command).isInDocument
      if !isInDocument {
        // A blank after a continuation's backslash is a flaw of the page.
        if CommandList.trimmed(command).hasSuffix("\\") { command = CommandList.trimmed(command) }
        questions += 1
        if questions > Limits.draftCodeLines {
          throw MarkdownPage.tooLarge("has too many lines of code")
        }
        if !ShellLines.isOpen(Placeholders(command).masked) { break }
      }
      guard let next = lines.popFirst(), rest.count - lines.count < 200,
        isInDocument || !isPrompted || Self.prompt(next) == nil
      else { return nil }
      command +=
        "\n" + (!hasSecondPrompt ? next : next == ">" ? "" : String(next.trimmingPrefix("> ")))
    }
    rest = lines
    return CommandList.trimmed(command)
  }
}
