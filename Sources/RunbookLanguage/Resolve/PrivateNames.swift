import RunbookPlan

/// The `shell` functions and variables that a file defines which its group or others can't read, and those that are
/// made of them.
struct PrivateNames {
  /// For each name, the permissions that all of its sources have.
  private var modes: [String: Int] = [:]
  /// Each function, and each line outside the functions that sets variables.
  private var definitions: [(names: [String], words: Set<String>)] = []
  private var texts: [(code: String, mode: Int?)] = []

  /// - Parameter mode: see `SourceFile.privateMode`.
  mutating func add(_ code: String, mode: Int?) {
    texts.append((code, mode))
    // Most runbooks have no such file, and their declarations are not read again.
    guard mode != nil || !modes.isEmpty else { return }
    for text in texts { define(text.code, mode: text.mode) }
    texts = []
  }

  mutating func add(variable name: String, mode: Int?) {
    guard let mode else { return }
    modes[name] = mode
    add("", mode: nil)
  }

  /// The permissions that the sources of all that this code mentions have; nil if everybody can read them.
  func mode(of code: String) -> Int? {
    if modes.isEmpty { return nil }
    var (words, count): (Set<String>, Int) = (Self.uses(in: code), 0)
    while words.count > count {
      count = words.count
      for definition in definitions where !words.isDisjoint(with: definition.names) {
        words.formUnion(definition.words)
      }
    }
    let found: [Int] = words.compactMap { modes[$0] }
    return found.isEmpty ? nil : found.reduce(0o777, &)
  }

  /// The words that may be a variable or a function. A text that `echo` or `printf` prints is neither, unless it expands them.
  private static func uses(in code: String) -> Set<String> {
    let printed = #/\b(?:echo|printf)(?: +(?:'[^'$`]*'|"[^"$`]*"))+(?=\s*(?:$|[;\n)}]))/#
    return SecretFlow.words(of: code.replacing(printed, with: ""))
  }

  private mutating func define(_ code: String, mode: Int?) {
    var outside: [UInt8] = Array(code.utf8)
    for function in ShellCode(code).functions {
      let range: Range<Int> = function.range.clamped(to: outside.indices)
      let body: String = String(decoding: outside[range], as: UTF8.self)
      // A call of `db-password` is found by its words.
      define(Array(SecretFlow.words(of: function.name)), by: body, mode: mode)
      for index in range where outside[index] != 0x0A { outside[index] = 0x20 }
    }
    let ends: [Int] = ShellCode(String(decoding: outside, as: UTF8.self)).lineEnds
    for (start, end) in zip([0] + ends, ends + [outside.count]) {
      let line: String = String(decoding: outside[start..<end], as: UTF8.self)
      define(ShellCode(line).assigned, by: line, mode: mode)
    }
  }

  private mutating func define(_ names: [String], by text: String, mode: Int?) {
    guard let mode else { return definitions.append((names, Self.uses(in: text))) }
    for name in names { modes[name, default: mode] &= mode }
  }
}
