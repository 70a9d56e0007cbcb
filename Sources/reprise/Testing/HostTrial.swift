import Glibc
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookRehearsal
import RunbookReport
import RunbookSystem

/// Tests a runbook on real test hosts. Ordinary `reprise` processes run it, are killed midway, resume it and
/// roll it back; then the files on the hosts are compared.
@MainActor struct HostTrial {
  struct Manner {
    /// Absolute.
    var inventory: String
    var hosts: HostOptions
    var common: CommonOptions
    /// The directories whose files are compared.
    var places: [String]
    /// How often the engine is killed.
    var kills: Int
    var confirmsAll: Bool
  }

  /// Asks for consent if steps without hosts would change this machine, which nobody expects of a trial.
  static func agree(to plan: Plan, _ manner: Manner) throws(CommandError) {
    var steps: [StepPath] = []
    plan.forEachStep { if $0.group == nil, $0.changesHost { steps.append($0.path) } }
    if steps.isEmpty || manner.confirmsAll { return }
    let what =
      "\(plan.name) changes this machine too, several times: \(Words.list(steps, most: 12))"
    guard Terminal.isAttended, Terminal.isYes(to: what + ". Continue?") else {
      throw .usage(what, help: "nothing was run; pass --yes to allow it")
    }
  }

  private let plan: Plan
  private let binding: Binding
  private let test: TestCase
  /// Absolute.
  private let file: String
  private let manner: Manner
  /// The temporary state directory of the trial. It is removed if the trial passes.
  private let state: String

  static func findings(
    of test: TestCase, _ loaded: RunbookDirectory.Loaded, _ manner: Manner
  ) async throws -> [RehearsalFinding] {
    let trial = try HostTrial(test, loaded, manner)
    let findings = try await trial.findings()
    _ = await trial.survey { (_, survey) throws(TransportError) in try await survey.forget() }
    if !findings.contains(where: \.isError) {
      _ = try? Program.run("rm", ["-rf", "--", trial.state], seconds: 60)
    }
    return findings
  }

  private init(
    _ test: TestCase, _ loaded: RunbookDirectory.Loaded, _ manner: Manner
  ) throws(CommandError) {
    self.test = test
    self.manner = manner
    plan = loaded.plan.withoutPeople
    binding = try RunbookDirectory.bind(loaded, inventory: manner.inventory, inputs: test.inputs)
      .binding
    file = Path.whole(loaded.plan.origin.file)
    let directory = Terminal.environment("TMPDIR") ?? "/tmp"
    var template = Array("\(directory)/reprise-test-XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else {
      throw .output(reason: "no temporary directory: " + String(cString: strerror(errno)))
    }
    state = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }

  private static let patience = 3600
  /// The environment variable that tells `run` that it is part of a trial.
  static let variable = "REPRISE_TRIAL"

  /// The numbers of the file snapshots taken on the hosts.
  private enum Look { static let before = 0, run = 1, rollback = 2, secondRun = 3, twice = 4 }

  private func findings() async throws -> [RehearsalFinding] {
    guard let clocks = await look(Look.before) else { return [Self.unreachable] }
    var findings = await checksThatHold()
    Output.error.write(
      "If this is interrupted, undo its changes with:  reprise rollback \(plan.name) --state "
        + Commands.quoted(state) + "\n")
    let (run, problem) = try await self.run(crashAfter: nil)
    if let problem { return findings + [problem] }
    guard let run, await look(Look.run) != nil else { return findings + [Self.unreachable] }
    let whole = try await state(of: run)
    guard whole.barrier().isEmpty else {
      Output.error.write(
        "The run has crossed a point of no return, so it is neither rolled back nor repeated.\n")
      return findings
    }
    findings += try await rolledBack(run, whole, clocks, timed: Look.run)
    // Stop if the rollback left changes behind: every further run would start from them.
    guard !findings.contains(where: \.isError) else { return findings }

    var hasDied = false
    for event in await eventsToDieAfter(whole) {
      let (run, problem) = try await self.run(crashAfter: event)
      if let problem { return findings + [problem] }
      guard let run else { continue }
      guard await look(Look.secondRun) != nil else { return findings + [Self.unreachable] }
      hasDied = true
      findings += try await rolledBack(
        run, try await state(of: run), clocks, timed: Look.secondRun)
      guard !findings.contains(where: \.isError) else { return findings }
    }
    if hasDied { findings += try await differencesAfterTwo(clocks) }
    return findings
  }

