import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// `reprise resume [RUN]`
struct ResumeCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "resume", abstract: "Resume a run exactly where it stopped.",
    discussion: """
      reprise resume                          the most recently active run
      reprise resume 7f3c --rerun install     rerun a task in doubt
      reprise resume 7f3c --accept install    accept a task in doubt as done
      reprise resume 7f3c --without db-2      continue without a host that is gone
      reprise resume 7f3c --input version=3   correct an input: shows the choices
      reprise resume 7f3c --rewind            take an edit, from the first step that differs
      reprise resume 7f3c --original          go on without the edit

      Without RUN, resumes the most recent run if it is resumable and stopped less than a day ago. \
      Otherwise, or if that is an `exec` and a runbook has stopped too, it lists the resumable \
      runs, starts nothing and exits with 64.

      A run keeps its --identity, --known-hosts \
      and --transport unless you override them. Completed tasks are left alone, running actions \
      are reattached, and failed tasks are retried; an action that has succeeded is not repeated. If it could undo the work of \
      later runs, it names them and asks. Without a terminal it exits with 75.

      If the runbook, its inventory, a file of inputs or an uploaded file has been edited, nothing starts \
      until you have chosen a version. A terminal asks; otherwise it prints a command for each choice and exits with 75. \
      `--rewind` undoes the run back to the first step that differs, and goes forward again; a step with \
      `no rollback` in the way needs `--rerun` or `--accept`. `--adopt` undoes nothing, and needs \
      `--accept STEP` for a finished step that differs. With either, `--yes` confirms only the correction. \
      Exits with 65 if the edit can't be taken without a rewind, or at all.

      With `--limit` nothing starts on other hosts. Later steps wait until a step has finished on \
      all of its hosts, and a rollback waits until it can undo them all: the run exits with 75 and \
      lists the pending hosts.

      The safeguards of `--override`:
      \(OverrideOption.table(of: "resume"))
      """)

  static let isOutputOnly = false

  @Argument(help: "A run id, id prefix or runbook name.") var run: String?
  @OptionGroup(title: HelpSection.common) var decided: DecisionOptions
  @OptionGroup(title: HelpSection.edits) var edits: EditOptions
  @Option(
    help: ArgumentHelp(
      "With --approve, --adopt, --rerun or a rewind: only if the question or the change is the one that was shown with this mark.",
      valueName: "mark"))
  var seen: String?
  @OptionGroup var override: OverrideOption
  @Flag(help: "One JSON object per event (\(Documents.json)).") var json = false
  @OptionGroup(title: HelpSection.common) var answers: AnswerOptions
  @OptionGroup(title: HelpSection.hosts) var limit: LimitOption
  @OptionGroup(title: HelpSection.hosts) var without: WithoutOption
  @OptionGroup(title: HelpSection.edits) var given: InputOptions
  @OptionGroup(title: HelpSection.login) var hosts: HostOptions
  @OptionGroup var driving: DrivingOptions
  @OptionGroup var pause: PauseOption
  @OptionGroup(title: HelpSection.common) var consent: ConsentOptions
  @OptionGroup var common: CommonOptions

  /// Like `--yes`, but only for the runbook's own questions.
  var confirmsQuestions: Bool = false

  mutating func validate() throws {
    driving.pauses = pause.isGiven
    if let task = decided.rerun.first(where: decided.accept.contains) {
      throw ValidationError("--rerun and --accept both name \(task): choose one")
    }
    if edits.original, readsRunbook || hasNewValues {
      throw ValidationError("--original can't be combined with --adopt, --rewind, --input or --inventory")
    }
    if seen != nil, !corrects, decided.approve.count != 1, decided.rerun.isEmpty || !decided.approve.isEmpty {
      throw ValidationError("--seen needs --adopt, --rerun or a single --approve")
    }
  }

  @MainActor func execute() async throws -> ExitStatus { try await resume(.typed) }

  @MainActor func resume(_ stage: Stage) async throws -> ExitStatus {
    let manner = WatchedRun.Manner(
      common: common, hosts: hosts, driving: driving,
      // With `--adopt`, `--yes` accepts only the edit, not the run's later questions.
      confirmsAll: consent.confirmsAll && !corrects, isJSON: json, answers: answers.presets)
    let overrides = try override.safeguards(of: "resume")
    let store = try await common.location.openStore()
    guard let summary = try await chosenRun(store) else { return .usage }
    try await admitCaller(to: summary, in: store)
    // The runbook's name may have been meant for the run before it.
    if let due = summary.dueAt, SystemClock.wall < due {
      throw CommandError.usage(
        "run \(summary.id) starts by itself at \(ClockText.local.withOffset.dateAndMinute(due))",
        help: "to start it now: `\(manner.commands.cancel(summary.id)) && \(manner.commands.resume(summary.id))`")
    }
    if let record = summary.notStarted {
      throw CommandError.usage("run \(summary.id) never started, so there is nothing to resume", help: record.reason)
    }
    if case .ended(.succeeded) = summary.state {
      guard !edits.rewind, edits.rewindTo == nil, !hasNewValues else {
        throw CommandError.usage(
          "run \(summary.id) is done, so it can't " + (hasNewValues && !edits.rewind ? "be corrected" : "rewind"),
          help: "undo it with `\(manner.commands.rollback(summary.id))`, then start a new run")
      }
      guard run != nil || (decided.rerun + decided.accept + decided.approve + decided.skipRollback + without.hosts).isEmpty else {
        throw CommandError.usage(
          "no run can be resumed: the last one, \(summary.id), is done",
          help: "what ran, and how it ended: `\(manner.commands.runs())`")
      }
      return alreadyDone(summary, manner)
    }
    var only: Set<String>?
    if !limit.given.isEmpty {
      only = try HostLimit.hosts(
        limit.words, of: try await store.state(of: summary.id))
    }
    if !without.hosts.isEmpty {
      let state = try await store.state(of: summary.id)
      try without.check(against: state)
      try Person.current.mayEdit(state)
      if asksNothingElse, only ?? state.owner.only == state.owner.only,
        let status = try await RunningRun(store: store, summary: summary, manner: manner).proceed(without: without.hosts)
      {
        return status
      }
    }
    if let command = try await changingAnswer(of: summary, in: store) { return try await command.resume(stage) }
    let edit = try await pendingEdit(of: summary, in: store)
    if stage == .typed, !readsRunbook, !edits.original, hasNewValues || edit?.isPassedOver == false {
      if let edit, let status = try await offerOriginal(despite: edit, to: summary, in: store, manner) { return status }
      return try await reviewing(summary.id).resume(.undecided)
    }
    var correction: RunCorrection?
    var options = manner.driveOptions
    if confirmsQuestions { options.confirmsAll = Person.current.signature }
    if corrects {
      // The changes are shown against the run as it is now.
      options.expectedEvents = options.expectedEvents ?? summary.eventCount
      // Fail now, instead of asking about an adoption that can't be carried out.
      if let owner = summary.owner { throw summary.isOwned(by: owner) }
      if case .ended(.rolledBack) = summary.state {
        throw try await rolledBack(summary, manner, store)
      }
      let state = try await store.state(of: summary.id)
      switch try await CorrectionDialogue(command: self, stage: stage, state: state, manner: manner).hold() {
      case .agreed(let read):
        try admitCaller(to: read, of: state)
        correction = read
      case .stopped(let status): return status
      case .instead(let command, let next): return try await command.resume(next)
      }
    }
    let resumeOptions = GivenOptions(
      rerun: decided.rerun.map { TaskName($0) }, accepted: decided.accept.map { TaskName($0) }, approved: decided.approve,
      skippedRollbacks: decided.skipRollback.map { TaskName($0) },
      overrides: overrides, only: only?.sorted(), without: without.hosts,
      seen: corrects ? nil : seen, correction: correction, mayRepeatChanges: consent.confirmsAll,
      editPassedOver: edits.original && edit?.isPassedOver == false ? edit?.mark : nil)
    let resumed = try await RunSession.resume(store, run: summary.id, resumeOptions.of, options: options)
    var session: RunSession
    switch resumed {
    case .success(let taken):
      session = taken
      if !edits.original, edit != nil { mentionEdit(of: summary.id, manner) }
      if !readsRunbook, isUnattended || edit?.files.isEmpty == false {
        session.opening.keep(await RunCorrection.changedFiles(of: taken.opening.state))
      }
    case .failure(.bypassesGuard(let place, let step)):
      throw CommandError.usage(
        "`\(place)` was skipped because of what `\(step)` had found, and has a guard that a rerun would pass by",
        help: "go back instead: `\(manner.commands.resume(summary.id, " --rewind-to " + Commands.quoted(step)))`, "
          + "or add `--override skipped-guard`")
    case .failure(.outdatesLoop(let step)):
      throw CommandError.usage(
        "a loop has made changes for the items that `\(step)` had found, so it can't take another list",
        help: "go back instead: `\(manner.commands.resume(summary.id, " --rewind-to " + Commands.quoted(step)))`")
    case .failure(.repeatsChanges(let tasks, let mark)):
      let words = decided.rerun.flatMap { ["--rerun", $0] } + decided.accept.flatMap { ["--accept", $0] }
      let again = words.map { " " + Commands.quoted($0) }.joined() + otherOptions(adopting: false) + " --seen " + mark
      throw CommandError.usage(
        "already finished, and not in doubt: " + Words.list(tasks.map(\.description), most: 8),
        help: "to make those changes a second time: `\(manner.commands.resume(summary.id, again))`")
    case .failure(.isDone): return alreadyDone(summary, manner)
    case .failure(.isRolledBack): throw try await rolledBack(summary, manner, store)
    case .failure(.isClosed):
      let state = try await store.state(of: summary.id)
      throw CommandError.usage(
        "run \(summary.id) was closed" + (state.closedBy.map { " by \($0)" } ?? ""),
        help: "start again with `\(manner.commands.beginAnew(state))`")
    case .failure(.isDeadEnd):
      let state = try await store.state(of: summary.id)
      let rewind = RunSituation(asJournaled: state).next.alternatives.first { if case .rewind = $0 { true } else { false } }
      let retry = rewind.map { "try that part again with `\(manner.commands.text(of: $0, state))`, " } ?? ""
      throw CommandError.usage(
        "run \(summary.id) can't continue: the failed part was rolled back, so later steps can't start",
        help: retry + "undo the rest with `\(manner.commands.rollback(summary.id))`, or start again with "
          + "`\(manner.commands.beginAnew(state))`")
    case .failure(.noSuchDoubt(let name, let doubts)):
      throw CommandError.nothingToDecide(name, run: summary.id, doubts: doubts)
    case .failure(.ambiguous(let name, let steps)):
      throw CommandError.usage(
        "several steps of run \(summary.id) are called `\(name)`",
        help: "specify one: " + Words.list(steps, most: 8))
    case .failure(.cannotSkip(let name, let skippable)):
      throw CommandError.usage(
        "`\(name)` does not identify a failed rollback of run \(summary.id)",
        help: skippable.isEmpty
          ? "a rollback can be skipped once it has failed, is in doubt, or can't reach its host"
          : "these can be skipped: " + Words.list(skippable.map(\.description), most: 8))
    case .failure(.contradiction(let task)):
      throw CommandError.usage(
        "--rerun and --accept both name \(task)", help: "choose one")
    case .failure(.noOneQuestion(let name, [])):
      let steps = try await store.state(of: summary.id).index.steps
      if let asked = steps.first(where: { TaskName(name).fits(TaskID($0.path)) })?.askedValue {
        throw CommandError.usage(
          "`\(name)` asks for a value, not for approval", help: "use `--answer \(asked.name)=VALUE`"
        )
      }
      guard TaskName(name).fitting(steps.map { TaskID($0.path) }).isEmpty else {
        throw CommandError.usage(
          "`\(name)` of run \(summary.id) needs no approval: it has no `confirm`",
          help: "to see what it is waiting for: `\(manner.commands.show(summary.id))`")
      }
      throw CommandError.noSuchTask(name, run: summary.id, steps: steps.map(\.path))
    case .failure(.noOneQuestion(let name, let steps)):
      throw CommandError.usage(
        "several `confirm` steps of run \(summary.id) are called `\(name)`",
        help: "specify one: " + Words.list(steps, most: 8))
    case .failure(.mayNotAnswer(let step)):
      let state = try await store.state(of: summary.id)
      throw CommandError.mayNotAnswer(step, state)
    case .failure(.questionChanged(let step)):
      Output.error.write("Nothing was approved: \(step) no longer asks what you saw.\n")
      let state = try await store.state(of: summary.id)
      let text = ClosingText(
        state, status: summary.state, clock: .local, commands: manner.commands,
        now: SystemClock().now(), evidence: .init())
      manner.output.write(text.linesForObserver.rendered(manner.style))
      return .stopped
    case .failure(.cannotAdopt):
      throw CommandError.usage(
        "run \(summary.id) has advanced since the changes were shown",
        help: "review them again: `\(manner.commands.resume(summary.id, " --adopt"))`")
    }
    guard try await session.admit(agrees: { agrees(despite: $0, to: summary.id, manner) }) else { return .stopped }
    let earlier = await EarlierRuns.of(summary.identity, in: store, but: summary.id)
    let status: ExitStatus = try await WatchedRun(
      session: session, expected: earlier.lengths, introduction: introduction(session.opening)
    ).drive(manner)
    // Whoever has edited the runbook to fix the failure has just seen the old code fail again.
    if status == .failed, !json, edit != nil, let after = try? await store.state(of: summary.id),
      after.outcome == .failed, !after.isDeadEnd
    {
      mentionEdit(of: summary.id, manner)
    }
    return status
  }

  /// The process that drives a run can be told to leave hosts behind, but takes no other option.
  private var asksNothingElse: Bool {
    [decided.rerun, decided.accept, decided.approve, decided.skipRollback, override.given].allSatisfy(\.isEmpty) && answers.presets.isEmpty
      && !corrects && !hasNewValues && !json && driving.expectedEvents == nil
  }

  /// The run to resume. Without a name it is the last active run, if that is resumable and was
  /// active within 24 hours: an old run must not be resumed by accident. Otherwise lists the
  /// resumable runs and returns nil.
  @MainActor private func chosenRun(_ store: any RunStore) async throws -> RunSummary? {
    let last = try await store.findToChange(run)
    if run != nil { return last }
    // In a shared state, never default to somebody else's run.
    let isRecent =
      SystemClock().now() < last.lastEvent + 24 * 3_600_000
      && (!common.location.isDatabase && Caller.current == nil || last.by == Person.current.description)
    // Only a failed run can be a dead end, and finding out means reading all its events.
    if isRecent, last.isResumable, !last.isOneOff {
      if last.state != .ended(.failed) { return last }
      if try await !store.state(of: last.id).isDeadEnd { return last }
    }
    let candidates = try await store.runs(RunQuery(limit: 1000) { !$0.isOver && Caller.sees($0) }).filter(\.isResumable)
    if isRecent, candidates.map(\.id) == [last.id] { return last }
    var open: [RunSummary] = []
    for candidate in candidates {
      if candidate.state == .ended(.failed) {
        let state = try await store.state(of: candidate.id)
        if state.isDeadEnd || state.isFinishedDiagnosis && !(isRecent && candidate.id == last.id) { continue }
      }
      open.append(candidate)
    }
    // If no run is resumable, return the last one, so that the caller explains why it is not.
    if open.isEmpty { return last }
    var state = isRecent ? last.word : "of \(ClockText.local.dateAndMinute(last.lastEvent))"
    if isRecent, open.contains(where: { $0.id == last.id }) {
      guard last.isOneOff, !open.allSatisfy(\.isOneOff) else { return last }
      state = "a one-off command"
    }
    let lines =
      [
        Line("Nothing was started: the most recently active run, \(last.id), is \(state)."),
        Line("Resumable runs:"),
      ]
      + RunsTable.choices(
        open.sorted { $0.lastEvent > $1.lastEvent }, clock: .local,
        commands: common.commands)
    Output.error.write(lines.rendered(common.errorStyle))
    return nil
  }

  @MainActor private func rolledBack(
    _ run: RunSummary, _ manner: WatchedRun.Manner, _ store: any RunStore
  ) async throws -> CommandError {
    let state = try await store.state(of: run.id)
    return .rolledBack(run: run.id, again: manner.commands.beginAnew(state))
  }

  @MainActor private func alreadyDone(
    _ run: RunSummary, _ manner: WatchedRun.Manner
  ) -> ExitStatus {
    manner.output.write("Run \(run.id) is already done; there is nothing to resume.\n")
    return .done
  }

  /// Returns a line that names the tasks about to be retried. Also warns about approvals that came too early.
  @MainActor private func introduction(_ opening: RunOpening) -> [Line] {
    for step in opening.notAsked {
      var line = Line(step, .strong)
      switch opening.state.questions.first(where: { $0.step == step }) {
      case nil: line.append(" has not asked yet: it can't be approved in advance")
      case let id? where opening.state.isTooLate(toAnswer: id, at: SystemClock().now()):
        line.append(" was not approved: the time to answer has ended")
      case _?: line.append(" asks something else now, so it was not approved")
      }
      Output.error.write([line].rendered(common.errorStyle))
    }
    let reopened = opening.reopened.filter { !Participation(of: $0, in: opening.state).isLeftOut }
    guard !reopened.isEmpty else { return [] }
    var line = Line("Retrying what failed: ")
    line.append(Words.list(opening.state.inWords(reopened), most: 8), .strong)
    return [line]
  }
}

