import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("An ask that an adoption repeats")
struct RepeatedAskTests {
  private static let pause = #"step go { confirm "Go?" }"#
  private static let wipe = #"step wipe { run `wipe $name` no rollback "a test" }"#
  private let world = ChangingWorld()

  private func body(_ name: String, _ rest: String) -> String {
    """
    input name = "\(name)"
    step keep { ask days: int "How many days to keep in $name?" }
    \(rest)
    """
  }

  private func start(_ rest: String, answering text: String) async throws -> Simulation {
    var run = try world.simulate(body("one", rest))
    run.options.answers = [PresetAnswer(.next(name: "days"), text: text, by: "ada")]
    _ = try await run.drive()
    return run
  }

  /// Adopts another `name`, gives the second answer, and approves everything else.
  private func answer(
    _ rest: String, first: String, then second: String, isRerun: Bool, meanwhile: () -> Void = {}
  )
    async throws -> DriveEnd
  {
    var run = try await start(rest, answering: first)
    meanwhile()
    run.options.answers = [PresetAnswer(.next(name: "days"), text: second, by: "ada")]
    let review = try await run.review(
      body("two", rest), rerun: isRerun ? ["keep"] : [], accept: isRerun ? [] : ["keep"])
    try #require(review.isSettled)
    var end = try await run.drive(ResumeOptions(review: review))
    run.options.answers = []
    for _ in 0..<2 where end == .stopped(.waitingForPerson) {
      end = try await run.drive(ResumeOptions(approving: run.state.questions.map(\.step)))
    }
    return end
  }

