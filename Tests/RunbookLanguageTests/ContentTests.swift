import Testing

@testable import RunbookCore
@testable import RunbookLanguage

/// `content from file "F" with a, b`
@Suite struct ContentTests {
  @Test func onlyTheNamesThatStandAfterWithAreReplaced() throws {
    let runbook = """
      runbook r "Content" {
        input port = 80
        step put {
          write "/etc/app.conf" { content from file "app.conf" with port }
        }
      }

      """
    let file = "listen ${port};\nHost $host; set $x \"$port$ports ${port $$\";\n"
    let result = Compiler.compile(
      file: SourceFile(name: "r.runbook", text: runbook),
      texts: { $0 == "app.conf" ? SourceFile(name: $0, text: file) : nil })
    #expect(result.diagnostics.isEmpty, "\(DiagnosticRenderer.render(result.diagnostics))")
    #expect(result.sources.map(\.name) == ["r.runbook", "app.conf"])
    let plan = try #require(result.plan)
    guard case .write(_, .text(let content), _, _)? = PlanIndex(plan).steps.first?.action else {
      Issue.record("no write")
      return
    }
    #expect(
      content.pieces == [
        .text("listen "), .name("port"), .text(";\nHost $host; set $x \""), .name("port"),
        .text("$ports ${port $$\";\n"),
      ])
  }
}
