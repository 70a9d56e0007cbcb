import RunbookCore
import RunbookReport
import RunbookSystem

/// What a shell remembers from one command to the next.
struct TypedShell {
  /// `cd`, `export` and their like, in the order in which they were typed.
  private var settings: [String] = []
  /// The `cd` command for the previous directory, used for `cd -`; nil if that is unknown.
  private var earlier: String?
  /// Assignments and functions, each with the number of settings that came before it.
  private var variables: [(name: String, line: String, position: Int)] = []
  /// Whether the current directory is known.
  private(set) var knowsPlace: Bool
  /// The answer without which the next commands are not typed. Their settings are repeated behind a test of it.
  var condition: String?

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
    if let name = Self.function(command) {
      assign(name, command)
      return ""
    }
    guard let (first, rest) = Self.parts(command) else { return nil }
    let words = first.split(separator: " ")
    guard let word = words.first, !Self.outer(first).has(anyOf: "\n|") else { return nil }
    switch word {
    // Not tracked: a substitution may give a different directory each time.
    case "cd" where Self.substitutes(first), "pushd", "popd": losePlace()
    case "cd": if let target = Self.target(of: first) { move(to: target) } else { losePlace() }
    case "exit", "logout":
      (settings, variables) = ([], [])
      losePlace()
    case _ where Self.isJump(first): losePlace()
    case "export", "unset", "umask", "source", ".", "ulimit", "shopt", "set":
      settings.append(guarded(first))
    default:
      guard let (name, value) = Self.assignment(first), !Self.substitutes(value) else { return nil }
      assign(name, first)
    }
    return rest
  }

  /// Like `set`, but subject to the condition.
  mutating func assign(_ name: String, _ line: String) {
    if condition == nil { set(name, line) } else { settings.append(guarded(line)) }
  }

  private func guarded(_ line: String) -> String {
    condition.map { "if [ \"$\($0)\" = true ]; then \(line); fi" } ?? line
  }

  /// The setting without its test of this answer, or of any answer.
  static func unguarded(_ line: String, by answer: String? = nil) -> String {
    guard line.hasPrefix("if [ "),
      let match = line.prefixMatch(of: #/if \[ "\$(\w+)" = true \]; then /#),
      answer.map({ $0 == match.1 }) ?? true
    else { return line }
    return String(line[match.range.upperBound...].dropLast("; fi".count))
  }

  mutating func set(_ name: String, _ line: String) {
    variables.append((name, line, settings.count))
  }

  /// Whether the variable is set, or may have been set by a file that the shell has read.
  func defines(_ name: String) -> Bool {
    variables.contains { $0.name == name }
      || settings.contains { line in
        line.has(" \(name)=") || ["source ", ". "].contains(where: Self.unguarded(line).hasPrefix)
      }
  }

  /// A new login in its home directory, which knows the values of this shell's variables.
  var login: TypedShell {
    var shell: TypedShell = TypedShell(before: [], directory: nil, last: nil)
    for position in 0...settings.count {
      for variable in variables where variable.position == position {
        shell.set(variable.name, variable.line)
      }
      guard position < settings.count, settings[position].hasPrefix("export "),
        let (name, _) = Self.assignment(String(settings[position].dropFirst("export ".count)))
      else { continue }
      shell.set(name, settings[position])
    }
    return shell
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
    guard condition == nil else {
      earlier = nil
      return target == "-" ? losePlace() : settings.append(guarded("cd " + target))
    }
    let last = settings.last?.hasPrefix("cd ") ?? false ? settings.removeLast() : nil
    for index in variables.indices {
      variables[index].position = min(variables[index].position, settings.count)
    }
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
    let isAnywhere = TypedCommand(command).worksAnywhere
    if isAnywhere, settings.allSatisfy({ Self.unguarded($0).hasPrefix("cd") }) {
      return lines(before: command) { _ in false }
    }
    if knowsPlace { return lines(before: command) { _ in true } }
    return isAnywhere ? lines(shownBefore: command) : nil
  }

  /// The setup lines for a person. They have the directory, if it is known, whatever the command is.
  func lines(shownBefore command: String, inPlace: Bool = true) -> [String] {
    lines(before: command) { knowsPlace && inPlace || !Self.unguarded($0).hasPrefix("cd ") }
  }

  /// The wanted settings, and the variables that they or the command need, in the order in which they were typed.
  private func lines(before command: String, wants: (String) -> Bool) -> [String] {
    var needed: Set<String> = Set(command.identifiers)
    var lines: [String] = []
    for position in (0...settings.count).reversed() {
      if position < settings.count, wants(settings[position]) {
        lines.append(settings[position])
        needed.formUnion(settings[position].identifiers)
      }
      for variable in variables.reversed() where variable.position == position {
        guard needed.remove(variable.name) != nil else { continue }
        lines.append(variable.line)
        // A line that mentions its variable twice builds on the earlier value.
        var words: [String] = variable.line.identifiers
        if let own = words.firstIndex(of: variable.name) { words.remove(at: own) }
        needed.formUnion(words)
      }
    }
    return lines.reversed()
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
    var quote: Unicode.Scalar?
    var depth = 0
    var isEscaped = false
    func isOuter(_ scalar: Unicode.Scalar) -> Bool {
      if isEscaped {
        isEscaped = false
      } else if scalar == "\\", quote != "'" {
        isEscaped = true
      } else if quote != nil {
        if scalar == quote { quote = nil }
      } else if "'\"`".unicodeScalars.contains(scalar) {
        quote = scalar
      } else if scalar == "(" {
        depth += 1
      } else if scalar == ")" {
        depth = max(0, depth - 1)
      } else {
        return depth == 0
      }
      return false
    }
    return String(
      command.map { character -> Character in
        // To the shell, a quote is a quote even if a combining mark follows it.
        let visible: [Unicode.Scalar] = character.unicodeScalars.filter(isOuter)
        if let sign = visible.first(where: \.isASCII) { return Character(sign) }
        return character.unicodeScalars.count == 1 && !visible.isEmpty ? character : "_"
      })
  }

  /// `name=value` and nothing else.
  static func assignment(_ command: String) -> (name: String, value: String)? {
    guard let name = command.identifiers.first, command.utf8.starts(with: (name + "=").utf8),
      name.first?.isNumber == false
    else { return nil }
    let value: String = String(command.unicodeScalars.dropFirst(name.count + 1))
    return outer(value).has(anyOf: " \t\n;&|<>") ? nil : (name, value)
  }

  /// The name of the function that the command defines, if it does nothing else.
  private static func function(_ command: String) -> String? {
    guard command.hasSuffix("}") else { return nil }
    let match = command.prefixMatch(of: /function +(\w+)[ ()]*\s*\{|(\w+) *\(\)\s*\{/)
    return (match?.1 ?? match?.2).map(String.init)
  }

  /// Whether the text runs a command to get a value.
  static func substitutes(_ text: String) -> Bool { text.has("$(") || text.has("`") }

  /// For an assignment that runs a command: the variable, and code that prints its value.
  static func captured(_ command: String) -> (name: String, command: String)? {
    guard let (name, value) = assignment(command), substitutes(value) else { return nil }
    let text = value.first == "\"" && value.last == "\"" ? value.dropFirst().dropLast() : value[...]
    let isOneCommand: Bool =
      text.hasPrefix("$(") && text.last == ")" && !text.dropFirst(2).contains("$(")
      && !text.hasPrefix("$((")
    let code: String =
      isOneCommand ? String(text.dropFirst(2).dropLast()) : "\(command)\nprintf '%s\\n' \"$\(name)\""
    return (name, code)
  }
}
