import RunbookCore
import RunbookReport
import RunbookSystem

/// What a shell remembers from one command to the next.
struct TypedShell {
  /// `cd`, `export` and their like, in the order in which they were typed.
  private var settings: [String] = []
  /// The `cd` command for the previous directory, used for `cd -`; nil if that is unknown.
  private var earlier: String?
  private var variables: [(name: String, line: String)] = []
  /// Whether the current directory is known.
  private var knowsPlace: Bool

  /// - Parameters:
  ///   - commands: all commands typed since the starting point.
  ///   - directory: the shell's directory now; nil for steps on hosts, which start in the home directory.
  ///   - last: the shell's `OLDPWD`.
  init(before commands: [String], directory: String?, last: String?) {
    guard let directory else {
      knowsPlace = true
      return
    }
    let first = Self.start(of: commands, directory, last)
    knowsPlace = first != nil
    if let first { settings = ["cd " + Commands.quoted(first)] }
  }

  /// The input that says where the commands of a history file start.
  static let startInput: String = "start_directory"

  /// A shell that starts wherever the operator says when running the draft.
  static var startingAtInput: TypedShell {
    var shell = TypedShell(before: [], directory: nil, last: nil)
    shell.settings = ["cd \"${\(startInput):?}\""]
    return shell
  }

  /// The directory in which the first command was typed; nil if it can't be inferred from the current one.
  private static func start(
    of commands: [String], _ directory: String, _ last: String?
  ) -> String? {
    let moving = commands.filter { moves(in: $0) > 0 }
    guard let only = moving.first else { return directory }
    // Trust `OLDPWD` only if the one `cd` leads from there to here. After a failed `cd` it is an
    // older directory.
    guard moving.count == 1, moves(in: only) == 1, let last,
      let move = lastMove(only)?.move ?? parts(only)?.first, move == "cd" || move.hasPrefix("cd ")
    else { return nil }
    var target = move.dropFirst(3).filter { !"'\"\\".contains($0) }
    if target.isEmpty || target.hasPrefix("~") {
      target = (Terminal.environment("HOME") ?? "") + target.dropFirst()
    }
    return Path.absolute(Path.join(last, target)) == directory ? last : nil
  }

  /// Consumes a leading command that only changes the shell's state.
  ///
  /// - Returns: the rest; nil where the command begins with something else.
  mutating func take(_ command: String) -> String? {
    guard let (first, rest) = Self.parts(command) else { return nil }
    let words = first.split(separator: " ")
    guard let word = words.first, !first.contains("\n"), !first.contains("|") else { return nil }
    switch word {
    // Not tracked: a substitution may give a different directory each time.
    case "cd" where first.contains("$(") || first.contains("`"), "pushd", "popd": losePlace()
    case "cd": if let target = Self.target(of: first) { move(to: target) } else { losePlace() }
    case "exit", "logout":
      (settings, variables) = ([], [])
      losePlace()
    case _ where Self.isJump(first): losePlace()
    case "export", "unset", "umask", "source", ".", "ulimit", "shopt", "set":
      settings.append(first)
    default:
      guard let (name, value) = Self.assignment(first), !value.contains("$("), !value.contains("`")
      else { return nil }
      set(name, first)
    }
    return rest
  }

  mutating func set(_ name: String, _ line: String) {
    variables.removeAll { $0.name == name }
    variables.append((name, line))
  }

  /// The one operand of a `cd`; nil if it has options, redirections or several operands.
  private static func target(of command: String) -> String? {
    let words = zip(command, outer(command)).split { $0.1.isWhitespace }
      .map { String($0.map(\.0)) }.dropFirst().prefix { !$0.hasPrefix("#") }.drop { $0 == "--" }
    guard let target = words.first else { return "~" }
    let isOption = target != "-" && (target.hasPrefix("-") || target.hasPrefix("+"))
    return words.count > 1 || isOption || outer(target).contains(">") ? nil : target
  }

  /// Whether the command changes directory without `cd`: a bare directory, zoxide, autojump.
  private static func isJump(_ command: String) -> Bool {
    let words = command.split(separator: " ")
    guard let first = words.first else { return false }
    return ["z", "zi", "j", "cdh", "chdir", "prevd", "nextd", "\\cd"].contains(first)
      || words.count == 1 && !first.contains("=")
        && (first.hasSuffix("/") || first.allSatisfy("./~-".contains))
  }

