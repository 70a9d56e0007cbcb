import Glibc
import RunbookCore
import RunbookEngine
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// Previews, starts and takes over runs on behalf of guests. Each run gets a process of its own, so
/// that it outlives the server.
@MainActor package final class RunLauncher {
  /// A runbook of the directory, with its inputs.
  package struct Request: Sendable {
    /// The caller's words as arguments, without the server's own options.
    package let words: [String]
    /// Who asks for what, without credentials.
    let record: String
    /// What it means if the command refuses `words`. With good inputs, the limit is to blame.
    package let misuse: Refusal.Kind
    /// Whether the limit may leave out a question with named approvers.
    let maySkipApprovals: Bool
    let guest: Invitations.Guest
    var person: String { guest.name }
    let environment: Environment?
    let start: RequestedStart
    let overrides: Set<Safeguard>
    let secrets: HandedSecrets
    /// The inputs with a credential, each with its masked form. A schedule's are not the guest's to see.
    fileprivate let credentials: [String: String]
    /// It starts on the server, like the schedule's own runs.
    fileprivate(set) var isOfSchedule: Bool = false

    package var identity: RunIdentity { start.identity }
  }

  /// What `reprise plan` has printed.
  package struct Preview: Sendable {
    package var program: Program
    /// Nil if the runbook, the inventory or the inputs have mistakes.
    package let digest: PreviewDigest?
  }

  /// Why nothing has started.
  package struct Refusal: Error {
    package enum Kind: Sendable {
      case invalid, invalidRunbook, forbidden, lockHeld, keyReused, busy, failed
      /// The run would differ from its preview.
      case changed
    }
    package let kind: Kind
    package let reason: String

    package init(kind: Kind = .failed, reason: String) {
      self.kind = kind
      self.reason = reason
    }

    /// The refusal of a command that has exited with this status.
    package init(status: Int32?, reason: String, misuse: Kind) {
      let kinds: [ExitStatus: Kind] = [
        .usage: misuse, .runbook: .invalidRunbook, .locked: .lockHeld,
      ]
      self.init(
        kind: status.flatMap(ExitStatus.init(rawValue:)).flatMap { kinds[$0] } ?? .failed,
        reason: reason)
    }
  }

  package let catalog: GuestCatalog
  package var runbooks: RunbookDirectory { catalog.runbooks }
  private let store: any RunStore
  private let location: StateLocation
  let hostFlags: [String]
  let inventory: String?
  package var offered: Offering { catalog.offered }
  let previewLog: LogFile
  /// Resolved at the start: an upgrade replaces the file, and /proc then knows no path for it.
  private let executable: String = RunLauncher.ownPath
  /// Processes that have not taken up their run yet, by their arguments. A second click joins the first.
  private var starting: [[String]: DetachedProgram] = [:]
  private var previews: Int = 0

  /// - Parameters:
  ///   - hostFlags: the command-line options for connecting to hosts.
  ///   - inventory: replaces the inventory that a runbook declares.
  ///   - offered: the runbooks that guests can start; empty means all.
  package init(
    store: any RunStore, location: StateLocation, runbooks: RunbookDirectory, hostFlags: [String],
    inventory: String? = nil, offered: [RunbookPattern] = []
  ) {
    catalog = GuestCatalog(runbooks: runbooks, offered: Offering(offered))
    previewLog =
      location.isDatabase
      ? .standardError : LogFile(path: Path.join(location.state, "previews.log"))
    self.store = store
    self.location = location
    self.hostFlags = hostFlags
    self.inventory = inventory
  }

  package func request(
    for identity: RunIdentity, inputs given: [String: String], secrets: [String: String] = [:],
    limit: String?, steps: StepSelection = StepSelection(),
    overriding overrides: [Safeguard] = [],
    by guest: Invitations.Guest
  ) throws -> Request {
    let inputs = try catalog.inputs(of: identity, for: guest)
    guard overrides.isEmpty || guest.rights.has(.force, for: identity) else {
      throw Refusal(kind: .forbidden, reason: Role.force.lack)
    }
    return try request(
      for: identity, inputs, passing: inputs.admit(given), secrets: secrets, limit: limit,
      steps: steps, overriding: overrides, by: guest)
  }

  /// "Run now". The inputs and the limit are the configuration's, so the rules for a guest's values don't apply to them.
  package func request(
    for schedule: Schedule, secrets: [String: String], overriding further: [Safeguard],
    by guest: Invitations.Guest
  ) throws -> Request {
    let inputs = try catalog.inputs(of: schedule.identity, for: guest)
    guard guest.roles(on: schedule).contains(.start) else {
      throw Refusal(kind: .forbidden, reason: Role.start.lack)
    }
    let mayOverride: Bool = guest.rights.has(.force, for: schedule.identity)
    guard further.isEmpty || mayOverride else {
      throw Refusal(kind: .forbidden, reason: Role.force.lack)
    }
    var result = try request(
      for: schedule.identity, inputs, passing: schedule.inputs, secrets: secrets,
      limit: schedule.limit, steps: StepSelection(),
      overriding: mayOverride ? (schedule.overrides + further).withoutRepeats : [], by: guest)
    result.isOfSchedule = true
    return result
  }

  private func request(
    for identity: RunIdentity, _ inputs: GuestInputs, passing passed: [String: String],
    secrets: [String: String], limit: String?, steps: StepSelection,
    overriding overrides: [Safeguard], by guest: Invitations.Guest
  ) throws -> Request {
    if (steps.arguments + [limit ?? ""]).contains(where: { $0.utf8.contains(0) }) {
      throw Refusal(kind: .invalid, reason: "A value must not contain a NUL character.")
    }
    if steps.arguments.contains(where: { $0.hasSuffix("=") }) {
      throw Refusal(kind: .invalid, reason: "The name of a step is empty.")
    }
    let start: [String] =
      [identity.name] + (identity.environment.map { ["--environment=" + $0] } ?? [])
    func words(_ shown: (String) -> String) -> [String] {
      start + passed.sorted { $0.key < $1.key }.map { "--input=\($0.key)=\(shown($0.value))" }
        + (limit.flatMap { $0.isEmpty ? nil : ["--limit=" + $0] } ?? []) + steps.arguments
        + overrides.map(\.argument)
    }
    let mask = CredentialMask(
      inputs.plan, Binding(hosts: [], groups: [:], inputs: passed.mapValues(Value.string)))
    let record = ([guest.name, "previewed"] + words { mask($0) }).map(Commands.quoted).joined(
      separator: " ")
    let isLimitToBlame = (limit?.isEmpty == false || !steps.isEmpty) && inputs.areValid(passed)
    return Request(
      words: words { $0 }, record: record, misuse: isLimitToBlame ? .failed : .invalid,
      maySkipApprovals: guest.rights.has(.force, for: identity), guest: guest,
      environment: try identity.environment.map(Environment.named),
      start: RequestedStart(identity: identity, inputs: passed, limit: limit, steps: steps),
      overrides: Set(overrides),
      secrets: try HandedSecrets(secrets, for: inputs.plan),
      credentials: Dictionary(passed.values.map { ($0, mask($0)) }) { $1 }.filter {
        $0.key != $0.value
      })
  }

  /// The run as it would begin, with its hosts.
  func fleet(of request: Request) async throws -> RunState {
    let directory: String = runbooks.path
    let inventory: String? =
      request.environment == nil ? self.inventory : request.environment?.inventory
    return try await blocking { () -> Result<RunState, Refusal> in
      do throws(CommandError) {
        let (plan, binding) = try request.start.bound(
          in: directory, inventory: inventory, request.environment)
        return .success(RunState(plan: plan, binding: binding))
      } catch {
        return .failure(Refusal(kind: .invalid, reason: error.sentence(withHelp: true)))
      }
    }.get()
  }

  /// Runs `reprise plan`, for a `ForecastTable` or as JSON.
  package func forecast(_ request: Request, asJSON: Bool) async throws -> Preview {
    var program = try await preview(
      ["plan", "--with-digest"] + (asJSON ? [] : ["--as-table"]) + arguments(request),
      asJSON: asJSON, record: request.record,
      environment: variables(for: request.person, request.secrets))
    for (value, masked) in request.credentials where request.isOfSchedule {
      program.output.replace(value.utf8, with: masked.utf8)
      program.errors.replace(value, with: masked)
    }
    let line = program.output.prefix { $0 != UInt8(ascii: "\n") }
    let digest = PreviewDigest(argument: String(decoding: line, as: UTF8.self))
    if digest != nil { program.output = Array(program.output.dropFirst(line.count + 1)) }
    return Preview(program: program, digest: digest)
  }

  func differences(of run: String, asJSON: Bool, for person: String) async throws -> Program {
    let record = [person, "compared", run].map(Commands.quoted).joined(separator: " ")
    return try await preview(
      ["diff", run] + (asJSON ? [] : ["--as-table"]) + hostFlags, asJSON: asJSON, record: record,
      environment: variables(for: person, .none))
  }

  private func preview(
    _ arguments: [String], asJSON: Bool, record: String, environment: [String: String]
  ) async throws -> Program {
    guard previews < Limits.previews else {
      throw Refusal(kind: .busy, reason: "\(Limits.previews) previews are already running.")
    }
    // A preview runs checks on the hosts, and leaves no run.
    if let problem = previewLog.append(record) {
      throw Refusal(reason: "The preview can't be recorded: \(problem)")
    }
    previews += 1
    defer { previews -= 1 }
    let (program, words) = (executable, arguments + [asJSON ? "--json" : "--color=always"])
    return try await blocking { () -> Result<Program, Refusal> in
      do throws(Program.Failure) {
        return .success(
          try Program.run(program, words, environment: environment, seconds: Limits.previewSeconds))
      } catch {
        if case .reason(let reason) = error { return .failure(Refusal(reason: reason)) }
        return .failure(
          Refusal(reason: "`reprise \(arguments[0])` did not finish within two minutes."))
      }
    }.get()
  }

  /// Starts a run, unless this person's key already has.
  ///
  /// - Parameter previewed: the only runbook, inputs and hosts that may start; nil accepts any.
  /// - Parameter time: a `StartTime`.
  package func start(
    _ request: Request, previewed: PreviewDigest?, reason: String? = nil, at time: String? = nil,
    as person: String, idempotencyKey: [String]
  ) async throws -> (run: String, isNew: Bool) {
    let remark: Remark? = reason.flatMap(Remark.init)
    if remark == nil, reason?.allSatisfy(\.isWhitespace) == false {
      throw Refusal(kind: .invalid, reason: "A reason must have \(Remark.rule).")
    }
    let later: [String] = time.map { ["--at=" + $0] } ?? []
    let key = StartKey(key: [person] + idempotencyKey, request: request.words + later)
    func started() async throws -> String? {
      guard let run = try await key.run(in: store) else { return nil }
      if run.isSame { return run.id }
      throw Refusal(
        kind: .keyReused, reason: "This key has started run \(run.id), with a different request.")
    }
    if let run = try await started() { return (run, false) }
    let blackout = await request.start.blackout(
      in: runbooks.path, inventory: inventory, overriding: request.overrides, store)
    if let blackout, time == nil {
      throw RunControl.Refusal.blackout(blackout)
    }
    // With a shared database, leave the run to a standby. A typed secret could reach that only by being stored.
    let isQueued: Bool = location.isDatabase && request.secrets.isEmpty && !request.isOfSchedule
    let mode = isQueued ? "--queue" : "--wait-for-answers"
    let why: [String] = remark.map { ["--reason=" + $0.text] } ?? []
    let command =
      ["run", mode, "--start-key", key.description] + arguments(request)
      + (previewed.map { ["--previewed=\($0)"] } ?? []) + why + later
    return try await launch(
      command, as: person, for: request.guest, secrets: request.secrets, misuse: request.misuse
    ) {
      program in
      let hasStopped = program.exitStatus == ExitStatus.stopped.rawValue
      if let run = try await started() { return run }
      // Only a different digest makes it stop before there is a run.
      if hasStopped { throw Refusal(kind: .changed, reason: program.complaint) }
      return nil
    }
  }

  /// Returns once the key has a run, or the record of a refusal. The run starts here and not in a queue, where a lock that it
  /// can't get would go unnoticed.
  func start(_ schedule: Schedule, key: StartKey) async throws {
    let command =
      ["run", "--scheduled", "--wait-for-answers", "--start-key=\(key)"] + schedule.arguments
      + options(in: schedule.identity.environment)
    _ = try await launch(command, as: schedule.person, secrets: .none, misuse: .failed) { _ in
      try await key.run(in: store)?.id
    }
  }

  /// Starts a command such as `resume` on a run without an owner. It fails if the run has changed since
  /// `run` was read.
  func takeOver(
    _ run: RunSummary, _ arguments: [String], as person: String,
    for guest: Invitations.Guest? = nil, secrets: HandedSecrets = .none
  ) async throws {
    let command =
      arguments + [run.id, "--wait-for-answers", "--expected-events=\(run.eventCount)"] + hostFlags
    _ = try await launch(command, as: person, for: guest, secrets: secrets, misuse: .failed) {
      program in
      let next = try await store.facts(of: run.id, after: run.eventCount, limit: 32).first {
        !$0.fact.event.isAnnotation
      }
      guard case .ownerTook(_, let process, _, _, _)? = next?.fact.event else { return nil }
      guard process == program.process else { throw RunControl.Refusal.stale }
      return run.id
    }
  }

  /// Runs a command of the service itself to its end. Returns what it has complained of, if it has failed.
  func perform(_ arguments: [String], as person: String) async throws -> String? {
    let program = try spawn(arguments + hostFlags, environment: variables(for: person, .none))
    while !program.hasEnded { try await Task.sleep(for: .milliseconds(200)) }
    return program.exitStatus == 0 ? nil : program.complaint
  }

  private func arguments(_ request: Request) -> [String] {
    request.words + options(in: request.environment?.name)
      + (request.maySkipApprovals ? [] : ["--keep-approvals"])
  }

  private func options(in environment: String?) -> [String] {
    ["--runbooks", runbooks.path] + hostFlags
      + (inventory.map { environment == nil ? ["--inventory", $0] : [] } ?? [])
  }

  /// Not arguments, which every user of the machine can read.
  func variables(for person: String, _ secrets: HandedSecrets) -> [String: String] {
    secrets.variables.merging([
      StateLocation.stateVariable: location.state, Person.servedVariable: person,
      "LC_ALL": "C.UTF-8",
    ]) { $1 }
  }

  /// Starts a process, or joins the same one of this person, and waits until it has taken up its run.
  ///
  /// - Parameter guest: nil if the service acts for itself, and so may hear of any run.
  private func launch(
    _ arguments: [String], as person: String, for guest: Invitations.Guest? = nil,
    secrets: HandedSecrets, misuse: Refusal.Kind,
    run: (DetachedProgram) async throws -> String?
  ) async throws -> (run: String, isNew: Bool) {
    let name = [person] + arguments
    // No `await` until the process is noted, so that no other request can start it too.
    let isNew = starting[name] == nil
    let program =
      try starting[name] ?? spawn(arguments, environment: variables(for: person, secrets))
    starting[name] = program
    defer { if isNew { starting[name] = nil } }
    let clock = SystemClock()
    let deadline = clock.now() + 45_000
    while clock.now() < deadline {
      let hasExited = program.hasEnded
      if let id = try await run(program) { return (id, isNew) }
      if hasExited {
        let collision = await Blackout(collisionIn: program.complaint) { id in
          guard let guest else { return true }
          return (try? await store.summary(of: id)).map(guest.sees) == true
        }
        if let collision { throw RunControl.Refusal.blackout(collision) }
        throw Refusal(
          status: program.exitStatus,
          reason: program.complaint.isEmpty ? "Nothing was started." : program.complaint,
          misuse: misuse)
      }
      await clock.sleep(until: clock.now() + 100)
    }
    throw Refusal(
      reason: "The process is still starting. Look at the list of runs before you try again.")
  }

  func spawn(_ arguments: [String], environment: [String: String], input: Int32? = nil) throws
    -> DetachedProgram
  {
    do {
      return try DetachedProgram(executable, arguments, environment: environment, input: input)
    } catch {
      throw CommandError.usage(
        "cannot start \(executable): \(error)", help: "restart `reprise serve`")
    }
  }

  /// The path of this executable, even if it was started through PATH.
  private static let ownPath: String = {
    guard let path = realpath("/proc/self/exe", nil) else { return CommandLine.arguments[0] }
    defer { free(path) }
    return String(cString: path)
  }()
}