  private static let unreachable = RehearsalFinding(
    text: "the test hosts can't be inspected", remedy: "fix the errors above first")

  // MARK: - Runs

  /// Runs the runbook to its end. With `event`, the engine is killed after that event and the run is resumed.
  private func run(
    crashAfter event: Int?
  ) async throws -> (run: String?, problem: RehearsalFinding?) {
    var words = ["run", file, "--inventory", manner.inventory, "--yes"]
    for (name, value) in test.inputs.sorted(by: { $0.key < $1.key }) {
      words += ["--input", "\(name)=\(value)"]
    }
    let first = try reprise(words + answers(in: nil) + manner.hosts.kept, crashAfter: event)
    guard let store = try? await StateLocation.openStore(state) else {
      return (nil, problem("it", first))
    }
    let run = try await store.find(nil)
    if first.exitStatus == 0 { return (run.id, nil) }
    guard event != nil, !run.isOver else { return (run.id, problem("it", first)) }
    let open = answers(in: try await state(of: run.id))
    let resumed = try reprise(["resume", run.id, "--yes"] + open)
    if resumed.exitStatus == 0 { return (run.id, nil) }
    return (
      run.id, problem("when reprise is killed after event \(event ?? 0) and resumed, it", resumed)
    )
  }

  /// The test's values for each `ask` that the run has not answered yet, as arguments.
  private func answers(in run: RunState?) -> [String] {
    let index = PlanIndex(plan)
    return test.presetAnswers(for: plan).flatMap { answer -> [String] in
      guard case .every(let step) = answer.target, run?.tasks[TaskID(step)]?.confirmedBy == nil,
        let name = index.step(step)?.askedValue?.name
      else { return [] }
      return ["--answer", "\(name)=\(answer.text)"]
    }
  }

  private func problem(_ what: String, _ ended: Program) -> RehearsalFinding {
    let text = String(decoding: ended.output, as: UTF8.self) + ended.errors
    Output.error.write(text)
    return RehearsalFinding(
      text: "\(what) exits with \(ended.exitStatus) on the test hosts",
      remedy: "`reprise history --state \(Commands.quoted(state))` has the details")
  }

  private func reprise(
    _ words: [String], crashAfter event: Int? = nil
  ) throws(CommandError) -> Program {
    var variables = ["LC_ALL=C.UTF-8", "NO_COLOR=1", Self.variable + "=1"]
    if let event { variables.append("REPRISE_CRASH_AFTER_EVENT=\(event)") }
    let program = Path.whole("/proc/self/exe")
    do throws(Program.Failure) {
      return try Program.run(
        "env", variables + [program] + words + ["--state", state], seconds: Self.patience)
    } catch {
      throw .usage(
        "reprise \(words[0]) did not finish within \(Self.patience / 60) minutes",
        help: "`reprise history --state \(Commands.quoted(state))` shows how far it got")
    }
  }

  private func state(of run: String) async throws -> RunState {
    try await StateLocation.openStore(state).state(of: run)
  }

  /// Picks the events to crash after: starts of actions, spread over the run.
  private func eventsToDieAfter(_ run: RunState) async -> [Int] {
    var found: [Int] = []
    var count = 0
    let store = try? await StateLocation.openStore(state)
    try? await store?.forEachFact(of: run.runID) { (stored: StoredFact) throws(JournalError) in
      count += 1
      guard case .attemptStarted(let id, let attempt) = stored.fact.event,
        attempt.purpose == .forward, run.index.step(id.step)?.changesHost ?? false
      else { return }
      found.append(count)
    }
    guard manner.kills > 0, !found.isEmpty else { return [] }
    let stride = max(1, (found.count + manner.kills - 1) / manner.kills)
    return found.enumerated().filter { $0.offset % stride == 0 }.map(\.element)
  }

  // MARK: - What is left

