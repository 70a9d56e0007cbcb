import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// Shows what a correction would do to a run, and finds out which way the operator takes.
@MainActor struct CorrectionDialogue {
  enum End {
    case agreed(RunCorrection)
    case stopped(ExitStatus)
    /// The operator has picked a choice, which is this command.
    case instead(ResumeCommand, ResumeCommand.Stage)
  }

  let command: ResumeCommand
  let stage: ResumeCommand.Stage
  let state: RunState
  let manner: WatchedRun.Manner

  private var commands: Commands { manner.commands }
  private var isConfirmed: Bool { stage != .undecided && command.consent.confirmsAll }

  func hold() async throws -> End {
    let correction: RunCorrection
    do {
      correction = try await read()
    } catch {
      return refuse(CommandError(error))
    }
    let review: CorrectionReview = correction.review(state)
    if let refusal = review.refusal {
      return refuse(.cannotRewind(refusal, state, commands, given: command.otherOptions))
    }
    if review.isEmpty, stage == .undecided { return .instead(plain, .chosen) }
    if review.isEmpty, command.edits.rewind, !state.corrections.awaitsAdoption {
      write(await withoutDifference())
      return .stopped(.stopped)
    }
    let mark: String = correction.mark(of: review)
    let isAsSeen: Bool =
      stage == .undecided || command.seen.map { $0 == review.mark(of: mark) } ?? true
    if stage != .chosen || !isAsSeen {
      write(correction.lines(review, commands, isConfirmed: isAsSeen && isConfirmed))
    }
    if case let missing = RunCorrection.missingFiles(for: review), !missing.isEmpty {
      return refuse(
        .usage(
          "after the rewind, run \(state.runID) would upload \(Words.list(missing)), which does not exist",
          help: "nothing was undone. Put the file in place, or correct its name"))
    }
    let choices: [CorrectionChoice] = CorrectionChoice.all(
      of: review.offer, mark: mark, isSkipping: !command.decided.skipRollback.isEmpty)
    let problems: [AdoptionProblem] = try await problems(of: review)
    let error: CommandError = .cannotAdopt(problems, run: state.runID)
    if !problems.isEmpty, review.problems.isEmpty || review.offer.rewinding == nil {
      return refuse(error, ways: anew(with: correction, despite: problems))
    }
    // The problems stand in the way of keeping only, which nobody has asked for yet.
    let isRefused: Bool = !problems.isEmpty && stage != .undecided
    if isRefused { complain(error) }
    if !isAsSeen { manner.output.write("These are not the changes that you saw.\n") }
    if review.isSettled, isAsSeen, review.isEmpty || isConfirmed { return .agreed(correction) }
    if !Caller.has(.force, on: state) {
      write([
        Line(
          "You lack the role `force`: you can't rewind, keep or repeat a finished step, or correct after an answer.",
          .attention)
      ])
    }
    if manner.isAttended, let end = ask(about: correction, review, choices) { return end }
    let text = CorrectionText(review.offer, commands: commands)
    write(
      [Line("Nothing was changed.")] + text.lines(of: choices, given: otherOptions)
        + originalLines(review.offer))
    return .stopped(isRefused ? ExitStatus(error) : .stopped)
  }

