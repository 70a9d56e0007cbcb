import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookStore
import RunbookSystem

/// `reprise history [RUN]`
struct HistoryCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "history", abstract: "Show what happened in a run, from the start.",
    discussion: """
      reprise history                        of the most recently active run
      reprise history hello --step greet     of the latest run of hello, one step
      reprise history 7f3c --events --json   the raw journal events
      """)

  @Argument(help: "A run id, id prefix or runbook name.") var run: String?
  @Option(help: ArgumentHelp("Only this step, by its name or path.", valueName: "step"))
  var step: String?
  @Option(help: ArgumentHelp("Only this host.", valueName: "host")) var host: String?
  @Flag(help: "Every event of the journal.") var events = false
  @Flag(help: "One JSON object per line (\(Documents.json)).") var json = false
  @OptionGroup var common: CommonOptions

  /// How many rows of a long history are printed at a time. A row usually stands for three events or more.
  private static let partRows: Int = 1000

  @MainActor func execute() async throws -> ExitStatus {
    let (store, summary) = try await common.location.openToRead(run)
    if step != nil || host != nil { try checkFilter(try await store.state(of: summary.id)) }
    if events {
      try await writeEvents(of: summary.id, store)
    } else {
      try await writeRows(of: summary, store)
    }
    return .done
  }

  /// Rejects a `--step` or `--host` that the run does not have.
  private func checkFilter(_ state: RunState) throws(CommandError) {
    let steps = state.stepNames
    if let step, !steps.contains(where: { TaskName(step).fits(TaskID($0)) }) {
      throw .noSuchTask(step, run: state.runID, steps: steps)
    }
    let hosts = Set(state.binding.hosts.map(\.name) + state.hosts.keys.compactMap(\.name)).sorted()
    if let host, !hosts.contains(host) {
      throw .usage(
        "run \(state.runID) has no host `\(host)`",
        help: Suggestion.nearest(to: host, among: hosts).map { "did you mean `\($0)`?" }
          ?? (hosts.isEmpty ? "it has no hosts" : "its hosts are " + Words.list(hosts, most: 8)))
    }
  }

  @MainActor private func writeEvents(
    of run: String, _ store: any RunStore
  ) async throws(JournalError) {
    var filter = EventFilter(step: step, host: host)
    try await store.forEachFact(of: run, while: { Output.standard.isOpen }) { stored in
      guard filter.allows(stored.fact.event) else { return }
      if json {
        Output.standard.write(
          EventCoding.line(run: run, sequence: stored.sequence, stored.fact) + [0x0A])
      } else {
        Output.standard.write([Self.line(of: stored)].rendered(common.style))
      }
    }
  }

  /// `  14  22:42:20  attemptStarted  "task":{…},"attempt":{…}`
  private static func line(of stored: StoredFact) -> Line {
    // The journal's own encoding: an object whose first field is the event's name.
    let text = String(decoding: EventCoding.encode(EventCoding.shown(stored.fact.event)), as: UTF8.self)
    let parts = text.dropFirst().dropLast().split(separator: ",", maxSplits: 1)
    let name = parts.first?.split(separator: "\"").last ?? ""
    let number = String(stored.sequence)
    var line = Line(String(repeating: " ", count: max(0, 6 - number.count)) + number, .quiet)
    line.append("  " + ClockText.local.time(stored.fact.time) + "  ", .quiet)
    line.append(String(name), .strong)
    if parts.count > 1 { line.append("  " + parts[1]) }
    return line
  }

  @MainActor private func writeRows(
    of summary: RunSummary, _ store: any RunStore
  ) async throws(JournalError) {
    var table: HistoryTable = HistoryTable(clock: .local)
    // A filter may leave the first parts empty, which would say nothing about the columns.
    let isInParts: Bool = summary.eventCount > 3 * Self.partRows && (json || step == nil && host == nil)
    let source: RunSource? = try? await store.source(of: summary.id)
    if isInParts, !json, let source {
      table.expect(
        steps: PlanIndex(source.plan).steps.map(\.path), hosts: source.binding.hosts.map(\.name))
    }
    let detailed: RunSummary = summary.isOver ? try await store.detailed(summary) : summary
    var head: [Line] = [title(of: detailed)]
    func write(_ rows: ArraySlice<HistoryRow>) {
      let wanted: [HistoryRow] = filtered(rows)
      if json {
        let lines: [String] = wanted.map { HistoryRecord($0, run: summary.id).json + "\n" }
        return Output.standard.write(lines.joined())
      }
      let lines: [Line] = head + table.lines(wanted)
      Output.standard.write(lines.rendered(common.style, width: common.tableWidth))
      head = []
    }
    // In parts, so that a pager shows the first screen before the rest is read.
    var fold: HistoryRows = HistoryRows(plan: source?.plan, binding: source?.binding)
    var written: Int = 0
    try await store.forEachFact(of: summary.id, while: { Output.standard.isOpen }) {
      fold.take($0.fact)
      guard isInParts, fold.rows.count >= written + Self.partRows else { return }
      write(fold.rows[written...])
      written = fold.rows.count
    }
    if summary.state == .interrupted { fold.interrupt() }
    if detailed.isPartlyRolledBack { fold.markRollbackAsPartial() }
    write(fold.all[written...])
  }

  private func filtered(_ rows: ArraySlice<HistoryRow>) -> [HistoryRow] {
    let name: TaskName? = step.map(TaskName.init)
    return rows.filter { row in
      if let host, row.host != host, row.delegate != host { return false }
      guard let name else { return true }
      return row.step.map { name.fits(TaskID($0)) } ?? false
    }
  }

  @MainActor private func title(of summary: RunSummary) -> Line {
    var facts = Line(" · run \(summary.id) · ")
    facts.append(summary.shown.glyph)
    facts.append(
      " \(summary.word) · \(ClockText.local.dateAndTime(summary.started)) · by \(summary.by)")
    return Line(title: summary.identity.heading(summary.title), facts, width: common.tableWidth)
  }
}

