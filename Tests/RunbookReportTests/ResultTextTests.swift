import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite struct ResultTextTests {
  @Test func theResultsOfARepeatedPartCanBeToldApart() async throws {
    let runbook = try TestRunbook(
      """
      report "r.md"
      use measure() as data
      use measure() as logs
      step count { output total from `count` }
      """, hosts: 1, parts: ["measure": "part measure() { step du { output size from `du` } }"])
    let fleet = SimulatedFleet(answer: { _, _ in .init(output: "3") })
    let simulation = Simulation(runbook.plan, binding: runbook.binding, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.succeeded))
    let state = await simulation.state
    #expect(state.results.map(\.name) == ["data/size", "logs/size", "total"])
    let text = await MarkdownReport.render(
      state.plan.reports[0], of: state, facts: simulation.journal.facts, time: { _ in "04:00" })
    #expect(
      text.contains("- **size, data/du**: 3\n- **size, logs/du**: 3\n- **total**: 3"), "\(text)")
  }
}