  private func read() async throws -> RunCorrection {
    var wish = CorrectionReview.Wish(
      rerun: command.decided.rerun.map { TaskName($0) },
      accepted: command.decided.accept.map { TaskName($0) },
      without: command.without.hosts, rewinds: command.edits.rewind,
      target: command.edits.rewindTo.map { TaskName($0) })
    wish.skipped = command.decided.skipRollback.map { TaskName($0) }
    guard command.readsRunbook else {
      return RunCorrection(edited: nil, changedFiles: [], wish: wish)
    }
    let (values, files) = try command.given.read(for: state.plan.inputs)
    let admitted: [String: String]? = try Caller.inputs(for: state.identity, correcting: state) {
      _ in values
    }
    let edited = try EditedRunbook.of(
      state, inputs: admitted ?? values, files: files, inventory: command.given.inventory)
    try Person.current.mayEdit(state, to: edited.plan)
    if !edited.warnings.isEmpty, stage != .chosen {
      Output.error.write(
        DiagnosticRenderer.render(edited.warnings, color: command.common.errorStyle.isColored)
          + "\n")
    }
    let admission: Admission = await Admission(
      of: edited.plan, edited.binding, as: state.identity,
      inventory: command.given.inventory ?? state.description?.inventory
    ).recalling(command.common.location)
    if !Set(edited.binding.hosts.map(\.account)).isSubset(of: state.binding.hosts.map(\.account))
      || edited.binding.inputs != state.binding.inputs
      || edited.plan.allSecrets.map(\.name) != state.plan.allSecrets.map(\.name)
    {
      try admission.requireValuesOfHosts(isNew: false)
    }
    admission.warn(further: Environment.strayValues(in: edited, of: state))
    return RunCorrection(
      edited: edited, changedFiles: await RunCorrection.changedFiles(of: state), wish: wish)
  }

  private func problems(of review: CorrectionReview) async throws(CommandError) -> [AdoptionProblem]
  {
    guard review.problems.isEmpty,
      try !command.override.safeguards(of: "resume").contains(.replacedHost),
      let hosts = review.adoption?.hostsToRecognize, !hosts.isEmpty
    else { return review.problems }
    let state: RunState = review.offer.state
    let access: HostAccess = manner.knowing(state.description).hosts.access
    return await ReplacedHosts.among(hosts, of: state, access).map(AdoptionProblem.hostReplaced)
  }

  // MARK: - At a terminal

  /// Nil if the operator chooses nothing. A command that names one way, and leaves nothing open, needs only a yes.
  private func ask(
    about correction: RunCorrection, _ review: CorrectionReview, _ choices: [CorrectionChoice]
  ) -> End? {
    let isRewind: Bool = review.rewind != nil && !review.offer.isAutomatic
    if stage != .undecided, review.isSettled, choices.count == 1 {
      let question: String = isRewind ? "Rewind?" : "Continue with the edited runbook?"
      return Terminal.isYes(to: question, on: manner.output) ? .agreed(correction) : nil
    }
    let texts: [String] =
      choices.map(\.text) + (hasOriginal ? [CorrectionChoice.original(for: review.offer)] : [])
    if texts.isEmpty { return nil }
    write(
      zip(1..., texts).flatMap { number, text in
        Line("  \(number)  ", .strong).continued(
          by: Words.wrapped(text.prefix(1).uppercased() + text.dropFirst() + ".", width: 74),
          indent: 5)
      })
    let range: String = texts.count == 1 ? "1" : "1 to \(texts.count)"
    var number: Int = 0
    while !(1...texts.count).contains(number) {
      let answer: String = Terminal.answer(
        to: "Choose \(range), or press Enter to do nothing:", on: manner.output)
      if answer.isEmpty || answer == "n" || answer == "no" { return nil }
      number = Int(answer) ?? 0
    }
    return number > choices.count
      ? .instead(original, .typed) : .instead(making(choices[number - 1]), .chosen)
  }

  /// The command that is printed for the choice.
  private func making(_ choice: CorrectionChoice) -> ResumeCommand {
    var next: ResumeCommand = command
    (next.edits.adopt, next.edits.rewind) = (
      !choice.rewinds, choice.rewinds && command.readsRunbook
    )
    if !choice.rewinds { next.edits.rewindTo = nil }
    (next.decided.rerun, next.decided.accept, next.decided.approve) = (
      choice.rerun, choice.accepted, []
    )
    next.decided.skipRollback += choice.skipped
    next.without.add(choice.without)
    (next.run, next.seen, next.consent.confirmsAll) = (state.runID, choice.mark, true)
    return next
  }

