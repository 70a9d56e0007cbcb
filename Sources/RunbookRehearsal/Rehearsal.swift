import RunbookCore
import RunbookEngine
import Synchronization

/// One test of a runbook in a simulated fleet: run once undisturbed, then with every kind of interruption.
///
/// Each run uses the real engine; only time, disk and hosts are simulated. An interrupted run starts from a
/// snapshot of the first run's journal and hosts, and stops as soon as it reaches a `Standing` that an
/// earlier run reached. So the total work grows linearly with the length of the run, not quadratically.
package struct Rehearsal: Sendable {
  /// A disturbance of a run. For every kind, the engine is first killed and a new one takes over.
  package struct Interruption: Hashable, Sendable {
    package enum Kind: Hashable, Sendable {
      case kill
      /// The host fails during the action. `isDone`: whether the action took effect, which the
      /// engine can't know.
      case powerCut(isDone: Bool)
      /// A person cancels the run while the action runs, and resumes it.
      case cancel
      /// The first attempt fails.
      case failure
      /// The run is rolled back.
      case rollback
      /// The same, and the host fails while the step is undone.
      case rollbackPowerCut(isDone: Bool)
    }
    package var kind: Kind
    /// The affected task. For `kill` it is used only in messages.
    var place: TestCase.Place?
    /// The engine is killed when the journal holds this many events.
    var event: Int
  }

  /// The result of one run.
  package struct Run: Sendable {
    package var end: End
    /// The state when the run ended or reached a known standing.
    package var state: RunState
    /// The events that this run added.
    package var facts: [Fact]
    /// The actions in effect on the hosts at that point.
    var done: Set<TestCase.Place>
    package var missing: [MissingOutput]
    /// The tasks whose outcome an operator had to decide.
    package var asked: [TaskID: Question]
    var standings: [Standing]
  }

  package struct Question: Sendable {
    var doubt: Doubt
    /// Whether the action is really in effect, as the operator would see on the host.
    var isDone: Bool
    /// The step's checks have passed, although its action has had no effect.
    var isMisleading: Bool
  }

  package struct End: Sendable {
    package var ending: TestCase.Ending
    /// Why the run stopped, if it stopped before the end.
    package var stop: StopReason?
    /// The first failure, if any.
    var reason = ""
    /// The actions that took effect and were not undone.
    package var done: Set<TestCase.Place>
    /// It never came to an end.
    package var isEndless = false
    /// Whether an error found in this run explains its ending.
    var isExplained = false
  }

  /// A snapshot of a simulated run: everything except the engine.
  struct World: Sendable {
    var journal: MemoryJournal.Contents
    var fleet: SimulatedFleet.State
    var hosts: RehearsedHosts.State
    var time: Timestamp
  }

  /// One journal transaction and the world just before it. A run can be resumed from here.
  struct Commit: Sendable {
    /// How many events came before.
    var first: Int
    var world: World
    var entries: [JournalEntry]

    /// The world as it is if the engine is killed when the journal holds `events` events.
    func world(after events: Int) -> World {
      var world = world
      for entry in entries.prefix(events - first) {
        world.journal.append(entry)
      }
      world.journal.facts = []
      return world
    }
  }

  package let test: TestCase
  package let plan: Plan
  /// The run before its first event.
  private let unrun: RunState
  private let thread = OneThread()

  package init(_ test: TestCase, _ plan: Plan, _ binding: Binding) {
    self.test = test
    self.plan = plan
    unrun = RunState(plan: plan, binding: binding)
  }

  /// Runs the test undisturbed. Also returns the commits from which interrupted runs can start.
  func run() async throws -> (run: Run, commits: [Commit]) {
    var fleet = SimulatedFleet.State(choices: Choices(seed: 1), accidents: .init())
    fleet.unreachable = Set(test.silentHosts)
    let start = World(
      journal: .init(state: unrun), fleet: fleet, hosts: .init(), time: ManualClock().now())
    return try await onOneThread { try await drive(nil, in: start, known: [:]) }
  }

  /// - Parameters:
  ///   - commit: the commit at which the engine is killed.
  ///   - known: the endings of earlier runs, by the standings they reached.
  func run(
    _ interruption: Interruption, in commit: Commit, known: [Standing: End]
  ) async throws -> Run {
    try await onOneThread {
      try await drive(interruption, in: commit.world(after: interruption.event), known: known).run
    }
  }

  /// Runs `body` on one thread, so that an interruption is reproducible.
  private func onOneThread<Result: Sendable>(
    _ body: @escaping @Sendable () async throws -> Result
  ) async throws -> Result {
    try await Task(executorPreference: thread, operation: body).value
  }

  private struct Trace {
    /// The journal before the current commit.
    var journal: MemoryJournal.Contents?
    var commits: [Commit] = []
    var standings: [Standing] = []
    /// The ending of an earlier run that reached the same standing.
    var end: End?
    /// A very long run keeps only every second commit, then every fourth, and so on.
    var stride = 1
    var count = 0

    /// Limits the tasks in all kept commits, each of which holds every task. This many take less than a
    /// gigabyte and a few seconds.
    private static let mostTasks = 300_000

    mutating func keep(_ commit: Commit) {
      if count.isMultiple(of: stride) { commits.append(commit) }
      count += 1
      guard commits.count * (commit.world.journal.state?.tasks.count ?? 0) > Self.mostTasks else {
        return
      }
      stride *= 2
      commits = commits.enumerated().filter { $0.offset.isMultiple(of: 2) }.map(\.element)
    }
  }

  private func drive(
    _ interruption: Interruption?, in world: World, known: [Standing: End]
  ) async throws -> (run: Run, commits: [Commit]) {
    let journal = MemoryJournal(world.journal)
    let clock = ManualClock(start: world.time.milliseconds)
    let hosts = RehearsedHosts(test, plan, world.hosts, clock: clock) { key in
      journal.contents.intents[key]?.purpose
    }
    let fleet = SimulatedFleet(world.fleet) { call, _ in hosts.answer(call) }
    let trace = Mutex(Trace(journal: interruption == nil ? world.journal : nil))
    await journal.setWatch { contents, entries in
      if interruption != nil, let state = contents.state, let end = FutileWait.end(in: state, after: entries, test) {
        clock.advance(by: max(0, end.milliseconds - clock.now().milliseconds))
      }
      return trace.withLock { trace in
        if var before = trace.journal {
          let first = before.facts.count
          before.facts = []
          let world = World(
            journal: before, fleet: fleet.state.withLock { $0 }, hosts: hosts.now,
            time: clock.now())
          trace.keep(Commit(first: first, world: world, entries: entries))
          trace.journal = contents
        }
        guard let state = contents.state, let standing = Standing(state, after: entries, hosts)
        else { return true }
        trace.standings.append(standing)
        trace.end = known[standing]
        return trace.end == nil
      }
    }
    var simulation = Simulation(world.journal.state ?? unrun, fleet: fleet, clock: clock)
    simulation.comparesStates = false
    simulation.journal = journal
    simulation.files = RehearsedFiles()
    simulation.secrets = RehearsedSecrets()
    let denied = Set(test.answers.filter { $0.isConfirmed == false }.map(\.step))
    simulation.options.confirmsAll = denied.isEmpty ? "somebody" : nil
    simulation.options.answers = test.presetAnswers(for: plan)

    if let interruption { await prepare(interruption, journal, hosts) }
    var asked: [TaskID: Question] = [:]
    var result = End(ending: .stopped, done: [], isEndless: true)
    var isCancelled = false
    var end = try await begin(interruption, simulation)
    for _ in 0..<Self.mostEngines {
      if let known = trace.withLock({ $0.end }) {
        result = known
        break
      }
      if interruption?.kind == .cancel, !isCancelled, end == .ended(.cancelled) {
        isCancelled = true
        end = try await simulation.drive()
        continue
      }
      let state = await simulation.state
      let options = decisions(state, hosts, denied, &asked)
      let isAnswered =
        !options.accepted.isEmpty || !options.rerun.isEmpty || !options.approved.isEmpty
      if case .stopped = end, isAnswered {
        end = try await simulation.drive(options)
        continue
      }
      result = End(end, state, done: Set(hosts.now.done.keys))
      break
    }
    // Break the reference cycle: the watch holds the hosts, which hold the journal.
    await journal.setWatch(nil)
    let left = hosts.now
    let run = Run(
      end: result, state: await simulation.state, facts: await journal.facts,
      done: Set(left.done.keys), missing: left.missing + (await simulation.state.missingAnswers),
      asked: asked,
      standings: trace.withLock { $0.standings })
    return (run, trace.withLock { $0.commits })
  }

  private static let mostEngines = 50

  private func prepare(
    _ interruption: Interruption, _ journal: MemoryJournal, _ hosts: RehearsedHosts
  ) async {
    guard let place = interruption.place else { return }
    switch interruption.kind {
    case .powerCut(let isDone): hosts.plan(.powerCut(isDone: isDone), for: place, .forward)
    case .cancel:
      hosts.plan(.endless, for: place, .forward)
      await journal.request(.cancel, by: "somebody") { _ in hosts.now.accident == nil }
    case .failure: hosts.plan(.failure, for: place, .forward)
    case .rollbackPowerCut(let isDone): hosts.plan(.powerCut(isDone: isDone), for: place, .rollback)
    case .kill, .rollback: break
    }
  }

  private func begin(
    _ interruption: Interruption?, _ simulation: Simulation
  ) async throws -> DriveEnd {
    switch interruption?.kind {
    // Override points of no return, so that the rollbacks before them are tested too.
    case .rollback, .rollbackPowerCut: try await simulation.rollBack(override: .flag)
    case .kill, .powerCut, .cancel, .failure, nil: try await simulation.drive()
    }
  }

  /// The decisions of a simulated operator who has inspected the hosts.
  private func decisions(
    _ state: RunState, _ hosts: RehearsedHosts, _ denied: Set<StepPath>,
    _ asked: inout [TaskID: Question]
  ) -> ResumeOptions {
    var options = ResumeOptions()
    for id in state.unsettled {
      let isUndone = state.tasks[id].map { $0.undo != .none } ?? false
      let place = TestCase.Place(id, in: state)
      // An operator does not accept an action whose result is wrong, and lets the rollback of a failed one run.
      let isDone = hosts.now.done[place] != nil && (isUndone || !hosts.failsCheck(at: place))
      if let known = state.tasks[id], let doubt = known.doubt {
        let isMisleading = !isUndone && hosts.now.done[place] == nil && known.passesChecks
        asked[id] = Question(doubt: doubt, isDone: isDone, isMisleading: isMisleading)
      }
      let task = TaskName(id.description)
      if isDone != isUndone, state.tasks[id]?.doubt != .actionUnfinished { options.accepted.append(task) } else { options.rerun.append(task) }
    }
    let steps = Set(state.questions.map(\.step)).subtracting(denied)
    options.approved = steps.filter { state.index.step($0)?.askedValue == nil }.sorted()
    return options
  }
}

