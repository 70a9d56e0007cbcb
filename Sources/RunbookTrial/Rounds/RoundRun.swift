import Glibc
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookRehearsal
import RunbookReport
import RunbookSystem

/// The engine of one round: the same as that of `reprise run`, but confined to the trial's hosts.
struct RoundRun: Sendable {
  let hosts: TrialHosts
  private let transport: TappedTransport
  private var options: DriveOptions = DriveOptions()

  init(_ hosts: TrialHosts, _ test: TestCase) {
    self.hosts = hosts
    transport = TappedTransport(hosts.transport)
    options.confirmsAll = Person.current.description
    options.answers = test.presetAnswers(for: hosts.plan)
  }

  func begin() async throws(JournalError) -> RunSession {
    try await RunSession.begin(
      hosts.store, plan: hosts.plan, sources: hosts.sources, binding: hosts.binding,
      connection: hosts.connection, options: options)
  }

  /// Nil if the run has ended.
  func resume(_ run: String) async throws(JournalError) -> RunSession? {
    try? await RunSession.resume(hosts.store, run: run, { _ in ResumeOptions() }, options: options)
      .get()
  }

  /// Nil if the run is rolled back already.
  func rollBack(_ run: String) async throws(JournalError) -> RunSession? {
    try await RunSession.end(run, as: .undone, in: hosts.store, options: options)
  }

  func drive(
    _ session: RunSession, commits: @escaping @Sendable ([JournalEntry]) async -> Int?,
    reports: @escaping @Sendable () async -> Void
  ) async -> (end: DriveEnd, state: RunState) {
    let reporter = TappedReporter(reporter: SessionReporter(store: hosts.store), tap: reports)
    let result = await drive(
      session.opening, TappedJournal(journal: session.journal, tap: commits), reporter)
    await session.journal.release()
    return result
  }

  /// - Parameter earlier: its questions are asked again, even if a condition would leave them out by now.
  func askChecks(isPatient: Bool = false, as earlier: CheckAnswers = CheckAnswers()) async
    -> CheckAnswers
  {
    let plan = hosts.plan.askingChecks(isPatient: isPatient)
    var answers = await ask(plan)
    let missing = earlier.holds.keys.filter { answers.holds[$0] == nil }
    if !missing.isEmpty { answers.take(missing, from: await ask(plan.withoutConditions)) }
    return answers
  }

  private func ask(_ plan: Plan) async -> CheckAnswers {
    guard plan.steps.contains(where: { !$0.checks.isEmpty }) else { return CheckAnswers() }
    let person = Person.current
    let description = RunDescription(
      id: Self.newName(), runbook: plan.name, title: nil, operator: person.name,
      machine: person.machine,
      directory: Path.absolute(Path.directory(of: plan.origin.file)),
      startsInDirectory: BuiltInRunbooks.file(plan.origin.file) == nil)
    let opener = RunOpening.Opener(
      process: Int(getpid()), epoch: 1, operator: person.description, now: SystemClock().now())
    let opening = RunOpening(beginning: description, plan: plan, binding: hosts.binding, by: opener)
    let journal = MemoryJournal()
    let state = await drive(opening, journal, nil).state
    // A run that has failed keeps its state on the hosts until it is closed.
    var closer = opener
    closer.epoch = 2
    if state.outcome != .succeeded, let closing = try? RunOpening(closing: state, by: closer) {
      _ = await drive(closing, journal, nil)
    }
    return CheckAnswers(state)
  }

  /// Runs an attempt's guards and action again, as `if interrupted rerun` does.
  ///
  /// - Parameter seconds: its timeout, if it has none.
  /// - Returns: the action's exit status; nil if it did not run.
  func repeatAction(_ key: AttemptKey, seconds: Int) async throws(TrialError) -> Int? {
    guard case (let destination, var exchange)? = transport[key] else { return nil }
    exchange.items.removeAll { item in
      if case .probe(let probe) = item {
        probe.stage == .check || probe.stage == .output
      } else {
        false
      }
    }
    exchange.items = exchange.items.map { item in
      if case .action(let script, nil) = item {
        .action(script, timeout: seconds * 1000)
      } else {
        item
      }
    }
    do throws(TransportError) {
      let host = try await HostInquiry.open(
        hosts.transport, to: destination, name: Self.newName(), clock: SystemClock())
      let reply = try await host.ask(exchange, within: 3_600_000)
      await host.close()
      return reply.end.status
    } catch {
      throw .incomparable(destination.target, error.reason)
    }
  }

  private func drive(
    _ opening: RunOpening, _ journal: any Journal, _ reporter: (any Reporter)?
  ) async -> (end: DriveEnd, state: RunState) {
    let driver = RunDriver(
      opening: opening, journal: journal, transport: transport, clock: SystemClock(),
      secrets: hosts.secrets,
      reporter: reporter, files: hosts.files, options: options,
      commands: AsyncStream { $0.finish() })
    return (await driver.drive(), await driver.state)
  }

  private static func newName() -> String {
    "test-" + String(UInt64.random(in: 0...UInt64.max), radix: 36)
  }
}
