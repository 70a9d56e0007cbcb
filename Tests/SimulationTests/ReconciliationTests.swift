import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("Adopting other hosts and moved steps")
struct ReconciliationTests {
  private static let step = "step s on db { run `s` rollback anytime `-s` }"
  private static let rolling = "rolling db by 1 { \(step) }"
  private let world = ChangingWorld()

  /// A run whose step `s` has failed on db2.
  private func failed(_ body: String) async throws -> Simulation {
    let run = try world.simulate(body)
    world.fail("s@db2")
    #expect(try await run.drive() == .ended(.failed))
    world.fail()
    return run
  }

  @Test func aHostRemovedFromARollingGetsNothingAndNeitherDoesThisMachine() async throws {
    let run = try await failed(Self.rolling)
    let review = try await run.review(Self.rolling, hosts: ["db1", "db2"], accept: ["s"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.succeeded))
    #expect(world.log == ["s@db1", "s@db2", "s@db2"])
  }

  @Test(arguments: [step, rolling])
  func aRemovedHostIsNotRetriedButStillRolledBack(_ body: String) async throws {
    let run = try await failed(body)
    let review = try await run.review(body, hosts: ["db1", "db3"], accept: ["s"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.succeeded))
    #expect(world.log.sorted() == ["s@db1", "s@db2", "s@db3"])
    #expect(await run.state.hostsLeftBehind.map { $0.failed.map(\.name) } == [["s@db2"]])
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log.contains("-s@db2"))
  }

  @Test(arguments: [step, rolling])
  func anAddedHostGetsAcceptedStepsToo(_ body: String) async throws {
    let body = "step first on db { run `first` rollback anytime `-first` } " + body
    let run = try await failed(body)
    let review = try await run.review(
      body, hosts: ["db1", "db2", "db3", "db4"], accept: ["first", "s"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.succeeded))
    #expect(world.log.filter { $0.hasSuffix("db4") } == ["first@db4", "s@db4"])
    #expect(world.log.filter { $0.hasSuffix("db1") } == ["first@db1", "s@db1"])
  }

  @Test func aHostCannotReturnToABatchThatWasPassed() async throws {
    let body = Self.rolling + #" step go { confirm "Go?" }"#
    let run = try await failed(body)
    let fewer = try await run.review(body, hosts: ["db1", "db2"], accept: ["s"])
    _ = try await run.drive(ResumeOptions(review: fewer))
    #expect(try await run.review(body, accept: ["s"]).problems == [.hostReturns("db3")])
  }

  @Test func aPassedBatchRecordsNoHostsStepAsLocal() async throws {
    world.answer("who", "db1")
    let body = """
      step find { output leader from `who` }
      hosts primary in db from output leader
      rolling db by 1 { \(Self.step) step t on primary { check `true` } }
      """
    let run = try await failed(body)
    _ = try await run.drive(ResumeOptions(without: ["db2"]))
    #expect(await run.state.tasks { $0.id.step == "t" }.map(\.id.host) == ["db1", "db2"])
  }

  @Test func anApprovalDoesNotCoverAnAddedHost() async throws {
    let body = #"step go { confirm "Wipe them?" } "# + Self.step
    let run = try world.simulate(body)
    world.fail("s@db2")
    _ = try await run.drive()
    _ = try await run.drive(ResumeOptions(approving: ["go"]))
    let review = try await run.review(body, hosts: ["db1", "db2", "db3", "db4"], accept: ["s"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .stopped(.waitingForPerson))
    #expect(!world.log.contains("s@db4"))
  }

  @Test func anAcceptedQuestionIsAskedAgainIfAnInputChangesItsText() async throws {
    func body(_ name: String) -> String {
      #"input name = "\#(name)" step go { confirm "Wipe $name?" } \#(Self.step)"#
    }
    let run = try world.simulate(body("a"))
    world.fail("s@db2")
    _ = try await run.drive()
    _ = try await run.drive(ResumeOptions(approving: ["go"]))
    let review = try await run.review(body("b"), accept: ["go"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .stopped(.waitingForPerson))
  }

  @Test func aHostThatAnEditedFilterSelectsGetsTheAcceptedStep() async throws {
    func body(_ filter: String) -> String {
      "step first on db \(filter) { run `first` rollback anytime `-first` } " + Self.step
    }
    let run = try await failed(body(#"where host != "db3""#))
    let review = try await run.review(body(""), accept: ["first"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.succeeded))
    #expect(
      world.log.filter { $0.hasPrefix("first") }.sorted() == [
        "first@db1", "first@db2", "first@db3",
      ])
  }

  @Test func noHostJoinsAFinishedScopeThatItsFailureWouldUndo() async throws {
    let body =
      "phase p { on failure rollback step t on db { run `t` rollback anytime `-t` } } " + Self.step
    let run = try await failed(body)
    let review = try await run.review(
      body, hosts: ["db1", "db2", "db3", "db4"], accept: ["t", "s"])
    #expect(review.problems == [.builtUpon("p")])
  }

  @Test func eachRollingSearchesItsOwnBatchForAFoundGroup() async throws {
    world.answer("who", "db1 db2 db3")
    let run = try world.simulate(
      """
      step find { output some from `who` }
      hosts found in db from output some
      rolling db by 1 { step one on found { run `one` rollback anytime `-one $found` } }
      rolling db by 3 { step two on found { run `two` no rollback "a test" } }
      """)
    _ = try await run.drive()
    _ = try await run.rollBack()
    #expect(world.log.count { $0.hasPrefix("two") } == 3)
    #expect(world.log.last == "-one db1@db1")
  }

  @Test func anotherStepWithTheSameNameIsNotTakenForAMove() async throws {
    let run = try await failed("phase a { \(Self.step) }")
    let edited = "phase b { step s on db { run `other` rollback anytime `-other` } }"
    let review = try await run.review(edited, accept: ["a/s"])
    #expect(review.difference.removed == ["a/s"] && review.difference.added == ["b/s"])
  }

  @Test(arguments: [
    rolling, #"for x in ["a"] { \#(step) }"#, "phase p { \(rolling) }",
    "step s { run `s` rollback anytime `-s` }",
  ])
  func anAcceptedStepCannotMoveWhereItWouldRunAgain(_ edited: String) async throws {
    let run = try await failed(Self.step)
    #expect(try await run.review(edited, accept: ["s"]).problems == [.moved("s")])
  }

  @Test func aStepThatFailedHalfwayCannotLeaveItsLoop() async throws {
    let run = try await failed(Self.rolling)
    let edited = "rolling db by 1 { step t on db { check `true` } } " + Self.step
    #expect(try await run.review(edited, rerun: ["s"]).problems == [.moved("s")])
  }

  @Test func aStepMayMoveIntoALoopIfItIsRunAgain() async throws {
    let run = try await failed(Self.step)
    let review = try await run.review(Self.rolling, rerun: ["s"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.succeeded))
    #expect(world.log.suffix(3) == ["s@db1", "s@db2", "s@db3"])
    #expect(await run.state.tasks.values.allSatisfy { $0.outcome != nil })
  }

  @Test func aStepThatIsMovedAndChangedKeepsItsResults() async throws {
    let run = try await failed(Self.step)
    let edited = "phase p { step s on db { run `fixed` rollback anytime `-s` } }"
    let review = try await run.review(edited, accept: ["s"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.succeeded))
    #expect(world.log.filter { $0.hasPrefix("fixed") } == ["fixed@db2"])
  }

  @Test func aRenamedHostIsRefusedUnlessTheOldOneIsLeftBehind() async throws {
    let run = try await failed(Self.step)
    let hosts = ["one", "db2", "db3"]
    let renamed = try await run.review(Self.step, hosts: hosts, accept: ["s"])
    #expect(renamed.problems == [.hostRenamed("db1", to: "one")])
    let replaced = try await run.review(Self.step, hosts: hosts, accept: ["s"], without: ["db1"])
    let end = try await run.drive(ResumeOptions(without: ["db1"], review: replaced))
    #expect(end == .ended(.succeeded))
    #expect(world.log.contains("s@one"))
  }

  @Test func aHostThatAnOutputMightSelectCannotJoinLate() async throws {
    world.answer("who@db1", "db1")
    world.answer("who@db2", "db2")
    let body = """
      step find on db { output stale from `who` }
      hosts old in db from output stale
      step s on old { run `s` rollback anytime `-s` }
      """
    let run = try await failed(body)
    let review = try await run.review(
      body, hosts: ["db1", "db2", "db3", "db4"], accept: ["find", "s"])
    #expect(review.problems == [.uncertainHosts("s")])
  }

  @Test func anApprovalDoesNotSurviveAnEditOfItsText() async throws {
    func body(_ name: String) -> String {
      #"input name = "\#(name)" step go { confirm "Wipe $name?" } \#(Self.step)"#
    }
    let run = try world.simulate(body("a"))
    _ = try await run.drive()
    let options = try await ResumeOptions(approving: ["go"], review: run.review(body("b")))
    #expect(try await run.drive(options) == .stopped(.waitingForPerson))
    #expect(world.log == [])
  }
}
