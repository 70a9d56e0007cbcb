import Glibc
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem
import Synchronization

/// A run that this process drives, with its screen and its signals.
@MainActor struct WatchedRun {
  var session: RunSession
  /// Milliseconds that each step took in an earlier run.
  var expected: [StepPath: Int]
  /// Lines to print before driving starts.
  var introduction: [Line] = []
  /// Called if the journal has taken none of the events.
  var refused: (@MainActor (JournalError) async -> Void)?
  /// A lock that keeps the run from starting is thrown, and not reported.
  var waitsForLock: Bool = false

  /// How the run is displayed and how its hosts are reached.
  struct Manner {
    var common: CommonOptions
    var hosts: HostOptions
    var driving: DrivingOptions
    /// Every question is answered with yes.
    var confirmsAll: Bool
    var isJSON: Bool
    var answers: [PresetAnswer] = []
    /// Show only the closing lines. For commands that print their own JSON.
    var isQuiet = false
    /// The connection options stored with the run. Suggested commands need not repeat them.
    var kept: [String] = []

    var commands: Commands {
      Commands(
        stateFlags: common.location.stateFlags, hostFlags: hosts.kept == kept ? [] : hosts.flags,
        runFlags: hosts.flags, runbooks: DefaultPlaces.wholeRunbooks, remote: Caller.reader)
    }
    /// A copy with missing connection options filled in from the run.
    func knowing(_ run: RunDescription?) -> Manner {
      var manner = self
      manner.kept = run?.connection ?? []
      manner.hosts = hosts.completed(by: manner.kept)
      return manner
    }
    /// A person is at the terminal and can be asked.
    var isAttended: Bool { !isJSON && Terminal.isAttended }
    var driveOptions: DriveOptions {
      var options = driving.options(confirmsAll: confirmsAll, isAttended: isAttended)
      options.answers = answers
      return options
    }
    /// Whether to use the live view. `--verbose` output would corrupt a frame that is redrawn in place.
    var isLive: Bool { !isJSON && !hosts.verbose && Terminal.isCapable(.standard) }
    /// The stream for the closing lines: standard error if standard output carries JSON.
    var output: Output { isJSON ? .error : .standard }
    var style: Style { isJSON ? common.errorStyle : common.style }
  }

