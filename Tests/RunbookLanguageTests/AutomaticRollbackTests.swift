import Testing

@testable import RunbookLanguage

@Suite("`check` names the steps at which an automatic rollback would have to ask")
struct AutomaticRollbackTests {
  private func warnings(_ body: String) -> Int {
    let compiled = Compiler.compile(
      file: SourceFile(name: "test.runbook", text: "runbook test {\n\(body)\n}\n"),
      parts: { _ in nil })
    #expect(compiled.plan != nil, "\(DiagnosticRenderer.render(compiled.diagnostics))")
    return compiled.diagnostics.count { $0.code == .rollbackAsks }
  }

  @Test(arguments: [
    "on failure rollback step a { run `make` rollback `drop` }",
    "step a { run `make` rollback `drop` on failure rollback }",
    "step a { run `make` rollback at end `drop` on failure continue }",
    "phase p { on failure rollback step a { run `make` rollback `drop` } }",
    #"for name in ["a"] { on failure rollback step a { run `make $name` rollback `drop` } }"#,
    "first of { phase p { step a { run `make` rollback `drop` } } phase q { step b { check `true` } } }",
  ])
  func itWarns(_ body: String) { #expect(warnings(body) == 1) }

  @Test(arguments: [
    "unless `there` run `make` rollback `drop`", "require `free` run `make` rollback `drop`",
    "run `make` rollback `drop` if interrupted rerun", "run `make` rollback anytime `drop`",
    "run `make` rollback anytime at end `drop`", #"run `make` no rollback "harmless""#,
    #"write "/srv/a" { content "a" }"#,
  ])
  func aReasonSilencesIt(_ clauses: String) {
    #expect(warnings("on failure rollback step a { \(clauses) }") == 0)
  }

  @Test func aRollbackThatOnlyAPersonStartsGetsNoWarning() {
    #expect(warnings("step a { run `make` rollback `drop` }") == 0)
  }
}
