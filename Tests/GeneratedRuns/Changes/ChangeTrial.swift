import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookRehearsal

/// One run of a generated runbook under which the world changes. The seed draws the changes.
package struct ChangeTrial: Sendable {
  private var model: RunbookModel
  private var seed: UInt64
  private let bug: PlantedBug?

  package init(seed: UInt64, bug: PlantedBug? = nil) {
    model = RunbookModel(seed: seed)
    self.seed = seed
    self.bug = bug
  }

  /// Runs it in the simulated fleet, on one thread, so that the same seed does the same again.
  package func simulate() async throws -> Story {
    try await OneThread.run { try await run(at: SimulatedVenue(seed: seed, bug: bug)) }
  }

  package func run(at venue: any Venue) async throws -> Story {
    var person = Operator(model, seed: seed, venue: venue)
    var thrown: [Finding] = []
    do {
      try await person.work()
    } catch let finding as Finding {
      thrown = [finding]
    } catch let error as Simulation.StateDiffers {
      throw TestFailure("\(error)\n\(Story(entries: person.story, findings: []))")
    }
    return Story(entries: person.story, findings: person.auditor.findings + thrown)
  }

  /// A short story in which the same oracle fails. A smaller runbook has its events elsewhere, so each
  /// is tried with other changes too.
  package func shortest(like story: Story, tries: UInt64 = 8) async -> Story {
    var (best, shortest) = (self, story)
    search: while true {
      for model in best.model.smaller {
        for seed in best.seed..<best.seed + tries {
          var trial = best
          (trial.model, trial.seed) = (model, seed)
          guard let found = try? await trial.simulate() else { break }
          guard found.findings.first?.oracle == story.findings.first?.oracle,
            found.entries.count <= shortest.entries.count
          else { continue }
          (best, shortest) = (trial, found)
          continue search
        }
      }
      return shortest
    }
  }
}
