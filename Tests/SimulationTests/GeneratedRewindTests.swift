import GeneratedRuns
import RunbookTestSupport
import Testing

@Suite("Generated runs that are corrected, compared with a fresh run of their final version")
struct GeneratedRewindTests {
  /// `make soak` goes on from here.
  @Test(arguments: 0..<4)
  func endAsAFreshRunWould(part: UInt64) async throws {
    for seed in Sample.of((part * 50)..<(part * 50 + 50), 10, for: "rewinds \(part)") {
      let report = try await RewindTrial.run(seed: seed)
      #expect(report.findings.isEmpty, "make soak-runs RUNS='rewinds 1 \(seed)'\n\(report)")
    }
  }

  @Test(arguments: 0..<2)
  func endRightByTheFirstPrintedCommand(part: UInt64) async throws {
    for seed in Sample.of((part * 50)..<(part * 50 + 50), 10, for: "first commands \(part)") {
      let report = try await RewindTrial.run(seed: seed, takesFirstCommand: true)
      #expect(report.findings.isEmpty, "make soak-runs RUNS='firstCommands 1 \(seed)'\n\(report)")
    }
  }

  /// In turn: a renamed phase whose `when` a second correction made false, a begun phase that was rolled back unasked, and
  /// an overridden guard that was not named.
  @Test(arguments: [3768, 3416, 4779] as [UInt64])
  func onceFoundAFaultInKeeping(seed: UInt64) async throws { try await onceFoundAFault(seed: seed) }

  /// In turn: a host that is added to a `rolling` in which an action is in doubt, a backup that is taken again over a
  /// failed migration whose rollback was skipped, an accepted phase that is tried again, a `where` in the batch of a
  /// removed host, and twice a new step that names the hosts of a batch which a fresh run would not have.
  @Test(arguments: [312, 10852, 103603, 104906, 204723, 205098] as [UInt64])
  func onceFoundAFaultByTheFirstCommand(seed: UInt64) async throws {
    let report = try await RewindTrial.run(seed: seed, takesFirstCommand: true)
    #expect(report.findings.isEmpty, "\(report)")
  }

  /// In turn: a new `start` after an old `stop`, an accepted file without its `apply`, two batches out of service, advice
  /// that is refused, twice a change that is undone with the rollback of a later version, an accepted rollback without its
  /// `apply`, a file corrected during its upload, an edit that contradicts what a rewind keeps, and an alternative that
  /// fails on a kept step.
  @Test(arguments: [1076, 1810, 3055, 6908, 5004, 7591, 4733, 23771, 24222, 29246] as [UInt64])
  func onceFoundAFault(seed: UInt64) async throws {
    let report = try await RewindTrial.run(seed: seed)
    #expect(report.findings.isEmpty, "\(report)")
  }

  /// In turn: twice a batch that is kept with its old size, a guard that fails again and is overridden, and a host that
  /// returns to a batch which was passed without it.
  @Test(arguments: [185, 524, 1289, 11045] as [UInt64])
  func onceFoundAFaultInAChoice(seed: UInt64) async throws {
    let report = try await RewindTrial.run(seed: seed)
    #expect(report.findings.isEmpty, "\(report)")
  }

  /// In turn: a host lost in every alternative, a drain lifted from a stopped node, a rollback after a failed second drain,
  /// a choice whose mark does not fit, kept batches that are not named, a file corrected beside a local action, and
  /// a limit that holds up the end of a drain.
  @Test(arguments: [1745, 2076, 15849, 14569, 3985, 16594, 15813] as [UInt64])
  func onceFoundAFaultAtAStop(seed: UInt64) async throws { try await onceFoundAFault(seed: seed) }

  /// After a kept edit, a second batch was drained: going forward, in a rollback, and in a rewind.
  @Test(arguments: [39847, 48757, 58257] as [UInt64])
  func onceDrainedTooManyHosts(seed: UInt64) async throws { try await onceFoundAFault(seed: seed) }

  /// Its upload was rolled back, but a change without a rollback or the choice of an alternative rested on it.
  @Test(arguments: [76674, 78427] as [UInt64])
  func onceMissedACorrectedFile(seed: UInt64) async throws { try await onceFoundAFault(seed: seed) }

  /// A temporary change is reopened, and then found to be needless without an attempt.
  @Test func anEarlierRollbackIsNotTakenForTheLatest() async throws {
    let report = try await EffectTrial.run(seed: 1573)
    #expect(report.findings.isEmpty, "\(report)")
  }

  @Test func aCorrectedCheckDoesNotWaitForAHostThatWasLeftBehind() async throws {
    let report = try await EffectTrial.run(seed: 1719)
    #expect(report.findings.isEmpty, "\(report)")
  }

  @Test func anItemIsNotRetriedForEverWithoutALostValue() async throws {
    let story = try await ChangeTrial(seed: 1407).simulate()
    #expect(story.findings.isEmpty, "\(story)")
  }

  @Test func manySucceedAfterARewind() async throws {
    var count = 0
    for seed in UInt64(0)..<20 {
      let report = try await RewindTrial.run(seed: seed)
      if report.hasRewound, report.hasSucceeded { count += 1 }
    }
    #expect(count >= 4)
  }

  @Test(arguments: RewindTrial.Cheat.allCases)
  func theOracleFinds(_ cheat: RewindTrial.Cheat) async throws {
    for seed in UInt64(0)..<1000 {
      let report = try await RewindTrial.run(seed: seed, cheat: cheat)
      if report.findings.contains(where: { $0.oracle == cheat.oracle }) { return }
    }
    Issue.record("no finding")
  }
}
