import RunbookCore
import RunbookEngine
import RunbookReport

/// Other inputs for a stopped run, together with any edit of its files, as `resume --input` would take them.
package struct InputCorrection: Sendable {
  /// One of the choices that the command line prints.
  package struct Way: Sendable {
    package let text: String
    /// Whether it overrides a safeguard, or undoes or repeats changes, which takes the role force.
    package let needsForce: Bool
    /// Nil for the original.
    let correction: Obstacle.Correction?
    let arguments: [String]
  }

  /// It starts something new in a run that exists.
  package static let roles: [Role] = [.start, .operate]

  /// Whether the run has stopped before its end, or waits at a question.
  package static func applies(to run: RunSummary, _ state: RunState) -> Bool {
    !run.isOver && state.copiedTo == nil && run.dueAt == nil
      && (run.owner == nil || run.owner?.isStopped == false && !state.questions.isEmpty)
  }

  package let run: RunSummary
  package let difference: PlanDifference
  package let offer: CorrectionOffer
  /// What else the operator should know before choosing.
  package let warnings: [Line]
  /// Identifies what is shown; nil if it changes nothing.
  package let mark: String?
  /// Somebody has answered a question with the present inputs in view.
  package let outdatesApproval: Bool
  /// The last one is the original, if the run can go on with that.
  package let ways: [Way]

  init(
    of run: RunSummary, _ state: RunState, inputs: [String: String], changedFiles: [UploadedFile],
    words: ReportWords, guest: Invitations.Guest
  ) throws {
    // Check the values against the plan that will get them, and before any use of them.
    let plan = try EditedRunbook.loaded(for: state).plan
    let passed = try GuestInputs(plan, state.identity, for: guest, run: state).admit(
      inputs, current: state.binding.inputs)
    let edited = try EditedRunbook.of(state, inputs: passed, inventory: nil)
    let correction = RunCorrection(edited: edited, changedFiles: changedFiles, wish: .init())
    let review = correction.review(state)
    guard review.problems.isEmpty || review.offer.rewinding != nil else {
      throw CommandError.cannotAdopt(review.problems, run: run.id)
    }
    let mark = correction.mark(of: review)
    let limit = state.limitWords.map { "--limit=" + $0 }
    let given = passed.map { "--input=\($0.key)=\($0.value)" }.sorted()
    // Under the last resume's limit, such a rewind would wait for the other hosts and do nothing.
    let isBeyondLimit: Bool = (review.offer.rewinding?.plan.undone ?? []).contains {
      Participation(of: $0, for: .followUp, in: state) == .deferred
    }
    let isApproved = state.tasks.values.contains { $0.confirmedBy != nil }
    (self.run, difference, offer, outdatesApproval) = (
      run, review.difference, review.offer, isApproved
    )
    self.mark = review.isEmpty ? nil : mark
    warnings =
      CorrectionText(review.offer, commands: Commands()).mixing
      + correction.unseenReaders(review).prefix(1)
    let corrected = CorrectionChoice.all(of: review.offer, mark: mark, words: words).map { choice in
      let dropsLimit: Bool = choice.rewinds && isBeyondLimit
      return Way(
        text: choice.text + (dropsLimit ? words(", on all hosts", ", sur tous les hôtes") : ""),
        needsForce: isApproved || choice.rewinds
          || !(choice.rerun + choice.accepted + choice.without).isEmpty,
        correction: choice.rewinds ? .rewind : .adoption,
        arguments: ["resume", "--yes", "--seen=" + choice.mark] + choice.arguments + given
          + (dropsLimit ? [] : limit))
    }
    let original = Way(
      text: CorrectionChoice.original(for: review.offer, words), needsForce: false, correction: nil,
      arguments: ["resume", "--original"] + limit)
    ways = corrected + (state.isDeadEnd ? [] : [original])
  }
}
