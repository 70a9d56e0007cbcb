import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

extension RunSession {
  /// Decides whether a run that was taken over may go on. If not, it is released; a standby leaves the reason in the journal.
  ///
  /// - Parameter agrees: whether the operator goes on in spite of these runs. A yes is journaled as an override.
  ///   It also gets the runs that `--override` has passed, to name them.
  /// - Returns: false if the operator did not agree.
  /// - Throws: `blackout` while an environment is closed.
  @MainActor package mutating func admit(agrees: ([LaterRun]) -> Bool) async throws -> Bool {
    if let reason = await reasonAgainstDeferredStart() {
      await leave(.blackout(Blackout(safeguards: [], reason: reason)))
      await journal.release()
      return false
    }
    let waived: Set<Safeguard> = isHandover ? Set(Safeguard.calendar) : []
    let obstacle: Obstacle?
    do {
      obstacle = try await Obstacle.toContinue(
        opening.state, after: before, overriding: waived, in: store
      ) {
        Output.error.write("warning: \(Printable.text($0))\n")
      }
    } catch {
      await journal.release()
      throw error
    }
    guard let obstacle else {
      if let passed = await overriddenRuns().unlessEmpty { _ = agrees(passed) }
      return true
    }
    if case .laterRuns(let later) = obstacle, !Caller.has(.force, on: opening.state) {
      await journal.release()
      throw CommandError.lacksForce(despite: later)
    }
    if case .laterRuns(let later) = obstacle, agrees(later), let time = opening.facts.last?.time {
      opening.record(
        opening.state.deciding(.overridden(.laterRuns, by: Person.current.description), at: time))
      return true
    }
    if Person.isStandby { await leave(.blackout(obstacle.blackout)) }
    await journal.release()
    if case .closed(let blackout) = obstacle { throw CommandError.blackout(blackout) }
    return false
  }

  /// Nil also for a run that is not deferred.
  @MainActor private func reasonAgainstDeferredStart() async -> String? {
    guard let due = before.deferral.until else { return nil }
    if SystemClock.wall > due + 1000 * Limits.latenessSeconds {
      return "it could not start at \(ClockText.zoned.dateAndMinute(due))"
    }
    let invitations: Invitations? = try? await InvitationStore(
      store, state: StateLocation(given: nil).state
    ).read()
    let people: [String] =
      before.authors + before.questionsAhead.compactMap { before.answerAhead(to: $0.path)?.by }
    return people.first { invitations?.isRevoked($0) == true }.map {
      "\($0), who queued or approved it, is no longer invited"
    }
  }

  @MainActor private func overriddenRuns() async -> [LaterRun] {
    let others = opening.facts.map(\.event).filter {
      if case .overridden(.laterRuns, _) = $0 { false } else { true }
    }
    if others.count == opening.facts.count { return [] }
    // The override is also the way past a run that can't be read.
    return (try? await Obstacle.overtakers(of: before.assuming(others), after: before, in: store))
      ?? []
  }

  /// A window that closes stops no run, so neither does a change of its process.
  private var isHandover: Bool {
    let owner = before.owner
    let wasAtWork =
      owner.stopReason == nil || owner.stopReason == .queued && owner.name.hasPrefix("standby@")
    let isRecent = before.lastEventAt.map { SystemClock.wall < $0 + 900_000 } ?? false
    return Person.isStandby && wasAtWork
      && (isRecent || !before.inFlight.isEmpty || !before.questions.isEmpty)
  }
}

extension RunOpening {
  /// If it takes the run's locks, takes them in the other environments that the run obeys, too.
  @MainActor mutating func lockFurther(_ admission: Admission? = nil, in store: any RunStore)
    async throws(JournalError)
  {
    for (index, fact) in facts.enumerated() {
      guard case .locksTaken(let own) = fact.event else { continue }
      let admission = await (admission ?? Admission(of: state, try? Configuration.of(state)))
        .recalling { store }
      let all = try await (own + admission.furtherLocks(of: state, in: store)).withoutRepeats
      guard all.count > Set(own).count else { return }
      facts[index] = Fact(time: fact.time, event: .locksTaken(all))
      state.apply(facts[index])
    }
  }
}
