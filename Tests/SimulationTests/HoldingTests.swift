import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal

/// `check … for D`: the check holds without a break, and only time that an engine watched counts.
@Suite("Checks that have to hold for some time")
struct HoldingTests {
  /// One step with this check; `healthy` answers with these statuses, and with 0 once they are over.
  private func simulation(
    _ check: String, _ statuses: [Int] = [], accidents: SimulatedFleet.Accidents = .init(),
    seed: UInt64 = 1
  ) throws -> Simulation {
    let asked = Counter()
    let fleet = SimulatedFleet(seed: seed, accidents: accidents) { _, script, _ in
      guard script == "healthy" else { return SimulatedFleet.Result() }
      let number = asked.next()
      return SimulatedFleet.Result(status: number < statuses.count ? statuses[number] : 0)
    }
    return try Simulation("step a on db { run `change` \(check) }", hosts: 1, fleet: fleet)
  }

  private final class Counter: Sendable {
    private let count = Mutex(0)
    func next() -> Int {
      count.withLock { count in
        defer { count += 1 }
        return count
      }
    }
  }

  @Test(arguments: [
    ("for 3s", [], true),
    ("for 30s every 7s", [], true),
    ("for 3s", [0, 1], false),
    ("for 3s", [0, 2], false),
    ("for 3s within 1m", [1, 0, 0, 1], true),
    ("for 3s within 1m", [0, 2, 0, 2], true),
    // After two seconds it is too late to begin.
    ("for 3s within 5s", [1, 1, 1], false),
  ])
  func aCheckMustHoldWithoutABreak(_ words: String, _ statuses: [Int], _ holds: Bool) async throws {
    let simulation = try simulation("check `healthy` \(words) no rollback \"x\"", statuses)
    #expect(try await simulation.drive() == .ended(holds ? .succeeded : .failed))
    let length = words.hasPrefix("for 30s") ? 30_000 : 3000
    #expect(await lengths(simulation.journal.facts).allSatisfy { $0 >= length })
  }

  /// For each task that ended well, how long its check was seen to hold. Time without an engine or
  /// without a connection does not count.
  private func lengths(_ facts: [Fact]) -> [Int] {
    var since: Timestamp?
    var lengths: [Int] = []
    for fact in facts {
      switch fact.event {
      case .ownerTook, .hostLost: since = nil
      case .exchangeEnded(_, let end, _), .polled(_, let end, _):
        since = end.verdict == .complete ? since ?? fact.time : nil
      case .taskEnded(_, .done), .taskEnded(_, .doneByCheck), .rollbackTaskEnded(_, .done),
        .rollbackTaskEnded(_, .doneByCheck):
        lengths.append(since.map { fact.time.milliseconds - $0.milliseconds } ?? 0)
        since = nil
      default: break
      }
    }
    return lengths
  }

  @Test(arguments: [
    "check `healthy` for 5s within 1m no rollback \"x\"",
    "check `healthy` for 5s rollback { run `undo` check `healthy` for 5s }",
  ])
  func theTimeBeginsAnewAfterAKill(_ words: String) async throws {
    func drive(killedAt event: Int?) async throws -> [Fact] {
      let simulation = try simulation(words)
      await simulation.journal.crash(at: event)
      _ = try await simulation.drive()
      await simulation.journal.crash(at: nil)
      if await simulation.state.outcome == nil {
        #expect(try await simulation.drive() == .ended(.succeeded))
      }
      guard words.contains("undo") else { return await simulation.journal.facts }
      await simulation.journal.crash(at: event)
      _ = try? await simulation.rollBack()
      await simulation.journal.crash(at: nil)
      if await simulation.state.outcome == nil { _ = try await simulation.drive() }
      if await simulation.state.outcome != .rolledBack {
        #expect(try await simulation.rollBack() == .ended(.rolledBack))
      }
      return await simulation.journal.facts
    }
    let whole = try await drive(killedAt: nil)
    #expect(whole.count > 10)
    for event in 1..<whole.count {
      let lengths = try await lengths(drive(killedAt: event))
      #expect(lengths.allSatisfy { $0 >= 5000 }, "killed at event \(event): \(lengths)")
    }
  }

  @Test(arguments: 0..<50 as Range<UInt64>)
  func theTimeBeginsAnewAfterALostConnection(seed: UInt64) async throws {
    let simulation = try simulation(
      "check `healthy` for 5s within 1m no rollback \"x\"", accidents: .init(dropsInHundred: 15),
      seed: seed)
    #expect(try await simulation.drive() == .ended(.succeeded))
    let lengths = await lengths(simulation.journal.facts)
    #expect(lengths.allSatisfy { $0 >= 5000 }, "\(lengths)")
  }

  /// An engine that was stopped, as by Ctrl-Z, has seen nothing in between.
  @Test func theTimeBeginsAnewAfterTheEngineWasSuspended() throws {
    let simulation = try simulation("check `healthy` for 10m no rollback \"x\"")
    var state = RunState(plan: simulation.plan, binding: simulation.binding)
    let id = TaskID("a", host: "db1")
    func happens(_ seconds: Int, _ event: Event) {
      state.apply(Fact(time: Timestamp(milliseconds: seconds * 1000), event: event))
    }
    happens(0, .ownerTook(epoch: 1, process: 1, operator: "test"))
    happens(0, .stepStarted(id.instance, hosts: ["db1"]))
    happens(0, .attemptStarted(id, Attempt(key: "1.1", number: 1, purpose: .forward)))
    happens(1, .exchangeEnded(key: "1.1", ExchangeEnd(verdict: .complete), mayLackOutput: false))
    happens(2, .polled(id, ExchangeEnd(verdict: .complete), answers: []))
    #expect(state.tasks[id]?.heldSince == Timestamp(milliseconds: 1000))
    happens(700, .polled(id, ExchangeEnd(verdict: .complete), answers: []))
    #expect(state.tasks[id]?.heldSince == Timestamp(milliseconds: 700_000))
  }
}
