/// The names that a step reads in its strings and its code.
package struct StepReads {
  private let table: NameTable
  private let inStrings: Set<String>
  private let codes: [(code: Code, mentions: Mentions)]

  /// - Parameter isRollback: only what its rollback reads.
  package init(_ step: Step, _ table: NameTable, isRollback: Bool = false) {
    self.table = table
    let checks = (isRollback ? [] : step.requires + step.unless + step.checks) + step.rollbackChecks
    let strings =
      (step.action?.templates ?? []) + checks.flatMap(\.templates)
      + (step.userEnvironment == nil ? [step.user].compactMap(\.self) : [])
    inStrings = Set(strings.flatMap(\.names))
    codes = (isRollback ? step.rollbackCodes : step.codes).map { ($0, Mentions(in: $0, table)) }
  }

  /// What one piece of code reads.
  init(_ code: Code, _ table: NameTable) {
    (self.table, inStrings, codes) = (table, [], [(code, Mentions(in: code, table))])
  }

  /// Whether the step may read the name.
  package func mentions(_ name: String) -> Bool {
    inStrings.contains(name) || codes.contains { $0.mentions.contains(name) }
  }

  /// Those of the names that the files of a `shell NAME from …` read, if the step's code mentions it.
  package func readByScripts(_ names: Set<String>, in plan: Plan) -> Set<String> {
    if names.isEmpty { return [] }
    var texts = plan.directories(in: table, where: mentions).values.flatMap(\.files).map(\.text)
    for name in table.shellTexts ?? [] where mentions(name) {
      if case .literal(.string(let text))? = table.meanings[name] { texts.append(text) }
    }
    var read: Set<String> = []
    // A directory may hold a whole program, and this runs for every step. So each line is split into words only once.
    for line in texts.lazy.flatMap({ $0.utf8.split(separator: 0x0A) }) where Self.mayRead(line) {
      for word in line.split(whereSeparator: { !isWordByte($0) }).map({ String(Substring($0)) })
      where names.contains(word) && !read.contains(word) {
        if Self.reads(word, in: String(Substring(line)), isShell: true, true) { read.insert(word) }
      }
    }
    return read
  }

  /// Every way to read a variable has a `$`, a quote after a bracket, or an `nv` as in `env`.
  private static func mayRead(_ line: Substring.UTF8View) -> Bool {
    var previous: UInt8 = 0
    return line.contains { byte in
      defer { previous = byte }
      switch (Unicode.Scalar(previous), Unicode.Scalar(byte)) {
      case (_, "$"), ("[", "\""), ("[", "'"), ("n", "v"), ("N", "V"): return true
      default: return false
      }
    }
  }

  /// Whether the step reads the name, and has no fallback of its own such as `${name:-none}`.
  package func needs(_ name: String) -> Bool { reads(name, evenWithFallback: false) }

  package func reads(_ name: String, evenWithFallback: Bool) -> Bool {
    inStrings.contains(name)
      || codes.contains { code, mentions in
        guard mentions.contains(name) else { return false }
        let isCalled = code.isShell && mentions.isInFunctions(name)
        return Self.reads(name, in: code.text, isShell: code.isShell, evenWithFallback)
          || isCalled && Self.reads(name, in: table.shell, isShell: true, evenWithFallback)
      }
  }

  private static func reads(
    _ name: String, in text: String, isShell: Bool, _ evenWithFallback: Bool
  ) -> Bool {
    text.split(separator: "\n").contains { line in
      line.ranges(of: name).contains { range in
        let (before, after) = (line[..<range.lowerBound], line[range.upperBound...])
        if [before.utf8.last, after.utf8.first].contains(where: { $0.map(isWordByte) ?? false }) {
          return false
        }
        guard isShell else { return before.last.map("\"'{$.".contains) ?? false }
        if before.hasSuffix("${") {
          return evenWithFallback
            || !["-", ":-", "+", ":+", "=", ":="].contains(where: after.hasPrefix)
        }
        // Also the usual ways in which embedded code reads its environment, and a bare name in arithmetic.
        return [
          "$", "${#", "[\"", "['", "getenv(\"", "getenv('", "environ.get(\"", "environ.get('",
          "ENV{", "ENV{\"", "ENV{'", "env.", "printenv ",
        ].contains(where: before.hasSuffix)
          || before.ranges(of: "$((").count > before.ranges(of: "))").count
      }
    }
  }
}

extension NameTable {
  /// The names under which a declaration may be read.
  package static func forms(of name: String) -> [String] {
    [name, name + "_addresses", name + "_by_host"]
  }
}

extension Check {
  /// The names in its expression.
  package var names: [String] {
    if case .expression(let expression) = subject { expression.names } else { [] }
  }

  fileprivate var templates: [Template] {
    switch subject {
    case .code(_, let says): [says].compactMap(\.self)
    case .tcp(let address): [address]
    case .http(let address, _, let says): [address, says].compactMap(\.self)
    case .expression: []
    }
  }
}
