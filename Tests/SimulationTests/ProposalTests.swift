import RunbookTestSupport
import Synchronization
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("An approval is for a proposal")
struct ProposalTests {
  /// One local file, which a test or a step replaces.
  private final class Desk: LocalFiles {
    let content = Mutex<String?>("old")

    func digest(of path: String) throws(LocalFileProblem) -> FileDigest {
      guard let text = content.withLock(\.self) else {
        throw LocalFileProblem(path: path, reason: "no such file")
      }
      return FileDigest(size: text.utf8.count, sha256: text)
    }

    func read(_ path: String, at offset: Int, count: Int) -> [UInt8] {
      Array((content.withLock(\.self) ?? "").utf8.dropFirst(offset).prefix(count))
    }

    func download(_ source: RemoteFile, to path: String) -> FileDigest {
      FileDigest(size: 0, sha256: "")
    }
  }

  private let world = ChangingWorld()
  private let desk = Desk()
  private let waiting = DriveEnd.stopped(.waitingForPerson)

  private func paying(_ amount: Int, by approvers: String = "", guard: String = "") -> String {
    """
    input amount = \(amount)
    step go { \(`guard`) confirm "Pay?" \(approvers) }
    step gate { check `open` }
    step pay on db { run `pay $amount` rollback `-pay` }
    """
  }

  /// Approved, and then stopped by a check.
  private func approved(_ body: String) async throws -> Simulation {
    let run = try world.simulate(body, hosts: 2)
    world.fail("open@local")
    try #require(try await run.drive() == waiting)
    try #require(try await run.drive(ResumeOptions(approving: ["go"])) == .ended(.failed))
    world.fail()
    return run
  }

