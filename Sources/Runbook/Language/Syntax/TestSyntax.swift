/// `test NAME "title" { … }`, as written in `tests/RUNBOOK.test`.
struct TestSyntax: Sendable {
  /// A step, by name or quoted path, optionally limited to some hosts.
  struct Place: Sendable {
    var step: Name
    var hosts: [Name] = []
  }

  /// `check fails with 2`
  struct Answer: Sendable {
    enum Content: Sendable {
      case outcome(TestCase.Answer)
      case once
      case value(Name, LiteralSyntax)
    }
    /// `check`, `run`, `output` …
    var subject: Name
    var content: Content
  }

  enum Item: Sendable {
    case input(Name, LiteralSyntax)
    case noAnswer([Name])
    case step(Place, [Answer])
    case ending(TestCase.Ending, SourceRange)
    case order([Place], isRollback: Bool, isNegated: Bool, SourceRange)
  }

  var name: Name
  var title: String?
  var items: [Item] = []
}

/// A file of tests. It uses the keywords of runbooks and a few of its own.
struct TestFileSyntax {
  /// An inventory that the tests use instead of the runbook's.
  var inventory: Name?
  var tests: [TestSyntax] = []
}

extension Parser {
  static func parseTests(_ file: SourceFile) -> (tree: TestFileSyntax, parser: Parser) {
    var parser = Parser(file)
    var tree = TestFileSyntax()
    let words = ["inventory", "test"]
    while parser.current.kind != .end {
      if parser.isWord("inventory") {
        parser.layout[parser.index].insert(.item)
        parser.advance()
        tree.inventory = parser.quoted("the path of an inventory")
        if tree.inventory == nil { parser.skipTestForm(among: words, isCurrent: true) }
      } else if parser.isWord("test") {
        if let test = parser.test() { tree.tests.append(test) }
      } else {
        parser.reportUnknown(among: words, in: "a file of tests", help: "write `test NAME { … }`")
        parser.skipTestForm(among: words)
      }
    }
    return (tree, parser)
  }

  private mutating func test() -> TestSyntax? {
    layout[index].insert(.item)
    advance()
    guard let name = stepName("the name of the test") else {
      skipTestForm(among: ["test"])
      return nil
    }
    var test = TestSyntax(name: name)
    if current.kind == .string { test.title = string().literal }
    let words = ["input", "no", "step", "expect"]
    testBlock(BlockTitle("test", name.text), of: "a test", words) { parser, word in
      switch word {
      case "input": parser.testInput()
      case "no": parser.noAnswer()
      case "step": parser.testStep()
      default: parser.expectation()
      }
    } keep: {
      test.items.append($0)
    }
    return test
  }

  /// Parses a block of a test. Invalid items are reported and skipped.
  private mutating func testBlock<Item>(
    _ title: BlockTitle, of place: String, _ words: [String],
    parse: (inout Parser, String) -> Item?, keep: (Item) -> Void
  ) {
    _ = braces(.phase, title: title) { parser in
      while parser.current.kind != .rightBrace, parser.current.kind != .end {
        let word = parser.current.kind == .word ? parser.text(parser.current) : ""
        guard words.contains(word) else {
          let list = words.map { "`\($0)`" }.joined(separator: ", ")
          parser.reportUnknown(among: words, in: place, help: "\(place) holds \(list)")
          parser.skipTestForm(among: words)
          continue
        }
        parser.layout[parser.index].insert(.item)
        if let item = parse(&parser, word) {
          keep(item)
        } else {
          parser.skipTestForm(among: words, isCurrent: true)
        }
      }
    }
  }

  private mutating func reportUnknown(among words: [String], in place: String, help: String) {
    let near =
      current.kind == .word ? Suggestion.nearest(to: text(current), among: words) : nil
    report(
      .unknownForm, "\(shown(current)) is no form of \(place)", current.range,
      help: near.map { "did you mean `\($0)`?" } ?? help)
  }

  /// Skips to the next line that begins with one of `words`, or to the end of the block.
  ///
  /// - Parameter isCurrent: whether skipping may stop at the current token already.
  private mutating func skipTestForm(among words: [String], isCurrent: Bool = false) {
    var depth = 0
    if !isCurrent {
      if current.kind == .leftBrace { depth += 1 }
      advance()
    }
    while current.kind != .end {
      if depth == 0 {
        if current.kind == .rightBrace, !openBlocks.isEmpty { return }
        if current.isFirstOnLine, words.contains(where: { isWord($0, current) }) { return }
      }
      if current.kind == .leftBrace { depth += 1 }
      if current.kind == .rightBrace { depth = max(0, depth - 1) }
      advance()
    }
  }

  /// `input NAME = VALUE`
  private mutating func testInput() -> TestSyntax.Item? {
    advance()
    guard let name = valueName("the name of an input"), let value = given() else { return nil }
    return .input(name, value)
  }

  private mutating func given() -> LiteralSyntax? {
    guard current.kind == .assign else {
      expected("`=`")
      return nil
    }
    advance()
    if let value = literal() { return value }
    expected("a value", help: "text stands in double quotes")
    return nil
  }

