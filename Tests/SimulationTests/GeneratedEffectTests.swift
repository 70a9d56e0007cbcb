import GeneratedRuns
import RunbookTestSupport
import Testing

@Suite("Generated runs, judged by what their hosts look like in the end")
struct GeneratedEffectTests {
  /// `make soak` goes on from here.
  @Test(arguments: 0..<4)
  func leaveTheHostsAsTheySay(part: UInt64) async throws {
    for seed in Sample.of((part * 50)..<(part * 50 + 50), 10, for: "effects \(part)") {
      let report = try await EffectTrial.run(seed: seed)
      #expect(report.findings.isEmpty, "make soak-runs RUNS='effects 1 \(seed)'\n\(report)")
      #expect(!report.outcomes.isEmpty)
    }
  }
}
