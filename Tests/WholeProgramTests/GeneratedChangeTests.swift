import GeneratedRuns
import RunbookTestSupport
import Testing

@Suite("Generated runs on real hosts that change")
struct GeneratedChangeTests {
  @Test(.timeLimit(.minutes(60)))
  func keepEveryPromise() async throws {
    let options = LoopbackSSHD.Options(hostKeyTypes: ["ed25519"])
    try await LoopbackSSHD.run(count: GeneratedRuns.Machine.count, options: options) { servers in
      var executions = 0
      for seed in Sample.of(1...100 as ClosedRange<UInt64>, 4, for: "changing hosts") {
        let venue = try LoopbackVenue(servers)
        let story = try await ChangeTrial(seed: seed).run(at: venue)
        try await venue.engine.restore()
        #expect(story.findings.isEmpty, "seed \(seed):\n\(story)")
        executions += story.executionCount
      }
      #expect(executions > 0)
    }
  }
}
