/// What the `shell` declarations define. A definition starts at the margin, and goes on until the next one.
struct ShellDefinitions {
  /// The text of each, by the word that uses it: `name` for a function, `$name` for a variable.
  private var texts: [String: String] = [:]

  init(_ shell: String) {
    var current: [String] = []
    for line in shell.split(separator: "\n") {
      if case let words = Self.defined(in: line), !words.isEmpty { current = words }
      if line.first == "#" { continue }
      for word in current { texts[word, default: ""] += line + "\n" }
    }
  }

  /// All assignments if the step reads one of their variables, since they can build on each other.
  func assignments(readBy reads: StepReads) -> String? {
    let variables = texts.filter { $0.key.hasPrefix("$") }
    let isRead = variables.keys.contains {
      reads.reads(String($0.dropFirst()), evenWithFallback: true)
    }
    return isRead ? Set(variables.values).sorted().joined() : nil
  }

  func words(editedIn other: ShellDefinitions) -> [String] {
    texts.filter { other.texts[$0.key] != $0.value }.map(\.key)
  }

  private static func defined(in line: Substring) -> [String] {
    func name(before mark: String, in text: Substring) -> String? {
      let name = Substring(text.utf8.prefix(while: isWordByte))
      return !name.isEmpty && text[name.endIndex...].drop { $0 == " " }.hasPrefix(mark)
        ? String(name) : nil
    }
    guard line.utf8.first.map(isWordByte) == true else { return [] }
    if let function = name(before: "(", in: line) { return [function] }
    return line.split { $0 == " " || $0 == ";" }.compactMap { name(before: "=", in: $0) }.map {
      "$" + $0
    }
  }
}
