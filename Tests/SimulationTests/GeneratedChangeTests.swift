import GeneratedRuns
import RunbookTestSupport
import Testing

@Suite("Generated runs under which the world changes")
struct GeneratedChangeTests {
  /// `make soak` goes on from here.
  @Test(arguments: 0..<4)
  func keepEveryPromise(part: UInt64) async throws {
    for seed in Sample.of((part * 50)..<(part * 50 + 50), 15, for: "changes \(part)") {
      let story = try await ChangeTrial(seed: seed).simulate()
      #expect(story.findings.isEmpty, "make soak-runs RUNS='changes 1 \(seed)'\n\(story)")
    }
  }

  /// Stories that only `make soak` would reach, each of which has broken a promise.
  @Test(
    arguments: [
      1605, 4245, 5647, 19406, 21311, 22815, 27501, 38347, 44160, 45138, 50812, 51634, 52315, 53009,
      55411,
      56365, 62394, 83905, 93633,
    ]
      as [UInt64])
  func keepEveryPromiseInRareStories(seed: UInt64) async throws {
    let story = try await ChangeTrial(seed: seed).simulate()
    #expect(story.findings.isEmpty, "\(story)")
  }

  @Test(arguments: PlantedBug.allCases)
  func noticeAPlantedBug(_ bug: PlantedBug) async throws {
    for seed in (0..<100_000 as Range<UInt64>).lazy.filter(bug.mayShow).prefix(1000) {
      let story = try await ChangeTrial(seed: seed, bug: bug).simulate()
      guard story.findings.contains(where: { $0.oracle == bug.oracle }) else { continue }
      #expect(try await ChangeTrial(seed: seed).simulate().findings.isEmpty, "seed \(seed)")
      return
    }
    Issue.record("nothing was noticed in 1,000 runs")
  }

  @Test func everyOracleHasAPlantedBug() {
    #expect(Set(PlantedBug.allCases.map(\.oracle)) == Set(Finding.Oracle.allCases))
  }
}
