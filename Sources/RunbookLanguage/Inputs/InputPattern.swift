import RunbookPlan

/// The `matching` of an input: a regular expression for the whole value.
///
/// Strangers choose the values, so nothing here backtracks as Swift's `Regex` does. A match follows all positions at once.
package struct InputPattern {
  package struct Flaw: Error {
    let summary: String
    let help: String
  }

  private indirect enum Node {
    case scalar([ClosedRange<UInt32>], isNegated: Bool)
    case sequence([Node])
    case choice([Node])
    case repeated(Node, least: Int, most: Int?)
  }

  private static let mostWork: Int = 10_000

  private let root: Node

  package init(_ text: String) throws(Flaw) {
    guard text.utf8.count <= 1000 else {
      throw Flaw(summary: "this pattern is too long", help: "use at most 1,000 bytes")
    }
    var reader = Reader(rest: Array(text.unicodeScalars)[...])
    if reader.rest.first == "^" { reader.rest.removeFirst() }
    root = try reader.choice(depth: 0)
    guard reader.rest.isEmpty else {
      throw Flaw(summary: "a `)` in this pattern closes nothing", help: Reader.escaping)
    }
    guard Self.work(root) <= Self.mostWork else {
      throw Flaw(
        summary: "this pattern repeats too much",
        help: "nest fewer repetitions, or use smaller counts")
    }
  }

  package func matches(_ value: String) -> Bool {
    let scalars = value.unicodeScalars.map(\.value)
    return scalars.count <= Limits.matchedCharacters
      && Self.ends(root, from: [0], in: scalars).contains(scalars.count)
  }

  /// The same pattern as browsers read it.
  package var javaScript: String { Self.written(root) }

  private static func ends(_ node: Node, from starts: Set<Int>, in text: [UInt32]) -> Set<Int> {
    if starts.isEmpty { return [] }
    switch node {
    case .scalar(let ranges, let isNegated):
      return Set(
        starts.filter { at in at < text.count && ranges.contains { $0 ~= text[at] } != isNegated }
          .map { $0 + 1 })
    case .sequence(let nodes): return nodes.reduce(starts) { ends($1, from: $0, in: text) }
    case .choice(let nodes): return nodes.reduce([]) { $0.union(ends($1, from: starts, in: text)) }
    case .repeated(let node, let least, let most):
      var newest = (0..<least).reduce(starts) { reached, _ in ends(node, from: reached, in: text) }
      var (all, count) = (newest, least)
      while !newest.isEmpty, count < most ?? .max {
        newest = ends(node, from: newest, in: text).subtracting(all)
        all.formUnion(newest)
        count += 1
      }
      return all
    }
  }

  /// Grows with the cost of a match. It admits three levels of `*` and `+`.
  private static func work(_ node: Node) -> Int {
    switch node {
    case .scalar: 1
    case .sequence(let nodes), .choice(let nodes): nodes.reduce(0) { $0 + work($1) }
    case .repeated(let node, let least, let most):
      min(work(node) * (most ?? least + 12), mostWork + 1)
    }
  }

  private static func written(_ node: Node) -> String {
    func code(_ value: UInt32) -> String { "\\u{\(String(value, radix: 16))}" }
    switch node {
    case .scalar(let ranges, let isNegated):
      return
        "[\(isNegated ? "^" : "")\(ranges.map { code($0.lowerBound) + "-" + code($0.upperBound) }.joined())]"
    case .sequence(let nodes): return nodes.map(written).joined()
    case .choice(let nodes): return "(?:\(nodes.map(written).joined(separator: "|")))"
    case .repeated(let node, let least, let most):
      return "(?:\(written(node))){\(least),\(most.map(String.init) ?? "")}"
    }
  }

  private struct Reader {
    static let escaping: String = "for the character itself, put it in brackets, as in `[.]`"

    var rest: ArraySlice<Unicode.Scalar>

    mutating func choice(depth: Int) throws(Flaw) -> Node {
      guard depth < 16 else {
        throw Flaw(summary: "this pattern nests too deeply", help: "use fewer parentheses")
      }
      var choices: [[Node]] = [[]]
      while let next = rest.first, next != ")" {
        if take("|") {
          choices.append([])
        } else if rest.count == 1, take("$") {
          break
        } else {
          let node = try atom(depth: depth)
          choices[choices.count - 1].append(try repeated(node))
        }
      }
      return .choice(choices.map(Node.sequence))
    }

    private mutating func take(_ scalar: Unicode.Scalar) -> Bool {
      rest.first == scalar && rest.popFirst() != nil
    }

    private mutating func atom(depth: Int) throws(Flaw) -> Node {
      if take("[") { return try brackets() }
      if take(".") { return .scalar([0x0A...0x0A], isNegated: true) }
      if take("(") {
        let inner = try choice(depth: depth + 1)
        guard take(")") else {
          throw Flaw(summary: "a `(` in this pattern is never closed", help: Self.escaping)
        }
        return inner
      }
      if let next = rest.first, "*+?{^$".unicodeScalars.contains(next) {
        throw Flaw(summary: "a `\(next)` is out of place in this pattern", help: Self.escaping)
      }
      let value = try literal()
      return .scalar([value...value], isNegated: false)
    }

    private mutating func literal() throws(Flaw) -> UInt32 {
      let isEscaped = take("\\")
      guard let next = rest.popFirst() else {
        throw Flaw(
          summary: "this pattern ends too early", help: "close its `[`, or remove the last `\\`")
      }
      if isEscaped, Character(next).isLetter || Character(next).isNumber {
        throw Flaw(
          summary: "patterns have no `\\\(next)`", help: "list the characters, as in `[0-9a-z_]`")
      }
      return next.value
    }

    private mutating func brackets() throws(Flaw) -> Node {
      let isNegated = take("^")
      var ranges: [ClosedRange<UInt32>] = []
      repeat {
        if rest.starts(with: "[:".unicodeScalars) {
          throw Flaw(
            summary: "patterns have no named classes",
            help: "list the characters, as in `[0-9a-z_]`")
        }
        let first = try literal()
        let last = try rest.dropFirst().first != "]" && take("-") ? literal() : first
        guard first <= last else {
          throw Flaw(
            summary: "a range in this pattern runs backwards", help: "for a hyphen, put `-` last")
        }
        ranges.append(first...last)
      } while !take("]")
      return .scalar(ranges, isNegated: isNegated)
    }

    private mutating func repeated(_ node: Node) throws(Flaw) -> Node {
      if take("*") { return .repeated(node, least: 0, most: nil) }
      if take("+") { return .repeated(node, least: 1, most: nil) }
      if take("?") { return .repeated(node, least: 0, most: 1) }
      guard take("{") else { return node }
      let least = number()
      let most = take(",") ? number() : least
      guard let least, least <= most ?? least, take("}") else {
        throw Flaw(
          summary: "a count in this pattern is malformed",
          help: "write `{3}`, `{3,}` or `{3,8}`, with at most 999")
      }
      return .repeated(node, least: least, most: most)
    }

    private mutating func number() -> Int? {
      let digits = rest.prefix(3).prefix { "0"..."9" ~= $0 }
      rest.removeFirst(digits.count)
      return Int(String(String.UnicodeScalarView(digits)))
    }
  }
}
