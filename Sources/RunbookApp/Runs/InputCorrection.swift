import RunbookCore
import RunbookEngine
import RunbookReport

/// Other inputs for a stopped run, as `resume --adopt --input` or `resume --rewind --input` would take them.
package struct InputCorrection: Sendable {
  /// For each step that has run and would change: true reruns it, false keeps its result.
  package typealias Choices = [StepPath: Bool]

  /// It starts something new in a run that exists.
  package static let roles: [Role] = [.start, .operate]

  package let run: RunSummary
  /// What would change, and what a rewind would do.
  package let lines: [Line]
  /// The steps that need one of `Choices` if the run is not to rewind, whether they have it or not.
  package let changedSteps: [AdoptionReview.Undecided]
  /// Identifies what is shown; nil if it changes nothing.
  package let mark: String?
  package let isDecided: Bool
  /// Somebody has answered a question with the present inputs in view.
  package let outdatesApproval: Bool
  /// Whether the run can go on without undoing anything.
  package let canKeep: Bool
  package var canRewind: Bool { rewindArguments != nil }
  private(set) var arguments: [String]
  private let rewindArguments: [String]?
  private(set) var rewinds: Bool = false

  /// Whether it overrides a safeguard, or undoes and repeats changes, which takes the role force.
  package var needsForce: Bool { outdatesApproval || !changedSteps.isEmpty || !canKeep || rewinds }

  /// The same correction with a rewind; nil if there can be none.
  package var rewinding: InputCorrection? {
    var correction = self
    guard let rewindArguments else { return nil }
    (correction.arguments, correction.rewinds) = (rewindArguments, true)
    return correction
  }

  init(
    of run: RunSummary, _ state: RunState, inputs: [String: String], choices: Choices,
    changedFiles: [UploadedFile], guest: Invitations.Guest
  ) throws {
    // Check the values against the plan that will get them, and before any use of them.
    let plan = try EditedRunbook.loaded(for: state).plan
    let passed = try GuestInputs(plan, state.identity, for: guest, run: state).admit(
      inputs, current: state.binding.inputs)
    let edited = try EditedRunbook.of(state, inputs: passed, inventory: nil)
    func correction(_ wish: CorrectionReview.Wish) -> RunCorrection {
      RunCorrection(edited: edited, changedFiles: changedFiles, wish: wish)
    }
    let open = correction(.init()).review(state)
    let decided = choices.keys.sorted().filter { step in open.unnamed.contains { $0.step == step } }
    let (rerun, accepted) = (
      decided.filter { choices[$0] == true }, decided.filter { choices[$0] == false }
    )
    let chosen = correction(
      .init(rerun: rerun.map { TaskName($0) }, accepted: accepted.map { TaskName($0) }))
    let review = decided.isEmpty ? open : chosen.review(state)
    guard review.problems.isEmpty || review.offer.rewinding != nil else {
      throw CommandError.cannotAdopt(review.problems, run: run.id)
    }
    let mark = chosen.mark(of: review)
    let given =
      passed.map { "--input=\($0.key)=\($0.value)" }.sorted()
      + state.limitWords.map { "--limit=" + $0 }
    func command(_ way: String, mark: String, rerun: [String], accepted: [String]) -> [String] {
      ["resume", way, "--yes", "--seen=" + mark] + given + rerun.map { "--rerun=" + $0 }
        + accepted.map { "--accept=" + $0 }
    }
    self.run = run
    self.mark = review.isEmpty ? nil : mark
    outdatesApproval = state.tasks.values.contains { $0.confirmedBy != nil }
    lines = Array(chosen.lines(review, Commands()).dropFirst(review.difference.isEmpty ? 0 : 1))
    changedSteps = open.offer.isAutomatic && decided.isEmpty ? [] : open.unnamed
    (isDecided, canKeep) = (review.isSettled, review.isSettled || review.offer.keeping != nil)
    arguments = command(
      "--adopt", mark: review.mark(of: mark), rerun: rerun, accepted: accepted)
    rewindArguments = (open.offer.isAutomatic ? nil : open.offer.rewinding).map {
      command(
        "--rewind", mark: open.offer.rewindMark(editMark: mark), rerun: $0.rerun, accepted: [])
    }
  }
}