  @Test(arguments: ["", #"by "dba""#, "by another"])
  func anotherInputIsApprovedBeforeItIsUsed(_ approvers: String) async throws {
    let run = try await approved(paying(5, by: approvers))
    let review = try await run.review(paying(90000, by: approvers), hosts: ["db1", "db2"])
    #expect(try await run.drive(ResumeOptions(review: review)) == waiting && world.log == [])
    #expect(try await run.drive() == waiting && world.log == [])
    #expect(try await run.drive(ResumeOptions(approving: ["go"])) == .ended(.succeeded))
    #expect(world.log.sorted() == ["pay 90000@db1", "pay 90000@db2"])
  }

  @Test(arguments: ["", #"by "dba""#], [true, false])
  func onlyNamedApproversDecideAboutCodeAndHosts(_ approvers: String, editsCode: Bool) async throws
  {
    let run = try await approved(paying(5, by: approvers))
    let review = try await run.review(
      paying(5, by: approvers).replacing("`pay ", with: "`send "), hosts: ["db1", "db2"])
    let end = try await run.drive(
      editsCode ? ResumeOptions(review: review) : ResumeOptions(without: ["db2"]))
    #expect(end == (approvers.isEmpty ? .ended(.succeeded) : waiting))
    #expect(world.log.isEmpty != approvers.isEmpty)
  }

  @Test func aRepeatedQuestionNeedsNeitherItsChecksNorItsHost() async throws {
    let body = paying(5, by: #"by "dba""#, guard: "require `idle`").replacing(
      "step go", with: #"step go on db where host == "db2""#)
    let run = try await approved(body)
    world.fail("idle@db2")
    #expect(try await run.drive(ResumeOptions(without: ["db2"])) == waiting)
    #expect(try await run.drive(ResumeOptions(approving: ["go"])) == .ended(.succeeded))
    #expect(world.log == ["pay 5@db1"])
  }

  @Test func theLatestPlainQuestionStandsForTheEarlierOnes() async throws {
    func body(_ amount: Int) -> String { #"step first { confirm "Begin?" } "# + paying(amount) }
    let run = try world.simulate(body(5))
    _ = try await run.drive()
    try #require(try await run.drive(ResumeOptions(approving: ["first"])) == waiting)
    #expect(try await run.drive(ResumeOptions(review: run.review(body(6)))) == waiting)
    #expect(try await run.drive(ResumeOptions(approving: ["go"])) == .ended(.succeeded))
  }

  @Test(arguments: [true, false])
  func anEditorIsNotAnother(adopts: Bool) async throws {
    let run = try world.simulate(paying(5, by: "by another"))
    _ = try await run.drive()
    var adoption = try await run.review(paying(90000, by: "by another")).adoption
    adoption.by = "bob@desk"
    let before = await run.state
    let after = before.assuming([
      adopts ? .adopted(adoption) : .hostAbandoned(host: "db1", by: "bob@desk")
    ])
    #expect(
      before.mayAnswer("go", "bob", isKnown: true) && !after.mayAnswer("go", "bob", isKnown: true))
    #expect(after.mayAnswer("go", "eve", isKnown: true))
    #expect(after.answerersText("go") == "someone other than test and bob must answer")
    #expect(after.hasChanged(Instance("go"), since: before.mark(of: Instance("go"))))
  }

  /// - Parameter build: what the local action `build` makes of the file.
  private func uploading(_ steps: String, build: String = "built") throws -> (
    Simulation, sent: @Sendable () -> [String]
  ) {
    final class Sent: Sendable { let all = Mutex<[String]>([]) }
    let sent = Sent()
    let fleet = SimulatedFleet(answer: { [desk] call, _ in
      if call.script == "build" { desk.content.withLock { $0 = build } }
      if call.probe == nil {
        sent.all.withLock {
          $0.append(call.input.map { String(decoding: $0, as: UTF8.self) } ?? call.script)
        }
      }
      return .init(status: call.script == "fails" ? 1 : 0)
    })
    var run = try Simulation(steps, hosts: 1, fleet: fleet)
    run.files = desk
    return (run, { sent.all.withLock(\.self) })
  }

  private static let go = #"step go { confirm "Push?" } "#
  private static let put = #"step put on db { upload "app.conf" to "/etc/app.conf" } "#
  private static let build = "step build { run `build` rollback `-build` } "

  @Test(arguments: [
    put, #"for name in ["app"] { step put on db { upload "$name.conf" to "/etc/app.conf" } }"#,
  ])
  func aChangedFileIsApprovedBeforeAnythingStarts(_ put: String) async throws {
    let (run, sent) = try uploading(
      Self.go + "step stop on db { run `stop` rollback `start` } " + put)
    try #require(try await run.drive() == waiting)
    #expect(await Proposal(run.state).files.map(\.checksum) == ["old"])
    desk.content.withLock { $0 = "new" }
    #expect(try await run.drive(ResumeOptions(approving: ["go"])) == waiting && sent() == [])
    #expect(await Proposal(run.state).files.map(\.checksum) == ["new"])
    #expect(try await run.drive(ResumeOptions(approving: ["go"])) == .ended(.succeeded))
    #expect(sent() == ["stop", "new"])
  }

  @Test func aFileThatTheRunBuildsAfterTheQuestionIsExempt() async throws {
    let (run, sent) = try uploading(Self.go + Self.build + Self.put)
    try #require(try await run.drive() == waiting)
    #expect(try await run.drive(ResumeOptions(approving: ["go"])) == .ended(.succeeded))
    #expect(sent() == ["build", "built"])
  }

  @Test func aLocalActionExemptsNoChangeAfterItsEnd() async throws {
    let (run, sent) = try uploading(
      Self.go
        + "step note { run `note` rollback `-note` } step fails on db { run `fails` rollback `-fails` } "
        + Self.put)
    try #require(try await run.drive() == waiting)
    try #require(try await run.drive(ResumeOptions(approving: ["go"])) == .ended(.failed))
    desk.content.withLock { $0 = "pulled" }
    #expect(try await run.drive() == waiting && sent() == ["note", "fails"])
  }

  @Test func aQuestionThatItsUnlessHasSkippedIsDecidedAgain() async throws {
    func body(_ amount: Int) -> String {
      paying(amount, by: "by another", guard: "unless `small $amount`")
    }
    let run = try world.simulate(body(5))
    world.fail("open@local")
    try #require(try await run.drive() == .ended(.failed))
    world.fail("small 90000@local")
    #expect(
      try await run.drive(ResumeOptions(review: run.review(body(90000), accept: ["go"]))) == waiting
        && world.log == [])
  }

  @Test(
    arguments: [
      "step go when rows > 100 { ASK }",
      #"step go on db where name == "db1" and rows > 100 { ASK }"#,
      "phase big when rows > 100 { step go { ASK } }",
      #"for x in ["a", "b"] { step go when rows > 100 { ASK } }"#,
      "rolling db by 2 { phase big when rows > 100 { step go on db { ASK } } }",
    ], [50, 90000])
  func aQuestionThatAConditionHasSkippedIsDecidedAgain(_ question: String, _ amount: Int)
    async throws
  {
    func body(_ amount: Int) -> String {
      """
      input amount = \(amount)
      step count { output rows: int from `count $amount` }
      \(question.replacing("ASK", with: #"confirm "Pay?" by another"#))
      step gate { check `open` }
      step pay on db { run `pay $amount` rollback `-pay` }
      """
    }
    world.answer("count 5", "5")
    world.answer("count \(amount)", "\(amount)")
    let run = try world.simulate(body(5))
    world.fail("open@local")
    try #require(try await run.drive() == .ended(.failed))
    world.fail()
    let end = try await run.drive(ResumeOptions(review: run.review(body(amount), rerun: ["count"])))
    #expect(end == (amount > 100 ? waiting : .ended(.succeeded)))
    #expect(world.log.isEmpty == (amount > 100))
  }

  @Test func aSkippedAlternativeDoesNotRunBesideTheChosenOne() async throws {
    func body(_ amount: Int) -> String {
      """
      input amount = \(amount)
      step count { output rows: int from `count $amount` }
      first of {
        phase big when rows > 100 {
          step big-way { run `big` rollback `-big` }
          step go { confirm "Pay?" by another }
        }
        phase small { step small-way { run `small` rollback `-small` } }
      }
      step gate { check `open` }
      step pay { run `pay $amount` rollback `-pay` }
      """
    }
    world.answer("count 5", "5")
    world.answer("count 900", "900")
    let run = try world.simulate(body(5))
    world.fail("open@local")
    try #require(try await run.drive() == .ended(.failed))
    world.fail()
    _ = try await run.resume(
      run.correction(body(900), hosts: 3, rerun: ["count"]), rerun: ["count"])
    #expect(world.log == ["small@local"])
    _ = try await run.drive(ResumeOptions(overriding: [.skippedGuard]))
    #expect(world.log == ["small@local", "pay 900@local"])
  }

  @Test func whoeverChoosesAValueIsNotAnotherForIt() async throws {
    var run = try world.simulate(
      #"step how { ask n: int "How much?" } step go { confirm "Pay $n?" by another }"#)
    run.options.answers = [PresetAnswer(.next(name: "n"), text: "90000", by: "bob")]
    try #require(try await run.drive() == waiting)
    let state = await run.state
    #expect(["bob", "eve"].map { state.mayAnswer("go", $0, isKnown: true) } == [false, true])
  }

  @Test func aFileThatWasBuiltBeforeTheQuestionIsNot() async throws {
    let (run, sent) = try uploading(Self.build + Self.go + Self.put)
    try #require(try await run.drive() == waiting)
    desk.content.withLock { $0 = "tampered" }
    #expect(try await run.drive(ResumeOptions(approving: ["go"])) == waiting && sent() == ["build"])
  }

  @Test(arguments: ["", #"by "dba""#])
  func aMissingFileMayBeSuppliedUnlessApproversAreNamed(_ approvers: String) async throws {
    desk.content.withLock { $0 = nil }
    let (run, sent) = try uploading(
      #"step go { confirm "Is it there?" \#(approvers) } "# + Self.put)
    try #require(try await run.drive() == waiting)
    desk.content.withLock { $0 = "supplied" }
    _ = try await run.drive(ResumeOptions(approving: ["go"]))
    #expect(sent() == (approvers.isEmpty ? ["supplied"] : []))
  }

  /// The remote action `build` stands for a `git pull` while the run is at work.
  @Test func aFileIsComparedOnceMoreWhenItIsUploaded() async throws {
    let (run, sent) = try uploading(
      Self.go + Self.build.replacing("step build", with: "step pull on db") + Self.put)
    try #require(try await run.drive() == waiting)
    #expect(try await run.drive(ResumeOptions(approving: ["go"])) == waiting && sent() == ["build"])
  }

  /// The remote action `build` changes the file while the run is at work.
  @Test func aChangedFileMayNeedAQuestionThatWasSkipped() async throws {
    let (run, sent) = try uploading(
      """
      step count { output lines = "" from `lines` }
      step go when lines != "" { confirm "Push?" by "dba" }
      step pull on db { run `build` rollback `-build` }
      \(Self.put)
      """)
    #expect(try await run.drive() == .ended(.failed) && sent() == ["build"])
    #expect(await run.state.neededOverrides == [.skippedGuard])
    #expect(try await run.drive(ResumeOptions(overriding: [.skippedGuard])) == .ended(.succeeded))
    #expect(sent() == ["build", "built"])
  }

  private static let skipped =
    #"step count { output lines = "" from `lines` } step go when lines != "" { confirm "Push?" by "dba" } "#

  @Test(
    arguments: [
      (skipped + "step fails on db { run `fails` rollback `-fails` } " + put, nil),
      (
        #"step pick on any db { output name = "app" from `pick` } "# + skipped
          + #"step fails on db { run `fails` rollback `-fails` } step put on db { upload "$name.conf" to "/etc/a" }"#,
        "old"
      ),
      (
        skipped.replacing("output lines", with: #"output name = "app" from `pick` output lines"#)
          + #"step fails on db { run `fails` rollback `-fails` } step put on db { upload "$name.conf" to "/etc/a" }"#,
        "old"
      ),
    ] as [(String, String?)])
  func aFileThatAppearsOrIsNamedLateCountsToo(_ steps: String, _ content: String?) async throws {
    desk.content.withLock { $0 = content }
    let (run, sent) = try uploading(steps)
    try #require(try await run.drive() == .ended(.failed) && sent() == ["fails"])
    desk.content.withLock { $0 = "supplied" }
    #expect(try await run.drive() == .ended(.failed) && sent() == ["fails"])
    #expect(await run.state.neededOverrides == [.skippedGuard])
  }

  @Test func aFileThatALocalOutputWritesBeforeAnyQuestionIsNoCorrection() async throws {
    let (run, sent) = try uploading(Self.skipped.replacing("`lines`", with: "`build`") + Self.put)
    #expect(try await run.drive() == .ended(.succeeded) && sent() == ["built"])
  }

  @Test func aLocalOutputAfterTheQuestionExemptsNoChange() async throws {
    let (run, sent) = try uploading(
      Self.skipped + #"step token { output token = "" from `build` } "# + Self.put)
    #expect(try await run.drive() == .ended(.failed) && sent() == [])
  }

  @Test func aLocalOutputExemptsNoChangeWhileTheRunIsStopped() async throws {
    let steps = Self.skipped.replacing(
      "step go", with: #"step token { output token = "" from `token` } step go"#)
    for count in 1...100 {
      desk.content.withLock { $0 = "old" }
      let (run, sent) = try uploading(steps + Self.put)
      await run.journal.crash(at: count)
      _ = try await run.drive()
      await run.journal.crash(at: nil)
      if await run.state.tasks[TaskID("token")]?.attempts.isEmpty != false { continue }
      desk.content.withLock { $0 = "new" }
      #expect(try await run.drive() == .ended(.failed) && sent() == [])
      return
    }
    Issue.record("`token` never starts")
  }

  @Test func aPreviewApprovesItsFiles() async throws {
    let (run, sent) = try uploading(Self.put)
    let opening = RunOpening(
      beginning: RunDescription(
        id: "sim", runbook: "test", title: nil, operator: "test", machine: "here"),
      plan: run.plan, binding: run.binding, previewed: ["./app.conf": "previewed"],
      by: .init(process: 1, epoch: 1, operator: "test", now: run.clock.now()))
    #expect(try await run.drive(opening) == .ended(.failed) && sent() == [])
    #expect(try await run.drive() == .ended(.succeeded) && sent() == ["old"])
  }

  @Test(arguments: [true, false])
  func lastingChecksAreRepeatedAfterAWaitForAPerson(isAnswered: Bool) async throws {
    var run = try world.simulate(
      """
      step look { check `quiet` lasting }
      step go { confirm "Go?" timeout 10m on failure continue }
      step wipe { run `wipe` rollback `-wipe` }
      """)
    let (commands, person) = AsyncStream.makeStream(of: OperatorCommand.self)
    run.observe = { [world] update in
      guard case .facts(let facts) = update else { return }
      for case .questionAsked(let id, _) in facts.map(\.event) {
        world.fail("quiet@local")
        if isAnswered { person.yield(.confirm(id, by: "ada")) }
      }
    }
    let opening = RunOpening(
      beginning: RunDescription(
        id: "sim", runbook: "test", title: nil, operator: "test", machine: "here"),
      plan: run.plan, binding: run.binding,
      by: .init(process: 1, epoch: 1, operator: "test", now: run.clock.now()))
    #expect(
      try await run.drive(opening, commands: commands) == .stopped(.drifted) && world.log == [])
  }
}