  /// Records a `cd`. Consecutive ones are merged.
  private mutating func move(to target: String) {
    let last = settings.last?.hasPrefix("cd ") ?? false ? settings.removeLast() : nil
    let known = knowsPlace ? last : nil
    defer { earlier = known }
    if target == "-" {
      if let earlier { settings.append(earlier) }
      knowsPlace = earlier != nil
      return
    }
    let start = target.first { $0 != "'" && $0 != "\"" } ?? "/"
    let isWhole = "/~$".contains(start)
    if isWhole { knowsPlace = true }
    settings.append(isWhole ? "cd " + target : last.map { $0 + "/" + target } ?? "cd " + target)
  }

  /// Records that a command changed the directory in a way that is not tracked.
  mutating func losePlace() { (knowsPlace, earlier) = (false, nil) }

  /// The setup lines that a command needs to behave as it did when typed; nil if its directory is unknown.
  func lines(before command: String) -> [String]? {
    let used = variables.filter { command.contains($0.name) }.map(\.line)
    let isAnywhere = TypedCommand(command).worksAnywhere
    if isAnywhere, settings.allSatisfy({ $0.hasPrefix("cd") }) { return used }
    if knowsPlace { return settings + used }
    return isAnywhere ? settings.filter { !$0.hasPrefix("cd ") } + used : nil
  }

  /// Splits `cd x && make` into `cd x` and `make`; nil if the first separator is `&` or `;;`.
  private static func parts(_ command: String) -> (first: String, rest: String)? {
    let length = outer(command).prefix { !"&;".contains($0) }.count
    let rest = command.dropFirst(length)
    guard !rest.isEmpty else { return (command, "") }
    guard rest.hasPrefix("&&") || rest.hasPrefix(";"), !rest.hasPrefix(";;") else { return nil }
    return (
      CommandList.trimmed(String(command.prefix(length))),
      CommandList.trimmed(String(rest.dropFirst(rest.hasPrefix("&&") ? 2 : 1)))
    )
  }

  /// `mkdir x && cd x` as `mkdir x` and `cd x`.
  static func lastMove(_ command: String) -> (first: String, move: String)? {
    let outer = outer(command)
    guard let range = outer.ranges(of: "&& cd ").last else { return nil }
    let length = outer[..<range.lowerBound].count
    return outer[range.lowerBound...].dropFirst(3).contains { "&;|\n".contains($0) }
      ? nil
      : (CommandList.trimmed(String(command.prefix(length))), String(command.dropFirst(length + 3)))
  }

  /// Counts the `cd`, `pushd` and `popd` in a command that may affect the shell itself.
  static func moves(in command: String) -> Int {
    if isJump(command) { return 1 }
    return outer(command).split { " \t\n&;|{}".contains($0) }.count {
      ["cd", "pushd", "popd"].contains($0)
    }
  }

  /// Masks everything in quotes or parentheses with `_`, leaving only the top-level syntax.
  static func outer(_ command: String) -> String {
    var quote: Character?
    var depth = 0
    var isEscaped = false
    return String(
      command.map { character in
        if isEscaped {
          isEscaped = false
        } else if character == "\\", quote != "'" {
          isEscaped = true
        } else if quote != nil {
          if character == quote { quote = nil }
        } else if "'\"`".contains(character) {
          quote = character
        } else if character == "(" {
          depth += 1
        } else if character == ")" {
          depth = max(0, depth - 1)
        } else if depth == 0 {
          return character
        }
        return "_"
      })
  }

  /// `name=value` and nothing else.
  private static func assignment(_ command: String) -> (name: String, value: Substring)? {
    let name = command.prefix { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
    let value = command.dropFirst(name.count + 1)
    guard let first = name.first, !first.isNumber, command.dropFirst(name.count).first == "=" else {
      return nil
    }
    let isWhole =
      if let quote = value.first, quote == "'" || quote == "\"" {
        value.count > 1 && value.last == quote && !value.dropFirst().dropLast().contains(quote)
      } else {
        value.hasPrefix("$(") && value.last == ")" || !value.contains { " ;&|()<>".contains($0) }
      }
    return isWhole ? (String(name), value) : nil
  }

  /// The variable and the command of `name=$(command)`.
  static func captured(_ command: String) -> (name: String, command: String)? {
    guard let (name, value) = assignment(command) else { return nil }
    let text = value.first == "\"" ? value.dropFirst().dropLast() : value
    guard text.hasPrefix("$("), text.last == ")", !text.dropFirst(2).contains("$(") else {
      return nil
    }
    return (name, String(text.dropFirst(2).dropLast()))
  }
}
