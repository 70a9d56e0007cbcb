import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// Carries out a guest's decisions, for the page and the API. A run's owner gets the same requests as from
/// the command line; for a run without one, the command itself is started.
@MainActor package struct RunControl {
  package enum Outcome: Sendable {
    case recorded
    /// The process that drives the run has not responded yet. It may still act on the request.
    case pending
  }

  package enum Refusal: Error, Sendable {
    /// The run has changed since the person saw it.
    case stale
    /// The run is in the same hands, but the decision would not do what the person saw.
    case changed
    /// A process holds the run, but takes no requests yet.
    case beingTakenOver
    case notAvailable
    case noSuchHost(String)
    case notAsked
    /// The question's `timeout` has passed.
    case expired
    case notApprover
    case lacks(Role)
    /// The decision needs the override `later-runs`. These are the ids of the runs, if the guest may see them.
    case laterRuns([String])
    case invalidValue(String)
    case blackout(Blackout)
    /// The answer would lead a path out of its directory, or change the host of an address.
    case forbiddenPath(String)
    /// The person has yet to choose between this edit and the original.
    case edited(PendingEdit)
  }

  /// A reply to a `confirm` or an `ask`.
  package struct Answer: Sendable {
    let task: String
    let isYes: Bool
    let comment: String?
    let value: String?
    /// After a yes, if no process drives the run: resume it now, keep it stopped, or (nil) let it go on by itself.
    let resumes: Bool?

    package init(task: String, isYes: Bool, comment: String?, value: String?, resumes: Bool?) {
      let words = (comment ?? "").split(whereSeparator: \.isWhitespace).joined(separator: " ")
      self.task = task
      self.isYes = isYes
      self.comment = words.isEmpty ? nil : String(words.prefix(Limits.commentCharacters))
      self.value = value
      self.resumes = resumes
    }
  }

  private let store: any RunStore
  private let launcher: RunLauncher

  /// Milliseconds to wait for a run's owner.
  private static let patience: Int = 10_000

  package init(store: any RunStore, launcher: RunLauncher) {
    self.store = store
    self.launcher = launcher
  }

  /// - Parameters:
  ///   - seen: the run's `Revision` when the person decided.
  ///   - original: the person wants the run's stored version, even if there is an edit.
  package func decide(
    _ decision: RunDecision, overriding overrides: [Safeguard] = [],
    secrets: [String: String] = [:], on id: String, seen: String, original: Bool = false,
    by guest: Invitations.Guest
  ) async throws -> Outcome {
    let (person, seen) = try (guest.name, revision(seen))
    let roles: [Role] = [Role(for: decision)] + (overrides.isEmpty ? [] : [.force])
    let (run, state) = try await load(id, seen: seen, for: guest, roles: roles)
    guard decision.applies(to: run, state),
      Set(overrides).isSubset(of: Safeguard.overridable(by: decision.name))
    else { throw Refusal.notAvailable }
    if decision.name == "rollback", !overrides.contains(.laterRuns),
      case let later = try await LaterRun.all(after: state, in: store), !later.isEmpty
    {
      throw Refusal.laterRuns(
        later.compactMap(\.summary).filter(guest.sees).map(\.id))
    }
    if let host = Set(decision.hostsToLeave).subtracting(state.hostNames).min() {
      throw Refusal.noSuchHost(host)
    }
    if !seen.stillHolds(for: decision, state) { throw Refusal.changed }
    guard run.owner != nil else {
      if decision == .stop {
        guard try await RunSession.hold(run, in: store, by: person) else { throw Refusal.stale }
        return .recorded
      }
      var arguments = decision.arguments(for: state)
      if arguments.first == "resume" {
        if original { arguments.append("--original") } else { try await refuseEdit(of: state) }
        try await admit(
          state, with: decision.name == "rewind" ? .rewind : nil, overriding: overrides, for: guest)
      }
      try await launcher.takeOver(
        run, arguments + overrides.map(\.argument), as: person, for: guest,
        secrets: HandedSecrets(secrets, for: state.plan))
      return .recorded
    }
    let request = OwnerRequest(
      store: store, run: id, patience: Self.patience, epoch: state.owner.epoch)
    if case .continueWithout(let hosts) = decision {
      // An editor is recorded with a machine, since a name may itself contain `@`.
      switch try await request.make(
        .continueWithout(hosts), by: person + "@" + Person.current.machine)
      {
      case .taken: return .recorded
      case .none: return .pending
      case .refused, .ownerLeft: throw Refusal.stale
      }
    }
    let cancel: OperatorRequest.Kind = .cancelSeen(watermark: seen.watermark ?? 0)
    switch try await request.make(decision == .stop ? .stop : cancel, by: person) {
    case .taken:
      try await awaitExit(of: run, after: request)
      return .recorded
    case .none: return .pending
    case .refused where decision == .cancel: throw Refusal.changed
    case .refused, .ownerLeft: throw Refusal.stale
    }
  }

  package func answer(
    _ answer: Answer, on id: String, seen: String, original: Bool = false,
    by guest: Invitations.Guest
  ) async throws -> Outcome {
    let (person, seen) = try (guest.name, revision(seen))
    let roles: [Role] = answer.resumes == true && answer.isYes ? [.approve, .operate] : [.approve]
    let (run, state) = try await load(id, seen: seen, for: guest, roles: roles)
    if let step = state.questionsAhead.first(where: { $0.path == answer.task })?.path {
      guard guest.mayAnswer(step, of: state) else { throw Refusal.notApprover }
      if answer.isYes, !original { try await refuseEdit(of: state) }
      guard
        try await store.answerAhead(
          step, of: id, isApproved: answer.isYes, comment: answer.comment, by: person)
      else { throw Refusal.stale }
      return .recorded
    }
    guard !run.isOver, let task = state.questions.first(where: { $0.description == answer.task })
    else { throw Refusal.notAsked }
    if state.isTooLate(toAnswer: task, at: SystemClock().now()) { throw Refusal.expired }
    guard guest.mayAnswer(task.step, of: state) else { throw Refusal.notApprover }
    let mark = state.mark(of: task.instance)
    if !seen.includes(question: mark) { throw Refusal.changed }
    var text = answer.comment
    if answer.isYes, let asked = state.index.step(task.step)?.askedValue {
      text = answer.value
      let value: Value
      do {
        value = try asked.parse(answer: text ?? "")
      } catch {
        throw Refusal.invalidValue(error.text)
      }
      if let problem = guest.problem(answering: task.step, with: value, in: state) {
        throw Refusal.forbiddenPath(problem)
      }
    }
    let edit: PendingEdit? = answer.isYes ? await PendingEdit(undecidedOf: state, in: store) : nil
    if !original, let edit { throw Refusal.edited(edit) }
    var approval = Approval(
      of: task.instance, mark: mark, isGranted: answer.isYes, comment: text,
      by: person)
    approval.group = guest.group(answering: task.step, of: state)
    approval.continues = answer.resumes != false
    approval.editPassedOver = edit?.mark
    switch try await approval.submit(
      to: run, in: store, timeout: Self.patience, epoch: state.owner.epoch)
    {
    case .delivered: return .recorded
    case .pending: return .pending
    case .tooLate: throw Refusal.notAsked
    case .changed: throw Refusal.changed
    case .recorded:
      if answer.isYes, answer.resumes == true {
        try await resume(id, after: state, original: original, by: guest)
      }
      if !answer.isYes, case let denied = try await store.state(of: id),
        denied.needsCancelAfterDenial
      {
        try await launcher.takeOver(
          store.summary(of: id), RunDecision.cancel.arguments(for: denied), as: person, for: guest,
          secrets: HandedSecrets([:], for: denied.plan))
      }
      return .recorded
    }
  }

  /// Runs `reprise diff`, for a guest who may approve or start the run. Nothing is changed.
  package func differences(of id: String, asJSON: Bool, for guest: Invitations.Guest) async throws
    -> Program
  {
    let state = try await store.state(of: id)
    guard !guest.roles(on: state).isDisjoint(with: [.approve, .start]) else {
      throw Refusal.lacks(.approve)
    }
    return try await launcher.differences(of: state.runID, asJSON: asJSON, for: guest.name)
  }

  /// What other inputs, and any edit, would change of a run. Nothing is changed.
  package func correction(
    of id: String, inputs: [String: String], words: ReportWords, by guest: Invitations.Guest
  ) async throws -> InputCorrection {
    let (run, state) = try await load(id, seen: nil, for: guest, roles: InputCorrection.roles)
    guard InputCorrection.applies(to: run, state) else { throw Refusal.notAvailable }
    _ = try launcher.catalog.inputs(of: state.identity, for: guest)
    let files = await RunCorrection.changedFiles(of: state)
    return try await blocking {
      Result {
        try InputCorrection(
          of: run, state, inputs: inputs, changedFiles: files, words: words, guest: guest)
      }
    }.get()
  }

  /// Resumes the run in one of a correction's ways, unless the run or its runbook has changed since that was made.
  package func take(
    _ way: InputCorrection.Way, for run: RunSummary, secrets: [String: String],
    overriding overrides: [Safeguard],
    by guest: Invitations.Guest
  ) async throws {
    if way.needsForce || !overrides.isEmpty {
      _ = try await load(run.id, seen: nil, for: guest, roles: [.force])
    }
    let state = try await store.state(of: run.id)
    try await admit(state, with: way.correction, overriding: overrides, for: guest)
    let handed: HandedSecrets = try HandedSecrets(secrets, for: state.plan)
    try await launcher.takeOver(
      stopped(run, state, by: guest.name), way.arguments + overrides.map(\.argument),
      as: guest.name, for: guest, secrets: handed)
  }

  /// The run once the process that waits at its question has left. The command compares its `--seen` afterwards.
  private func stopped(_ run: RunSummary, _ state: RunState, by person: String) async throws
    -> RunSummary
  {
    if run.owner == nil { return run }
    let request: OwnerRequest = OwnerRequest(
      store: store, run: run.id, patience: Self.patience, epoch: state.owner.epoch)
    guard case .taken = try await request.make(.stop, by: person) else { throw Refusal.stale }
    try await awaitExit(of: run, after: request)
    return try await store.summary(of: run.id)
  }

  /// An owner that has taken a stop or a cancel exits in a moment. Only then can the run take the next decision.
  private func awaitExit(of run: RunSummary, after request: OwnerRequest) async throws {
    _ = try await request.wait { () async throws(JournalError) in
      try await store.summary(of: run.id).owner?.process != run.owner?.process
    }
  }

  private func refuseEdit(of state: RunState) async throws {
    if let edit = await PendingEdit(undecidedOf: state, in: store) {
      throw Refusal.edited(edit)
    }
  }

  /// The command checks again, but can refuse only with a text.
  private func admit(
    _ state: RunState, with correction: Obstacle.Correction?, overriding overrides: [Safeguard],
    for guest: Invitations.Guest
  ) async throws {
    switch try await Obstacle.toContinue(
      state, with: correction, overriding: Set(overrides), in: store)
    {
    case .closed(let blackout)?: throw Refusal.blackout(blackout)
    case .laterRuns(let later)?:
      throw Refusal.laterRuns(later.compactMap(\.summary).filter(guest.sees).map(\.id))
    case nil: break
    }
  }

  /// Resumes a run after an answer, unless a standby will or somebody else already has.
  private func resume(
    _ id: String, after asking: RunState, original: Bool, by guest: Invitations.Guest
  )
    async throws
  {
    let (run, state) = try await (store.summary(of: id), store.state(of: id))
    guard run.isResumable, run.state != .stopped(.queued),
      state.plan.promptedSecrets.isEmpty,
      state.owner.epoch == asking.owner.epoch + 1,
      try await Obstacle.toContinue(state, in: store) == nil
    else { return }
    let arguments = RunDecision.resume.arguments(for: state) + (original ? ["--original"] : [])
    try await launcher.takeOver(run, arguments, as: guest.name, for: guest)
  }

  private func revision(_ text: String) throws(Refusal) -> Revision {
    guard let revision = Revision(text) else { throw .stale }
    return revision
  }

  /// Waits for a takeover to be journaled, because a new owner refuses all earlier requests.
  private func load(
    _ id: String, seen: Revision?, for guest: Invitations.Guest, roles: [Role]
  ) async throws -> (RunSummary, RunState) {
    let clock = SystemClock()
    let deadline = clock.now() + Self.patience
    while true {
      let (run, state) = try await (store.summary(of: id), store.state(of: id))
      let granted = guest.roles(on: state)
      if let role = roles.first(where: { !granted.contains($0) }) { throw Refusal.lacks(role) }
      if let seen, seen.base != Revision(run, state).base { throw Refusal.stale }
      guard run.isBeingTakenOver(state) else { return (run, state) }
      guard clock.now() < deadline else { throw Refusal.beingTakenOver }
      await clock.sleep(until: clock.now() + 200)
    }
  }
}
