import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal

@Suite("Hosts whose supervisor loses answers or is killed")
struct TroubleTests {
  @Test(.timeLimit(.minutes(1)))
  func aRunDoesNotWaitForAnswersLostToAFullDisk() async throws {
    let runbook = """
      step act on db { run `act` check `look` no rollback "a test" }
      step after on db { run `after` no rollback "a test" }
      """
    let fleet = SimulatedFleet(accidents: SimulatedFleet.Accidents(tearsLogs: true))
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started == ["act@db1": 1, "after@db1": 1])
  }

  @Test(.timeLimit(.minutes(2)))
  func missingOutputIsAskedForAboutOnceASecond() async throws {
    let fleet = SimulatedFleet(accidents: SimulatedFleet.Accidents(hidesOutput: true)) { _, _, _ in
      SimulatedFleet.Result(output: "abcd")
    }
    let simulation = try Simulation(
      #"step act on db { run `act` no rollback "a test" }"#, hosts: 1, fleet: fleet)
    let begin = simulation.clock.now()
    // The host mends itself after a while.
    async let end = simulation.drive()
    #expect(await waitUntil(.seconds(90)) { simulation.clock.now() >= begin + 60_000 })
    fleet.setAccidents(SimulatedFleet.Accidents())
    #expect(try await end == .ended(.succeeded))
    // One request a second, once the pauses have grown.
    #expect(fleet.looks <= 20 + (simulation.clock.now().milliseconds - begin.milliseconds) / 1000)
  }

  @Test(.timeLimit(.minutes(1)), arguments: 1...3)
  func aQuestionWhoseWrapperWasKilledIsAskedAgain(_ killed: Int) async throws {
    let runbook = #"step act on db { run `act` check `look` within 1m no rollback "a test" }"#
    let asked = Mutex(0)
    let fleet = SimulatedFleet { _, script, _ in
      guard script == "look" else { return SimulatedFleet.Result() }
      // The check is first asked together with the action, then alone.
      let isFirst = asked.withLock { count in
        count += 1
        return count == 1
      }
      return SimulatedFleet.Result(status: isFirst ? 1 : 0)
    }
    fleet.killWrappers(ofQuestions: killed)
    let simulation = try Simulation(runbook, hosts: 1, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(fleet.started == ["act@db1": 1])
    #expect(asked.withLock { $0 } == 2)
  }

  @Test(.timeLimit(.minutes(1)))
  func locksWhoseWrapperWasKilledAreTakenAndGivenBack() async throws {
    let runbook = """
      lock "cluster" on db
      step act on db { run `act` no rollback "a test" }
      """
    let fleet = SimulatedFleet()
    fleet.killWrappers(ofQuestions: 4)
    let simulation = try Simulation(runbook, fleet: fleet)
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(await simulation.state.unreleasedHosts.isEmpty)
  }
}
