import RunbookCore
import RunbookRehearsal
import RunbookTestSupport
import Testing

@Suite("A correct runbook needs no test file")
struct InventedOutputTests {
  private static let act = "step act on db { run `a` check `b` rollback { run `c` check `d` } }"

  private func examine(_ body: String) async throws -> (InventedOutputs, Examination) {
    let runbook = try TestRunbook(body)
    let test = TestCase(name: "t", origin: runbook.plan.origin)
    let invented = try await InventedOutputs(
      for: test, isWritten: false, runbook.plan, runbook.binding)
    return (
      invented, try await Examination(Rehearsal(invented.test, runbook.plan, runbook.binding))
    )
  }

  @Test(arguments: [
    "step look on db { output old from `x` }",
    #"step look { output health from `x` check health == "ok" }"#,
    #"step look { output health = "" from `x` check health == "ok" }"#,
    "input least = 500 step look on db { output free: int from `x` check free > least }",
    "step look { output leader from `x` } hosts primary single in db from output leader step see on primary { check `y` }",
    "step look on db { output leads: bool from `x` } hosts primary single in db where leads step see on primary { check `y` }",
    "step pick { run `x` output leader no rollback \"reads\" } hosts primary single in db from output leader step see on primary { check `y` }",
    #"step age { ask days: int "How many?" } step enough { check days >= 7 }"#,
    "step grow on db { run `x` output size: int from `y` check size > 10 no rollback \"harmless\" }",
  ])
  func valuesAreFoundThatLeadToTheEnd(_ steps: String) async throws {
    let (invented, examination) = try await examine(steps + "\n" + Self.act)
    #expect(invented.warning == nil)
    #expect(examination.findings.filter(\.isError) == [])
    #expect(examination.coverage.undone.contains("act"))
  }

  @Test func aStepThatOnlySomeValuesReachIsStillExamined() async throws {
    let (_, examination) = try await examine(
      "step look on db { output used: int from `x` } step act on db where used > 90 { run `a` rollback `true` }"
    )
    #expect(examination.findings.filter(\.isError).map(\.step) == ["act"])
  }

  @Test func valuesThatCannotBeFoundAreAWarning() async throws {
    let (invented, examination) = try await examine(
      #"step look { output a from `x` output b from `y` check a == "1" and b == "2" }"# + Self.act)
    #expect(invented.warning?.isError == false)
    #expect(examination.findings.filter(\.isError) == [])
  }
}
