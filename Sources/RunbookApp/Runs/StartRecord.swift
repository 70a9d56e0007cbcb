import Glibc
import RunbookCore
import RunbookEngine
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// Writes a `NotStarted`. If the runbook is missing or broken, the receivers of its last run hear of it, or else the
/// environment's and the site's.
package struct StartRecord {
  private var source: RunSource
  private let isCompiled: Bool
  private let inputs: [String: String]
  private let environment: Environment?

  private static let longestReason: Int = 500

  package init(
    _ runbook: String, in directory: String, environment name: String?, inputs: [String: String],
    by person: String
  ) {
    let loaded = try? RunbookDirectory.load(runbook, in: directory)
    let file =
      (try? RunbookDirectory.find(runbook, in: directory))?.file ?? Path.join(directory, runbook)
    let plan = loaded?.plan ?? Self.standIn(for: file)
    let listed =
      RunbookDirectory(path: directory).name(of: file)
      ?? (loaded != nil || runbook.hasSuffix(".runbook") ? nil : runbook)
    var description = RunDescription(
      id: "", runbook: plan.name, title: plan.title, operator: person,
      machine: Person.current.machine,
      directory: Path.absolute(Path.directory(of: plan.origin.file)),
      listedName: listed == plan.name ? nil : listed)
    description.environment = name.flatMap { ConfigurationFile.isName($0) ? $0 : nil }
    environment = ServiceConfiguration.current?.content.environment(named: name)
    (isCompiled, self.inputs) = (loaded != nil, inputs)
    source = RunSource(description: description, plan: plan, sources: [:], binding: Binding())
    takeReceivers(of: plan)
  }

  /// Records the hosts and steps that were asked for, so that only a success of the same work mends the refusal.
  package mutating func choose(limit: [String], steps: StepSelection, inventory: String?) {
    source.description.limit = limit
    source.description.inventory = inventory.map(Path.whole)
    source.binding.selection = steps.isEmpty ? nil : steps
  }

  /// Keeps only what a receiver's address may need.
  private mutating func takeReceivers(of runbook: Plan) {
    let whole = environment?.applied(to: runbook) ?? runbook
    source.plan = Plan(
      name: source.plan.name, title: source.plan.title, origin: source.plan.origin,
      inputs: [],
      receivers: whole.receivers, environments: whole.environments)
    for index in whole.environments.indices { source.plan.environments[index].shell = "" }
    source.binding.inputs = [:]
    take(whole.inputs)
  }

  private mutating func take(_ declared: [InputDeclaration]) {
    source.plan.inputs += declared
    for input in declared {
      // An invalid value must not pass for the default, whose success would then announce a recovery.
      let text: String? = inputs[input.name] ?? environment?.inputs[input.name]
      source.binding.inputs[input.name] =
        text.map { input.value(of: $0) ?? .string($0) } ?? input.defaultValue
    }
  }

  @MainActor private mutating func recallReceivers(from store: any RunStore) async {
    let query = RunQuery(limit: 1) { [identity = source.description.identity] in
      $0.identity == identity && $0.hasStarted
    }
    guard !isCompiled, let id = try? await store.runs(query).first?.id,
      let last = try? await store.source(of: id)
    else { return }
    var plan = last.plan
    // Its environment's are taken as they are now.
    plan.receivers?.removeAll { $0.origin.file == last.description.configuration }
    if plan.receivers?.isEmpty == false { takeReceivers(of: plan) }
    // The inputs tell which work was refused.
    take(plan.inputs.filter { input in !source.plan.inputs.contains { $0.name == input.name } })
  }

  /// An empty runbook in the place of one that does not compile.
  private static func standIn(for runbook: String) -> Plan {
    let file = Path.join(Path.directory(of: runbook), "empty.runbook")
    let text = SourceFile(
      name: file, bytes: Array("runbook empty { step none { check `true` } }".utf8))
    var plan =
      (try? RunbookDirectory(of: file).compile(text))?.plan
      ?? Plan(name: "", origin: Origin(file: file, line: 1, column: 1), environments: [NameTable()])
    plan.name = Path.name(of: runbook).replacing(/\.runbook$/, with: "")
    return plan
  }

  /// - Returns: the record's id.
  @MainActor @discardableResult package func write(
    _ record: NotStarted, key: StartKey?, to store: any RunStore
  )
    async throws(JournalError) -> String
  {
    var recalled = self
    await recalled.recallReceivers(from: store)
    var source = recalled.source(of: record)
    source.description.id =
      if let key { try await key.newRunID(in: store) } else { try await store.unusedRunID() }
    source.description.startKey = key?.description
    if try await isRepeated(source.description, in: store) { source.plan.receivers = nil }
    try await store.createRun(source).appendAndRelease(Self.facts(of: source.description))
    return source.description.id
  }

  /// The messages of a record that the state can't take.
  func notices(ofUnwritten record: NotStarted, as id: String) -> Notices {
    var source = source(of: record)
    source.description.id = id
    var notices = Notices(plan: source.plan, binding: source.binding)
    for fact in Self.facts(of: source.description) { notices.take(fact) }
    return notices
  }

  private func source(of record: NotStarted) -> RunSource {
    var source = source
    let reason = String(CredentialMask()(record.reason).unicodeScalars.prefix(Self.longestReason))
    source.description.notStarted = NotStarted(
      record.kind, reason: reason, through: record.through, isPlanned: record.isPlanned)
    return source
  }

  private static func facts(of run: RunDescription) -> [Fact] {
    let events: [Event] = [
      .runStarted(run),
      .ownerTook(epoch: 1, process: Int(getpid()), operator: run.operator + "@" + run.machine),
      .runEnded(.closed),
    ]
    let now = SystemClock.wall
    return events.map { Fact(time: now, event: $0) }
  }

  /// Whether its schedule was last refused for the same reason, on the same day in UTC. So a refusal that lasts is
  /// announced once, and then daily. A freeze is announced once, and a job that outlasts its interval daily.
  @MainActor private func isRepeated(_ run: RunDescription, in store: any RunStore)
    async throws(JournalError) -> Bool
  {
    guard run.operator.hasPrefix(Schedule.personPrefix), let record = run.notStarted,
      record.kind == .refused
    else { return false }
    let query = RunQuery(limit: 1) {
      $0.operator == run.operator && !(record.isOverlap && $0.hasStarted)
    }
    guard let last = try await store.runs(query).first else { return false }
    let isSame = last.notStarted == record || record.isOverlap && last.notStarted?.isOverlap == true
    let days = [last.started, SystemClock.wall].map { $0.milliseconds / 86_400_000 }
    return isSame && (days[0] == days[1] || record.isPlanned)
  }
}

extension StartRecord {
  init(_ schedule: Schedule, in directory: String) {
    self.init(
      schedule.identity.name, in: directory, environment: schedule.identity.environment,
      inputs: schedule.inputs, by: schedule.person)
  }
}
