import RunbookTestSupport
import Testing

@testable import RunbookCore

@Suite("A plan agrees with its run", .timeLimit(.minutes(10)))
struct ForecastTests {
  /// `ACT` stands for an action that makes the mark `c`.
  private func trial(_ body: String) async throws -> ForecastTrial {
    let text = body.replacing("ACT", with: "run `make c` rollback `drop c`")
    let trial = try await ForecastTrial(TestRunbook(text, hosts: 2))
    #expect(trial.contradictions == [] && trial.isAsAssumed)
    return trial
  }

  @Test func anActionRunsBesideAFailingCheck() async throws {
    let trial = try await trial("parallel { step look { check `false` } step act { ACT } }")
    #expect(trial.forecast.stop == "look" && trial["act"] == .wouldRun)
  }

  @Test func aFailureMayComeBeforeAnotherBranchHasLoggedIn() async throws {
    let race = "parallel { step look on db { check `false` } step act { ACT } }"
    #expect(try await trial(race)["act"] == .unknown(.timing))
    #expect(try await trial("step connect { check `true` }\n" + race)["act"] == .wouldRun)
  }

  @Test func aPhaseFailsItsBranchAlthoughItsStepContinues() async throws {
    let look = "step look on db { check `false` on failure continue }"
    #expect(try await trial("parallel { \(look) step act { ACT } }")["act"] == .wouldRun)
    let race = "parallel { phase p { \(look) } step act { ACT } }"
    #expect(try await trial(race)["act"] == .unknown(.timing))
  }

  @Test func aCheckMayWaitForTheActionBesideIt() async throws {
    let trial = try await trial(
      "parallel { step look { check `has c` within 1h } step act { ACT } }")
    #expect(trial["look"] == .unknown(.after("act")))
  }

  @Test func branchesRunInTheOrderOfAfter() async throws {
    let trial = try await trial(
      """
      parallel {
        step make on db after remove { unless `has a` ACT }
        step remove on db { run `drop a` rollback `make a` }
      }
      """)
    #expect(trial["make@db1"] == .unknown(.after("remove")) && trial["remove@db1"] == .wouldRun)
  }

  @Test func aFirstOfWithoutAnAlternativeFails() async throws {
    let trial = try await trial(
      """
      input wanted = false
      first of {
        phase one when wanted { step a { ACT } }
        phase two when wanted { step b { ACT } }
      }
      step next { ACT }
      """)
    #expect(trial["one/a"] == .leftOut && trial["next"] == .unknown(.blocked("(first-of 1)")))
  }

  @Test func anOutputOfTheWrongTypeFails() async throws {
    let trial = try await trial("step read { output n: int from `echo abc` }")
    #expect(trial.forecast.stop == "read")
  }

  @Test func followsALeaderThatAReadOnlyStepFinds() async throws {
    let trial = try await trial(
      """
      step find { output leader from `echo db2` }
      hosts primary in db from output leader
      step look on primary { check `has b` for 3s }
      step act on primary { unless `has c` ACT }
      rolling primary by 1 { step again on primary { ACT } }
      """)
    let tasks = ["find", "look@db2", "act@db2", "again@db2#1"]
    #expect(trial.forecast.items.map(\.task.description) == tasks)
    #expect(trial.forecast.items.map(\.verdict) == [.holds, .holds, .wouldRun, .wouldRun])
  }

  @Test func aDefaultDoesNotStandInForAFutureValue() async throws {
    let trial = try await trial(
      """
      step act { ACT output n: int = 0 from `count c` }
      step maybe when n == 1 { ACT }
      step last { ACT }
      """)
    #expect(trial["maybe"] == .unknown(.output("n", "act")) && trial["last"] == .wouldRun)
  }

  @Test func nothingCertainIsContradictedInGeneratedRunbooks() async throws {
    let seeds: Range<UInt64> = 0..<(Sample.isWhole ? 3000 : 150)
    var certain = 0
    for seed in seeds {
      let text = ConditionalRunbook.text(seed: seed)
      // The compiler refuses some combinations of blocks and policies.
      guard let runbook = try? TestRunbook(text, hosts: 2) else { continue }
      let trial = try await ForecastTrial(runbook, seed: seed)
      let (contradictions, actions) = (trial.contradictions, trial.actionsWhilePlanning)
      #expect(contradictions == [] && actions == 0, "seed \(seed): \(contradictions)\n\(text)")
      certain += trial.forecast.items.count {
        if case .unknown = $0.verdict { false } else { true }
      }
    }
    // A forecast that knows nothing is never wrong.
    #expect(certain > 3 * seeds.count)
  }
}
