import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// The view of a run for all browsers that watch it. Events are read once, and the page is rendered once for
/// each combination of language and rights.
///
/// A class because the connections share it.
@MainActor final class WatchedFacts {
  /// Milliseconds between two polls of the journal.
  nonisolated static let pause = 300

  private let store: any RunStore
  private let clock = SystemClock()
  private let commands: Commands
  /// The number of the last event read.
  private(set) var event = 0
  private(set) var summary: RunSummary
  private(set) var state: RunState
  private var decisions = RunDocument.Decisions()
  private var timeline: RunTimeline = RunTimeline()
  private var liveProgress: LiveProgress
  private var evidence = RunEvidence()
  /// The tasks that the evidence is about, and how many attempts they had made.
  private var troubled: [TaskID: Int] = [:]
  /// The `overridden by` files appear and disappear without an event.
  private var fileOverride: NoReturnOverride?
  /// It comes and goes with the calendar and the configuration.
  private var blackout: Blackout?
  private var blackoutReadAt: Timestamp?
  /// Incremented on every change that may be visible.
  private var version = 0
  private var drawn: [LivePage: [RunPage.Reader: (version: Int, at: Timestamp, parts: [String: Markup])]] = [:]
  private(set) var log: LogIndex = LogIndex()
  private var hasIncident: Bool = false
  private var incidents: [ReportWords.Language: WatchedIncident] = [:]
  private var reading: Task<Void, any Error>?
  private(set) var readAt = Timestamp(milliseconds: 0)

  init(_ run: String, in store: any RunStore, commands: Commands) async throws(JournalError) {
    self.store = store
    self.commands = commands
    summary = try await store.summary(of: run)
    let source = try await store.source(of: run)
    state = RunState(plan: source.plan, binding: source.binding)
    liveProgress = LiveProgress(
      expected: await EarlierRuns.of(summary.identity, in: store, but: run).lengths)
  }

  var title: String { summary.identity.heading(summary.title) }

  /// Reads new events. Concurrent callers wait for the same read.
  func refresh() async throws {
    if let reading { return try await reading.value }
    guard clock.now().milliseconds - readAt.milliseconds >= Self.pause else { return }
    let task = Task { try await read() }
    reading = task
    defer { reading = nil }
    try await task.value
  }

  /// Brings "What happened" up to date for the overview. A run in which nothing has gone wrong is not read twice.
  func readIncident(in language: ReportWords.Language) async throws {
    guard hasIncident else { return }
    let incident = incidents[language] ?? WatchedIncident(language, store: store)
    incidents[language] = incident
    if try await incident.read(upTo: event, of: state) { version += 1 }
  }

  /// The parts of a page by their ids.
  func parts(of page: LivePage, for reader: RunPage.Reader, hasClocks: Bool = true) -> [String: Markup] {
    let now = clock.now()
    if hasClocks, let known = drawn[page]?[reader], known.version == version,
      // Countdowns change without an event, so the cache of a driven run expires.
      summary.owner == nil || now.milliseconds - known.at.milliseconds < 5000,
      state.expiredQuestions(at: now) == state.expiredQuestions(at: known.at)
    {
      return known.parts
    }
    let parts = page.parts(view(for: reader, hasClocks: hasClocks))
    if hasClocks { drawn[page, default: [:]][reader] = (version, now, parts) }
    return parts
  }

  func view(for visit: Visit) -> RunView { view(for: visit.reader(of: state), hasClocks: false) }

  private func view(for reader: RunPage.Reader, hasClocks: Bool) -> RunView {
    let context = RunView.Context(
      summary: summary, decisions: decisions.all, timeline: timeline, liveProgress: liveProgress,
      evidence: evidence, commands: commands, clock: reader.zone.clock, now: clock.now(), blackout: blackout,
      incident: incidents[reader.language]?.lines ?? [])
    return RunView(state, context, for: reader, hasClocks: hasClocks)
  }

  private func read() async throws(JournalError) {
    // Read the summary before the events, so that the owner's last events are not missed.
    var now = try await store.summary(of: summary.id)
    var printed: [AttemptKey: (stream: OutputStream, end: OutputPosition)] = [:]
    while true {
      let page = try await store.facts(of: summary.id, after: event, limit: 1000)
      for stored in page {
        state.apply(stored.fact)
        decisions.take(stored.fact)
        timeline.take(stored.fact, state)
        liveProgress.take(stored.fact.event)
        log.take(stored, state)
        hasIncident = hasIncident || IncidentLine.isTrouble(stored.fact.event)
        if case .outputReceived(let key, let stream, let generation, let offset, let length) =
          stored.fact.event
        {
          printed[key] = (stream, OutputPosition(generation: generation, offset: offset + length))
        }
        event = stored.sequence
        version += 1
      }
      if page.count < 1000 { break }
    }
    now.addDetails(of: state)
    let override = now.owner == nil ? state.fileOverride : nil
    if now != summary || override != fileOverride { version += 1 }
    (summary, fileOverride) = (now, override)
    await readBlackout()
    try await readLastLines(printed)
    let failed = state.troubledTasks
    let tasks = failed + state.doubts.compactMap { state.tasks[$0.task] }
    let troubled = Dictionary(tasks.map { ($0.id, $0.attempts.count) }) { $1 }
    if troubled != self.troubled {
      self.troubled = troubled
      evidence = await store.evidence(of: state)
      version += 1
    }
    readAt = clock.now()
  }

  /// Every few seconds, since it may take reading inventories.
  private func readBlackout() async {
    var found: Blackout?
    if summary.isResumable || summary.isWaiting {
      if let time = blackoutReadAt, clock.now() < time + 3000 { return }
      (found, blackoutReadAt) = (await Obstacle.closure(of: state, in: store), clock.now())
    } else {
      blackoutReadAt = nil
    }
    if found != blackout { version += 1 }
    blackout = found
  }

  /// Reads the latest output of the few running actions that a page shows.
  private func readLastLines(
    _ printed: [AttemptKey: (stream: OutputStream, end: OutputPosition)]
  ) async throws(JournalError) {
    for (key, place) in printed.filter({ state.attempts[$0.key]?.isInFlight ?? false }).prefix(8) {
      guard let task = state.attempts[key]?.task else { continue }
      var start = place.end
      start.offset = max(0, start.offset - 1024)
      let pieces = try await store.output(
        of: summary.id, key: key, place.stream, from: start, limit: 1024)
      for case .bytes(let bytes, _) in pieces { liveProgress.printed(task, bytes) }
    }
  }
}
