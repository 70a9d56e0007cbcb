import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal
@testable import RunbookReport

@Suite("A stop has a way out that repeats nothing needlessly")
struct WayOutTests {
  private let world = ChangingWorld()

  private func failed(_ body: String, by scripts: String...) async throws -> Simulation {
    let run = try world.simulate(body, hosts: 2)
    world.fail(scripts)
    try #require(try await run.drive() == .ended(.failed))
    return run
  }

  @Test(arguments: ["check `exists` retry 2", ""])
  func aStepThatWasFinishedByHandIsAcceptedOnceItsChecksHold(checks: String) async throws {
    let run = try await failed(
      "step create { run `create` \(checks) rollback `drop` } step fill { run `fill` rollback `-fill` }",
      by: "create@local", "exists@local")
    let actions = try await world.actions { () async throws in
      if !checks.isEmpty {
        #expect(await run.situation.next.all.contains(.finishedByHand(["create"])))
        #expect(try await run.resume(accept: ["create"]) == .ended(.failed))
      }
      world.fail("create@local")
      #expect(try await run.resume(accept: ["create"]) == .ended(.succeeded))
    }
    #expect(actions == ["fill@local"])
  }

  @Test func repeatingTheChecksPassesNoHostWhoseActionHasFailed() async throws {
    let run = try await failed(
      "step switch on db { run `switch` check `healthy` rollback `-switch` }", by: "switch@db1",
      "healthy@db2")
    let offered = await run.situation.next.all
    #expect(
      offered.contains(.actAgain(["switch@db2"]))
        && offered.contains(.finishedByHand(["switch@db1"])))
    world.fail()
    #expect(
      try await world.actions { _ = try await run.resume(accept: ["switch@db2"]) } == ["switch@db1"]
    )
  }

  @Test(arguments: [
    "phase try { on failure rollback step b { run `b` rollback anytime `-b` } }",
    "first of { phase try { step b { run `b` rollback anytime `-b` } } phase other { step c { check `c` } } }",
  ])
  func aPhaseThatWasRolledBackCanBeTriedAgain(block: String) async throws {
    let run = try await failed(
      "step a { run `a` rollback anytime `-a` } " + block, by: "b@local", "c@local")
    #expect(await run.situation.next.all.contains(.rewind(to: "try")))
    world.fail()
    let actions = try await world.actions { () async throws in
      #expect(try await run.resume(run.correction(nil, to: "try")) == .ended(.succeeded))
    }
    #expect(actions == ["b@local"])
  }

  @Test func aFailedRequirementCannotBeAccepted() async throws {
    let run = try await failed(
      "step a { require `permit` run `a` rollback `-a` }", by: "permit@local")
    await #expect(throws: ResumeProblem.self) { try await run.resume(accept: ["a"]) }
  }

  @Test func aCorrectedCheckIsTriedWithoutItsAction() async throws {
    func text(_ check: String) -> String {
      "step cents { run `convert` check `\(check)` no rollback \"there is a backup\" }"
    }
    let run = try await failed(text("typo"), by: "typo@local", "worse@local")
    #expect(try await run.resume(run.correction(text("worse"))) == .ended(.failed))
    #expect(try await run.resume(run.correction(text("right"))) == .ended(.succeeded))
    #expect(world.log == ["convert@local"])
    #expect(await run.situation.stillChanged.outdated == [])
  }

  @Test(arguments: [#"for x in ["a", "b", "c"]"#, #"for y in ["z"] { for x in ["a", "b", "c"]"#])
  func anUndoneItemIsTriedAgain(loop: String) async throws {
    let run = try await failed(
      """
      \(loop) { on failure rollback step make { run `make $x` check `fine $x` rollback `drop $x` } }
      \(loop.contains("{") ? "}" : "")
      """, by: "fine b@local")
    world.fail()
    #expect(try await run.resume() == .ended(.succeeded))
    #expect(world.log == ["make a", "make b", "drop b", "make b", "make c"].map { $0 + "@local" })
  }

  @Test func aRerunRepeatsTheGuardsThatReadItsOutput() async throws {
    world.answer("count", "5")
    let run = try await failed(
      """
      step count { output n: int from `count` } step cap { require n < 100 }
      step a { run `a` rollback `-a` } step gate { check `open` } step purge { run `purge $n` no rollback "gone" }
      """, by: "open@local")
    world.fail()
    world.answer("count", "900")
    #expect(try await run.resume(rerun: ["count"]) == .ended(.failed))
    world.answer("count", "6")
    #expect(try await run.resume(rerun: ["count"]) == .ended(.succeeded))
    #expect(world.log == ["a@local", "purge 6@local"])
    #expect(await run.situation.stillChanged.outdated == [TaskID("a")])
  }

  @Test func aRerunPassesNoSkippedGuard() async throws {
    world.answer("count", "5")
    let run = try await failed(
      """
      step count { output n: int from `count` } step cap when n > 100 { require `permit` }
      step gate { check `open` }
      """, by: "open@local")
    world.answer("count", "900")
    world.fail("permit@local")
    #expect(try await run.resume(rerun: ["count"]) == .ended(.failed))
    #expect(world.probes.last == "permit@local")
  }

  @Test func aRerunPassesNoGuardOfAnAlternativeThatIsRuledOut() async throws {
    world.answer("count", "5")
    let run = try await failed(
      """
      step count { output n: int from `count` }
      first of {
        phase big when n > 100 { step cap { require `permit` } }
        phase small { step a { run `a` rollback `-a` } }
      }
      step gate { check `open` }
      """, by: "open@local")
    await #expect(throws: ResumeProblem.bypassesGuard("big", rerun: "count")) {
      try await run.resume(rerun: ["count"])
    }
    world.fail()
    var options = ResumeOptions(overriding: [.skippedGuard])
    options.rerun = [TaskName("count")]
    #expect(try await run.drive(options) == .ended(.succeeded))
  }

  @Test func hostsThatCatchUpAgreeWithThoseThatHaveActed() async throws {
    world.answer("leader", "A")
    let run = try await failed(
      """
      on failure continue
      step ask on db { output leader = "none" from `leader` agreed }
      step follow on db { run `follow $leader` rollback `-follow` }
      """, by: "leader@db1")
    world.fail()
    world.answer("leader", "B")
    #expect(try await run.resume() == .ended(.failed))
    #expect(await run.situation.next.all.contains(.rewind(to: "ask")))
    #expect(try await run.resume(run.correction(nil, to: "ask")) == .ended(.succeeded))
    #expect(world.log.prefix(2) == ["follow A@db2", "-follow@db2"])
    #expect(Set(world.log.dropFirst(2)) == ["follow B@db1", "follow B@db2"])
  }

  @Test(arguments: [("ok", RunOutcome.succeeded), ("OUTAGE", .failed)])
  func theOutcomeAgreesWithTheLastReading(last: String, outcome: RunOutcome) async throws {
    world.answer("health@local", inTurn: ["ok", last])
    let run = try world.simulate(
      """
      step measure { output lag from `lag` }
      step status { output health from `health` fresh result }
      step verdict { check health == "ok" else result "repair it" }
      step tidy { run `tidy` no rollback "harmless" }
      """)
    world.answer("lag", "42s")
    #expect(try await run.drive() == .ended(outcome))
    #expect(await run.situation.result?.text == last)
    #expect(await run.state.results.map(\.value) == ["42s"])
  }
}
