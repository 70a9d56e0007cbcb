import GeneratedRuns
import Glibc
import RunbookTestSupport
import Testing

@Suite("Generated runs on real hosts, judged by their files in the end")
struct RealEffectTests {
  @Test(.enabled(if: geteuid() == 0, "it needs root"), .timeLimit(.minutes(60)))
  func leaveTheFilesAsTheySay() async throws {
    try await LoopbackSSHD.run(count: 2, options: .init(hostKeyTypes: ["ed25519"])) { servers in
      for seed in Sample.of(1...100 as ClosedRange<UInt64>, 3, for: "real effects") {
        let runbook = EffectRunbook(seed: seed, without: [.reboots, .delegated])
        let venue = try LoopbackEffects(runbook, on: servers)
        let report = try await EffectTrial.run(runbook, seed: seed, at: venue)
        try await venue.restore()
        #expect(report.findings.isEmpty && !report.outcomes.isEmpty, "seed \(seed):\n\(report)")
      }
    }
  }
}
