import Testing

@testable import RunbookCore
@testable import RunbookLanguage

/// `shell NAME from directory`
@Suite struct CodeDirectoryTests {
  private static let body = """
    shell tools from directory "./lib/"
      shell `outer() { inner; }; inner() { python3 "$tools"; }; other() { true; }`
      step direct { check `sh "$tools/a.sh"` }
      step through { check `outer` }
      step apart { check `other` }
    """

  private func source(_ body: String) -> SourceFile {
    SourceFile(name: "r.runbook", text: "runbook r {\n  \(body)\n}\n")
  }

  private func compile(_ files: [String: String], _ body: String = body) -> Compiler.Result {
    Compiler.compile(
      file: source(body), texts: { path in files[path].map { SourceFile(name: path, text: $0) } },
      entries: { path in
        let below = files.keys.filter { $0.hasPrefix(path + "/") }
        let names = below.map { String($0.dropFirst(path.count + 1).prefix { $0 != "/" }) }
        return names.isEmpty ? nil : Array(Set(names))
      })
  }

  @Test func thePlanAndTheSourcesHaveTheCodeAndNoLitter() throws {
    let result = compile([
      "lib/a.sh": "\u{FEFF}true\r\n", "lib/p/__init__.py": "", "lib/p/table.csv": "a\r\n",
      "lib/.env": "secret", "lib/a.sh~": "", "lib/p/__pycache__/x.pyc": "\0",
    ])
    #expect(result.diagnostics.isEmpty, "\(DiagnosticRenderer.render(result.diagnostics))")
    let files = try #require(result.plan?.directories?.first?.files)
    #expect(files.map(\.path) == ["a.sh", "p/__init__.py", "p/table.csv"])
    #expect(files.map(\.text) == ["true\n", "", "a\r\n"])
    #expect(result.sources.map(\.name) == ["r.runbook"] + files.map { "lib/" + $0.path })
    #expect(
      Formatter.format(source(Self.body)).text?.utf8.elementsEqual(source(Self.body).bytes) == true)
  }

  @Test func anEditChangesOnlyTheStepsThatUseTheDirectory() throws {
    let old = try #require(compile(["lib/a.sh": "1", "lib/same": "", "lib/gone": "x"]).plan)
    let new = try #require(compile(["lib/a.sh": "2", "lib/same": "", "lib/empty": ""]).plan)
    let binding = try #require(Binder.bind(old, inventory: nil, inputs: [:], sources: []).binding)
    let changes = PlanDifference(from: old, binding, to: new, binding).changed
    #expect(changes.map(\.step) == ["direct", "through"])
    #expect(changes.first?.parts.map(\.name) == ["$tools/a.sh", "$tools/gone", "$tools/empty"])
  }

  @Test func anUnusableDirectoryIsOneError() {
    let many = Dictionary(uniqueKeysWithValues: (0...1000).map { ("lib/\($0)", "") })
    let cases: [([String: String], DiagnosticCode)] = [
      ([:], .missingFile), (["lib": "a file"], .missingFile), (["lib/.keep": ""], .emptyCode),
      (["lib/a": "\0"], .notUTF8), (many, .tooLarge),
      (["lib/a": String(repeating: "x", count: 1 << 20), "lib/b": "x"], .tooLarge),
    ]
    for (files, code) in cases { #expect(compile(files).diagnostics.map(\.code) == [code]) }
  }

  @Test func aLoopOfLinksEnds() {
    let result = Compiler.compile(file: source(Self.body), entries: { _ in ["again"] })
    #expect(result.diagnostics.map(\.code) == [.tooLarge])
  }

  @Test func theNameIsNeededAndUniqueAndTheWordIsStillAName() {
    let step = " step s { check `ls \"$directory\"` }"
    let form = #"shell directory from directory "lib""#
    let files = ["lib/a": ""]
    #expect(compile(files, form + step).diagnostics.isEmpty)
    #expect(compile(files, form + "\n" + form + step).diagnostics.map(\.code) == [.twoMeanings])
    #expect(
      compile(files, #"shell from directory "lib" step s { check `true` }"#).diagnostics.count == 1)
  }
}
