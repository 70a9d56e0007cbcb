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

  /// Runs that only `make soak` would reach, each of which has broken a promise.
  @Test(arguments: [25, 1412, 2250] as [UInt64])
  func leaveTheHostsAsTheySayInRareRuns(seed: UInt64) async throws {
    let report = try await EffectTrial.run(seed: seed)
    #expect(report.findings.isEmpty, "\(report)")
  }

  @Test func everyLegalPairOfFormsIsDrawn() {
    let forms = EffectRunbook.Form.allCases
    var missing = Set(forms.flatMap { one in forms.map { Set([one, $0]) } })
      .filter(EffectRunbook.Form.areLegal)
    for seed in UInt64(1)...2000 {
      for step in EffectRunbook(seed: seed).steps {
        missing = missing.filter { !$0.isSubset(of: step.forms) }
      }
    }
    #expect(missing.isEmpty)
  }
}