  // MARK: - The other ways

  private var otherOptions: String {
    command.otherOptions + (command.edits.original ? " --original" : "")
  }

  /// What the operator has typed, without the correction.
  private var plain: ResumeCommand {
    var next: ResumeCommand = command
    (next.edits.adopt, next.edits.rewind, next.given.inputs, next.given.inventory) = (
      false, false, [], nil
    )
    next.run = state.runID
    return next
  }

  /// Decisions that came with a correction were meant for that.
  private var original: ResumeCommand {
    var next: ResumeCommand = plain
    next.edits.original = true
    if stage == .undecided, !command.hasNewValues { return next }
    (next.decided.rerun, next.decided.accept, next.decided.approve) = ([], [], [])
    (next.seen, next.consent.confirmsAll) = (nil, false)
    return next
  }

  private var hasOriginal: Bool {
    command.readsRunbook && state.binding.command == nil
      && (!state.isDeadEnd || command.edits.rewindTo != nil)
  }

  private func originalLines(_ offer: CorrectionOffer? = nil) -> [Line] {
    guard hasOriginal else { return [] }
    let wish: String =
      original.decisions.map { " " + Commands.quoted($0) }.joined() + original.otherOptions
    return Line("To \(CorrectionChoice.original(for: offer)):  ").ending(
      with: commands.resume(state.runID, wish))
  }

  /// No run can change its locks, or move what it has done to another machine. A new run can.
  private func anew(with correction: RunCorrection, despite problems: [AdoptionProblem]) -> [Line] {
    let needsNewRun: Bool = problems.contains {
      switch $0 {
      case .locks, .hostReplaced, .hostRenamed: true
      default: false
      }
    }
    guard needsNewRun, let edited = correction.edited, var description = state.description else {
      return []
    }
    description.inventory = edited.inventory ?? description.inventory
    let next: RunState = RunState(plan: edited.plan, binding: edited.binding).assuming([
      .runStarted(description)
    ])
    let isUndone: Bool = state.hasSomethingToUndo
    let end: String = isUndone ? commands.rollback(state.runID) : commands.close(state.runID)
    return Line(
      "To \(isUndone ? "undo" : "close") this run, and start a new one with the correction:  "
    )
    .ending(with: end + " && " + commands.beginAnew(next))
  }

  /// For a `--rewind` that has found nothing to go back for.
  private func withoutDifference() async -> [Line] {
    let (run, given) = (state.runID, command.otherOptions(adopting: false))
    let changed: [ChangedSecret] = await ChangedSecret.read(for: state)
    let first: Instance? = Stretch(from: changed.flatMap(\.tasks).map(\.instance), in: state.index)
      .starts.first
    guard let first, RewindPlan(to: [first], in: state).barrier == nil else {
      return [
        Line(
          "Nothing was changed: the runbook, hosts, inputs and files are those that run \(run) has used."
        )
      ]
        + Line("To go on where it stopped:  ").ending(with: commands.resume(run, given))
        + Line("To go back to a step all the same:  ").ending(
          with: commands.resume(run, " --rewind-to STEP" + given))
    }
    let step: String = Commands.quoted(TaskID(first.path, batch: first.batch).description)
    return changed.map(\.line) + [Line("Nothing was changed.")]
      + Line("To repeat it with the new value:  ").ending(
        with: commands.resume(run, " --rewind-to " + step + given))
      + Line("To keep what is finished:  ").ending(with: commands.resume(run, given))
  }

  private func refuse(_ error: CommandError, ways: [Line] = []) -> End {
    complain(error)
    write(ways + originalLines())
    return .stopped(ExitStatus(error))
  }

  private func complain(_ error: CommandError) {
    Output.error.write(ErrorText(commands: commands, style: command.common.errorStyle).text(error))
  }

  private func write(_ lines: [Line]) { manner.output.write(lines.rendered(manner.style)) }
}
