import Dispatch
import Glibc
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem
import Synchronization

/// Resumes runs that have no owner, each in its own `reprise resume RUN` process.
///
/// A class because it owns those processes.
@MainActor package final class Standby {
  private struct Work {
    var process: ChildProcess
    var reservation: Reservation
    var position: Int
  }

  package let store: any RunStore
  private let options: [String]
  /// The state's location. Passed in the environment, since anyone can read a process's arguments.
  private let place: String
  private let atMost: Int
  private let serves: Set<String>
  private let style: Style
  private let clock = SystemClock()
  private let beginning: Timestamp
  private var atWork: [String: Work] = [:]
  /// Runs that this standby does not retry until the given time, unless their event count changes.
  private var refused: [String: (events: Int, until: Timestamp)] = [:]
  private var problem: String?
  private var isOnlyForAnswered: Bool = false
  /// Milliseconds for which an answered run is left to a `reprise resume` that follows the `reprise approve`.
  private static let courtesy: Int = 10_000

  /// Milliseconds for which an interrupted run is resumed automatically. After that a person must decide.
  private static let memory = 24 * 3_600_000
  private static let machine = Person.current.machine

  /// - Parameter options: extra arguments for `reprise resume`.
  package init(
    store: any RunStore, options: [String], place: String, atMost: Int, serves: Set<String>,
    style: Style
  ) {
    self.store = store
    self.options = options
    self.place = place
    self.atMost = atMost
    self.serves = serves
    self.style = style
    beginning = clock.now()
  }

  /// Resumes runs until a signal arrives, then makes the child processes detach from theirs.
  ///
  /// - Parameter leavesRunning: the children continue instead.
  package func stand(leavesRunning: Bool) async throws {
    let isEnding = Ending()
    say("Standing by" + (serves.isEmpty ? "" : " for " + serves.sorted().joined(separator: ", ")))
    while !isEnding.isAsked {
      await reapChildren()
      do {
        try await takeUp()
        if problem != nil { say("The state is reachable again") }
        problem = nil
      } catch {
        // Report an error once, however long it lasts.
        let text = ErrorText(commands: Commands(), style: .plain).text(CommandError(error))
        if text != problem { say(text.split(separator: "\n").first.map(String.init) ?? "") }
        problem = text
      }
      // A run that has ended makes room for the next one at once.
      for _ in 0..<10
      where !isEnding.isAsked && !atWork.values.contains(where: { $0.process.hasEnded }) {
        await clock.sleep(until: clock.now() + 100)
      }
    }
    if leavesRunning { return }
    for work in atWork.values { work.process.end() }
    let deadline = clock.now() + 30_000
    while !atWork.isEmpty {
      // A second signal ends a child at once, like a second Ctrl-C.
      if clock.now() > deadline { for work in atWork.values { work.process.end() } }
      await reapChildren()
      await clock.sleep(until: clock.now() + 50)
    }
  }

  /// For `reprise serve`: continues only the runs whose question has been answered, or whose time has come. Their processes outlive this one.
  package func continueAnswered() {
    isOnlyForAnswered = true
    Task {
      while (try? await Task.sleep(for: .seconds(2))) != nil {
        await reapChildren()
        // The server's pages and its health check report a state that can't be read.
        try? await takeUp()
      }
    }
  }

  /// Collects the children that have exited, reports their runs and frees their slots.
  private func reapChildren() async {
    for (id, work) in atWork {
      guard let status = work.process.exitStatus else { continue }
      atWork[id] = nil
      work.reservation.giveUp()
      guard let now = try? await store.summary(of: id) else { continue }
      say("run \(id) of \(now.identity): " + now.word)
      // Its next question has been answered already.
      if now.state == .stopped(.answered), now.position > work.position { continue }
      // Retry sooner if a lock was held, since it may be released any moment.
      let pause = status == ExitStatus.locked.rawValue ? 5_000 : 60_000
      refused[id] = (now.position, clock.now() + pause)
    }
  }

  private func takeUp() async throws {
    guard atWork.count < atMost else { return }
    var firstProblem: (any Error)?
    let open: [RunSummary] = try await store.openRuns()
    for (position, run) in open.enumerated() where atWork[run.id] == nil && run.owner == nil {
      guard atWork.count < atMost else { break }
      do {
        if try await waitsForTurn(run, after: open[..<position]) { continue }
        try await takeUp(run)
      } catch {
        // Unless the whole database is unavailable, one run must not hold up the others.
        if case JournalError.away = error { throw error }
        firstProblem = firstProblem ?? error
      }
    }
    if let firstProblem { throw firstProblem }
  }

  /// Deferred runs of one runbook start in the order in which they were queued, so that an older version never follows a newer one.
  private func waitsForTurn(_ run: RunSummary, after earlier: ArraySlice<RunSummary>) async throws
    -> Bool
  {
    guard let due = run.dueAt, due <= SystemClock.wall else { return false }
    for other in earlier where other.identity == run.identity {
      if let time = other.dueAt, time <= SystemClock.wall { return true }
      if other.owner != nil, try await store.state(of: other.id).laterRunsConsent.wasDeferred {
        return true
      }
    }
    return false
  }

  private func takeUp(_ run: RunSummary) async throws {
    if let refused = refused[run.id], refused.events == run.position, clock.now() < refused.until {
      return
    }
    guard try await isForUs(run) else { return }
    if try await store.detailed(run).needsNewerVersion {
      refused[run.id] = (run.position, clock.now() + Self.memory)
      return say(
        "run \(run.id) of \(run.identity): left alone, because a newer reprise has written it")
    }
    guard let reservation = try await store.reserve(run.id) else { return }
    // Since the list was read, another standby may have resumed the run and left it for a person.
    guard try await store.summary(of: run.id).position == run.position else {
      return reservation.giveUp()
    }
    start(run, reservation)
  }

  private func isForUs(_ run: RunSummary) async throws -> Bool {
    switch run.state {
    case .stopped(.answered):
      guard (run.lastEvent + Self.courtesy...run.lastEvent + Self.memory).contains(SystemClock.wall)
      else { return false }
    case .stopped(.deferred(let due)): if SystemClock.wall < due { return false }
    case _ where isOnlyForAnswered: return false
    case .interrupted: if clock.now() > run.lastEvent + Self.memory { return false }
    case .stopped(.queued): break
    case .stopped(.lacking), .stopped(.hostUnreachable):
      // The cause may be gone by now: retry when a standby starts, and every five minutes.
      let isRecentStop = run.lastEvent >= beginning && clock.now() < run.lastEvent + 300_000
      if try await hasGivenUp(run.id, isRecentStop: isRecentStop) {
        // Cache the decision, instead of rereading the same events every round.
        refused[run.id] = (
          run.position, isRecentStop ? run.lastEvent + 300_000 : clock.now() + Self.memory
        )
        return false
      }
    case .running, .stopped, .ended: return false
    }
    guard let place = try await store.source(of: run.id).description.place else { return true }
    return serves.contains(place)
  }

  /// Whether to leave the run alone: its last owner was a person, or the stop is recent (`isRecentStop`) and this
  /// machine's standby has already tried it since a person last owned it.
  private func hasGivenUp(_ run: String, isRecentStop: Bool) async throws -> Bool {
    var standbyMachine: String?
    var machines: Set<String> = []
    try await store.forEachFact(of: run) { stored in
      switch stored.fact.event {
      case .ownerTook(_, _, let name, _, let isStandby):
        standbyMachine = isStandby ? Owner.machine(of: name) : nil
        if !isStandby { machines = [] }
      case .ownerLeft: if let standbyMachine { machines.insert(standbyMachine) }
      default: break
      }
    }
    return standbyMachine == nil || isRecentStop && machines.contains(Self.machine)
  }

  private func start(_ run: RunSummary, _ reservation: Reservation) {
    let nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC)
    defer { close(nowhere) }
    let started = ChildProcess.spawn(
      "/proc/self/exe", ["resume", run.id] + options, input: nil, output: nowhere, errors: 2,
      environment: [Reservation.variable: reservation.word, "REPRISE_STATE": place])
    switch started {
    case .success(let process):
      say("run \(run.id) of \(run.identity): picked up (\(run.word))")
      atWork[run.id] = Work(process: process, reservation: reservation, position: run.position)
    case .failure(.system(let code)):
      reservation.giveUp()
      refused[run.id] = (run.position, clock.now() + 60_000)
      Output.error.write("run \(run.id) can't continue: \(String(cString: strerror(code)))\n")
    }
  }

  private func say(_ text: String) {
    let line = Line(ClockText.local.time(clock.now()) + "  " + text)
    (isOnlyForAnswered ? Output.error : .standard).write([line].rendered(style))
  }
}

/// Whether this process was asked to end: SIGTERM, SIGINT or SIGHUP.
private final class Ending: Sendable {
  private let asked = Mutex(false)
  private let sources: [EventSource]

  init() {
    sources = [SIGTERM, SIGINT, SIGHUP].map { number in
      signal(number, SIG_IGN)
      return EventSource(DispatchSource.makeSignalSource(signal: number))
    }
    for kept in sources {
      kept.source.setEventHandler { [weak self] in self?.asked.withLock { $0 = true } }
      kept.source.resume()
    }
  }

  var isAsked: Bool { asked.withLock(\.self) }
}
