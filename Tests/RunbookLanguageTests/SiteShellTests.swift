import Testing

@testable import RunbookCore
@testable import RunbookLanguage

/// What the functions of a site read is there wherever they are called.
@Suite struct SiteShellTests {
  @Test(arguments: ["runbook r { use p }", "runbook r { step a { check `look` } }"])
  func aFunctionOfTheSiteHasItsHosts(_ runbook: String) throws {
    let site = """
      inventory "servers.tsv"
      hosts lb where role == "lb"
      shell `look() { ping "$lb_addresses"; }`
      """
    let result = Compiler.compile(
      file: SourceFile(name: "r.runbook", text: runbook),
      site: SourceFile(name: "site.runbook", text: site)
    ) { _ in SourceFile(name: "parts/p.runbook", text: "part p { step a { check `look` } }") }
    let plan = try #require(result.plan, "\(result.diagnostics)")
    #expect(plan.environments.allSatisfy { $0.meanings["lb"] != nil })
  }

  @Test(arguments: [("", []), (" on lb", ["zone"])])
  func aGroupOfTheSiteBringsItsInput(_ place: String, _ inputs: [String]) throws {
    let site = """
      inventory "servers.tsv"
      input zone: string
      hosts lb where role == zone
      """
    let result = Compiler.compile(
      file: SourceFile(name: "r.runbook", text: "runbook r { step a\(place) { check `true` } }"),
      site: SourceFile(name: "site.runbook", text: site))
    let plan = try #require(result.plan, "\(result.diagnostics)")
    #expect(plan.inputs.map(\.name) == inputs)
    #expect((plan.environments[0].meanings["zone"] == nil) == inputs.isEmpty)
  }

  @Test func aFunctionAsksForItsColumnsWhereItIsCalled() throws {
    let text = """
      runbook r {
        hosts lb is "lb1"
        shell ```
          named() { echo "$host_rol"; }
          called() { named; }
        ```
        step a on lb { check `called` }
      }
      """
    let result = Compiler.compile(file: SourceFile(name: "r.runbook", text: text))
    let plan = try #require(result.plan, "\(result.diagnostics)")
    let columns = plan.questions.map { question in
      if case .column(let column, _) = question { column } else { "" }
    }
    #expect(columns == ["rol"])
  }
}
