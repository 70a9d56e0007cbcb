import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("Finding the leader again")
struct RediscoveryTests {
  private final class Cluster: Sendable {
    private let state = Mutex((leader: "db1", log: [String]()))
    var log: [String] { state.withLock { $0.log } }

    func elect(_ leader: String) { state.withLock { $0.leader = leader } }

    /// `bad` fails on db1, and so does the discovery while there is no leader.
    func simulate(_ body: String) throws -> Simulation {
      let fleet = SimulatedFleet(answer: { call, _ in
        self.state.withLock {
          if call.probe != nil { return .init(status: $0.leader == "" ? 1 : 0, output: $0.leader) }
          let script = call.script.replacing("$leader", with: call.values["leader"] ?? "")
          $0.log.append("\(script)@\(call.host)")
          return .init(status: script == "bad" && call.host == "db1" ? 1 : 0)
        }
      })
      let discovery =
        "step find { output leader from `who` lasting } hosts primary in db from output leader "
      return try Simulation(discovery + body, fleet: fleet)
    }
  }

  private var approving: ResumeOptions {
    var options = ResumeOptions()
    options.approved = ["go"]
    return options
  }

  @Test func laterStepsFollowTheLeaderAndRollbacksDoNot() async throws {
    let cluster = Cluster()
    let simulation = try cluster.simulate(
      """
      step a on primary { run `a` rollback `-a $leader` }
      step go { confirm "Continue?" }
      step b on primary { run `b` rollback `-b $leader` }
      """)
    _ = try await simulation.drive()
    cluster.elect("")
    #expect(try await simulation.drive(approving) == .stopped(.drifted))
    cluster.elect("db2")
    #expect(try await simulation.drive() == .ended(.succeeded))
    cluster.elect("db3")
    #expect(try await simulation.rollBack() == .ended(.rolledBack))
    #expect(cluster.log == ["a@db1", "b@db2", "-b db2@db2", "-a db1@db1"])
  }

  @Test func aFailedStepMovesEvenIfTheOldLeaderIsDown() async throws {
    let cluster = Cluster()
    let simulation = try cluster.simulate(
      "step a on primary { run `bad` rollback anytime `-a $leader` }")
    #expect(try await simulation.drive() == .ended(.failed))
    cluster.elect("db2")
    simulation.fleet.setReachable("db1", false)
    var options = ResumeOptions()
    options.rerun = [TaskName("find")]
    #expect(try await simulation.drive(options) == .ended(.succeeded))
    let state = await simulation.state
    #expect(
      ["db1", "db2"].filter {
        Participation(of: TaskID("a", host: $0), for: .result, in: state) == .notChosen
      } == ["db1"])
    simulation.fleet.setReachable("db1", true)
    _ = try await simulation.rollBack()
    #expect(cluster.log.sorted() == ["-a db1@db1", "-a db2@db2", "bad@db1", "bad@db2"])
  }

  @Test func theReportShowsTheAttemptOnTheOldLeader() async throws {
    let cluster = Cluster()
    let simulation = try cluster.simulate("step a on primary { run `bad` rollback `-a` }")
    _ = try await simulation.drive()
    cluster.elect("db2")
    #expect(try await simulation.drive() == .ended(.succeeded))
    let document = await RunDocument(simulation.state, facts: simulation.journal.facts)
    let rows = document.rows.filter { $0.task.step == "a" }
    #expect(rows.map(\.task.host) == ["db1", "db2"])
    #expect(rows.first?.state == .failed(.action(status: 1, timedOut: false), isUnknown: false))
    #expect(rows.last?.state == .done)
    #expect(document.failures.isEmpty)
  }

  @Test(arguments: 3..<18)
  func nothingStartsOnTheOldLeaderAfterAKill(_ kill: Int) async throws {
    let cluster = Cluster()
    let simulation = try cluster.simulate(
      "step a on primary { run `a` rollback `-a` } step b on primary { run `b` rollback `-b` }")
    await simulation.journal.crash(at: kill)
    _ = try await simulation.drive()
    await simulation.journal.crash(at: nil)
    let before = cluster.log
    cluster.elect("db2")
    #expect(try await simulation.drive() == .ended(.succeeded))
    #expect(cluster.log == before + ["a@db2", "b@db2"].dropFirst(before.count))
  }

  @Test func anApprovalThatNamedTheOldLeaderIsVoid() async throws {
    let cluster = Cluster()
    let simulation = try cluster.simulate(#"step go { confirm "Restart $primary?" }"#)
    _ = try await simulation.drive()
    cluster.elect("db2")
    #expect(try await simulation.drive(approving) == .stopped(.waitingForPerson))
    #expect(await simulation.state.questionText(TaskID("go")) == "Restart db2?")
  }

  @Test func aFixedBatchRefusesAHostThatHasLeftTheGroup() async throws {
    let cluster = Cluster()
    let simulation = try cluster.simulate(
      #"rolling primary by 1 { step go { confirm "Go?" } step a on primary { run `a` rollback `-a` } }"#
    )
    _ = try await simulation.drive()
    cluster.elect("db2")
    #expect(try await simulation.drive(approving) == .ended(.failed))
    #expect(cluster.log == [])
    var options = ResumeOptions()
    options.overrides = [.movedRole]
    #expect(try await simulation.drive(options) == .ended(.succeeded))
  }

  @Test func aCrossedPointOfNoReturnDoesNotFollowTheLeader() async throws {
    let cluster = Cluster()
    let simulation = try cluster.simulate(
      #"step wipe on primary { run `bad` point of no return "the data is gone" }"#)
    #expect(try await simulation.drive() == .ended(.failed))
    cluster.elect("db2")
    for _ in 0..<2 { #expect(try await simulation.drive() == .ended(.failed)) }
    #expect(cluster.log == ["bad@db1"])
  }
}
