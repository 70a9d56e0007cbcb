import Testing

@testable import RunbookCore
@testable import RunbookLanguage

/// What a part gives to those who use it, and what it takes from around it.
@Suite struct PartOutputTests {
  @Test func theUserOfABlockIsThatOfItsStepsOnHosts() throws {
    let part =
      "part p(g: hosts) { step a on g { check `true` } phase q { as \"q\" step b on g { check `true` } } }"
    let runbook = """
      runbook r {
        hosts h is "h1"
        as "root"
        use p(g: h)
        phase s { step c on h { check `true` as "c" } step local { check `true` } }
        step d on h { check `true` }
      }
      """
    let result = Compiler.compile(file: SourceFile(name: "r.runbook", text: runbook)) { _ in
      SourceFile(name: "parts/p.runbook", text: part)
    }
    let plan = try #require(result.plan, "\(result.diagnostics)")
    let users = PlanIndex(plan).steps.map { "\($0.name): \($0.user?.source ?? "nobody")" }
    #expect(users == ["a: root", "b: q", "c: c", "local: nobody", "d: root"])
  }

  @Test func applyRunsAsTheUserThatAPartWasGiven() throws {
    let part = """
      part p(g: hosts, who: string) {
        step a on g { write "/etc/x" { content "x" } as "$who" }
      }
      """
    func compile(_ uses: String) -> Compiler.Result {
      let text = "runbook r { hosts h is \"h1\" phase s { \(uses) apply `true` } }"
      return Compiler.compile(file: SourceFile(name: "r.runbook", text: text)) { _ in
        SourceFile(name: "parts/p.runbook", text: part)
      }
    }
    let use = "use p(g: h, who: \"app\")"
    for uses in [use, use + " " + use + " as q"] {
      let result = compile(uses)
      let plan = try #require(result.plan, "\(result.diagnostics)")
      let binding = Binding(hosts: [Host(name: "h1", address: "h1")], groups: ["h": ["h1"]])
      let state = RunState(plan: plan, binding: binding)
      #expect(state.user(of: TaskID("s/apply", host: "h1")) == "app")
    }
    let others = compile(use + " use p(g: h, who: \"root\") as q")
    #expect(others.diagnostics.map(\.code) == [.needsAction])
  }

  @Test func anOutputIsReadWhereItsStepStandsAlsoWithinAPhase() throws {
    let part = "part p { step a { check `true` output code: int = 0 from `echo 1` } }"
    let runbook = """
      runbook r {
        phase one { use p as q }
        step s when code != 0 { check `true` }
      }
      """
    let result = Compiler.compile(file: SourceFile(name: "r.runbook", text: runbook)) { _ in
      SourceFile(name: "parts/p.runbook", text: part)
    }
    let plan = try #require(result.plan, "\(result.diagnostics)")
    let writers = plan.environments.map { environment in
      if case .output(let output)? = environment.meanings["code"] { output.writers } else { [""] }
    }
    #expect(writers.contains(["one/q/a"]))
    #expect(!writers.contains(["q/a"]))
  }

  @Test func twoTypesOfOneOutputAreReportedAtTheUseOfThePart() {
    let file = SourceFile(name: "r.runbook", text: "runbook r { first of { use a use b } }")
    let result = Compiler.compile(file: file) { name in
      SourceFile(
        name: "parts/\(name).runbook",
        text:
          "part \(name) { step ask \"A long title\" { output x: \(name == "a" ? "int" : "bool") from `ask` } }"
      )
    }
    #expect(result.diagnostics.map(\.code) == [.typeMismatch])
    #expect(DiagnosticRenderer.render(result.diagnostics).contains("r.runbook:1:3"))
  }

  @Test(arguments: ["check `ping \"$p_addresses\"`", "confirm \"Stop $p_addresses?\""])
  func theAddressesOfAGroupCannotBeReadBeforeItIsFound(reading: String) {
    let text = """
      runbook r {
        hosts db is "h1", "h2"
        step early { \(reading) }
        step ask { output leader from `ask` }
        hosts p in db from output leader
      }
      """
    let result = Compiler.compile(file: SourceFile(name: "r.runbook", text: text))
    #expect(DiagnosticRenderer.render(result.diagnostics).contains("error[R308]"))
  }
}
