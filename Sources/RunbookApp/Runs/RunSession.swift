import Glibc
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// One process driving one run: the journal, the transports and the driver put together.
package struct RunSession {
  package let store: any RunStore
  package let journal: any Journal
  /// The run as it was before this process took it over, and how many events it had.
  package let before: RunState
  package let eventCount: Int
  package var opening: RunOpening
  package let options: DriveOptions
  /// Whether an operator requested the rollback. Ending rolled back is then not a failure.
  package var isRollbackRequested = false
  /// Whether this session only ends running actions, and starts nothing but a `rollback at end or failure`.
  var isCancelling = false
  var cancelRunsCode: Bool { isCancelling && !opening.state.standingFailSafeChanges.isEmpty }
  package var secrets: SecretVault?
  /// The secrets that were typed. The session that goes on after a rewind starts with them.
  package var prompted: [SecretID: [UInt8]] = [:]

  package var run: String { opening.state.runID }

  /// Begins a run of a compiled and bound runbook. No event is journaled until it is driven.
  ///
  /// - Parameters:
  ///   - sources: every file of the runbook by path, to be stored with the run.
  ///   - inventory: the path that overrides the declared inventory.
  ///   - connection: the command-line options that later owners need to reach the hosts.
  ///   - place: the place that a standby must serve to take this run.
  ///   - isQueued: whether the run is left to a standby.
  ///   - due: when a queued run is to start, if not at once.
  ///   - listedName: the runbook's name in `reprise list`.
  ///   - key: only one run can start with this key.
  ///   - previewed: the checksums of the local files that its preview has shown.
  package static func begin(
    _ store: any RunStore, plan: Plan, sources: [String: String], binding: Binding,
    inventory: String? = nil, limit: [String] = [], connection: [String] = [],
    place: String? = nil, isQueued: Bool = false, due: Timestamp? = nil, listedName: String? = nil, key: StartKey? = nil,
    overrides: Set<Safeguard> = [], previewed: [String: String] = [:], environment: Environment? = nil,
    admission: Admission? = nil, provenance: Provenance? = nil, reason: Remark? = nil, options: DriveOptions
  ) async throws(JournalError) -> RunSession {
    let id = if let key { try await key.newRunID(in: store) } else { try await store.unusedRunID() }
    var description = RunDescription(
      id: id, runbook: plan.name, title: plan.title,
      operator: Person.current.name, machine: Person.current.machine,
      directory: Path.absolute(Path.directory(of: plan.origin.file)),
      inventory: inventory.map(Path.whole), connection: connection,
      startsInDirectory: BuiltInRunbooks.file(plan.origin.file) == nil, limit: limit,
      place: place, listedName: listedName == plan.name ? nil : listedName,
      startKey: key?.description)
    (description.environment, description.configuration) = (environment?.name, environment?.file ?? admission?.file)
    (description.provenance, description.tag) = (provenance, RunID.newTag())
    description.reason = reason?.text
    var opening = RunOpening(
      beginning: description, plan: plan, binding: binding, isQueued: isQueued, due: due,
      overrides: overrides, previewed: previewed, by: opener(1, after: nil))
    try await opening.lockFurther(admission, in: store)
    let journal = try await store.createRun(
      RunSource(description: description, plan: plan, sources: sources, binding: binding))
    return RunSession(
      store: store, journal: journal, before: RunState(plan: plan, binding: binding), eventCount: 0,
      opening: opening, options: options)
  }

  /// Takes a run over where it stopped.
  ///
  /// - Parameter resumeOptions: the operator's options for the given state. If they don't fit the run, the
  ///   result is a failure and nothing is journaled.
  package static func resume(
    _ store: any RunStore, run: String, _ resumeOptions: @Sendable (RunState) -> ResumeOptions,
    options: DriveOptions
  ) async throws(JournalError) -> Result<RunSession, ResumeProblem> {
    try await takeOver(
      run, in: store, options: options, copyIsLost: { resumeOptions($0).overrides.contains(.lostCopy) },
      { (state, opener) throws(ResumeProblem) in
        if state.isRollbackHalted, let override = state.fileOverride,
          let rollback = try? RunOpening(
            rollingBack: state, override: override, without: resumeOptions(state).without, by: opener)
        {
          return rollback
        }
        let opening = try RunOpening(resuming: state, resumeOptions(state), by: opener)
        for case .confirmed(let id, _, _) in opening.facts.map(\.event)
        where !opening.state.mayAnswerHere(id.step) {
          throw ResumeProblem.mayNotAnswer(id.step)
        }
        return opening
      })
  }

  /// How a run is brought to an end.
  package enum Ending {
    /// Ends the running actions of a run that has no owner.
    case cancelled
    case undone
    /// Final: the run can't be resumed.
    case closed
  }

  /// Takes a run over to end it; nil if it has already ended that way.
  ///
  /// - Parameter copyIsLost: the run was copied to another state, and the operator says that the
  ///   copy is lost.
  package static func end(
    _ run: String, as ending: Ending, in store: any RunStore, copyIsLost: Bool = false,
    override: NoReturnOverride? = nil, without: [String] = [], overrides: Set<Safeguard> = [],
    options: DriveOptions
  ) async throws(JournalError) -> RunSession? {
    let isLost: (RunState) -> Bool = { _ in copyIsLost }
    let taken = try await takeOver(
      run, in: store, options: options, copyIsLost: isLost
    ) { (state, opener) throws(EndedProblem) in
      switch ending {
      case .cancelled: try RunOpening(cancelling: state, by: opener)
      case .undone:
        try RunOpening(rollingBack: state, override: override, without: without, overrides: overrides, by: opener)
      case .closed: try RunOpening(closing: state, by: opener)
      }
    }
    var session = try? taken.get()
    switch ending {
    case .cancelled, .closed: session?.isCancelling = true
    case .undone: session?.isRollbackRequested = true
    }
    return session
  }

  /// Records a person's answer in a run that has no owner. Returns false if the question is no longer open.
  package static func answer(
    _ question: Instance, of run: String, isApproved: Bool, comment: String? = nil,
    by name: String = Person.current.signature, in store: any RunStore, epoch: Int? = nil,
    mark: String? = nil, continues: Bool = true, editPassedOver: String? = nil
  ) async throws(JournalError) -> Bool {
    let blackout: Blackout? = isApproved ? try await Obstacle.afterAnswer(in: store.state(of: run), store) : nil
    let taken = try await takeOver(run, in: store, options: DriveOptions(), by: name) {
      (state, opener) throws(NotAskedProblem) in
      try RunOpening(
        answering: question, mark: mark, isApproved: isApproved, comment: comment,
        then: blackout.map(StopReason.blackout) ?? state.nextAfterAnswer(continues: continues),
        editPassedOver: editPassedOver, in: state, by: opener)
    }
    guard case .success(let session) = taken else { return false }
    if let epoch, session.before.owner.epoch != epoch {
      await session.journal.release()
      return false
    }
    try await session.journal.appendAndRelease(session.opening.facts)
    return true
  }

  /// Keeps a run without an owner from going on by itself, if an answer has made or could make it.
  package static func hold(_ run: RunSummary, in store: any RunStore, by name: String? = nil) async throws(JournalError) -> Bool {
    guard run.isResumable, run.ended == nil else { return false }
    let state = try await store.state(of: run.id)
    guard run.state == .stopped(.answered) || !state.questions.isEmpty && !state.isStoppedByOperator else { return false }
    let taken = try await takeOver(run.id, in: store, options: DriveOptions(), by: name) { @Sendable (state, opener) throws(EndedProblem) in
      try RunOpening(stopping: state, by: opener)
    }
    guard case .success(let session) = taken else { return false }
    try await session.journal.appendAndRelease(session.opening.facts)
    return true
  }

  /// Takes a run over.
  ///
  /// - Parameters:
  ///   - copyIsLost: the run was copied to another state, and the operator says that the copy is lost.
  ///   - open: makes the opening events. If it throws, the result is that failure and nothing is journaled.
  private static func takeOver<Problem: Error>(
    _ run: String, in store: any RunStore, options: DriveOptions,
    by name: String? = nil,
    copyIsLost: (RunState) -> Bool = { _ in false },
    _ open: (RunState, RunOpening.Opener) throws(Problem) -> RunOpening
  ) async throws(JournalError) -> Result<RunSession, Problem> {
    let (journal, stored) = try await store.takeOver(run: run)
    if let expected = options.expectedEvents,
      stored.facts.count < expected || !stored.facts.dropFirst(max(0, expected)).allSatisfy(\.event.isAnnotation)
    {
      await journal.release()
      throw .superseded(run: run, epoch: stored.epoch)
    }
    var state = RunState(plan: stored.source.plan, binding: stored.source.binding)
    var renderings: EarlierRenderings = EarlierRenderings()
    for fact in stored.facts {
      renderings.note(fact.event, in: state)
      state.apply(fact)
    }
    renderings.add(state)
    if !state.hadEnded, EndedRuns.has(stored.source.description.nameOnHosts, state.endMark) {
      await journal.release()
      throw .outdated(run: run, detail: "this machine has recorded that it ended")
    }
    if let place = state.copiedTo, !copyIsLost(state) {
      await journal.release()
      throw .copied(run: run, to: place)
    }
    var opening: RunOpening
    do throws(Problem) {
      opening = try open(state, opener(stored.epoch, after: state.lastEventAt, by: name))
    } catch {
      await journal.release()
      return .failure(error)
    }
    opening.earlierRenderings = renderings
    do throws(JournalError) {
      try await opening.lockFurther(in: store)
    } catch {
      await journal.release()
      throw error
    }
    return .success(
      RunSession(
        store: store, journal: journal, before: state, eventCount: stored.facts.count,
        opening: opening, options: options,
        isRollbackRequested: opening.state.rollbacks[Instance("")] != nil
          && isRollbackRequested(stored.facts + opening.facts)
      ))
  }

  /// Whether the run's rollback was requested by an operator, and not triggered by a failure.
  package static func isRollbackRequested(_ facts: [Fact]) -> Bool {
    guard let start = facts.lastIndex(where: { $0.event == .rollbackStarted(Instance("")) }) else {
      return false
    }
    if facts[start...].contains(where: { $0.event == .scopeReopened(Instance("")) }) {
      return false
    }
    for fact in facts[..<start].reversed() {
      switch fact.event {
      case .locksTaken: continue
      case .ownerTook: return true
      default: return false
      }
    }
    return false
  }

  /// Reads every secret, so that an unusable one is found before anything starts, and all are
  /// masked from the beginning.
  ///
  /// Cancelling starts nothing and a rollback needs few secrets, so both skip those that can't be read. The
  /// output of actions that used such a secret is withheld.
  package mutating func readSecrets() async throws(SecretProblem) {
    let declared = opening.state.plan.secrets
    let directory = opening.state.description?.directory ?? ""
    // A rewind must not undo anything for a runbook that then can't start.
    let next = isCancelling || isRollbackRequested ? nil : opening.state.corrections.pendingAdoption
    for wanted in isCancelling ? [] : [declared, next?.plan.secrets ?? []] {
      prompted.merge(try SecretPrompt.ask(wanted.filter { prompted[$0.id] == nil })) { $1 }
    }
    // A secret that can't be had fails that rollback, but not the cancel.
    if cancelRunsCode, let typed = try? SecretPrompt.ask(declared.filter { prompted[$0.id] == nil }) {
      prompted.merge(typed) { $1 }
    }
    if let next {
      let reader = SecretReading(next.plan, next.binding, prompted: prompted, directory: directory)
      _ = try await SecretVault(next.plan.secrets, reader: reader).read(Set(next.plan.secrets.map(\.id)))
    }
    var vault = SecretVault(
      declared,
      reader: SecretReading(
        opening.state.plan, opening.state.binding, prompted: prompted, directory: directory))
    if isCancelling || isRollbackRequested {
      for secret in declared {
        if let value = try? await vault.read([secret.id]) { vault.keep(value) }
      }
    } else {
      vault.keep(try await vault.read(Set(declared.map(\.id))))
    }
    secrets = vault
  }

  /// Records why this process does nothing with the run.
  package func leave(_ reason: StopReason) async {
    let took = opening.facts.filter { if case .ownerTook = $0.event { true } else { false } }
    let left = Fact(time: took.last?.time ?? SystemClock().now(), event: .ownerLeft(reason))
    try? await journal.append((took + [left]).map { JournalEntry($0) })
  }

  /// Drives the run until it ends or has to stop; then the journal is released.
  package func drive(
    reaching hosts: HostAccess, commands: AsyncStream<OperatorCommand>,
    observe: @escaping @Sendable (RunUpdate) -> Void
  ) async -> (end: DriveEnd, state: RunState) {
    let transport = SessionTransport(
      hosts, hiding: opening.state.plan.secretVariables.union([Reservation.variable])
    ) {
      observe(.notice($0))
    }
    journal.tell { observe(.notice($0)) }
    let guarded = await PlaceGuard(PlaceFinder(transport), for: opening.state, hosts)
    var options = options
    if !Caller.has(.approve, on: opening.state) { (options.confirmsAll, options.answers) = (nil, []) }
    options.blackout = { [store] state, hasWaited in
      if hasWaited, let blackout = await Obstacle.afterAnswer(in: state, store) { return blackout }
      return await CollisionCheck(store: store, access: hosts).blackout(of: state)
    }
    let driver = RunDriver(
      opening: opening, journal: crashing(journal), transport: guarded,
      clock: SystemClock(notBefore: before.lastEventAt),
      known: secrets, reporter: SessionReporter(store: store),
      files: LocalFileReading(), options: options, commands: commands, observe: observe)
    let end = await driver.drive()
    if end == .ended(.succeeded) || end == .ended(.rolledBack) {
      EndedRuns.add(opening.state.description?.nameOnHosts ?? run, await driver.state.endMark)
    }
    if case .journalFailed(.lockHeld) = end { await StartTurn.giveUp(for: opening.state, in: store) }
    await transport.shutDown()
    await journal.release()
    return (end, await driver.state)
  }

  /// The hook of the end-to-end tests, described in `docs/testing.md`: the process kills itself right
  /// after that event of the run is committed.
  private func crashing(_ journal: any Journal) -> any Journal {
    guard let text = Terminal.environment("REPRISE_CRASH_AFTER_EVENT"), let number = Int(text),
      number > eventCount
    else { return journal }
    return CrashingJournal(journal, after: number - eventCount) {
      kill(getpid(), SIGKILL)
      while true { pause() }
    }
  }

  private static func opener(
    _ epoch: Int, after last: Timestamp?, by name: String? = nil
  ) -> RunOpening.Opener {
    RunOpening.Opener(
      process: Int(getpid()), epoch: epoch, operator: name ?? Person.current.description,
      person: name ?? Person.current.signature,
      now: SystemClock(notBefore: last).now(), isStandby: Person.isStandby)
  }
}
