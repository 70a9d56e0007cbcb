import GeneratedRuns
import RunbookTestSupport
import Testing

@testable import RunbookCore

@Suite("Generated runbooks and interruptions")
struct GeneratedRunTests {
  /// `make soak` goes on from here.
  @Test(arguments: 0..<8)
  func endAsWithoutInterruptions(part: UInt64) async throws {
    for seed in Sample.of((part * 50)..<(part * 50 + 50), 8, for: "runs \(part)") {
      let trial = Trial(GeneratedRunbook(seed: seed))
      let violations = try await trial.violations(.drawn(seed))
      #expect(violations.isEmpty, "make soak-runs RUNS='interruptions 1 \(seed)'")
    }
  }

  @Test(arguments: [346, 7802, 14099, 15168, 18368, 19118, 19206, 22887, 25421, 32772, 32906, 35123, 35609, 39883, 41138, 43819, 45913, 50881, 56406, 62490, 63734, 82813, 91839] as [UInt64])
  func rareRunsEndAsTheyShould(seed: UInt64) async throws {
    #expect(try await Trial(GeneratedRunbook(seed: seed)).violations(.drawn(seed)) == [])
  }

  private typealias Step = GeneratedRunbook.Step

  /// Every form in a few steps.
  private static let forms = GeneratedRunbook(
    onFailure: .rollback, hasLock: true,
    [
      .step(Step(name: "s1", slowness: 1, hasCheck: true, isHeld: true)),
      .parallel([
        .step(Step(name: "s2", isLocal: true, hasOutput: true)),
        .phase("p1", .stop, [.step(Step(name: "s3", failures: 1))]),
      ]),
      .rolling(2, mayFail: 1, [.step(Step(name: "s4", isRerun: true))]),
      .firstOf([
        .phase("p2", .stop, [.step(Step(name: "s5")), .step(Step(name: "s6", isHopeless: true))]),
        .phase(
          "p3", .continue, isApplied: true,
          [
            .step(Step(name: "s7", isKept: true)),
            .step(Step(name: "s8", action: .upload, sharesFile: true, isApplied: true)),
          ]),
      ]),
    ])

  /// A batch whose host has failed was passed over as if it had failed before, and the run succeeded.
  @Test func aBatchThatFailsUnderContinueIsAFailure() async throws {
    let runbook = GeneratedRunbook(
      onFailure: .continue, [.rolling(1, [.step(Step(name: "s1", isHopeless: true))])])
    let report = try await Trial(runbook).run()
    #expect(report.violations.isEmpty)
    #expect(report.outcome == .failed)
  }

  /// Two engines after each other, each killed at an event.
  @Test(arguments: 0..<4)
  func surviveTwoKills(part: Int) async throws {
    let trial = Trial(Self.forms)
    let whole = try await trial.run()
    #expect(whole.violations.isEmpty && whole.length > 80)
    let firsts = stride(from: 1 + 3 * part, to: whole.length, by: 12)
    for first in Sample.of(firsts, 1, for: "two kills \(part)") {
      for second in stride(from: first + 2, to: whole.length + 6, by: 10) {
        let report = try await trial.run(.kills([first, second]))
        #expect(report.violations.isEmpty, "killed at events \(first) and \(second)")
        #expect(report.outcome == whole.outcome && report.marks == whole.marks)
      }
    }
  }

  /// A promise that nobody can break proves nothing: each is broken here on purpose.
  private struct Breach: Sendable, CustomTestStringConvertible {
    var oracle: Violation.Oracle
    var fault: Trial.Fault
    var runbook = GeneratedRunbook([
      .step(Step(name: "s1")), .step(Step(name: "s2", slowness: 3)),
    ])
    var testDescription: String { "\(oracle): \(fault)" }
  }

  private static func file(_ action: GeneratedRunbook.Action) -> GeneratedRunbook.Node {
    .step(Step(name: "s1", action: action, sharesFile: true))
  }
  private static let locked = GeneratedRunbook(hasLock: true, [.step(Step(name: "s1"))])
  private static let undone = GeneratedRunbook(
    onFailure: .rollback,
    [
      file(.write), .step(Step(name: "s2")),
      .step(Step(name: "s3", isHopeless: true)),
    ])

  private static let breaches = [
    Breach(oracle: .startedTwice, fault: .fleet(.forgetsClaims)),
    Breach(oracle: .skipped, fault: .world(.doesNothing)),
    Breach(
      oracle: .skipped, fault: .world(.doesNothing), runbook: GeneratedRunbook([file(.upload)])),
    Breach(
      oracle: .order,
      fault: .runs(
        GeneratedRunbook([.step(Step(name: "s2", slowness: 3)), .step(Step(name: "s1"))]))),
    Breach(oracle: .output, fault: .journal(.changesOutput)),
    Breach(oracle: .outcome, fault: .world(.failsAfterResume)),
    Breach(oracle: .doubt, fault: .fleet(.hidesPowerCuts)),
    Breach(oracle: .startedTwice, fault: .fleet(.hidesLostDirectories)),
    Breach(oracle: .rollback, fault: .world(.undoesNothing), runbook: undone),
    Breach(oracle: .rollback, fault: .world(.losesOldFiles), runbook: undone),
    Breach(
      oracle: .apply, fault: .world(.forgetsChanges),
      runbook: GeneratedRunbook([.phase("p1", .stop, isApplied: true, [file(.write)])])),
    Breach(oracle: .locks, fault: .world(.forgetsLocks), runbook: locked),
    Breach(oracle: .locks, fault: .world(.keepsLocks), runbook: locked),
    Breach(oracle: .locks, fault: .world(.sharesLocks), runbook: locked),
    Breach(oracle: .state, fault: .journal(.losesAnEvent)),
    Breach(oracle: .writeAhead, fault: .journal(.commitsLate)),
    Breach(oracle: .endless, fault: .losesAHost),
  ]

  @Test(arguments: breaches)
  private func noticeABrokenPromise(_ breach: Breach) async throws {
    let trial = Trial(breach.runbook, fault: breach.fault)
    for seed in 0..<200 as Range<UInt64> {
      let found = try await trial.violations(.drawn(seed)).map(\.oracle)
      if found.contains(breach.oracle) { return }
    }
    Issue.record("nothing was noticed in 200 runs")
  }

  @Test func areJudgedByNoOracleThatNothingTrips() {
    #expect(Set(Self.breaches.map(\.oracle)) == Set(Violation.Oracle.allCases))
  }
}
