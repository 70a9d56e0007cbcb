import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem
import Synchronization

/// Shows a run that this process does not drive, from its first event, as lines or as JSON.
@MainActor struct FollowedRun {
  let store: any RunStore
  let id: String
  let manner: WatchedRun.Manner

  /// Returns once no process drives the run, or nil after Ctrl-C or SIGTERM.
  ///
  /// - Parameter waitsForStart: a queued run is followed until it has been driven.
  /// - Returns: the run, and whether another person has stopped it or acted with it. An answer does not count.
  func follow(waitsForStart: Bool) async throws -> (run: RunSummary, isTakenOver: Bool)? {
    let isInterrupted: Mutex<Bool> = Mutex(false)
    let interruptions: Interruptions = Interruptions(
      lastWord: manner.commands.show(id), farewell: nil
    ) {
      isInterrupted.withLock { $0 = true }
    }
    interruptions.start(screen: nil)
    defer {
      interruptions.stop()
      interruptions.restoreSignals()
    }
    let source: RunSource = try await store.source(of: id)
    let log: PlainLog = PlainLog(
      state: RunState(plan: source.plan, binding: source.binding), clock: .local,
      commands: manner.commands)
    var renderer: any Renderer =
      manner.isJSON
      ? JSONRenderer(run: id, sequence: 0)
      : PlainRenderer(log: log, style: manner.style, isPatient: true)
    var (sequence, isOthers, isTakenOver): (Int, Bool, Bool) = (0, false, false)
    var tasks: [AttemptKey: TaskID] = [:]
    while true {
      // Check this before reading events, so that the owner's last events are not missed.
      let run: RunSummary = try await store.summary(of: id)
      let page: [StoredFact] = try await store.facts(of: id, after: sequence, limit: 500)
      for stored in page {
        var updates: [RunUpdate] = [.facts([stored.fact])]
        switch stored.fact.event {
        case .ownerTook(_, _, let name, _, let isStandby):
          isOthers = !isStandby && !name.hasPrefix(Person.current.name + "@")
        case .stopRequested(let name): if name != Person.current.signature { isTakenOver = true }
        case .cancelRequested, .rollbackStarted(Instance("")): isTakenOver = true
        case .attemptStarted(let task, let attempt):
          tasks[attempt.key] = task
          if isOthers { isTakenOver = true }
        case .outputReceived(let key, let stream, let generation, let offset, let length):
          guard !manner.isJSON, let task = tasks[key] else { break }
          let pieces: [OutputPiece] = try await store.output(
            of: id, key: key, stream, from: OutputPosition(generation: generation, offset: offset),
            limit: length)
          for case .bytes(let bytes, _) in pieces {
            updates.append(.output(task: task, stream, bytes))
          }
        default: break
        }
        renderer.take(updates.map(ScreenUpdate.engine), at: stored.fact.time)
        sequence = stored.sequence
      }
      guard page.isEmpty else { continue }
      let isQueued: Bool = run.dueAt != nil || run.state == .stopped(.queued)
      if run.owner == nil, !isQueued || !waitsForStart { return (run, isTakenOver) }
      if isInterrupted.withLock(\.self) { return nil }
      try await Task.sleep(for: .milliseconds(200))
    }
  }
}