  /// Drives the run until it ends or stops, then prints its status and how to continue.
  func drive(_ manner: Manner) async throws -> ExitStatus {
    let manner = manner.knowing(session.opening.state.description)
    var session = session
    try await session.settlePlaces(manner.hosts.access, manner.commands)
    do {
      // A rewind asks its questions again.
      let state = session.opening.state
      let ahead =
        state.corrections.rewind == nil || manner.answers.isEmpty
        ? state : state.assuming([.rewindEnded]).corrected
      for answer in manner.answers { try answer.check(against: ahead, manner.commands) }
    } catch {
      await session.journal.release()
      throw error
    }
    do throws(SecretProblem) {
      try await session.readSecrets()
      try await session.readSudoPassword(asks: manner.hosts.askSudoPassword)
    } catch {
      if Person.isStandby { await session.leave(.lacking("\(error.name): \(error.reason)")) }
      await session.journal.release()
      throw CommandError.secret(error)
    }
    try await session.avoidCollisions(reaching: manner.hosts.access)
    manner.output.write(introduction.rendered(manner.style))
    let screen = Screen(renderer(manner))
    let (commands, sender) = AsyncStream.makeStream(of: OperatorCommand.self)
    // A run goes on without its caller.
    if Caller.current != nil { signal(CommandKeeper.abandonment, SIG_IGN) }
    let interruptions = Interruptions(
      lastWord: manner.commands.resume(session.opening.state), farewell: farewell(manner)
    ) {
      screen.show(.detaching)
      sender.yield(.detach)
    }
    interruptions.start(screen: screen)
    if manner.isAttended { listen(interruptions, screen, sender) }
    screen.start()
    var isShown = true
    let messenger = Messenger(session.store, state: manner.common.location.state, for: session.run)
    { notice in
      if isShown {
        screen.show(.engine(.notice(notice)))
      } else {
        Output.error.write(Printable.text(notice) + "\n")
      }
    }
    messenger.start(isUrgent: session.opening.state.plan.receivers != nil)
    let recorded = Mutex(0)
    let (end, state) = await session.drive(reaching: manner.hosts.access, commands: commands) {
      update in
      if case .facts(let facts) = update { recorded.withLock { $0 += facts.count } }
      screen.show(.engine(update))
      if Output.standard.isTerminalGone { interruptions.terminalIsGone() }
    }
    isShown = false
    await screen.close()
    interruptions.runIsOver()
    let newEvents = recorded.withLock(\.self)
    if waitsForLock, newEvents == 0, case .journalFailed(let error) = end, case .lockHeld = error {
      await messenger.finish(session.run)
      interruptions.stop()
      interruptions.restoreSignals()
      if Caller.current != nil { signal(CommandKeeper.abandonment, SIG_DFL) }
      throw error
    }
    if end != .stopped(.rewound) {
      manner.output.write(
        session.changedSecrets(standingIn: state).map(\.line).rendered(manner.style))
      await close(end, state, manner, hasRecorded: newEvents > 0)
    }
    let status =
      session.isRollbackRequested && end == .ended(.rolledBack) ? ExitStatus.done : ExitStatus(end)
    // Notifications may be slow. The result is already printed, so a signal may now end the process.
    interruptions.end(with: status)
    await messenger.finish(session.run)
    if newEvents == 0, case .journalFailed(let error) = end { await refused?(error) }
    interruptions.stop()
    if end == .stopped(.rewound) {
      interruptions.restoreSignals()
      return try await goOn(
        afterRewindOf: state, events: session.eventCount + newEvents, prompted: session.prompted,
        manner)
    }
    if manner.isAttended, end == .stopped(.inDoubt), Caller.has(.force, on: state) {
      interruptions.restoreSignals()
      let events = session.eventCount + newEvents
      if var next = try await decideAboutChanges(state, events: events, manner) {
        let question = try ResumeCommand.parse([session.run])
        guard
          try await next.session.admit(agrees: {
            question.agrees(despite: $0, to: state.runID, manner)
          })
        else { return .stopped }
        return try await next.drive(manner)
      }
    }
    return status
  }

  /// What Ctrl-C tells a remote caller who may not stop the run. Nil for anybody else.
  private func farewell(_ manner: Manner) -> String? {
    if Caller.has(.operate, on: session.opening.state) { return nil }
    let lead: Line = Line(
      "Run \(session.run) goes on, since stopping it needs the role `operate`. To watch it:  ",
      .attention)
    return lead.ending(with: manner.commands.logs(session.run, "--follow")).rendered(
      manner.common.errorStyle)
  }

  /// The edited runbook may have other secrets, hosts and receivers, so it gets a session of its own.
  private func goOn(
    afterRewindOf state: RunState, events: Int, prompted: [SecretID: [UInt8]], _ manner: Manner
  ) async throws -> ExitStatus {
    var options = manner.driveOptions
    options.expectedEvents = events
    let resumed = try await RunSession.resume(
      session.store, run: session.run, { _ in ResumeOptions(afterRewindOf: state) },
      options: options)
    guard case .success(var next) = resumed else {
      await close(.stopped(.rewound), state, manner, hasRecorded: true)
      return .stopped
    }
    next.prompted = prompted
    return try await WatchedRun(session: next, expected: expected).drive(manner)
  }

