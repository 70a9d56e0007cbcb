import RunbookTestSupport
import Testing

@testable import Runbook

@Suite struct ResultTextTests {
  @Test func aResultIsRepeatedOnlyAfterItHasChanged() async throws {
    let phases = ["down", "down", "up", "down"].enumerated().map { number, value in
      "phase p\(number) { use look(seen: \"\(value)\") }"
    }
    let part = "part look(seen: string) { step look { output state from `echo $seen` } }"
    let runbook = try TestRunbook(phases.joined(separator: "\n"), hosts: 1, parts: ["look": part])
    let fleet = SimulatedFleet(answer: { call, _ in .init(output: call.values["seen"] ?? "") })
    let simulation = Simulation(runbook.plan, binding: runbook.binding, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(await simulation.state.results.map(\.value) == ["down", "up", "down"])
  }
}
