import Foundation
import GeneratedRuns
import RunbookTestSupport

// Generated runbooks under generated trouble: `soak-runs [KIND] [RUNS] [FIRST-SEED]`.
// A failure is printed with its runbook and the command that shows it again.

// The order of Swift's sets is drawn anew for each process unless this is set before it starts.
if getenv("SWIFT_DETERMINISTIC_HASHING") == nil {
  setenv("SWIFT_DETERMINISTIC_HASHING", "1", 1)
  let words = CommandLine.arguments.map { strdup($0) } + [nil]
  execv("/proc/self/exe", words)
}

/// Written at once: whoever waits sees how far it is, also through a pipe.
func say(_ text: String) { FileHandle.standardOutput.write(Data((text + "\n").utf8)) }

enum Generator: String, CaseIterable {
  case interruptions, changes, effects, guards, rewinds, firstCommands, collisions

  /// What went wrong in the run of this seed; nil if nothing did.
  ///
  /// - Parameter isAlone: no other seeds wait, so there is time to shorten a story.
  func failure(of seed: UInt64, isAlone: Bool) async throws -> String? {
    switch self {
    case .interruptions:
      let trial = Trial(GeneratedRunbook(seed: seed))
      guard let violation = try await trial.violations(.drawn(seed)).first else { return nil }
      let small = try await trial.smallest(.drawn(seed), violating: violation.oracle)
      return """
        \(violation)
        the smallest runbook that still does it: \(small.violation)
        \(small.runbook.text)
        """
    case .changes:
      let trial = ChangeTrial(seed: seed)
      let story = try await trial.simulate()
      guard let finding = story.findings.first else { return nil }
      return "\(finding)\n\(isAlone ? await trial.shortest(like: story) : story)"
    case .effects:
      let report = try await EffectTrial.run(seed: seed)
      return report.findings.first.map { "\($0)\n\(report)" }
    case .guards:
      let report = try await GuardTrial.run(seed: seed)
      return report.findings.first.map { "\($0)\n\(report)" }
    case .collisions:
      let report = try await CollisionTrial.run(seed: seed)
      return report.findings.first.map { "\($0)\n\(report)" }
    case .rewinds, .firstCommands:
      let report = try await RewindTrial.run(seed: seed, takesFirstCommand: self == .firstCommands)
      return report.findings.first.map { "\($0)\n\(report)" }
    }
  }

  /// Returns the number of failures. It gives up after ten.
  func soak(runs: UInt64, from first: UInt64) async -> Int {
    let began = Date()
    var seconds: Int { Int(-began.timeIntervalSinceNow) }
    var done: UInt64 = 0
    var failures = 0
    while done < runs, failures < 10 {
      let seed = first + done
      let text: String?
      do { text = try await failure(of: seed, isAlone: runs == 1) } catch { text = "\(error)" }
      if let text {
        failures += 1
        say("seed \(seed): \(text)\nagain: make soak-runs RUNS='\(self) 1 \(seed)'\n")
      }
      done += 1
      if done % 5000 == 0 { say("\(self): \(done) runs in \(seconds) s, \(failures) failures") }
    }
    say("\(self): \(done) runs from seed \(first), \(failures) failures, \(seconds) s")
    return failures
  }
}

let chosen = CommandLine.arguments.dropFirst().first.flatMap(Generator.init)
let words = CommandLine.arguments.dropFirst(chosen == nil ? 1 : 2)
let numbers = words.compactMap { UInt64($0) }
guard numbers.count == words.count, numbers.count <= 2 else {
  let kinds = Generator.allCases.map(\.rawValue).joined(separator: "|")
  say("usage: soak-runs [\(kinds)] [RUNS] [FIRST-SEED]")
  exit(64)
}
var failures = 0
for generator in chosen.map({ [$0] }) ?? Generator.allCases {
  failures += await generator.soak(
    runs: numbers.first ?? 100_000, from: numbers.dropFirst().first ?? 1)
}
exit(failures == 0 ? 0 : 1)
