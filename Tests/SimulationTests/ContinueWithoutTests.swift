import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("A running run continues without a host")
struct ContinueWithoutTests {
  private static let install =
    "step install on db { run `slow $db` check `up` rollback `-install $db` }"
  private static let drain = "step drain { run `drain $db` rollback at end `enable $db` }"
  private static let start = "step start on db { run `start $db` rollback `-start $db` }"

  private struct Result: Equatable {
    var ends: [DriveEnd]
    var actions: [String]
    var leftBehind: [HostLeftBehind]
  }

  /// db2 dies as its attempt with this number starts. The run ends without it, and is then rolled back.
  private func play(_ body: String, dyingAt number: Int, isRunning: Bool) async throws -> Result {
    let world = ChangingWorld()
    let usual = try world.simulate(body)
    var binding = usual.binding
    for position in binding.hosts.indices {
      binding.hosts[position].address = binding.hosts[position].name
    }
    var run = Simulation(usual.plan, binding: binding, fleet: usual.fleet)
    run.options.reconnectFor = 60_000
    await run.journal.setWatch { contents, _ in
      let starts = contents.facts.count {
        if case .attemptStarted(let id, _) = $0.event { id.host == "db2" } else { false }
      }
      if starts == number { usual.fleet.lose(address: "db2") }
      return true
    }
    if isRunning {
      await run.journal.request(.continueWithout(["db2"]), by: "test") { facts in
        facts.contains { if case .hostAwaited = $0.event { true } else { false } }
      }
    } else {
      try #require(try await run.drive() == .stopped(.hostUnreachable(["db2"])))
    }
    let ends = [try await run.drive(ResumeOptions(without: ["db2"])), try await run.rollBack()]
    return Result(
      ends: ends, actions: world.log.sorted(), leftBehind: await run.state.hostsLeftBehind)
  }

  @Test(
    arguments: [
      "\(install) \(start)",
      #"lock "db" on db step look on db { check `ok` lasting } \#(install) \#(start)"#,
      "rolling db by 1 { \(drain) \(install) \(start) }",
      "rolling db by 2 { \(drain) \(install) \(start) }",
      #"for x in ["a", "b"] { \#(install) }"#,
      "step look on db { output size from `size` } \(install) step sum { run `sum $size_by_host` rollback `-sum` }",
      #"hosts lb is "db1" rolling db by 2 { step drain on lb for db { run `drain $host` rollback at end `enable $host` } \#(install) }"#,
    ], [1, 2])
  func endsLikeOneThatHasStoppedFirst(_ body: String, attempt: Int) async throws {
    let running = try await play(body, dyingAt: attempt, isRunning: true)
    #expect(running.leftBehind.map(\.name) == ["db2"])
    #expect(try await play(body, dyingAt: attempt, isRunning: false) == running)
  }

  @Test func aHostThatAnswersIsNotLeftBehind() async throws {
    let world = ChangingWorld()
    let run = try world.simulate("\(Self.install) \(Self.start)")
    await run.journal.request(.continueWithout(["db2"]), by: "test", during: "install")
    #expect(try await run.drive() == .ended(.succeeded))
    #expect(try await run.journal.requests().isEmpty)
    #expect(world.log.count { $0.hasPrefix("start") } == 3)
  }
}
