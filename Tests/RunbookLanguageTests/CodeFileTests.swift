import Testing

@testable import RunbookCore
@testable import RunbookLanguage

/// `file "PATH"` in place of code, and `shell from file`.
@Suite struct CodeFileTests {
  private func source(_ body: String) -> SourceFile {
    SourceFile(name: "r.runbook", text: "runbook r {\n  \(body)\n}\n")
  }

  private func compile(_ body: String, _ files: [String: String]) -> Compiler.Result {
    Compiler.compile(
      file: source(body), texts: { path in files[path].map { SourceFile(name: path, text: $0) } })
  }

  @Test(arguments: [
    "run @ rollback @", "run @ rollback at end @", "run @ rollback { run @ check @ }",
    "require @ unless not @ run @ rollback @", #"check @ says "yes" within 1s"#, "output o from @",
    #"write "/srv/f" { content @ } apply @"#,
  ])
  func aFileMeansTheSameAsBackticks(_ forms: String) throws {
    let body = "step s { \(forms.replacing("@", with: #"file "a.sh""#)) }"
    let result = compile(body, ["a.sh": "\u{FEFF}uptime\r\n"])
    let plan = try #require(result.plan, "\(DiagnosticRenderer.render(result.diagnostics))")
    let inline = try #require(
      compile("step s { \(forms.replacing("@", with: "`uptime`")) }", [:]).plan)
    #expect(
      StepContents(PlanIndex(plan).steps[0]).values
        == StepContents(PlanIndex(inline).steps[0]).values)
    #expect(result.sources.map(\.name) == ["r.runbook", "a.sh"])
    #expect(Formatter.format(source(body)).text.map { Array($0.utf8) } == source(body).bytes)
  }

  @Test func errorsPointIntoTheFile() {
    let found = compile(#"step s { check file "a.sh" }"#, ["a.sh": "  true\r\n  echo $typo\r\n"])
      .diagnostics
    #expect(found.map(\.origin) == [Origin(file: "a.sh", line: 2, column: 8)])
    #expect(found.first?.notes.map(\.place.file.name) == ["r.runbook"])
  }

  @Test(arguments: [
    ("missing.sh", DiagnosticCode.missingFile), ("empty.sh", .emptyCode), ("binary.sh", .notUTF8),
    ("large.sh", .tooLarge), (".pgpass", .fenceLine), ("cr.sh", .unexpectedCharacter),
  ])
  func anUnusableFileIsOneError(_ path: String, _ code: DiagnosticCode) {
    let files = [
      "empty.sh": "\n", "binary.sh": "a\0", ".pgpass": "$hunter2", "cr.sh": "# comment\rfalse\r",
      "large.sh": String(repeating: ":\n", count: 50_000),
    ]
    for body in [
      "step s { check file \"\(path)\" }", "shell from file \"\(path)\" step s { check `echo $x` }",
    ] {
      #expect(compile("input port = 1 " + body, files).diagnostics.map(\.code) == [code])
    }
  }

  @Test func aSecretReachesOnlyTheCodeThatMentionsIt() throws {
    let body = """
      secret token from prompt shell from file "lib.sh" shell program from file "p.py"
      step a { check `login` } step b { check `python3 -c "$program"` } step c { check file "p.py" }
      """
    let files = [
      "lib.sh": "login() { echo $token; }", "p.py": "#!/usr/bin/python3\nos.environ['token']",
    ]
    let plan = try #require(compile(body, files).plan)
    #expect(
      PlanIndex(plan).steps.map { Mentions(in: $0.codes[0], plan.environments[0]).secrets.count }
        == [1, 0, 1])
  }

  @Test(arguments: ["$typo", "${typo}", "${#typo}"])
  func anErrorMarksTheWholeVariable(_ variable: String) {
    let result = compile(#"step s { check file "a.sh" }"#, ["a.sh": "echo ${#} \(variable) x"])
    #expect(result.diagnostics.compactMap(\.place).map { $0.file.text($0.range) } == [variable])
  }

  @Test(arguments: [("bash", "sh", 1), ("bash", "bash", 0), ("sh", "bash", 0), ("bash", "awk", 0)])
  func aLibraryForAnotherShellIsOneError(_ library: String, _ caller: String, _ count: Int) {
    let result = compile(
      #"shell from file "lib.sh" step s { require file "a" check file "a" }"#,
      ["lib.sh": "#!/bin/\(library)\nup() { true; }", "a": "#!/bin/\(caller) -e\nup"])
    #expect((result.plan != nil) == (count == 0) && result.diagnostics.count == count)
  }

  @Test func aTextVariableCannotHideAnInput() {
    let body = #"input p = 1 shell p from file "p" step s { check `echo "$p"` }"#
    #expect(compile(body, ["p": "x"]).diagnostics.map(\.code) == [.twoMeanings])
  }

  @Test func editorsSeeIntoLibraries() throws {
    let file = source(#"input port = 1 shell from file "lib.sh" step s { check `listens` }"#)
    var names = RunbookNames {
      $0 == "lib.sh" ? SourceFile(name: $0, text: "listens() { nc -z ::1 $port; }") : nil
    }
    let call = try #require(file.bytes.firstRange(of: "listens".utf8)).lowerBound
    #expect(names.description(at: call, in: file)?.form.hasPrefix("listens()") == true)
    let input = try #require(file.bytes.firstRange(of: "port".utf8)).lowerBound
    #expect(throws: RunbookNames.Refusal.self) {
      try names.rename(at: input, in: file, to: "number", among: [file])
    }
  }
}