  /// Asks once whether to restore or leave all files that were changed after the run left them. Returns the
  /// resumed run, or nil if the decision is postponed.
  ///
  /// - Parameter events: how many events `state` reflects. The answer applies to no later state.
  private func decideAboutChanges(
    _ state: RunState, events: Int, _ manner: Manner
  ) async throws -> WatchedRun? {
    let doubts = state.doubts
    guard doubts.allSatisfy({ $0.doubt == .changed }) else { return nil }
    let answer = Terminal.answer(
      to: "Decide now? b: put back what was there, l: leave it, Enter: later ", on: manner.output)
    guard answer == "b" || answer == "l" else { return nil }
    let names = doubts.map { doubt in
      var name = TaskName(doubt.task.step)
      name.host = doubt.task.host
      name.batch = doubt.task.batch
      return name
    }
    var options = manner.driveOptions
    options.expectedEvents = events
    do throws(JournalError) {
      let resumed = try await RunSession.resume(
        session.store, run: session.run,
        { _ in
          var resumeOptions = ResumeOptions()
          resumeOptions.only = state.owner.only?.sorted()
          if answer == "b" { resumeOptions.rerun = names } else { resumeOptions.accepted = names }
          return resumeOptions
        }, options: options)
      return (try? resumed.get()).map { WatchedRun(session: $0, expected: expected) }
    } catch {
      guard case .superseded = error else { throw error }
      let lead = Line("The run has changed since you were asked, so nothing was done. To see it:  ")
      manner.output.write(
        lead.ending(with: manner.commands.show(session.run)).rendered(manner.style))
      return nil
    }
  }

  private func renderer(_ manner: Manner) -> any Renderer {
    if manner.isQuiet { return SilentRenderer() }
    if manner.isJSON { return JSONRenderer(run: session.run, sequence: session.eventCount) }
    let unseen = manner.confirmsAll ? UnseenQuestions() : nil
    if manner.isLive {
      return LiveRenderer(
        view: LiveView(
          state: session.before, commands: manner.commands,
          liveProgress: LiveProgress(expected: expected)),
        style: manner.style, unseen: unseen)
    }
    return PlainRenderer(
      log: PlainLog(state: session.before, clock: .local, commands: manner.commands),
      style: manner.style, isAttended: manner.isAttended,
      isPatient: manner.driving.waitForAnswers && !manner.isAttended, unseen: unseen)
  }

  /// Answers to a `confirm`, typed below the frame.
  private func listen(
    _ interruptions: Interruptions, _ screen: Screen,
    _ sender: AsyncStream<OperatorCommand>.Continuation
  ) {
    let person = Person.current.signature
    let (state, store) = (session.opening.state, session.store)
    // Somebody may have edited the runbook or a file while the question was waiting.
    let approve: @Sendable (OperatorCommand) -> Void = { command in
      Task {
        guard let now = try? await store.state(of: state.runID),
          let edit = await PendingEdit(undecidedOf: now, in: store)
        else {
          _ = sender.yield(command)
          return
        }
        for line in ["Not approved: choose a version first.", "Edited: " + edit.subject] {
          screen.show(.engine(.notice(line)))
        }
        sender.yield(.detach)
      }
    }
    Terminal.discardTypeahead()
    interruptions.readLines { text in
      if let text { screen.show(.typed(text)) }
      guard let shown = screen.question() else { return }
      let (question, wording) = (shown.task, shown.wording)
      // End of input: nobody will answer, so stop as if there were no terminal.
      guard let text else { return interruptions.leave() }
      let answer = text.lowercased().filter { !$0.isWhitespace }
      let asked = state.index.step(question.step)?.askedValue
      if asked != nil || ["y", "yes", "n", "no"].contains(answer),
        !state.mayAnswerHere(question.step)
      {
        switch CommandError.mayNotAnswer(question.step, state) {
        case .usage(let what, let help), .forbidden(let what, let help):
          screen.show(.engine(.notice("\(what); \(help)")))
        default: break
        }
        return
      }
      if asked != nil, let step = state.index.step(question.step) {
        guard let problem = Self.problem(with: text, for: step, of: state) else {
          approve(.confirm(question, by: person, comment: text, wording: wording))
          return
        }
        screen.show(.engine(.notice(problem)))
        return screen.show(.unclear)
      }
      switch answer {
      case "y", "yes":
        guard AnswerDebouncer.terminal.acceptsYes() else {
          let notice = "Ignored a yes typed within a second of the previous answer."
          screen.show(.engine(.notice(notice)))
          return screen.show(.unclear)
        }
        approve(.confirm(question, by: person, wording: wording))
      case "n", "no": sender.yield(.deny(question, by: person, wording: wording))
      default: screen.show(.unclear)
      }
    }
  }

