import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

extension StartKey: ExpressibleByArgument {}
extension PreviewDigest: ExpressibleByArgument {}
extension StartTime: ExpressibleByArgument {}

/// `reprise run NAME`
struct RunCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Run a runbook.",
    discussion: """
      reprise run hello
      reprise run precheck --inventory runbooks/servers.tsv
      reprise run precheck --identity ~/.ssh/id_ed25519
      reprise run ./repairs/disk.runbook --input size=20
      reprise run precheck --limit db-1,proxies
      reprise run deploy --limit 'web-*,!web-2' --skip warm-cache
      reprise run deploy --input @release.yml --start-at install
      reprise run patroni/switchover --environment prod-eu
      reprise run restart --reason "INC-4711: the workers leak memory"
      reprise run deploy --pause                   ask before each change
      reprise run precheck --queue                 queue it for a standby
      reprise run deploy --at 02:00                later; or --at window
      reprise run deploy --key "$BUILD" --wait     from a pipeline

      Ctrl-C, SIGTERM or a closed terminal detaches: nothing new starts, actions on the hosts keep \
      running, and `reprise resume` reattaches. A second Ctrl-C exits immediately. A closed output \
      pipe does not affect the run.
      """)

  static let isOutputOnly = false

  @Flag(help: "One JSON object per event (\(Documents.json)).") var json = false
  @Flag(help: "Queue the run for `reprise standby`, on whichever machine is free.") var queue =
    false
  @Option(
    name: .customLong("for"),
    help: ArgumentHelp(
      "With --queue: a location that the standby must serve.", valueName: "place"))
  var place: String?
  @Option(help: ArgumentHelp("Why you start it, for the history and the report.", valueName: "text"))
  var reason: String?
  @Option(
    help: ArgumentHelp(
      "Have `reprise serve` or `standby` start it then: \(StartTime.forms), the next one of its environment.", valueName: "time"))
  var at: StartTime?
  @Option(
    help: ArgumentHelp(
      "Start one run for this text, such as a build's number. The same command again follows that run, or continues it.",
      valueName: "text"))
  var key: String?
  @Flag(help: "Wait for a lock, for another run on the same hosts and for answers, instead of exiting.")
  var wait: Bool = false
  @OptionGroup var pause: PauseOption
  /// For `reprise serve`.
  @Option(help: .private) var startKey: StartKey?
  @Option(help: .private) var previewed: PreviewDigest?
  @Flag(help: .private) var scheduled: Bool = false
  @OptionGroup var chosen: ChosenRunbook
  @OptionGroup var driving: DrivingOptions
  @OptionGroup(title: HelpSection.questions) var answers: AnswerOptions
  @OptionGroup(title: HelpSection.common) var consent: ConsentOptions
  @OptionGroup var common: CommonOptions

  mutating func validate() throws {
    if place != nil, !queue { throw ValidationError("--for requires --queue") }
    if let reason, Remark(reason) == nil, !reason.allSatisfy(\.isWhitespace) {
      throw ValidationError("--reason takes \(Remark.rule)")
    }
    if pause.isGiven, queue { throw ValidationError("--pause can't be combined with --queue") }
    if at != nil, pause.isGiven || consent.confirmsAll {
      throw ValidationError("--at can't be combined with --pause or --yes; `reprise approve` answers beforehand")
    }
    if at?.isWindow == true, chosen.environment.name == nil { throw ValidationError("--at window requires --environment") }
    // `--key "$UNSET"` must not make every build the same.
    if let key, !(1...Limits.idempotencyKeyCharacters).contains(key.trimmed.count) {
      throw ValidationError("--key takes 1 to \(Limits.idempotencyKeyCharacters) characters")
    }
    driving.pauses = pause.isGiven
    if wait { driving.waitForAnswers = true }
  }

  @MainActor func execute() async throws -> ExitStatus {
    do {
      var command = self
      command.chosen = try chosen.forCaller(driving)
      if place != nil { try chosen.require(.force, for: "--for") }
      if pause.isGiven { try chosen.require(.operate, for: "--pause") }
      return try await command.startOnce()
    } catch {
      await record(CommandError(error))
      throw error
    }
  }

  var isQueued: Bool { queue || at != nil }

  @MainActor var manner: WatchedRun.Manner {
    WatchedRun.Manner(
      common: common, hosts: chosen.hosts, driving: driving, confirmsAll: consent.confirmsAll,
      isJSON: json, answers: answers.presets)
  }

  /// - Parameter isRepeated: the command has tried before, and has waited since.
  @MainActor func start(with key: StartKey?, isRepeated: Bool = false) async throws -> ExitStatus {
    let (placed, provenance) = try chosen.compile(isRecorded: true)
    let (loaded, binding) = (placed.loaded, try chosen.bind(placed, common.errorStyle))
    let overrides = try chosen.overrides(for: loaded.plan, binding, typed: common.typedCommand)
    let admission = await placed.admission(binding).recalling(common.location)
    let due: Timestamp? = try dueTime(admission, overriding: overrides)
    try admission.admit(overriding: overrides, at: due, further: placed.strayValues(in: chosen.place.directory))
    let resolved = queue && previewed == nil ? binding : try await HostPlaces.resolve(binding, chosen.hosts.access)
    let uploads = previewed == nil && due == nil ? [:] : await PreviewDigest.uploads(of: loaded.plan, binding)
    if let previewed, try previewed != PreviewDigest(of: loaded.plan, resolved, uploads: uploads) {
      Output.error.write("The runbook, its inputs, its hosts or its files have changed since the preview.\n")
      return .stopped
    }
    let manner = manner
    if isQueued, !answers.words.isEmpty {
      throw CommandError.usage(
        "a queued run does not keep --answer",
        help: "answer when it asks: `reprise approve RUN STEP --value VALUE`")
    }
    let plan = loaded.plan
    if plan.asksAnother, !Person.current.isKnown {
      throw CommandError.usage(
        "\(loaded.plan.name) must be approved by someone other than its starter, so you must identify yourself",
        help: Person.help)
    }
    let store = try await common.location.openStore(forNewRun: true)
    let earlier = await EarlierRuns.of(placed.identity, in: store)
    if !isRepeated { manner.output.write(earlier.notice(manner.commands).rendered(manner.style)) }
    let separate: [Line] = earlier.last.flatMap { $0.isOver || wait ? nil : [Line("Starting a new run, separate from \($0.id).")] } ?? []
    let shared = common.location.hostsOfState(among: binding.hosts)
    if !shared.isEmpty, Caller.current == nil {
      Output.error.write(
        "This run works on \(Words.list(shared)), which stores its state. To keep the state elsewhere:  "
          + "reprise run \(loaded.plan.name) --state DIR\n")
    }
    // A standby that serves another place has its own way to the hosts.
    let session = try await RunSession.begin(
      store, plan: plan, sources: loaded.texts, binding: queue && place != nil ? binding : resolved,
      inventory: placed.inventory, limit: chosen.limit.words, connection: chosen.hosts.kept,
      place: place, isQueued: isQueued, due: due,
      listedName: placed.identity.name,
      key: key, overrides: overrides, previewed: uploads, environment: placed.environment,
      admission: admission, provenance: provenance, reason: reason.flatMap(Remark.init), options: manner.driveOptions)
    if isQueued { return try await leave(session) }
    let run = WatchedRun(
      session: session, expected: earlier.lengths,
      introduction: separate + PlaceText.lines(resolved.hosts.filter { $0.containerClient != nil })
        + LimitText.lines(loaded.plan, binding),
      refused: { await record(.journal($0)) }, waitsForLock: wait)
    do {
      return try await run.drive(manner)
    } catch CommandError.collision(let collision)
      where collision.safeguard == .overlap && manner.isAttended && !consent.confirmsAll && !wait
      && Caller.has(.view, on: collision.other)
    {
      let isSame = chosen.given.inputs.isEmpty && chosen.given.inventory == nil && binding.selection == nil
      return try await ask(about: collision, mayResume: isSame && collision.other.identity == placed.identity, key: key)
    }
  }

  private func dueTime(_ admission: Admission, overriding overrides: Set<Safeguard>) throws(CommandError) -> Timestamp? {
    guard let at else { return nil }
    // Without a window in a year, the admission says what keeps it closed now.
    return try at.instant(after: SystemClock.wall, on: .local) ?? admission.nextOpening(overriding: overrides) ?? SystemClock.wall
  }

  /// After Ctrl-C, people type the same command again, and few of them want the work done twice.
  ///
  /// - Parameter mayResume: whether the command names nothing that resuming the other run would ignore.
  @MainActor private func ask(about collision: Collision, mayResume: Bool, key: StartKey?) async throws -> ExitStatus {
    let manner = manner
    manner.output.write([Line("R" + collision.problem.dropFirst() + ".", .attention)].rendered(manner.style))
    let mayGoOn = mayResume && collision.cause != .atWork && collision.other.outcome?.isFinal != true
    // A whole word, because a user who types `n` means "no", not "new".
    let choices = (mayGoOn ? "r: resume that run, " : "") + "another: start a run beside it, Enter: do nothing"
    switch Terminal.answer(to: choices, on: manner.output) {
    case "r" where mayGoOn: return try await goOn(with: collision.other.runID)
    case "another":
      try chosen.require(.force, for: "a run beside another")
      var again = self
      again.chosen.override.given.append(Safeguard.overlap.rawValue)
      return try await again.start(with: key)
    default:
      manner.output.write(Printable.text("N" + collision.remedy(manner.commands).dropFirst()) + "\n")
      return .stopped
    }
  }

  /// Resumes a run like `reprise resume`, with the host options and `--limit` of this command.
  ///
  /// - Parameter isOwn: this very command has started the run, so its `--yes` and `--answer` are meant for it.
  @MainActor func goOn(with run: String, isOwn: Bool = false) async throws -> ExitStatus {
    var command = try ResumeCommand.parse([run])
    (command.hosts, command.driving, command.common) = (chosen.hosts, driving, common)
    if isOwn {
      (command.json, command.answers, command.confirmsQuestions) = (json, answers, consent.confirmsAll)
    } else {
      command.limit = chosen.limit
    }
    return try await command.execute()
  }

  @MainActor private func leave(_ session: RunSession) async throws -> ExitStatus {
    let secrets = session.opening.state.plan.secrets
    if let secret = secrets.first(where: { if case .prompt = $0.source { true } else { false } }) {
      throw CommandError.usage(
        "the secret \(secret.name) comes from a prompt, which a standby can't answer",
        help: "declare it with from file, from env or from command, or run it here")
    }
    try await session.journal.append(session.opening.facts.map { JournalEntry($0) })
    await session.journal.release()
    if json {
      let due: String? = session.opening.state.deferral.until?.rfc3339
      if !wait { Output.standard.writeJSON { $0.fields(("run", session.run), ("state", "queued"), ("startsAt", due)) } }
      return .done
    }
    if let due = session.opening.state.deferral.until {
      let text: DeferralText = DeferralText(state: session.opening.state, until: due, clock: .local, commands: common.commands)
      let need: [Line] = Person.isServed ? [] : [Line("`reprise serve` or `standby` has to be running at that time.", .quiet)]
      Output.standard.write((need + text.lines).rendered(common.style))
      return .done
    }
    let lead = Line(
      "Run \(session.run) is waiting for a `reprise standby`"
        + (place.map { " that serves \($0)" } ?? "") + ". To see it:  ")
    Output.standard.write(
      lead.ending(with: common.commands.show(session.run)).rendered(common.style))
    return .done
  }
}
