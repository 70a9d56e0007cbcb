import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

/// Each runbook pays 5 without a question, and asks a named approver before it pays 900. A run begins with 5, fails a
/// check, and gets another amount.
@Suite("A correction gets around no named approver")
struct CorrectedRunTests {
  enum Ending { case pays, asks, needsOverride }

  private static let ask = #"confirm "Pay?" by "dba""#
  private static let gate = "step gate { check `open` }"
  private static let pay = "step pay on db { run `pay $amount` rollback `-pay` }"
  private static let change = "step prepare { run `prepare` rollback `-prepare` }"
  private static let other = "step note { run `note` rollback `-note` }"
  private static let idle = "phase small { step idle { check `true` } }"

  /// `SIZE` stands for a value that follows from the amount.
  private static let questions = [
    "step go when SIZE > 100 { \(ask) }",
    "step go on db where SIZE > 100 { \(ask) }",
    "step go { unless SIZE <= 100 \(ask) }",
    "phase big when SIZE > 100 { step go { \(ask) } }",
    "phase big when SIZE > 100 { step go { \(ask) } \(change) }",
    "first of { phase big when SIZE > 100 { step go { \(ask) } } \(idle) }",
    "first of { phase big { step test { require SIZE > 100 } step go { \(ask) } } \(idle) }",
    "first of { phase small when SIZE <= 100 { \(change) } phase big { step go { \(ask) } } }",
    "first of { phase small { step test { require SIZE <= 100 } } phase big { step go { \(ask) } } }",
    "step mark when SIZE > 100 { output marks: int = 0 from `count 1` } step go when marks > 0 { \(ask) }",
    "step list { output jobs: list from `jobs $SIZE` } for job in jobs { step go { \(ask) } }",
    "step who { output big from `who $SIZE` } hosts some optional in db from output big step go on some { \(ask) }",
    "step who { output big from `who $SIZE` } hosts some optional in db from output big rolling some by 1 { step go { \(ask) } }",
  ]

  private static let surroundings = [
    "QUESTION \(gate) \(pay)",
    #"for x in ["a", "b"] { QUESTION } \#(gate) \#(pay)"#,
    "rolling db by 1 { QUESTION } \(gate) \(pay)",
    #"for x in ["a", "b"] { QUESTION step gate { check `open $x` } \#(pay) }"#,
    "phase ask { QUESTION } \(gate) parallel { \(pay) step tip { run `pay $amount` rollback `-pay` } }",
  ]

  private let world = ChangingWorld()

  private func runbook(_ body: String, _ amount: Int) -> String {
    """
    input amount = \(amount)
    step count { output rows: int from `count $amount` }
    step copy { output copied: int from `count $rows` }
    \(body)
    """
  }

  /// A run that has failed at `gate` with an amount of 5.
  private func stopped(_ body: String, failing: [String]? = nil) async throws -> Simulation {
    for amount in [1, 5, 6, 900, 901] { world.answer("count \(amount)", "\(amount)") }
    world.answer("jobs 900", "purge")
    world.answer("who 900", "db1")
    let run = try world.simulate(runbook(body, 5), hosts: 2)
    world.fail(failing ?? ["open@local", "open b@local"])
    var end = try await run.drive()
    for _ in 1...4 where end == .stopped(.waitingForPerson) {
      end = try await run.drive(ResumeOptions(approving: ["go"]))
    }
    try #require(end == .ended(.failed) && world.probes.last?.hasPrefix("open") == true)
    world.fail()
    return run
  }

  /// Takes another amount without undoing anything, and accepts whatever must be named and is not to be rerun.
  private func correct(_ run: Simulation, _ body: String, to amount: Int, rerun: [String])
    async throws -> Ending
  {
    try await keep(run, runbook(body, amount), rerun: rerun)
  }

  private func keep(_ run: Simulation, _ text: String, hosts: Int = 2, rerun: [String])
    async throws -> Ending
  {
    let finished = await run.state.tasks(where: \.hasSucceeded).map(\.id)
    let again = rerun.filter { !TaskName($0).fitting(finished).isEmpty }
    let first = try await run.correction(text, hosts: hosts, rerun: again)
    let accepted =
      first.isSettled ? [] : try #require(first.offer.keeping?.accepted, "\(first.problems)")
    var options = ResumeOptions()
    options.correction = try await run.correction(
      text, hosts: hosts, rerun: again, accept: accepted)
    (options.rerun, options.accepted) = (again.map { TaskName($0) }, accepted.map { TaskName($0) })
    return try await ending(run, options)
  }

