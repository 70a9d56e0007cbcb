import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// What the options that start or resume a run ask of a remote caller. The roles are those of the page and the API.
extension ChosenRunbook {
  private var identity: RunIdentity { RunIdentity(name, in: environment.name) }

  /// With the inputs that the caller's invitation fixes, and the server's inventory.
  func forCaller(_ driving: DrivingOptions) throws(CommandError) -> ChosenRunbook {
    guard let inputs = try Caller.inputs(for: identity, given: { try given.values(for: $0) }) else {
      return self
    }
    if !override.given.isEmpty { try require(.force, for: "--override") }
    if driving.limitsOutput { try require(.force, for: "--output-limit") }
    var chosen: ChosenRunbook = self
    chosen.given.inputs = inputs.map { "\($0)=\($1)" }.sorted()
    chosen.given.inventory = environment.name == nil ? Caller.current?.inventory : nil
    chosen.keepApprovals = !Caller.has(.force, for: identity)
    return chosen
  }

  func require(_ role: Role, for deed: String) throws(CommandError) {
    if !Caller.has(role, for: identity) { throw .lacks(role, to: deed) }
  }
}

extension DrivingOptions {
  /// The journal is also the record of what a guest has done, so few may keep less of it.
  func admitCaller(
    to run: RunSummary, in store: any RunStore, for deed: String,
    forcing options: KeyValuePairs<String, Bool> = [:]
  ) async throws {
    guard Caller.current != nil else { return }
    let state: RunState = try await store.state(of: run.id)
    try Caller.require(.operate, on: state, for: deed)
    let given: [String] =
      options.filter(\.value).map(\.key) + (limitsOutput ? ["--output-limit"] : [])
    if let option = given.first { try Caller.require(.force, on: state, for: option) }
  }
}

extension ResumeCommand {
  /// Each choice of a dialogue is a command of its own, and comes here again.
  @MainActor func admitCaller(to run: RunSummary, in store: any RunStore) async throws {
    try await driving.admitCaller(
      to: run, in: store, for: "resuming run \(run.id)",
      forcing: [
        "a rewind": edits.rewind || edits.rewindTo != nil, "--rerun": !decided.rerun.isEmpty,
        "--accept": !decided.accept.isEmpty, "--skip-rollback": !decided.skipRollback.isEmpty,
        "--without": !without.hosts.isEmpty, "--override": !override.given.isEmpty,
      ])
    if readsRunbook || hasNewValues {
      try await Caller.require(.start, on: run, in: store, for: "correcting run \(run.id)")
    }
  }

  /// For a correction that the caller has agreed to.
  func admitCaller(to correction: RunCorrection, of state: RunState) throws(CommandError) {
    if Caller.has(.force, on: state) { return }
    let review: CorrectionReview = correction.review(state)
    if review.rewind != nil { throw .lacks(.force, to: "a rewind") }
    if !review.isEmpty, state.tasks.values.contains(where: { $0.confirmedBy != nil }) {
      throw .lacks(.force, to: "a correction after an answer")
    }
  }

  /// For a caller who may not take an edit. Nil for anybody else.
  @MainActor func offerOriginal(
    despite edit: PendingEdit, to run: RunSummary, in store: any RunStore,
    _ manner: WatchedRun.Manner
  ) async throws -> ExitStatus? {
    guard Caller.current != nil, !Caller.has(.start, on: try await store.state(of: run.id)) else {
      return nil
    }
    let wish: String = decisions.map { " " + Commands.quoted($0) }.joined() + otherOptions
    let lines: [Line] =
      [Line("Nothing was started: somebody has edited \(edit.subject).", .attention)]
      + Line("Taking the edit needs the role `start`. To go on with the original:  ")
      .ending(with: manner.commands.resume(run.id, " --original" + wish))
    manner.output.write(lines.rendered(manner.style))
    return .stopped
  }
}