extension TaskState {
  fileprivate var passesChecks: Bool {
    let answers = lastAnswers.filter { $0.stage == .check }
    return !answers.isEmpty && answers.allSatisfy { $0.answer == .holds }
  }
}

extension Rehearsal.End {
  fileprivate init(_ end: DriveEnd, _ state: RunState, done: Set<TestCase.Place>) {
    self.init(ending: .stopped, reason: Self.reason(state), done: done)
    switch end {
    case .ended(.succeeded): ending = .done
    case .ended(.failed), .ended(.rollbackFailed), .ended(.closed): ending = .failed
    case .ended(.cancelled): ending = .cancelled
    case .ended(.rolledBack): ending = .rolledBack
    case .stopped(let reason): stop = reason
    case .journalFailed: break
    }
  }
}

/// Pretends that every file named by an `upload` exists.
private struct RehearsedFiles: LocalFiles {
  func names(matching source: RemoteFile) -> [String] { ["file"] }

  func render(_ job: TemplateJob) -> Rendering { Rendering(text: "") }

  /// Simulated hosts have only empty files.
  func download(_ source: RemoteFile, to path: String) -> FileDigest {
    FileDigest(size: 0, sha256: "")
  }

  func digest(of path: String) async throws(LocalFileProblem) -> FileDigest {
    FileDigest(size: 1, sha256: String(repeating: "0", count: 64))
  }

  func read(
    _ path: String, at offset: Int, count: Int
  ) async throws(LocalFileProblem) -> [UInt8] {
    Array(repeating: 0, count: min(count, max(0, 1 - offset)))
  }
}

/// Returns a placeholder for each secret. No real secret is read.
private struct RehearsedSecrets: SecretReader {
  func read(_ secret: SecretDeclaration) async throws(SecretProblem) -> [UInt8] {
    Array("rehearsed \(secret.id)".utf8)
  }
}