/// The operator's options, before they are resolved against the state of the run.
private struct GivenOptions: Sendable {
  var rerun: [TaskName]
  var accepted: [TaskName]
  var approved: [String]
  var skippedRollbacks: [TaskName]
  var overrides: Set<Safeguard>
  var only: [String]?
  var without: [String]
  var seen: String?
  var correction: RunCorrection?
  var mayRepeatChanges: Bool
  var editPassedOver: String?

  func of(_ state: RunState) -> ResumeOptions {
    var resumeOptions = ResumeOptions()
    resumeOptions.correction = correction?.review(state)
    resumeOptions.without = without
    (resumeOptions.seen, resumeOptions.editPassedOver) = (seen, editPassedOver)
    resumeOptions.rerun = rerun
    resumeOptions.mayRepeatChanges = mayRepeatChanges
    resumeOptions.accepted = accepted
    resumeOptions.skippedRollbacks = skippedRollbacks
    // A step is named as everywhere else: by its name or its path.
    let questions = (correction?.edited.map { PlanIndex($0.plan).steps } ?? state.index.steps).filter {
      if case .confirm? = $0.action { true } else { false }
    }
    let waiting = Set(state.questions.map(\.step)).intersection(questions.map(\.path)).map {
      TaskID($0)
    }
    for name in approved {
      let meant = TaskName(name)
      // If several steps have this name, prefer the one that is asking now.
      let now = meant.fitting(waiting)
      let all = now.isEmpty ? meant.fitting(questions.map { TaskID($0.path) }) : now
      // One `--approve` must match exactly one step.
      let paths = Set(all.map(\.step)).sorted()
      if paths.count != 1 { resumeOptions.unclear = (name, paths) }
      resumeOptions.approved += paths
    }
    resumeOptions.overrides = overrides
    resumeOptions.only = only
    return resumeOptions
  }
}
