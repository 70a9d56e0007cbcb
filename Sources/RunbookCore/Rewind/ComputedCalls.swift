/// Finds a command whose name the shell computes, as in `"${1}_deploy"`. Such code may call any function.
///
/// It reads a line at a time, so that a stray quote in a here-document hides nothing after it.
struct ComputedCalls {
  /// The command line, or a pair of parentheses in it.
  private struct Level {
    var word: String = ""
    var expectsName: Bool = true
    var quote: Character?
    var isSubstitution: Bool = false
  }

  /// A command's name may follow these.
  private static let prefixes: Set<String> = [
    "{", "!", "if", "elif", "then", "else", "do", "while", "until", "time",
  ]

  private var level: Level = Level()
  private var outer: [Level] = []
  private var isFound: Bool = false

  static func occur(in code: String) -> Bool {
    code.replacing("\\\n", with: " ").split(separator: "\n").contains { line in
      var scan = ComputedCalls()
      var rest = line
      while let character = rest.popFirst() { scan.take(character, &rest) }
      scan.endWord()
      return scan.isFound
    }
  }

  private mutating func take(_ character: Character, _ rest: inout Substring) {
    switch (character, level.quote) {
    case (_, character): level.quote = nil
    case (_, "'"): level.word += "_"
    case ("\\", _): rest = rest.dropFirst()
    case ("$", _) where rest.first == "(":
      rest = rest.dropFirst()
      level.word += "$"
      outer.append(level)
      level = Level(expectsName: rest.first != "(", isSubstitution: true)
    case (_, "\""): level.word.append(character)
    case ("'", _), ("\"", _): level.quote = character
    case ("#", _) where level.word.isEmpty: rest = ""
    case (" ", _), ("\t", _): endWord()
    case (";", _), ("|", _), ("&", _):
      endWord()
      level.expectsName = true
    case ("(", _):
      // Neither an array's items nor arithmetic are commands.
      let isCommand = level.expectsName && !level.word.hasSuffix("=")
      endWord()
      outer.append(level)
      level = Level(expectsName: isCommand)
    case (")", _):
      endWord()
      // Otherwise a function's body follows, or a branch of a `case`.
      let isSubstitution = level.isSubstitution
      level = outer.popLast() ?? Level()
      if !isSubstitution, !level.isSubstitution { level.expectsName = true }
    default: level.word.append(character)
    }
  }

  private mutating func endWord() {
    let word = level.word
    level.word = ""
    if word == "{" { level.expectsName = true }
    guard level.expectsName, !word.isEmpty, !Self.prefixes.contains(word) else { return }
    let name = word.prefix { $0 != "=" }
    if word == "eval" || name.contains("$") { isFound = true }
    // After an assignment, the name is still to come.
    level.expectsName = name.count < word.count
  }
}