  /// `no answer from "HOST", "HOST"`
  private mutating func noAnswer() -> TestSyntax.Item? {
    advance()
    guard require("answer"), require("from"), let hosts = hostNames() else { return nil }
    return .noAnswer(hosts)
  }

  private mutating func hostNames() -> [Name]? {
    var names: [Name] = []
    repeat {
      if !names.isEmpty {
        advance()
        layout[index].insert(.softBreak)
      }
      guard let name = quoted("the name of a host") else { return nil }
      names.append(name)
    } while current.kind == .comma && next.kind == .string
    return names
  }

  private mutating func quoted(_ what: String) -> Name? {
    guard current.kind == .string else {
      expected(what, help: "it stands in double quotes")
      return nil
    }
    let string = string()
    return Name(text: string.literal ?? "?", range: string.range)
  }

  /// `NAME [on "HOST", …]`, or `"PATH/NAME"`
  private mutating func testPlace(hasManyHosts: Bool) -> TestSyntax.Place? {
    let step: Name?
    if current.kind == .string {
      step = quoted("the name of a step")
    } else {
      step = reference("the name of a step", before: "on")
    }
    guard let step else { return nil }
    var place = TestSyntax.Place(step: step)
    guard isWord("on") else { return place }
    advance()
    if hasManyHosts {
      guard let hosts = hostNames() else { return nil }
      place.hosts = hosts
    } else {
      guard let host = quoted("the name of a host") else { return nil }
      place.hosts = [host]
    }
    return place
  }

  /// `step NAME [on "HOST", …] { … }`
  private mutating func testStep() -> TestSyntax.Item? {
    advance()
    guard let place = testPlace(hasManyHosts: true) else { return nil }
    var answers: [TestSyntax.Answer] = []
    testBlock(BlockTitle("step", place.step.text), of: "a step of a test", Self.answerWords) {
      parser, word in
      parser.testAnswer(word)
    } keep: {
      answers.append($0)
    }
    return .step(place, answers)
  }

  private static let answerWords =
    ([.require, .unless] + Keyword.actions + [.check, .rollback, .output]).map(\.word.description)

  private mutating func testAnswer(_ word: String) -> TestSyntax.Answer? {
    let subject = Name(text: word, range: current.range)
    advance()
    if word == "output" {
      guard let name = valueName("the name of an output"), let value = given() else { return nil }
      return TestSyntax.Answer(subject: subject, content: .value(name, value))
    }
    let isCheck = ["require", "unless", "check"].contains(word)
    if word == "run", isWord("once") {
      advance()
      return TestSyntax.Answer(subject: subject, content: .once)
    }
    let good = isCheck ? "holds" : "done"
    let written = current.kind == .word ? text(current) : ""
    guard [good, "fails"].contains(written) else {
      let near = Suggestion.nearest(to: written, among: [good, "fails"])
      expected(
        "`\(good)` or `fails`" + (word == "run" ? ", or `once`" : ""),
        help: near.map { "did you mean `\($0)`?" })
      return nil
    }
    advance()
    var answer = TestCase.Answer.good(after: 0)
    if written == "fails" {
      answer = .bad(status: 1)
      if isWord("with") {
        advance()
        guard case .literal(let status)? = count("an exit status"),
          case .int(let number) = status.value
        else { return nil }
        if !(1...255).contains(number) {
          report(
            .outOfRange, "no program that fails ends with \(number)", status.range,
            help: "write a number from 1 to 255")
        }
        answer = .bad(status: number)
      }
    } else if isCheck, isWord("after") {
      advance()
      guard case .literal(let time)? = time("a duration"), case .duration(let length) = time.value
      else { return nil }
      answer = .good(after: length)
    }
    return TestSyntax.Answer(subject: subject, content: .outcome(answer))
  }

  /// `expect done`, `expect run a, b on "HOST"`, `expect no rollback c`
  private mutating func expectation() -> TestSyntax.Item? {
    let start = current.range
    advance()
    let isNegated = isWord("no")
    if isNegated { advance() }
    let range = start.through(current.range)
    if isWord("run") || isWord("rollback") {
      let isRollback = isWord("rollback")
      advance()
      var places: [TestSyntax.Place] = []
      repeat {
        if !places.isEmpty {
          advance()
          layout[index].insert(.softBreak)
        }
        guard let place = testPlace(hasManyHosts: false) else { return nil }
        places.append(place)
      } while current.kind == .comma
      return .order(places, isRollback: isRollback, isNegated: isNegated, range)
    }
    let endings = TestCase.Ending.allCases
    let word = current.kind == .word && !isNegated ? text(current) : ""
    guard let ending = endings.first(where: { $0.rawValue.split(separator: " ")[0] == word }) else {
      let words = endings.map { "`\($0.rawValue)`" }.joined(separator: ", ")
      let near = Suggestion.nearest(to: word, among: endings.map(\.rawValue) + ["run", "rollback"])
      expected(
        isNegated ? "`run` or `rollback`" : "\(words), `run` or `rollback`",
        help: near.map { "did you mean `\($0)`?" })
      return nil
    }
    advance()
    if ending == .rolledBack, !require("back") { return nil }
    return .ending(ending, range)
  }
}
