import RunbookTestSupport
import Testing

@testable import GeneratedRuns

@Suite("Generated runs on real hosts that are corrected, compared with a fresh run", .serialized)
struct RealRewindTests {
  @Test(.timeLimit(.minutes(60)), arguments: [false, true])
  func endAsAFreshRunWould(takesFirstCommand: Bool) async throws {
    let options = LoopbackSSHD.Options(hostKeyTypes: ["ed25519"])
    try await LoopbackSSHD.run(count: RewindSetting.hosts.count, options: options) { servers in
      // In 45, a kept backup comes before a kept step without a rollback, and a later step fails.
      for seed in [45] + Sample.of(1...100 as ClosedRange<UInt64>, 3, for: "real rewinds") {
        let venue = try LoopbackRewinds(servers)
        do {
          let report = try await RewindTrial.run(seed: seed, takesFirstCommand: takesFirstCommand) {
            runbook in
            try venue.save(runbook)
            return venue
          }
          #expect(report.findings.isEmpty, "seed \(seed):\n\(report)")
        } catch {
          Issue.record("seed \(seed): \(error)")
        }
        try await venue.restore()
      }
    }
  }
}
