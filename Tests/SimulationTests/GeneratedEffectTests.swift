import GeneratedRuns
import RunbookTestSupport
import Testing

@Suite("Generated runs, judged by what their hosts look like in the end")
struct GeneratedEffectTests {
  /// A temporary change that a rollback had made again was undone with the output of its first attempt.
  @Test func onceUndidARemadeChangeWithAnOldOutput() async throws {
    let report = try await EffectTrial.run(seed: 5928)
    #expect(report.findings.isEmpty, "\(report)")
  }

  /// `make soak` goes on from here.
  @Test(arguments: 0..<4)
  func leaveTheHostsAsTheySay(part: UInt64) async throws {
    for seed in Sample.of((part * 50)..<(part * 50 + 50), 10, for: "effects \(part)") {
      let report = try await EffectTrial.run(seed: seed)
      #expect(report.findings.isEmpty, "make soak-runs RUNS='effects 1 \(seed)'\n\(report)")
      #expect(!report.outcomes.isEmpty)
    }
  }

  /// A change that has outlasted a halted rollback is undone with the value that it had read.
  @Test func aRetriedBatchKeepsItsOldValues() async throws {
    let report = try await EffectTrial.run(seed: 13788)
    #expect(report.findings.isEmpty && report.outcomes.last == .rolledBack, "\(report)")
  }

  /// A corrected `unless` holds for a step that is safe to repeat, and whose output was lost in a reboot.
  @Test(.timeLimit(.minutes(1))) func aRerunThatCannotStartIsNotTriedForever() async throws {
    let report = try await EffectTrial.run(seed: 17338)
    #expect(report.findings.isEmpty, "\(report)")
  }

  /// A temporary file is undone just before a kill, and a correction then gives its step another user and skips it.
  @Test func anApplyThatIsPendingUnderTheFormerUserStillRuns() async throws {
    let report = try await EffectTrial.run(seed: 43584)
    #expect(report.findings.isEmpty, "\(report)")
  }

  /// In turn: a host that is added during a rollback misses a step, a check finishes a cancelled action that a correction has
  /// ruled out, a cancel waits forever for a `rollback at end`, and a run succeeds although each of its batches has failed.
  @Test(arguments: [52197, 60679, 64537, 67555] as [UInt64])
  func aCorrectionLosesNoWork(seed: UInt64) async throws {
    let report = try await EffectTrial.run(seed: seed)
    #expect(report.findings.isEmpty, "\(report)")
  }

  @Test func aRollbackBlockUndoesOrNamesEachChange() async throws {
    let seeds = (UInt64(0)...).lazy.filter {
      EffectRunbook.draft(seed: $0).steps.contains { $0.has(.undoneByBlock) }
    }
    for seed in seeds.prefix(100) {
      let report = try await EffectTrial.run(seed: seed)
      #expect(report.findings.isEmpty, "make soak-runs RUNS='effects 1 \(seed)'\n\(report)")
    }
  }

  @Test(arguments: [.orFailure, .twoDelegates, .delegatedToEngine] as [EffectForm])
  func keepTheirWordWith(_ form: EffectForm) async throws {
    let seeds = stride(from: UInt64(2), to: 3000, by: 3).lazy.filter {
      EffectRunbook.draft(seed: $0).steps.contains { $0.has(form) }
    }
    let chosen = Array(seeds.prefix(12))
    #expect(chosen.count == 12)
    for seed in chosen {
      let report = try await EffectTrial.run(seed: seed)
      #expect(report.findings.isEmpty, "make soak-runs RUNS='effects 1 \(seed)'\n\(report)")
    }
  }

  @Test func runOnlyTheSelectedSteps() async throws {
    var narrowed = 0
    for seed in stride(from: UInt64(4), to: 300, by: 5) {
      let (effects, guards) = try await (EffectTrial.run(seed: seed), GuardTrial.run(seed: seed))
      #expect(effects.findings.isEmpty, "make soak-runs RUNS='effects 1 \(seed)'\n\(effects)")
      #expect(guards.findings.isEmpty, "make soak-runs RUNS='guards 1 \(seed)'\n\(guards)")
      if effects.omitsSteps { narrowed += 1 }
    }
    #expect(narrowed > 30)
  }

  @Test func passTheirGuards() async throws {
    var actions = 0
    for seed in Sample.of(UInt64(0)..<400, 60, for: "guards") + [16951, 26168] {
      let report = try await GuardTrial.run(seed: seed)
      #expect(report.findings.isEmpty, "make soak-runs RUNS='guards 1 \(seed)'\n\(report)")
      actions += report.actions
    }
    #expect(actions > 20)
  }

  @Test(arguments: GuardTrial.Cheat.allCases)
  func theOracleOfGuardsFindsAnOperatorWho(_ cheat: GuardTrial.Cheat) async throws {
    for seed in UInt64(0)..<200
    where try await !GuardTrial.run(seed: seed, cheat: cheat).findings.isEmpty { return }
    Issue.record("no finding")
  }
}
