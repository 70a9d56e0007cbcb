import GeneratedRuns
import RunbookTestSupport
import Testing

@Suite("Generated sequences of runs on the same hosts")
struct GeneratedCollisionTests {
  /// `make soak` goes on from here.
  @Test func neverCollideAndAreNotRefusedNeedlessly() async throws {
    var (actions, refusals): (Int, Int) = (0, 0)
    for seed in Sample.of(UInt64(0)..<2000, 100, for: "collisions") {
      let report = try await CollisionTrial.run(seed: seed)
      #expect(report.findings.isEmpty, "make soak-runs RUNS='collisions 1 \(seed)'\n\(report)")
      (actions, refusals) = (actions + report.actions, refusals + report.refusals)
    }
    #expect(actions > 500 && refusals > 30)
  }

  @Test(arguments: CollisionTrial.Fault.allCases)
  func theHostsExposeARuleThat(_ fault: CollisionTrial.Fault) async throws {
    for seed in UInt64(0)..<500
    where try await !CollisionTrial.run(seed: seed, fault: fault).findings.isEmpty { return }
    Issue.record("no finding")
  }
}
