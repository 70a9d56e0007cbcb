import RunbookCore
import RunbookEngine
import RunbookReport

/// Other inputs for a stopped run, as `resume --adopt --input` would take them.
package struct InputCorrection: Sendable {
  /// For each step that has run and would change: true reruns it, false keeps its result.
  package typealias Choices = [StepPath: Bool]

  /// It starts something new in a run that exists.
  package static let roles: [Role] = [.start, .operate]

  package let run: RunSummary
  /// What would change, and what stands in the way.
  package let lines: [Line]
  /// The steps that need one of `Choices`, whether they have it or not.
  package let changedSteps: [AdoptionReview.Undecided]
  /// Identifies what is shown; nil if it can't be adopted, or changes nothing.
  package let mark: String?
  package let isDecided: Bool
  /// Somebody has answered a question with the present inputs in view.
  package let outdatesApproval: Bool
  let arguments: [String]

  /// Whether it overrides a safeguard, which takes the role force.
  package var needsForce: Bool { outdatesApproval || !changedSteps.isEmpty }

  init(
    of run: RunSummary, _ state: RunState, inputs: [String: String], choices: Choices,
    guest: Invitations.Guest
  ) throws {
    // Check the values against the plan that will get them, and before any use of them.
    let plan = try EditedRunbook.loaded(for: state).plan
    let passed = try GuestInputs(plan, state.identity, for: guest, run: state).admit(
      inputs, current: state.binding.inputs)
    let edited = try EditedRunbook.of(state, inputs: passed, inventory: nil)
    let open = edited.review(state, rerun: [], accepted: [])
    let decided = open.undecided.compactMap { step in
      choices[step.step].map { (step: step.step, reruns: $0) }
    }
    let review = edited.review(
      state, rerun: decided.filter(\.reruns).map { TaskName($0.step) },
      accepted: decided.filter { !$0.reruns }.map { TaskName($0.step) })
    guard review.problems.isEmpty else {
      throw CommandError.cannotAdopt(review.problems, run: run.id)
    }
    let text = DifferenceText(
      review.difference, of: state, to: edited.plan, edited.binding, commands: Commands())
    self.run = run
    outdatesApproval = state.tasks.values.contains { $0.confirmedBy != nil }
    lines =
      Array(text.lines.dropFirst()) + text.repeated(review.repeated) + text.kept(review.keptValues)
    (changedSteps, isDecided) = (open.undecided, review.undecided.isEmpty)
    let mark = edited.mark(of: review)
    self.mark = review.difference.isEmpty ? nil : mark
    arguments =
      ["resume", "--adopt", "--yes", "--seen=" + mark]
      + passed.map { "--input=\($0.key)=\($0.value)" }.sorted()
      + decided.map { "--\($0.reruns ? "rerun" : "accept")=\($0.step)" }
      + state.limitWords.map { "--limit=" + $0 }
  }
}
