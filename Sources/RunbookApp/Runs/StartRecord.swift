import Glibc
import RunbookCore
import RunbookEngine
import RunbookLanguage
import RunbookSystem

/// Writes a `NotStarted`. The runbook may be missing or broken; then the environment's and the site's receivers hear of it.
package struct StartRecord {
  private var source: RunSource

  private static let longestReason: Int = 500

  package init(
    _ runbook: String, in directory: String, environment name: String?, inputs: [String: String],
    by person: String
  ) {
    let loaded = try? RunbookDirectory.load(runbook, in: directory)
    let file =
      (try? RunbookDirectory.find(runbook, in: directory))?.file ?? Path.join(directory, runbook)
    let environment = ServiceConfiguration.current?.content.environment(named: name)
    var whole =
      loaded?.plan ?? Self.standIn(for: file)
    whole = environment?.applied(to: whole) ?? whole
    // Only what a receiver's address may need.
    var plan = Plan(
      name: whole.name, title: whole.title, origin: whole.origin, inputs: whole.inputs,
      receivers: whole.receivers, environments: whole.environments)
    for index in plan.environments.indices { plan.environments[index].shell = "" }
    var binding = Binding()
    for input in plan.inputs {
      binding.inputs[input.name] =
        (inputs[input.name] ?? environment?.inputs[input.name]).flatMap(input.value(of:))
        ?? input.defaultValue
    }
    let listed =
      RunbookDirectory(path: directory).name(of: file)
      ?? (loaded != nil || runbook.hasSuffix(".runbook") ? nil : runbook)
    var description = RunDescription(
      id: "", runbook: plan.name, title: plan.title, operator: person,
      machine: Person.current.machine,
      directory: Path.absolute(Path.directory(of: plan.origin.file)),
      listedName: listed == plan.name ? nil : listed)
    description.environment = name.flatMap { ConfigurationFile.isName($0) ? $0 : nil }
    source = RunSource(description: description, plan: plan, sources: [:], binding: binding)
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
    var source = source
    source.description.id =
      if let key { try await key.newRunID(in: store) } else { try await store.unusedRunID() }
    source.description.startKey = key?.description
    let reason = String(CredentialMask()(record.reason).unicodeScalars.prefix(Self.longestReason))
    source.description.notStarted = NotStarted(record.kind, reason: reason, through: record.through)
    if try await isRepeated(source.description, in: store) { source.plan.receivers = nil }
    let run = source.description
    let events: [Event] = [
      .runStarted(run),
      .ownerTook(epoch: 1, process: Int(getpid()), operator: run.operator + "@" + run.machine),
      .runEnded(.closed),
    ]
    let (journal, now) = (try await store.createRun(source), SystemClock.wall)
    try await journal.appendAndRelease(events.map { Fact(time: now, event: $0) })
    return run.id
  }

  /// Whether its schedule was last refused for the same reason, on the same day in UTC. So a refusal that lasts is
  /// announced once, and then daily.
  @MainActor private func isRepeated(_ run: RunDescription, in store: any RunStore)
    async throws(JournalError) -> Bool
  {
    guard run.operator.hasPrefix(Schedule.personPrefix), run.notStarted?.kind == .refused,
      let last = try await store.runs(limit: 1000).first(where: { $0.operator == run.operator })
    else { return false }
    let days = [last.started, SystemClock.wall].map { $0.milliseconds / 86_400_000 }
    return last.notStarted == run.notStarted && days[0] == days[1]
  }
}
