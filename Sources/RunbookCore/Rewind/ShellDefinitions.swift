/// Which part of the `shell` declarations a piece of code depends on.
///
/// A function or a plain variable counts where it is used. All the rest counts for all shell code, since it may
/// set the environment. So a form that is not recognized here can only make a correction reach further.
struct ShellDefinitions {
  /// A function or a variable, or a line of the rest.
  private struct Piece {
    /// Empty for the rest.
    let names: [String]
    let text: String
    let words: Set<String>

    init(_ names: [String], _ lines: ArraySlice<Substring>) {
      (self.names, text) = (names, lines.joined(separator: "\n"))
      words = SecretFlow.words(of: text)
    }
  }

  /// Stands for the rest among `words(editedIn:)`.
  static let rest: String = ""

  private var pieces: [Piece] = []
  private var positions: [String: [Int]] = [:]
  /// The positions of the functions that may call any other.
  private var dispatchers: Set<Int> = []
  private var hasFunctions: Bool = false

  /// Assigning these changes the environment, since every shell inherits or reads them.
  private static let inherited: Set<String> = ["PATH", "HOME", "IFS", "TZ", "LANG", "LC_ALL"]

  init(_ table: NameTable) {
    var lines = table.shell.utf8.split(separator: 10, omittingEmptySubsequences: false)
      .map { Substring($0) }[...]
    while let line = lines.first {
      let (names, count) = Self.definition(at: lines, texts: table.shellTexts ?? []) ?? ([], 1)
      if let first = line.first(where: { !$0.isWhitespace }), first != "#" {
        for name in names.unlessEmpty ?? [Self.rest] {
          positions[name, default: []].append(pieces.count)
        }
        let piece = Piece(names, lines.prefix(count))
        if Self.function(in: line) != nil {
          hasFunctions = true
          if ComputedCalls.occur(in: piece.text) { dispatchers.insert(pieces.count) }
        }
        pieces.append(piece)
      }
      lines = lines.dropFirst(count)
    }
    if pieces.contains(where: { $0.names.isEmpty && Self.exportsAll($0.text) }) {
      positions[Self.rest] = Array(pieces.indices)
    }
  }

  /// All that bears on code with these words; nil if nothing does.
  ///
  /// - Parameter codes: the code itself, which may compute the name of a function.
  func text(reachedBy words: Set<String>, of codes: [Code] = []) -> String? {
    var (seen, waiting, found) = (words, [Self.rest] + words, Set<Int>())
    while let word = waiting.popLast() {
      // As in `"stop_$service"`.
      let names = word.hasSuffix("_") ? positions.keys.filter { $0.hasPrefix(word) } : [word]
      for position in names.flatMap({ positions[$0] ?? [] }) where found.insert(position).inserted {
        waiting += pieces[position].words.filter { seen.insert($0).inserted }
      }
    }
    if !found.isDisjoint(with: dispatchers)
      || hasFunctions && codes.contains(where: { $0.isShell && ComputedCalls.occur(in: $0.text) })
    {
      found = Set(pieces.indices)
    }
    return found.isEmpty ? nil : found.sorted().map { pieces[$0].text }.joined(separator: "\n")
  }

  /// The words that use what an edit has replaced: `name` for a function, `$name` for a variable.
  func words(editedIn other: ShellDefinitions) -> [String] {
    let kept = Set(other.pieces.map(\.text))
    let replaced = pieces.filter { !kept.contains($0.text) }.flatMap(\.names)
    return replaced.flatMap { [$0, "$" + $0] }
      + (text(reachedBy: []) == other.text(reachedBy: []) ? [] : [Self.rest])
  }

  private static func exportsAll(_ line: String) -> Bool {
    line.hasPrefix("set ")
      && line.split(separator: " ").contains {
        $0 == "allexport" || $0.first == "-" && $0.contains("a")
      }
  }

  /// What the first line begins to define, and how many lines that takes.
  private static func definition(at lines: ArraySlice<Substring>, texts: [String])
    -> (names: [String], count: Int)?
  {
    guard let line = lines.first, line.utf8.first.map(isWordByte) == true else { return nil }
    if let name = function(in: line) {
      return functions(within: line).map { ($0, 1) }
        ?? length(ofFunctionAt: lines).map { ([name], $0) }
    }
    if let name = texts.first(where: { line.hasPrefix($0 + "='") }) {
      return length(ofTextAt: lines).map { ([name], $0) }
    }
    let assigned = line.split(separator: " ").compactMap { name(before: "=", in: $0) }
    let isPlain = name(before: "=", in: line) != nil && !line.contains(";")
    return isPlain && inherited.isDisjoint(with: assigned) ? (assigned, 1) : nil
  }

  private static func function(in line: Substring) -> String? {
    guard line.hasPrefix("function ") else { return name(before: "(", in: line) }
    let head = line.dropFirst("function ".count)
    return name(before: "(", in: head) ?? name(before: "{", in: head)
  }

  /// Nil unless the line consists of whole functions.
  private static func functions(within line: Substring) -> [String]? {
    var (names, rest) = ([String](), line)
    while !rest.isEmpty, rest.first != "#" {
      var depth = 0
      let end = rest.firstIndex { character in
        depth += character == "{" ? 1 : character == "}" ? -1 : 0
        return character == "}" && depth == 0
      }
      guard let name = function(in: rest), let end else { return nil }
      names.append(name)
      rest = rest[end...].dropFirst().drop { $0 == ";" || $0.isWhitespace }
    }
    return names
  }

  /// It ends with a bracket at the margin.
  private static func length(ofFunctionAt lines: ArraySlice<Substring>) -> Int? {
    let head = (lines.first ?? "").filter { !$0.isWhitespace }
    let body = lines.dropFirst()
    guard let end = body.firstIndex(where: { $0 == "}" || $0 == ")" || function(in: $0) != nil }),
      body[end].count == 1, !head.contains(";}")
    else { return nil }
    return end - lines.startIndex + 1
  }

  /// The quoted text of a `shell NAME from FILE`, in which a quote is `'\''`.
  private static func length(ofTextAt lines: ArraySlice<Substring>) -> Int? {
    var isOpen = false
    for (number, line) in lines.enumerated() {
      var isEscaped = false
      for byte in line.utf8 {
        if byte == UInt8(ascii: "'"), !isEscaped { isOpen.toggle() }
        isEscaped = !isOpen && byte == UInt8(ascii: "\\")
      }
      if !isOpen { return number + 1 }
    }
    return nil
  }

  private static func name(before mark: String, in text: Substring) -> String? {
    let name = Substring(text.utf8.prefix(while: isWordByte))
    return !name.isEmpty && text[name.endIndex...].drop { $0 == " " }.hasPrefix(mark)
      ? String(name) : nil
  }
}

extension ShellDefinitions {
  /// Reads each environment's declarations once, since all its steps ask.
  final class Cache {
    private var known: [Int: ShellDefinitions] = [:]

    func definitions(of environment: Int, in plan: Plan) -> ShellDefinitions {
      let definitions = known[environment] ?? ShellDefinitions(plan.environments[environment])
      known[environment] = definitions
      return definitions
    }
  }
}

extension Plan {
  /// The words of a step's code, and of the `shell` declarations that bear on it.
  package func wordsOfCode(of step: Step) -> Set<String> {
    let own = Set(step.codes.flatMap { SecretFlow.words(of: $0.text) })
    guard step.codes.contains(where: \.isShell) else { return own }
    let shell = ShellDefinitions(environments[step.environment]).text(reachedBy: own)
    return own.union(SecretFlow.words(of: shell ?? ""))
  }
}