  /// Rolls a run back, and compares the hosts with the first snapshot.
  private func rolledBack(
    _ run: String, _ whole: RunState, _ clocks: [String: Int], timed: Int
  ) async throws -> [RehearsalFinding] {
    let undone = try reprise(["rollback", run, "--yes"])
    if undone.exitStatus != 0 { return [problem("its rollback", undone)] }
    guard await look(Look.rollback) != nil else { return [Self.unreachable] }
    let changes = await changes(from: Look.before, to: Look.rollback, timed: timed)
    return findings(changes, whole, clocks) { step, host, change in
      guard step.canBeUndone else { return nil }
      return RehearsalFinding(
        step: step.path,
        text: "after its rollback \(change.path) on \(host) is \(Self.word(change.what))",
        remedy: "make its `rollback` restore the previous state")
    }
  }

  private static func word(_ what: String) -> String {
    what == "new" ? "still there" : what == "gone" ? "still missing" : "still modified"
  }

  /// Attributes each change to the step that was running when it was made, and collects the findings. Changes
  /// that no step of the run made are ignored.
  private func findings(
    _ changes: [(host: String, FileSurvey.Change)], _ run: RunState, _ clocks: [String: Int],
    _ finding: (Step, String, FileSurvey.Change) -> RehearsalFinding?
  ) -> [RehearsalFinding] {
    var findings: [RehearsalFinding] = []
    for (host, change) in changes {
      let time = change.time.milliseconds - (clocks[host] ?? 0)
      /// Milliseconds between the change and the attempt; 0 if the change was made during it.
      func distance(_ attempt: AttemptState) -> Int {
        max(
          0, attempt.startedAt.milliseconds - time,
          time - (attempt.endedAt ?? attempt.startedAt).milliseconds)
      }
      // Allow one second of error: a slow reply makes the host's clock seem behind.
      let attempt = run.attempts.values.filter {
        run.site(of: $0.task).name == host && $0.attempt.purpose == .forward && distance($0) < 1000
      }.min { (distance($0), $1.startedAt) < (distance($1), $0.startedAt) }
      guard let step = attempt.flatMap({ run.index.step($0.task.step) }), step.changesHost,
        let found = finding(step, host, change), !findings.contains(found)
      else { continue }
      findings.append(found)
    }
    return findings
  }

  // MARK: - Files

  private func survey(
    _ body: (RunbookCore.Host, FileSurvey) async throws(TransportError) -> Void
  ) async -> Bool {
    let visits = HostVisits(hosts: manner.hosts, common: manner.common, purpose: "test")
    let status = await visits.forEach(binding.hosts.map(Destination.remote)) { (place, inquiry) throws(TransportError) in
      guard case .remote(let place) = place else { return }
      let name = "\(Path.name(of: state)).\(place.name)"
      try await body(place, FileSurvey(inquiry, name: name, places: manner.places))
    }
    return status == .done
  }

  /// Takes a snapshot of every host.
  ///
  /// - Returns: how many milliseconds each host's clock is ahead of ours; nil if a snapshot failed.
  private func look(_ number: Int) async -> [String: Int]? {
    var clocks: [String: Int] = [:]
    let clock = SystemClock()
    let isDone = await survey { (host, survey) throws(TransportError) in
      let time = try await survey.look(number)
      clocks[host.name] = time.milliseconds - clock.now().milliseconds
    }
    return isDone ? clocks : nil
  }

  private func changes(
    from first: Int, to last: Int, timed: Int
  ) async -> [(host: String, FileSurvey.Change)] {
    var found: [(host: String, FileSurvey.Change)] = []
    _ = await survey { (host, survey) throws(TransportError) in
      found += try await survey.changes(from: first, to: last, timed: timed).map { (host.name, $0) }
    }
    return found
  }

  // MARK: - Other plans

