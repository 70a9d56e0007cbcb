import RunbookCore
import RunbookEngine
import RunbookSystem

extension RunStore {
  /// False if the run already has as many notes as it may.
  @MainActor package func add(_ note: Remark, to state: RunState, by person: String)
    async throws(JournalError) -> Bool
  {
    guard state.notes.count < Limits.notesPerRun else { return false }
    try await record(.note(note.text), in: state.runID, by: person)
    return true
  }

  /// Answers one of a deferred run's `questionsAhead`. False if the run has started or ended meanwhile.
  @MainActor package func answerAhead(
    _ step: StepPath, of run: String, isApproved: Bool, comment: String?, by person: String
  ) async throws(JournalError) -> Bool {
    try await record(
      .answeredAhead(TaskID(step), isApproved: isApproved, comment: comment), in: run, by: person)
    let answer: AnswerAhead? = try await state(of: run).answerAhead(to: step)
    return answer?.by == person && answer?.isApproved == isApproved
  }

  /// Journals an annotation, through the run's owner if it has one. After an error it is not recorded, now or later.
  @MainActor package func record(_ subject: Annotation.Subject, in run: String, by person: String)
    async throws(JournalError)
  {
    let annotation: Annotation = Annotation(subject, by: person, at: SystemClock.wall)
    let clock: SystemClock = SystemClock()
    let deadline: Timestamp = clock.now() + 15_000
    while true {
      let summary: RunSummary = try await summary(of: run)
      if let owner = summary.owner {
        if owner.isStopped || clock.now() > deadline { throw summary.isOwned(by: owner) }
        if try await hand(annotation, to: owner, of: run, until: deadline) { return }
      } else {
        do throws(JournalError) {
          return try await annotate(run, with: annotation)
        } catch {
          guard case .owned = error, clock.now() < deadline else { throw error }
        }
      }
      await clock.sleep(until: clock.now() + 50)
    }
  }

  /// False if the owner has left or refused, as a new one does with the requests to its predecessor.
  @MainActor private func hand(
    _ annotation: Annotation, to owner: RunOwner, of run: String, until deadline: Timestamp
  ) async throws(JournalError) -> Bool {
    let number: Int = try await request(.annotate(annotation), of: run, by: annotation.by)
    let clock: SystemClock = SystemClock()
    while clock.now() < deadline, try await answer(to: number) == nil,
      try await summary(of: run).owner?.process == owner.process
    {
      await clock.sleep(until: clock.now() + 50)
    }
    try await withdraw(number)
    if case .event? = try await answer(to: number) { return true }
    return false
  }
}
