import RunbookTestSupport
import Synchronization
import Testing

@testable import GeneratedRuns
@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("Points of no return")
struct NoReturnTests {
  private static let before = "step a { run `a` rollback anytime `-a` }"
  private static let point = #"step p { run `p` point of no return "linked" }"#
  private static let after = "step b { run `b` rollback anytime `-b` }"
  private static let flaky = "step f { run `f` rollback anytime `-f` }"

  /// Records the actions in order. `f` fails the first time, `no` always.
  private final class Log: Sendable {
    private let scripts = Mutex<[String]>([])
    var text: String { scripts.withLock { $0.joined(separator: " ") } }

    func simulate(_ body: String) throws -> Simulation {
      let fleet = SimulatedFleet(answer: { call, before in
        if call.probe == nil { self.scripts.withLock { $0.append(call.script) } }
        return .init(status: call.script == "no" || call.script == "f" && before == 0 ? 1 : 0)
      })
      return try Simulation(body, hosts: 2, fleet: fleet)
    }
  }

  @Test(arguments: [
    ("on failure rollback \(before) \(point) \(after) \(flaky)", "a p b f -f -b b f"),
    ("\(point) phase x { on failure rollback \(after) \(flaky) }", "p b f -f -b b f"),
    ("first of { phase x { \(before) \(point) \(flaky) } phase y { \(after) } }", "a p f -f f"),
    (#"on failure rollback \#(before) step p { run `f` point of no return "x" }"#, "a f f"),
    (#"on failure rollback \#(before) step p { point of no return "x" } \#(flaky)"#, "a f -f f"),
    (#"on failure rollback \#(point) step k { run `k` no rollback "x" } \#(flaky)"#, "p k f -f f"),
    (
      "on failure rollback step t { run `t` rollback at end anytime `-t` } \(point) \(flaky)",
      "t p f -f f -t"
    ),
    ("rolling db by 1 { on failure rollback \(before) \(point) \(flaky) }", "a p f -f f a p f"),
    (
      #"for i in ["1", "2"] { on failure continue phase x { on failure rollback \#(flaky) \#(point) } }"#,
      "f -f f p f p"
    ),
  ])
  func aFailureUndoesOnlyLaterStepsAndResumesForward(_ body: String, _ expected: String)
    async throws
  {
    for kill in 3... {
      let log = Log()
      let simulation = try log.simulate(body)
      await simulation.journal.crash(at: kill)
      for _ in 0..<4 where await simulation.state.outcome != .succeeded {
        if case .journalFailed = try await simulation.drive() {
          await simulation.journal.crash(at: nil)
        }
      }
      let outcome = await simulation.state.outcome
      try #require(outcome == .succeeded && log.text == expected, "kill \(kill): \(log.text)")
      if await simulation.journal.facts.count < kill { break }
    }
  }

  @Test func anActionThatNeverStartedIsNoBarrier() async throws {
    let log = Log()
    let simulation = try log.simulate(
      #"on failure rollback \#(Self.before) step p { require `no` run `p` point of no return "x" }"#
    )
    #expect(try await simulation.drive() == .ended(.rolledBack))
    #expect(log.text == "a -a")
  }

  @Test func aRollbackAtAnyMomentNeverPassesAStartedAction() async throws {
    for kill in 3..<20 {
      let log = Log()
      let simulation = try log.simulate(Self.before + Self.point + Self.after)
      await simulation.journal.crash(at: kill)
      _ = try await simulation.drive()
      await simulation.journal.crash(at: nil)
      let end = try await simulation.rollBack()
      guard log.text.contains("p") else {
        #expect(end == .ended(.rolledBack) && ["", "a -a"].contains(log.text))
        continue
      }
      #expect(end == .ended(.failed) && ["a p", "a p b -b"].contains(log.text))
      let halted = log.text
      #expect(try await simulation.rollBack(override: .flag) == .ended(.rolledBack))
      #expect(log.text == halted + " -a")
    }
  }

  @Test func aParallelBranchIsUndoneOnlyIfItWaitsForThePoint() async throws {
    let log = Log()
    let simulation = try log.simulate(
      "parallel { step b after p { run `b` rollback anytime `-b` } \(Self.point) \(Self.before) }")
    _ = try await simulation.drive()
    let preview = RollbackPreview(await simulation.state).entries.map { "\($0.name) \($0.verdict)" }
    #expect(preview == ["p pointOfNoReturn", "a protected", "b wouldUndo"])
    _ = try await simulation.rollBack()
    #expect(log.text.hasSuffix("b -b"))
  }

  @Test(arguments: [
    (before + #"step p { run `p` no rollback "x" }"# + flaky, false),
    (point + before + flaky, false),
    (before + point + "step f { run `fixed` rollback anytime `-f` }", true),
  ])
  func anEditMayFixLaterStepsButNotRemoveTheBarrier(_ edit: String, _ isAllowed: Bool) async throws
  {
    let policy = "on failure rollback "
    let simulation = try Log().simulate(policy + Self.before + Self.point + Self.flaky)
    _ = try await simulation.drive()
    let edited = try TestRunbook(policy + edit, hosts: 2)
    var options = ResumeOptions()
    options.review = AdoptionReview(
      await simulation.state, plan: edited.plan, binding: edited.binding, sources: [:], rerun: [],
      accepted: [TaskName("p")], by: "test")
    #expect(options.review?.problems == (isAllowed ? [] : [.pointOfNoReturn("p")]))
    if isAllowed { #expect(try await simulation.drive(options) == .ended(.succeeded)) }
  }

  /// The simulated hosts know what a complete run leaves.
  @Test func generatedRunsAreCompleteAgainAfterRollbackAndResume() async throws {
    var halted = 0
    for seed in UInt64(0)..<(Sample.isWhole ? 3000 : 200) {
      let runbook = GeneratedRunbook(seed: seed)
      guard runbook.steps.contains(where: \.isPointOfNoReturn),
        !runbook.steps.contains(where: { $0.isStubborn || $0.isHopeless })
      else { continue }
      let (plan, binding) = try runbook.compile()
      let world = SimulatedWorld(runbook)
      let fleet = SimulatedFleet(answer: { world.behave($0.plain, $1) })
      var simulation = Simulation(plan, binding: binding, fleet: fleet)
      simulation.files = SimulatedFiles()
      simulation.answerEverything()
      try #require(try await simulation.drive() == .ended(.succeeded), "\(runbook.text)")
      let complete = world.now.traces
      guard try await simulation.rollBack() == .ended(.failed) else { continue }
      halted += 1
      #expect(try await simulation.drive() == .ended(.succeeded), "\(runbook.text)")
      #expect(world.now.traces == complete && world.now.notApplied == [], "\(runbook.text)")
    }
    #expect(halted >= 5)
  }
}
