import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `reprise approve RUN STEP`
struct ApproveCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "approve", abstract: "Approve or deny a waiting step.",
    discussion: """
      reprise approve 7f3c go-ahead           approve a run waiting in another terminal
      reprise approve 7f3c go-ahead --deny    deny: the run stops there
      reprise approve 7f3c go-ahead --comment "the backup is from 2 o'clock"

      If the run has no process, the answer is stored: `reprise resume RUN` continues after an \
      approval and asks again after a denial. A running `reprise serve` or `reprise standby` continues an \
      approved run by itself, unless an operator has stopped it.

      If the runbook, its inventory, a file of inputs or an uploaded file has been edited, nothing is approved \
      without --original, and the command exits with 75.

      A run of `reprise run --at` takes the answer beforehand.
      """)

  static let isOutputOnly = false

  @Argument(help: "A run id, id prefix or runbook name.") var run: String
  @Argument(help: "The name or path of a `confirm` step.") var step: String
  @Flag(help: "Deny instead of approving.") var deny = false
  @Flag(help: "Approve the version that the run has stored, although something was edited.") var original: Bool = false
  @Option(help: ArgumentHelp("A comment to record in the history.", valueName: "text"))
  var comment: String?
  @Option(help: "The answer to an `ask`.") var value: String?
  @Option(
    help: ArgumentHelp(
      "Answer only if the question is the one that was shown with this mark.",
      valueName: "mark"))
  var seen: String?
  @Flag(help: "One JSON object (\(Documents.json)).") var json = false
  @OptionGroup var common: CommonOptions

  mutating func validate() throws {
    if value != nil, deny || comment != nil {
      throw ValidationError("--value can't be combined with --deny or --comment")
    }
    if comment?.count ?? 0 > Limits.commentCharacters {
      throw ValidationError("a comment is limited to \(Limits.commentCharacters) characters")
    }
    if let seen, seen.count != 8 || !seen.allSatisfy("0123456789abcdef".contains) {
      throw ValidationError("--seen takes the 8 hexadecimal digits of a question's mark")
    }
  }

  @MainActor func execute() async throws -> ExitStatus {
    try await answer(in: common.location.openStore(), isRepeated: false)
  }

  /// - Parameter isRepeated: the question changed between reading and answering it, and `--seen` is not given.
  @MainActor private func answer(
    in store: any RunStore, isRepeated: Bool
  ) async throws -> ExitStatus {
    let summary = try await store.lookUp(run)
    let state = try await store.state(of: summary.id)
    let asked = try question(summary, state)
    guard state.mayAnswerHere(asked.path) else {
      throw CommandError.mayNotAnswer(asked.path, state)
    }
    if let owner = summary.owner, owner.isStopped { throw summary.isOwned(by: owner) }
    if let asking = state.index.step(asked.path), let wanted = asking.askedValue, !deny {
      guard let value else {
        throw CommandError.usage(
          "`\(step)` asks for a value",
          help: "`\(common.commands.reply(to: asked.path, in: state))`")
      }
      try wanted.check(answer: value)
      try Caller.admit(answer: value, to: asking, of: state)
    } else if value != nil {
      throw CommandError.usage("`\(step)` does not ask for a value", help: "remove --value")
    }
    let edit: PendingEdit? = deny ? nil : await PendingEdit(undecidedOf: state, in: store)
    if !original, let edit {
      let stop = summary.owner == nil ? "" : common.commands.stop(summary.id) + " && "
      let review: [Line] =
        summary.dueAt == nil
        ? Line("To review the edit, and choose:  ").ending(with: stop + common.commands.resume(state))
        : Line("For the edit, cancel this run and queue another:  ").ending(with: common.commands.cancel(summary.id))
      let lines =
        edit.lines(common.commands) + [Line("Nothing was approved.")] + review
        + Line("To approve the original:  ").ending(with: Commands.line(common.typedCommand + ["--original"]))
      Output.error.write(lines.rendered(common.errorStyle))
      return .stopped
    }
    if summary.dueAt != nil { return try await answerAhead(asked.path, of: state, in: store) }
    let texts = state.wordings(of: state.questions(of: asked)).map(\.text)
    // Without `--seen`, the mark only makes sure that the texts printed are those answered.
    var approval = Approval(
      of: asked, mark: seen ?? (isRepeated ? nil : state.mark(of: asked)), isGranted: !deny,
      comment: value ?? comment, by: Person.current.signature)
    approval.editPassedOver = edit?.mark
    switch try await approval.submit(to: summary, in: store, timeout: 30_000) {
    case .delivered:
      write(summary.id, asked.path, texts)
      _ = try await tellBlackout(summary, store)
      return .done
    case .recorded:
      write(summary.id, asked.path, texts)
      if deny, try await store.state(of: summary.id).needsCancelAfterDenial { return try await cancel(summary, store) }
      return try await explainRecorded(summary, store)
    case .changed where seen == nil: return try await answer(in: store, isRepeated: true)
    case .changed:
      let lead = Line("Nothing was answered: the question has changed. To read it:  ")
      Output.error.write(
        lead.ending(with: common.commands.show(summary.id)).rendered(common.errorStyle))
      return .stopped
    case .tooLate: throw try await notAsked(summary, store)
    case .pending(let process):
      Output.error.write(
        "Process \(process), which owns run \(summary.id), has not picked up the answer yet.\n"
          + "To see its status:  \(common.commands.show(summary.id))\n")
      return .stopped
    }
  }

  @MainActor private func answerAhead(_ path: StepPath, of state: RunState, in store: any RunStore) async throws -> ExitStatus {
    guard try await store.answerAhead(path, of: state.runID, isApproved: !deny, comment: comment, by: Person.current.signature) else {
      let lead: Line = Line("Nothing was answered: run \(state.runID) has just started or ended. To see it:  ")
      Output.error.write(lead.ending(with: common.commands.show(state.runID)).rendered(common.errorStyle))
      return .stopped
    }
    write(state.runID, path, [state.prompt(TaskID(path)) ?? ""])
    if !json, let due = state.deferral.until {
      Output.standard.write("The run gets this answer when it starts, at \(ClockText.local.withOffset.dateAndMinute(due)).\n")
    }
    return .done
  }

  /// The open question of the step named on the command line.
  private func question(
    _ summary: RunSummary, _ state: RunState
  ) throws(CommandError) -> Instance {
    let name = TaskName(step)
    guard state.index.steps.contains(where: { name.fits(TaskID($0.path)) }) else {
      throw .noSuchTask(step, run: summary.id, steps: state.index.steps.map(\.path))
    }
    let questions = summary.isOver ? [] : state.questions + state.questionsAhead.map { TaskID($0.path) }
    let waiting = Set(questions.map(\.step)).sorted()
    let meant = name.fitting(waiting.map { TaskID($0) }).map(\.step)
    guard let asked = questions.first(where: { $0.step == meant.first }) else {
      if summary.dueAt != nil {
        throw .usage(
          "`\(step)` of run \(summary.id) can't be answered beforehand",
          help: "only a `confirm` outside loops can, if its question shows no output or host")
      }
      throw .usage(
        "`\(step)` of run \(summary.id) is not waiting for an answer",
        help: waiting.isEmpty
          ? "no step is waiting; to see its status: `\(common.commands.show(summary.id))`"
          : "waiting: " + Words.list(waiting, most: 8))
    }
    guard meant.count == 1 else {
      throw .usage(
        "several steps of run \(summary.id) are called `\(step)`",
        help: "specify one: " + Words.list(meant, most: 8))
    }
    return asked.instance
  }

  /// The error for an answer that came too late: somebody else answered, or the run moved on.
  @MainActor private func notAsked(
    _ summary: RunSummary, _ store: any RunStore
  ) async throws -> CommandError {
    let state: RunState = try await store.state(of: summary.id)
    let asked: Instance = try question(try await store.lookUp(run), state)
    if let deadline = state.questions(of: asked).compactMap(state.answerDeadline).min(), deadline <= SystemClock().now() {
      return .usage(
        "the time to answer `\(step)` ended at \(ClockText.local.dateAndTime(deadline))",
        help: "`\(common.commands.resume(state))` fails the step, and applies its `on failure`")
    }
    return .usage(
      "`\(step)` of run \(summary.id) was no longer waiting for an answer",
      help: "to see its status: `\(common.commands.show(summary.id))`")
  }

  /// Returns true if the answer has come while the run's environment is closed, or after later runs.
  @MainActor private func tellBlackout(_ run: RunSummary, _ store: any RunStore) async throws -> Bool {
    guard case .stopped(.blackout(let blackout)) = try await store.summary(of: run.id).state else { return false }
    let next = blackout.isAboutOtherRuns ? "To see which" : "When it is open"
    let lead = Line("Run \(run.id) does not continue: \(blackout.reason). \(next):  ")
    Output.error.write(lead.ending(with: common.commands.resume(try await store.state(of: run.id))).rendered(common.errorStyle))
    return true
  }

  /// Says how to continue after an answer to a run that no process drives.
  @MainActor private func explainRecorded(
    _ summary: RunSummary, _ store: any RunStore
  ) async throws -> ExitStatus {
    if try await tellBlackout(summary, store) { return .done }
    if case .stopped(.queued) = try await store.summary(of: summary.id).state {
      (json ? Output.error : .standard).write("A standby will resume run \(summary.id).\n")
      return .done
    }
    let lines = Line(
      "No process is executing run \(summary.id): "
        + (deny
          ? "your denial is recorded. To undo what it changed:  "
          : "your \(value == nil ? "approval" : "answer") is recorded. To continue:  ")
    ).ending(
      with: deny
        ? common.commands.rollback(summary.id)
        : common.commands.resume(try await store.state(of: summary.id), original ? " --original" : ""))
    let (output, style): (Output, Style) =
      json ? (.error, common.errorStyle) : (.standard, common.style)
    if try await store.summary(of: summary.id).state == .stopped(.answered) {
      if Caller.current != nil {
        let lead: Line = Line("The server continues run \(summary.id) in ten seconds. To watch it:  ")
        output.write(lead.ending(with: common.commands.logs(summary.id, "--follow")).rendered(style))
        return .done
      }
      output.write("If `reprise serve` or `standby` is running, it continues the run in ten seconds.\n")
    }
    output.write(lines.rendered(style))
    return .done
  }

  /// Undoes the changes with `rollback at end or failure`, which no other process is there to do.
  @MainActor private func cancel(_ summary: RunSummary, _ store: any RunStore) async throws -> ExitStatus {
    let manner = try WatchedRun.Manner(
      common: common, hosts: HostOptions.parse([]), driving: DrivingOptions.parse([]), confirmsAll: false, isJSON: json,
      isQuiet: json)
    guard let session = try await RunSession.end(summary.id, as: .cancelled, in: store, options: manner.driveOptions) else {
      return .done
    }
    let status = try await WatchedRun(session: session, expected: [:]).drive(manner)
    return try await store.state(of: summary.id).standingFailSafeChanges.isEmpty ? .done : status
  }

  @MainActor private func write(_ run: String, _ path: StepPath, _ texts: [String]) {
    if json {
      Output.standard.writeJSON {
        $0.fields(
          ("run", run), ("step", path), ("answer", deny ? "denied" : "approved"),
          ("by", Person.current.signature), ("comment", comment), ("value", value),
          ("questions", texts))
      }
      return
    }
    var line = Line()
    line.append(deny ? ShownState.failed.glyph : ShownState.done.glyph)
    line.append(" \(path)", .strong)
    line.append(" of run \(run) is \(deny ? "denied" : value == nil ? "approved" : "answered")")
    Output.standard.write(([line] + texts.flatMap { Line("  ").continued(by: $0) }).rendered(common.style))
  }
}
