import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// `--adopt`, `--rewind` and `--rewind-to`.
extension ResumeCommand {
  var readsRunbook: Bool { edits.adopt || edits.rewind }
  var corrects: Bool { readsRunbook || edits.rewindTo != nil }

  /// The options given so far, apart from decisions, to repeat in a suggested command.
  var otherOptions: String { otherOptions(adopting: true) }

  func otherOptions(adopting: Bool) -> String {
    var words = decided.skipRollback.flatMap { ["--skip-rollback", $0] }
    if adopting { words += given.inputs.flatMap { ["--input", $0] } }
    words += answers.words.flatMap { ["--answer", $0] }
    words += override.given.flatMap { ["--override", $0] }
    if adopting, let inventory = given.inventory { words += ["--inventory", inventory] }
    return words.map { " " + Commands.quoted($0) }.joined() + Commands.limit(limit.given)
      + Commands.without(without.hosts)
  }

  @MainActor func correction(of state: RunState) async throws -> RunCorrection {
    let wish = CorrectionReview.Wish(
      rerun: decided.rerun.map { TaskName($0) }, accepted: decided.accept.map { TaskName($0) },
      without: without.hosts, rewinds: edits.rewind, target: edits.rewindTo.map { TaskName($0) })
    guard readsRunbook else { return RunCorrection(edited: nil, changedFiles: [], wish: wish) }
    let edited = try EditedRunbook.of(
      state, inputs: given.values(for: state.plan.inputs), inventory: given.inventory)
    try Person.current.mayEdit(state, to: edited.plan)
    if !edited.warnings.isEmpty {
      Output.error.write(
        DiagnosticRenderer.render(edited.warnings, color: common.errorStyle.isColored) + "\n")
    }
    await Admission(
      of: edited.plan, edited.binding, as: state.identity,
      inventory: given.inventory ?? state.description?.inventory
    ).recalling(common.location).warn(further: Environment.strayValues(in: edited, of: state))
    return RunCorrection(
      edited: edited, changedFiles: await RunCorrection.changedFiles(of: state), wish: wish)
  }

  /// Shows what the correction does and asks for consent. Returns nil to continue, or the exit status.
  @MainActor func agree(
    to correction: RunCorrection, _ state: RunState, _ manner: WatchedRun.Manner
  ) async throws(CommandError) -> ExitStatus? {
    let review = correction.review(state)
    if let refusal = review.refusal {
      throw .cannotRewind(refusal, state, manner.commands, given: otherOptions)
    }
    if edits.rewind, review.isEmpty,
      let choices = await choicesAboutSecrets(of: state, manner.commands)
    {
      manner.output.write(choices.rendered(manner.style))
      return .stopped
    }
    let mark = correction.mark(of: review)
    let isAsSeen = seen.map { $0 == review.mark(of: mark) } ?? true
    let lines = correction.lines(
      review, manner.commands, isConfirmed: isAsSeen && consent.confirmsAll)
    manner.output.write(lines.rendered(manner.style))
    let choices = CorrectionText(review.offer, commands: manner.commands)
      .choices(given: otherOptions, mark: mark).rendered(manner.style)
    let problems = try await problems(of: review, manner)
    if !problems.isEmpty {
      let error = CommandError.cannotAdopt(problems, run: state.runID)
      guard !review.problems.isEmpty, review.offer.rewinding != nil else { throw error }
      Output.error.write(
        ErrorText(commands: manner.commands, style: common.errorStyle).text(error))
      manner.output.write(choices)
      return ExitStatus(error)
    }
    if !isAsSeen { manner.output.write("These are not the changes that you saw.\n") }
    if review.isSettled, isAsSeen, review.isEmpty || consent.confirmsAll { return nil }
    let isChoice = review.rewind == nil && review.offer.rewinding != nil
    if review.isSettled, manner.isAttended {
      let question =
        isChoice
        ? "Continue with the edited runbook, and undo nothing?"
        : review.rewind == nil || review.offer.isAutomatic
          ? "Continue with the edited runbook?" : "Rewind?"
      if Terminal.isYes(to: question, on: manner.output) { return nil }
      if !isChoice {
        manner.output.write(
          "Nothing was changed. To continue without it:  "
            + manner.commands.resume(state.runID, Commands.limit(limit.given)) + "\n")
        return .stopped
      }
    }
    mentionEdits(of: state, changedFiles: [], manner)
    manner.output.write(choices)
    return .stopped
  }

  /// Without `--adopt`, says if the runbook or an uploaded file has been edited since.
  @MainActor func mentionEdits(
    of state: RunState, changedFiles: [UploadedFile], _ manner: WatchedRun.Manner
  ) {
    if readsRunbook { return }
    let edited =
      (isEdited(state) ? ["\(state.plan.origin.file) or its inventory"] : [])
      + changedFiles.map(\.path).withoutRepeats
    for file in edited {
      let line = Line(
        "\(file) has changed; run \(state.runID) continues with the original. To review your edit and use it:  "
      )
      Output.error.write(
        line.ending(with: manner.commands.resume(state.runID, " --adopt"))
          .rendered(common.errorStyle))
    }
  }

  /// For a `--rewind` that has found no other correction. Nil if no secret has changed either.
  @MainActor private func choicesAboutSecrets(of state: RunState, _ commands: Commands) async
    -> [Line]?
  {
    let changed = await ChangedSecret.read(for: state)
    let places = changed.flatMap(\.tasks).map(\.instance)
    guard let first = Stretch(from: places, in: state.index).starts.first,
      RewindPlan(to: [first], in: state).barrier == nil
    else { return nil }
    let step = Commands.quoted(TaskID(first.path, batch: first.batch).description)
    let given = otherOptions(adopting: false)
    return changed.map(\.line) + [Line("Nothing was changed.")]
      + Line("To keep what is finished:  ").ending(with: commands.resume(state.runID, given))
      + Line("To repeat it with the new value:  ")
      .ending(with: commands.resume(state.runID, " --rewind-to " + step + given))
  }

  /// `--rewind-to` would repeat the code that the operator has just corrected, so what it offers includes the edit.
  @MainActor func offeringEdits(of state: RunState) -> ResumeCommand {
    var command = self
    if !readsRunbook, !consent.confirmsAll, isEdited(state) { command.edits.rewind = true }
    return command
  }

  @MainActor func isEdited(_ state: RunState) -> Bool {
    let read = try? EditedRunbook.of(
      state, inputs: given.values(for: state.plan.inputs), inventory: given.inventory,
      runsAnsible: false)
    return read?.review(state.corrected, rerun: [], accepted: []).difference.isEmpty == false
  }

  @MainActor private func problems(of review: CorrectionReview, _ manner: WatchedRun.Manner)
    async throws(CommandError) -> [AdoptionProblem]
  {
    guard review.problems.isEmpty,
      try !override.safeguards(of: "resume").contains(.replacedHost),
      let hosts = review.adoption?.hostsToRecognize, !hosts.isEmpty
    else { return review.problems }
    let state = review.offer.state
    let access = manner.knowing(state.description).hosts.access
    return await ReplacedHosts.among(hosts, of: state, access)
      .map(AdoptionProblem.hostReplaced)
  }
}