/// Which events are about a step or a host.
private struct EventFilter {
  let step: String?
  let host: String?
  var tasks: [AttemptKey: TaskID] = [:]

  mutating func allows(_ event: Event) -> Bool {
    if case .attemptStarted(let id, let attempt) = event { tasks[attempt.key] = id }
    if step == nil, host == nil { return true }
    let subject = subject(of: event)
    if let step {
      guard let path = subject.step, TaskName(step).fits(TaskID(path)) else { return false }
    }
    return host == nil || subject.host == host
  }

  private func subject(of event: Event) -> (step: StepPath?, host: String?) {
    switch event {
    case .attemptStarted(let id, _), .polled(let id, _, _), .retryScheduled(let id, _, _),
      .outputSet(let id, _, _), .outputUnreadable(let id, _, _),
      .outputHeld(let id, _, _), .outputLost(let id, _, _), .taskEnded(let id, _),
      .rollbackTaskEnded(let id, _), .doubtRaised(let id, _), .rechecked(let id, _, _),
      .compared(let id, _, _), .rollbackContinued(let id, _),
      .confirmed(let id, _, _), .denied(let id, _, _), .doubtSettled(let id, _, _),
      .rollbackSkipped(let id, _), .answered(let id, _, _, _), .rediscovered(let id, _, _),
      .refreshed(let id, _), .roundBegun(let id, _), .questionAsked(let id, _), .taskReopened(let id, _),
      .approvalLapsed(let id), .taskReinstated(let id), .taskLifted(let id), .checksRetried(let id, _):
      return (id.step, id.host)
    case .outputReceived(let key, _, _, _, _), .outputSkipped(let key, _, _, _, _, _),
      .probeAnswered(let key, _, _), .exchangeEnded(let key, _, _), .secretsSealed(let key, _):
      return (tasks[key]?.step, tasks[key]?.host)
    case .stepLeftOut(let step), .omitted(let step), .stepStarted(let step, _), .stepFailed(let step, _),
      .conditionReopened(let step):
      return (step.path, nil)
    case .annotated(let annotation): return (annotation.task?.step, annotation.task?.host)
    case .fileFixed(let step, _, _, _): return (step, nil)
    case .hostGreeted(let host, _, _, _), .hostLost(let host, _), .hostGivenUp(let host, _, _, _),
      .hostAwaited(let host, _, _), .hostNoLongerAwaited(let host):
      return (nil, host.name)
    case .hostAbandoned(let host, _), .hostLocked(let host), .hostUnlocked(let host, _), .hostLockRefused(let host, _):
      return (nil, host)
    case .runStarted, .retired, .placesResolved, .runCopied, .backupsRemoved, .ownerTook, .ownerLeft, .runEnded, .cancelRequested, .closeRequested,
      .rewindStarted, .rewindEnded, .wentBack, .resultsKept, .locksTaken, .stopRequested, .overridden, .stepsWaived, .originalKept, .filesRead, .waitEnded,
      .scopeEntered, .scopeLeftOut, .groupResolved, .batchesFixed, .itemsFixed, .rollbackStarted,
      .rollbackEnded, .rollbackHalted, .scopeReopened, .noReturnOverridden, .adopted, .endingBegan:
      return (nil, nil)
    }
  }
}