  private nonisolated static func problem(with answer: String, for step: Step, of state: RunState)
    -> String?
  {
    do {
      _ = try step.askedValue?.parse(answer: answer)
    } catch {
      return "Invalid answer: \(error.text)."
    }
    do {
      try Caller.admit(answer: answer, to: step, of: state)
    } catch {
      return "I" + error.sentence(withHelp: false).dropFirst() + "."
    }
    return AnswerDebouncer.terminal.acceptsYes()
      ? nil : "Ignored a line typed within a second of the previous answer."
  }

  private func close(
    _ end: DriveEnd, _ state: RunState, _ manner: Manner, hasRecorded: Bool
  ) async {
    var evidence = RunEvidence()
    // Don't read a damaged journal again: a truncated file may crash this process.
    if case .journalFailed(.damaged) = end {
    } else {
      evidence = await session.store.evidence(of: state)
      if let warning = await VolumeBackups.warning(for: state, in: session.store) {
        Output.error.write("warning: \(warning)\n")
      }
      if state.binding.command != nil, !manner.isJSON {
        let folded = try? await FoldedOutput(state, in: session.store).lines(manner.commands)
        manner.output.write(
          (folded ?? ["The hosts' output can't be read from the state."]).rendered(manner.style))
      }
      if state.binding.command != nil {
        manner.output.write(OmittedHostsText.lines(state).rendered(manner.style))
      }
    }
    func text(_ status: RunSummary.State) -> ClosingText {
      ClosingText(
        state, status: status, clock: .local, commands: manner.commands, now: SystemClock().now(),
        evidence: evidence)
    }
    let lines: [Line]
    switch end {
    case .ended(let outcome): lines = text(.ended(outcome)).lines
    case .stopped(.waitingForPerson):
      lines = ProposalText(state).lines(manner.commands) + text(.stopped(.waitingForPerson)).lines
    case .stopped(let reason): lines = text(.stopped(reason)).lines
    case .journalFailed(.forgotten(let run, let host)) where state.isContainer(.host(host)):
      let offer: String =
        state.host(named: host)?.place == nil
        ? "If the context has changed, switch back and resume. Otherwise:  "
        : "To continue in it anyway:  "
      lines =
        [
          Line(
            "\(host) has nothing left of run \(run). If the container was replaced, it lacks the steps so far.",
            .bad)
        ]
        + Line(offer).ending(with: manner.commands.resume(run, Safeguard.flag([.reinstalledHost])))
        + Line("Run \(run) stopped. To continue without it:  ").ending(
          with: manner.commands.resume(run, Commands.without([host])))
    case .journalFailed(let error):
      Output.error.write(
        ErrorText(commands: manner.commands, style: manner.common.errorStyle).text(error))
      lines = hasRecorded ? self.lines(after: error, text) : Self.again(error, manner.common)
    }
    manner.output.write(lines.rendered(manner.style))
  }

  private func lines(after error: JournalError, _ text: (RunSummary.State) -> ClosingText) -> [Line]
  {
    switch error {
    case .lockHeld: text(.interrupted).lines(unrecorded: "When that run has ended")
    case .owned, .superseded: text(.stopped(.superseded)).lines
    case .notWritable, .full, .busy, .away, .misconfigured:
      text(.interrupted).lines(unrecorded: "When the state can be written again")
    case .notFound, .noSuchRun, .ambiguousRun, .damaged, .newerVersion, .networkFilesystem,
      .foreign, .tracked, .outdated, .forgotten, .copied, .other:
      text(.interrupted).lines(unrecorded: "After repairing the state")
    }
  }

  /// The closing lines if nothing was recorded: nothing was started, so suggest the same command again.
  private static func again(_ error: JournalError, _ common: CommonOptions) -> [Line] {
    var lead = "Nothing was started. To try again:  "
    if case .lockHeld = error { lead = "Nothing was started. When that run has ended:  " }
    return Line(lead).ending(with: Commands.line(common.typedCommand))
  }
}

extension CommonOptions {
  /// The words of this command, without the state's password.
  var typedCommand: [String] {
    ["reprise"]
      + CommandLine.arguments.dropFirst().map { word in
        stateOption.map { word.replacing($0, with: StateLocation.shown($0)) } ?? word
      }
  }
}