  @Test(arguments: [("0", "3", ["wipe two@local"]), ("3", "0", [])], [true, false])
  func decidesItsConditionsAgain(_ answers: (String, String, [String]), isRerun: Bool) async throws
  {
    let rest = "phase p when days > 0 { \(Self.pause) \(Self.wipe) } \(Self.pause)"
    #expect(
      try await answer(rest, first: answers.0, then: answers.1, isRerun: isRerun)
        == .ended(.succeeded))
    #expect(world.log == answers.2)
  }

  @Test(arguments: [true, false])
  func stopsAPhaseThatHasBegun(isRerun: Bool) async throws {
    let rest =
      "phase p when days > 0 { step prepare { run `prepare` rollback `-` } \(Self.pause) \(Self.wipe) }"
    #expect(try await answer(rest, first: "3", then: "0", isRerun: isRerun) == .ended(.failed))
    #expect(world.log == ["prepare@local"])
  }

  @Test(arguments: [true, false])
  func repeatsWhatWasDerivedFromIt(isRerun: Bool) async throws {
    for (probe, text) in [
      ("since 3", "mon"), ("since 4", "sun"), ("file mon", "a"), ("file sun", "b"),
    ] {
      world.answer(probe, text)
    }
    let rest = """
      step date { output since from `since $days` }
      step find { output file from `file $since` }
      \(Self.pause)
      step wipe { run `wipe $file` no rollback "a test" }
      """
    #expect(try await answer(rest, first: "3", then: "4", isRerun: isRerun) == .ended(.succeeded))
    #expect(world.log == ["wipe b@local"])
  }

  @Test func repeatsTheChecksThatReadIt() async throws {
    world.fail("sure 0@local")
    let rest = "step sure { check `sure $days` } \(Self.pause) \(Self.wipe)"
    #expect(try await answer(rest, first: "3", then: "0", isRerun: false) == .ended(.failed))
    #expect(world.log == [])
  }

  @Test func correctsAnAnswerThatAStepHasRejected() async throws {
    let rest =
      #"step wipe when days > 0 { require days < 100 run `wipe $days` no rollback "a test" }"#
    #expect(try await answer(rest, first: "300", then: "30", isRerun: true) == .ended(.succeeded))
    #expect(world.log == ["wipe 30@local"])
  }

  @Test func leavesAChangeThatItsConditionHasLetRun() async throws {
    let rest =
      "step prepare when days > 0 { run `prepare` rollback `-` } \(Self.pause) \(Self.wipe)"
    #expect(try await answer(rest, first: "3", then: "4", isRerun: false) == .ended(.succeeded))
    #expect(world.log == ["prepare@local", "wipe two@local"])
  }

  @Test func stopsAPhaseWhoseConditionIsDerivedFromIt() async throws {
    world.answer("some 3", "true")
    world.answer("some 0", "false")
    let rest = """
      step judge { output ok: bool from `some $days` }
      phase p when ok { step prepare { run `prepare` rollback `-` } \(Self.pause) \(Self.wipe) }
      """
    #expect(try await answer(rest, first: "3", then: "0", isRerun: true) == .ended(.failed))
    #expect(world.log == ["prepare@local"])
  }

  @Test func letsAPhaseFinishThatHasMadeItsOwnConditionFalse() async throws {
    world.answer("broken", "true")
    let run = try await start(
      """
      step look { output broken: bool from `broken` lasting }
      phase p when days > 0 and broken { step fix { run `fix` rollback `-` } \(Self.pause) \(Self.wipe) }
      """, answering: "3")
    world.answer("broken", "false")
    #expect(try await run.drive(ResumeOptions(approving: ["p/go"])) == .ended(.succeeded))
    #expect(world.log == ["fix@local", "wipe one@local"])
  }

  @Test func leavesRollbacksTheValuesThatTheirActionsSaw() async throws {
    world.answer("pool 3", "a")
    world.answer("pool 4", "b")
    let rest = """
      step find { output pool from `pool $days` }
      step drain { run `drain $days $pool` rollback at end `undrain $days $pool` }
      \(Self.pause)
      step wipe { run `wipe $days $pool` no rollback "a test" }
      """
    #expect(try await answer(rest, first: "3", then: "4", isRerun: true) == .ended(.succeeded))
    #expect(world.log == ["drain 3 a@local", "wipe 4 b@local", "undrain 3 a@local"])
  }

  @Test func repeatsNothingIfTheAnswerIsTheSame() async throws {
    world.answer("since 3", "first")
    let end = try await answer(
      """
      step date { output since from `since $days` } step note { run `note` rollback `-` }
      \(Self.pause) step wipe { run `wipe $since` no rollback "a test" }
      """,
      first: "3", then: "3", isRerun: false, meanwhile: { world.answer("since 3", "later") })
    #expect(end == .ended(.succeeded))
    #expect(world.log == ["note@local", "wipe first@local"])
  }

  @Test func isRefusedIfChangesHaveBegunOnItsItems() async throws {
    world.answer("list 3", "a")
    let rest = """
      step find { output files: list from `list $days` }
      for file in files { step prepare { run `prepare $file` rollback `-` } \(Self.pause) }
      """
    let review = try await start(rest, answering: "3").review(body("two", rest), rerun: ["keep"])
    #expect(review.problems == [.listReadAgain("file")])
  }

  @Test(arguments: [
    "require days < 100", "check days < 100", #"require `vet $days` confirm "Go?""#,
  ])
  func aGuardJudgesTheNewAnswer(_ rule: String) async throws {
    let body = """
      step q { ask days: int "How long?" } step vet { \(rule) }
      step gate { check `open` } step keep { run `keep $days` rollback `-keep` }
      """
    let world = ChangingWorld()
    world.fail("open@local")
    var run = try world.simulate(body)
    run.options.answers = [PresetAnswer(.next(name: "days"), text: "5", by: "ada")]
    if try await run.drive() != .ended(.failed) {
      _ = try await run.drive(ResumeOptions(approving: ["vet"]))
    }
    world.fail("vet 900@local")
    run.options.answers = [PresetAnswer(.next(name: "days"), text: "900", by: "ada")]
    let review = try await run.review(body.replacing("long", with: "many"), rerun: ["q"])
    #expect(try await run.drive(ResumeOptions(review: review)) == .ended(.failed))
    #expect(await run.outcome(of: "vet")?.isGood == false)
    #expect(world.log == [])
  }
}
