import RunbookCore
import RunbookRehearsal
import Testing

@testable import RunbookLanguage

@Suite struct InputConstraintTests {
  private func compile(_ input: String, using use: String = "check `echo \"$x\"`")
    -> Compiler.Result
  {
    let text = "runbook a {\n  input x\(input)\n  step s { \(use) }\n}\n"
    return Compiler.compile(
      file: SourceFile(name: "a.runbook", bytes: Array(text.utf8)), site: nil, parts: { _ in nil })
  }

  @Test(arguments: [
    (#" = "a" in ["a", "b"]"#, ["a", "b"], ["c", "", "a,b"]),
    (#": list in ["a", "b"]"#, ["b, a"], ["a, c"]),
    (#": int in ["15", "16"]"#, ["15"], ["17"]),
    (#" = "" matching "v[0-9]+(\\.[0-9]+)*""#, ["", "v1.20"], ["v1.", "xv1", "v1\nv2"]),
    (" = 5 from 1 to 10", ["1", "10"], ["0", "11", "-1"]),
    (" = 5m to 1h restricted", ["1s", "60m"], ["61m"]),
  ])
  func aValueIsCheckedBeforeTheRun(input: String, good: [String], bad: [String]) throws {
    let plan = try #require(compile(input).plan)
    for text in good + bad {
      let codes = Binder.bind(plan, inventory: nil, inputs: ["x": text]).diagnostics.map(\.code)
      #expect(codes == (good.contains(text) ? [] : [.badInput]), "\(text)")
    }
  }

  @Test(arguments: [
    #" = "c" in ["a"]"#, ": string in []", #": int in ["a"]"#, " = 0 from 1", ": int from 5 to 1",
    " = true from 1",
    #": int matching "1""#, #": string matching "(a""#, #": string matching "\\d""#,
    #": string matching "[z-a]""#,
    #": string matching "a**""#, #": string matching "[[:digit:]]""#,
    #": string matching "((a{99}){99}){99}""#,
  ])
  func aConstraintThatCannotWorkIsAnError(input: String) {
    #expect(compile(input).diagnostics.map(\.code) == [.badConstraint])
  }

  @Test(arguments: [
    #"write "/etc/$x" { content "" }"#, #"check http "http://$x/""#, #"check tcp "$x:22""#,
  ])
  func anOpenInputThatSelectsSomethingIsAWarning(use: String) {
    #expect(Binder.openInputs(of: compile(": string", using: use)).map(\.code) == [.openInput])
    #expect(Binder.openInputs(of: compile(": string reserved", using: use)).isEmpty)
    #expect(Binder.openInputs(of: compile(": string")).isEmpty)
  }

  @Test func patternsAgreeWithSwiftsOwn() throws {
    var random = Choices(seed: 46)
    func draw(_ depth: Int) -> String {
      let atoms =
        ["a", "b", ".", "[ab]", "[^a]", "[a-c]", "\\."]
        + (depth > 0 ? ["(\(draw(depth - 1)))", "(\(draw(depth - 1))|b)"] : [])
      return (0..<Int.random(in: 1...3, using: &random)).map { _ in
        atoms.randomElement(using: &random)! + ["", "", "*", "+", "?", "{2}", "{1,2}"]
          .randomElement(using: &random)!
      }.joined()
    }
    var matches = 0
    for _ in 0..<150 {
      let text = draw(1)
      let (ours, theirs) = try (InputPattern(text), Regex(text))
      for _ in 0..<10 {
        let value = String(
          (0..<Int.random(in: 0...4, using: &random)).map { _ in
            "abc.".randomElement(using: &random)!
          })
        #expect(
          try ours.matches(value) == (theirs.wholeMatch(in: value) != nil), "\(text) \(value)")
        if ours.matches(value) { matches += 1 }
      }
    }
    #expect(matches > 100)
    // This takes a backtracking matcher longer than anyone can wait.
    #expect(try !InputPattern("([a-z]+-?)+").matches(String(repeating: "a", count: 200) + "!"))
  }
}
