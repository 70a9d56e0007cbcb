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
    let bytes = Array(table.shell.utf8)
    let ends = ShellCode(table.shell).lineEnds
    for (start, end) in zip([0] + ends, ends + [bytes.count]) {
      let line = bytes[start..<end].dropLast(bytes[start..<end].last == 0x0A ? 1 : 0)
      let text = String(decoding: line, as: UTF8.self)
      guard let first = text.first(where: { !$0.isWhitespace }), first != "#" else { continue }
      let code = ShellCode(text)
      let names = Self.names(definedBy: Array(line), code)
      for name in names.unlessEmpty ?? [Self.rest] {
        positions[name, default: []].append(pieces.count)
      }
      if !code.functions.isEmpty {
        hasFunctions = true
        if code.callsAnything { dispatchers.insert(pieces.count) }
      }
      pieces.append(Piece(names: names, text: text, words: SecretFlow.words(of: text)))
    }
    if pieces.contains(where: { $0.names.isEmpty && Self.exportsAll($0) }) {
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
      || hasFunctions && codes.contains(where: { $0.isShell && ShellCode($0.text).callsAnything })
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

  /// Empty unless the line begins at the margin, and has nothing but functions, plain variables and a comment.
  private static func names(definedBy line: [UInt8], _ code: ShellCode) -> [String] {
    let definitions = code.assignments + code.functions.map { (name: $0.name, range: $0.range) }
    var (names, position) = ([String](), 0)
    for (name, range) in definitions.sorted(by: { $0.range.lowerBound < $1.range.lowerBound })
    where range.lowerBound == position && name.utf8.allSatisfy(isWordByte) {
      names.append(name)
      position = line[range.upperBound...].firstIndex { !" \t;".utf8.contains($0) } ?? line.count
    }
    let isWhole = position == line.count || line[position] == UInt8(ascii: "#")
    return isWhole && inherited.isDisjoint(with: names) ? names : []
  }

  private static func exportsAll(_ piece: Piece) -> Bool {
    piece.words.contains("set") && piece.text.contains(/set ([^\n;]* )?(-\w*a|allexport)/)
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