  private func ending(_ run: Simulation, _ options: ResumeOptions) async throws -> Ending {
    let end = try await run.drive(options)
    if end == .stopped(.waitingForPerson) { return .asks }
    if end == .ended(.succeeded) { return .pays }
    let state = await run.state
    try #require(
      state.neededOverrides == [.skippedGuard],
      "\(end): \(state.tasks.values.filter(\.hasFailed).map(\.outcome))")
    return .needsOverride
  }

  private func payments(of amount: Int) -> [String] {
    world.log.filter { $0.hasPrefix("pay \(amount)@") }
  }

  @Test(arguments: questions.indices, surroundings.indices)
  func theLargeAmountWaitsForTheApproverOrAnOverride(question: Int, surrounding: Int) async throws {
    let form = Self.surroundings[surrounding].replacing("QUESTION", with: Self.questions[question])
    let ways = [("amount", []), ("rows", ["count"]), ("rows", []), ("copied", ["count"])]
    // An adoption refuses to change the alternative that was rolled back.
    for (size, rerun) in ways.dropFirst(form.contains("require SIZE > 100") ? 1 : 0) {
      let (test, body) = (Self(), form.replacing("SIZE", with: size))
      let run = try await test.stopped(body)
      var ending = try await test.correct(run, body, to: 900, rerun: rerun)
      #expect(ending != .pays && test.payments(of: 900) == [], "\(body), rerun \(rerun)")
      // The way out is one that the operator was shown.
      for _ in 1...4 where ending != .pays {
        let asked = await run.state.questions.map(\.step)
        ending = try await test.ending(
          run,
          ending == .asks ? .init(approving: asked) : .init(overriding: [.skippedGuard]))
      }
      #expect(ending == .pays && test.payments(of: 900).count >= 2, "\(body), rerun \(rerun)")
    }
  }

  @Test(arguments: [0, 1, 2, 3, 4, 5, 9], surroundings.indices)
  func anAmountThatNeedsNoApprovalIsPaid(question: Int, surrounding: Int) async throws {
    let form = Self.surroundings[surrounding].replacing("QUESTION", with: Self.questions[question])
    for size in ["amount", "rows"] {
      let (test, body) = (Self(), form.replacing("SIZE", with: size))
      let run = try await test.stopped(body)
      #expect(try await test.correct(run, body, to: 6, rerun: ["count", "go"]) == .pays, "\(body)")
    }
  }

  @Test(arguments: [
    "first of { phase small when rows <= 100 { \(gate) \(pay) } phase big { step go { \(ask) } } }",
    "first of { phase small { step test { require rows <= 100 } \(gate) \(pay) } phase big { step go { \(ask) } } }",
    "phase small when rows <= 100 { \(gate) \(pay) } phase big when rows > 100 { step go { \(ask) } }",
  ])
  func aRouteThatWasChosenForTheOldAmountIsChosenAgain(_ body: String) async throws {
    let run = try world.simulate(runbook(body, 5), hosts: 2)
    for amount in [5, 900] { world.answer("count \(amount)", "\(amount)") }
    run.fleet.setReachable("db1", false)
    run.fleet.setReachable("db2", false)
    _ = try await run.drive()
    run.fleet.setReachable("db1", true)
    run.fleet.setReachable("db2", true)
    #expect(try await correct(run, body, to: 900, rerun: ["count"]) == .asks)
    #expect(world.log == [])
  }

  @Test(arguments: [
    #"for x in ["a", "b"] { step go { \#(ask) } } \#(other) \#(gate) \#(pay)"#,
    "rolling db by 1 { step go on db { \(ask) } } \(other) \(gate) \(pay)",
    #"for x in ["a", "b"] { step go when x == "a" { \#(ask) } step gate { check `open $x` } \#(pay) }"#,
    #"rolling db by 1 { step gate on db { check `open` } \#(pay) step go on db where name == "db1" { \#(ask) } }"#,
  ])
  func anApprovalInAFinishedIterationIsAskedForOnceMore(_ loop: String) async throws {
    let body = "\(Self.change) \(loop)"
    let run = try await stopped(body, failing: body.contains("gate on db") ? ["open@db2"] : nil)
    #expect(try await correct(run, body, to: 900, rerun: []) == .asks && payments(of: 900) == [])
    #expect(try await ending(run, .init()) == .asks && payments(of: 900) == [])
    #expect(try await ending(run, .init(approving: ["go"])) == .pays && payments(of: 900) != [])
  }

  @Test(arguments: [
    "step size { output other: int from `count 1` } step go when other > 100 { \(ask) }",
    "first of { \(idle) phase forced { step go { \(ask) } } }",
    "first of { phase gentle { step try { run `try $amount` rollback `-try` } } phase forced { step go { \(ask) } } }",
  ])
  func aQuestionThatDoesNotDependOnTheAmountStaysSkipped(_ question: String) async throws {
    let body = "\(question) \(Self.gate) \(Self.pay)"
    #expect(try await correct(stopped(body), body, to: 900, rerun: []) == .pays)
  }

  @Test(
    arguments: [
      "step fetch { run `fetch $amount` rollback `-fetch` } step size { output n from `size` } QUESTION",
      "step go { require rows > 100 \(ask) on failure continue } \(other)",
    ], [[], ["fetch"]])
  func theAmountMayReachTheQuestionIndirectly(_ way: String, rerun: [String]) async throws {
    let body =
      way.replacing("QUESTION", with: "step go when n != \"\" { \(Self.ask) }")
      + " \(Self.gate) \(Self.pay)"
    let run = try await stopped(body)
    #expect(try await correct(run, body, to: 900, rerun: rerun) == .needsOverride)
    #expect(payments(of: 900) == [])
  }

  @Test(arguments: [
    "shell `size() { count $amount; }` step size { output n from `size` }",
    "shell `all=$amount` step size { output n from `count $all` }",
  ])
  func theAmountMayReachAnOutputThroughTheShell(_ way: String) async throws {
    let body =
      #"\#(way) step go when n != "" { \#(Self.ask) } step gate { require amount > 5 } \#(Self.pay)"#
    func text(_ amount: Int) -> String { "input amount = \(amount) \(body)" }
    let run = try world.simulate(text(5))
    try #require(try await run.drive() == .ended(.failed))
    var options = ResumeOptions()
    options.correction = try await run.correction(text(900), hosts: 3, accept: ["size"])
    #expect(try await ending(run, options) == .needsOverride)
    #expect(world.log == [])
  }

  @Test func aStepThatWasUnderwayHasReadTheOldAmount() async throws {
    func text(_ amount: Int) -> String {
      """
      input amount = \(amount) shell `size() { count $amount; }`
      step size { run `prepare` output n from `size` rollback `-prepare` }
      step go when n != "" { \(Self.ask) } \(Self.pay)
      """
    }
    let (_, run) = try await Simulation.killed(
      { (world, try world.simulate(text(5))) },
      after: {
        if case .probeAnswered = $0 { true } else { false }
      })
    #expect(try await run.review(text(900)).problems == [.underway(TaskID("size"))])
    let rewind = try await run.correction(text(900), hosts: 3, rewinds: true)
    let actions = try await world.actions { () async throws in
      #expect(try await run.resume(rewind) == .ended(.succeeded))
    }
    // Each script begins with the shell function.
    let commands = actions.compactMap { $0.split(separator: "\n").last.map(String.init) }
    #expect(commands.prefix(2) == ["-prepare@local", "prepare@local"])
    #expect(commands.dropFirst(2).sorted() == ["pay 900@db1", "pay 900@db2", "pay 900@db3"])
  }

  @Test func theBatchesAroundAChangeMayLackTheHostThatAsks() async throws {
    let body = """
      step who { output big from `who $amount` }
      hosts some in db from output big
      rolling some by 1 { step go on some where name == "db1" { \(Self.ask) } \(Self.gate) \(Self.pay) }
      """
    world.answer("who 5", "db2")
    let run = try await stopped(body)
    #expect(try await correct(run, body, to: 900, rerun: ["who"]) == .asks)
    #expect(payments(of: 900) == [])
  }

  @Test(arguments: [[], ["list"]])
  func theLoopAroundAChangeMayLackTheItemThatAsks(rerun: [String]) async throws {
    let body = """
      step list { output jobs: list from `items $amount` }
      for job in jobs { step go when job == "purge" { \(Self.ask) } \(Self.gate) \(Self.pay) }
      """
    world.answer("items 5", "tidy")
    world.answer("items 900", "purge\ntidy")
    let run = try await stopped(body)
    #expect(try await correct(run, body, to: 900, rerun: rerun) == .asks)
    #expect(payments(of: 900) == [])
  }

  @Test func aQuestionIsNotLostWithItsHost() async throws {
    let body =
      #"step go on db where name == "db2" and rows > 100 { \#(Self.ask) } \#(Self.gate) \#(Self.pay)"#
    let run = try await stopped(body)
    let review = try await run.review(
      runbook(body, 900), hosts: ["db1", "db2"], rerun: ["count"], without: ["db2"])
    #expect(try await ending(run, .init(without: ["db2"], review: review)) == .asks)
    #expect(payments(of: 900) == [])
  }

  @Test func anOverrideHoldsForOneCorrection() async throws {
    let body = "step go when rows > 100 { \(Self.ask) } \(Self.other) \(Self.gate) \(Self.pay)"
    let run = try await stopped(body)
    try #require(try await correct(run, body, to: 900, rerun: []) == .needsOverride)
    let failure = await run.outcome(of: "pay@db1")
    #expect("\(failure as Any)".contains("`go` (by dba)"))
    world.fail("pay 900@db1", "pay 900@db2")
    try #require(try await run.drive(.init(overriding: [.skippedGuard])) == .ended(.failed))
    #expect(try await correct(run, body, to: 901, rerun: []) == .needsOverride)
    #expect(payments(of: 901) == [])
  }
}