  /// Drives a modified plan in this process, with a journal in memory.
  private func drive(_ plan: Plan, thenRollBack: () async -> Void = {}) async throws -> RunState {
    let clock = SystemClock()
    let transport = SessionTransport(manner.hosts.access, hiding: plan.secretVariables)
    let directory = Path.absolute(Path.directory(of: file))
    do throws(SecretProblem) {
      try await SudoLogin.prepare(
        RunState(plan: plan, binding: binding), directory: directory,
        asks: manner.hosts.askSudoPassword)
    } catch {
      await transport.shutDown()
      throw CommandError.secret(error)
    }
    let person = Person.current
    func opener(_ epoch: Int) -> RunOpening.Opener {
      RunOpening.Opener(
        process: Int(getpid()), epoch: epoch, operator: person.description, now: clock.now())
    }
    let journal = MemoryJournal()
    var options = DriveOptions()
    options.confirmsAll = person.description
    options.answers = test.presetAnswers(for: plan)
    func state(after opening: RunOpening) async -> RunState {
      let driver = RunDriver(
        opening: opening, journal: journal, transport: transport, clock: clock,
        secrets: SecretReading(plan, opening.state.binding, directory: directory),
        files: LocalFileReading(), options: options,
        commands: AsyncStream { $0.finish() })
      _ = await driver.drive()
      return await driver.state
    }
    let description = RunDescription(
      id: "test-\(clock.now().milliseconds)-\(getpid())", runbook: plan.name, title: plan.title,
      operator: person.name, machine: person.machine, directory: directory, leavesNotes: true,
      startsInDirectory: true)
    let run = await state(
      after: RunOpening(beginning: description, plan: plan, binding: binding, by: opener(1)))
    await thenRollBack()
    if plan.hasRollbacks, let undoing = try? RunOpening(rollingBack: run, by: opener(2)) {
      _ = await state(after: undoing)
    }
    await transport.shutDown()
    return run
  }

  /// Checks that hold before their action has done anything.
  private func checksThatHold() async -> [RehearsalFinding] {
    guard let run = try? await drive(plan.askingChecks) else { return [] }
    var steps: [StepPath] = []
    plan.forEachStep { step in
      guard step.changesHost, step.checks.contains(where: \.isAskedOnHost) else { return }
      let tasks = run.tasks.values.filter { $0.id.step == step.path }
      if !tasks.isEmpty, tasks.allSatisfy({ $0.outcome == .done }) { steps.append(step.path) }
    }
    return steps.map { step in
      RehearsalFinding(
        isError: false, step: step,
        text:
          "its `check` already passes before the action, so it proves nothing after an interruption",
        remedy: "make the `check` test what the step changes")
    }
  }

  /// Checks `if interrupted rerun` steps: running twice must leave the same files as running once.
  private func differencesAfterTwo(_ clocks: [String: Int]) async throws -> [RehearsalFinding] {
    let twice = plan.runningTwice
    guard twice != plan else { return [] }
    let run = try await drive(twice) { _ = await look(Look.twice) }
    // Ignore files that differ between two normal runs, for example by a timestamp or a process id.
    let usual = await changes(from: Look.run, to: Look.secondRun, timed: Look.secondRun)
    let known = Set(usual.map { $0.host + "\t" + $0.1.path })
    let changes = await changes(from: Look.run, to: Look.twice, timed: Look.twice)
      .filter { !known.contains($0.host + "\t" + $0.1.path) }
    return findings(changes, run, clocks) { step, host, change in
      guard step.rerunIfInterrupted else { return nil }
      return RehearsalFinding(
        step: step.path,
        text:
          "it has `if interrupted rerun`, but a second run changes \(change.path) on \(host)",
        remedy: "remove that, or make the action idempotent")
    }
  }
}

extension Plan {
  fileprivate var hasRollbacks: Bool {
    var hasRollbacks = false
    forEachStep { if $0.canBeUndone { hasRollbacks = true } }
    return hasRollbacks
  }
}

extension TestCase {
  /// Whether the test can run on real hosts. Their answers can't be scripted, so everything must
  /// go well in it.
  var fitsRealHosts: Bool {
    let endsWell = expectations.allSatisfy { expectation in
      if case .ending(let ending) = expectation.subject { ending == .done } else { true }
    }
    return endsWell && silentHosts.isEmpty
      && answers.allSatisfy { answer in
        answer.isConfirmed != false
          && [answer.requires, answer.unless, answer.checks, answer.actions, answer.rollbacks]
            .allSatisfy(\.isEmpty)
      }
  }
}
