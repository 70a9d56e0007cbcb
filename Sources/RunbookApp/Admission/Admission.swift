import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// The environments whose windows, freezes and locks a run obeys.
///
/// A run obeys its own. If it has none, or that has no inventory, it also obeys each environment whose hosts it can change:
///
///     reprise run deploy --environment prod    # prod is frozen
///     reprise run deploy                       # prod-1 is a host of prod, and prod is frozen
package struct Admission: Sendable {
  /// Another environment, with the run's names for its hosts.
  private typealias Overlap = (environment: Environment, hosts: [String])

  private let configuration: Configuration?
  private let own: Environment?
  private let footprint: Footprint?
  private let runsPrograms: Bool
  private var overlaps: [Overlap] = []
  /// The environments whose inventory is missing or can't be read, unless they are known to overlap.
  private var unlisted: [Environment] = []
  /// Those of them that have an inventory, and no run to stand in for it. Any host may be theirs.
  private var unknown: [Environment] = []
  private var hasRecalled: Bool = false

  /// For a new run, or its preview.
  ///
  /// - Parameter inventory: the one that was given instead of the declared one.
  package init(
    of plan: Plan, _ binding: Binding, as identity: RunIdentity, inventory: String?,
    runsAnsible: Bool = true
  ) {
    self.init(
      Footprint(of: plan, binding, runbook: identity.name, inventory: inventory),
      in: identity.environment,
      ServiceConfiguration.current?.content ?? Configuration.withoutGoodVersion,
      runsAnsible: runsAnsible, among: { _ in true })
  }

  /// For a run that exists, with the hosts that it is about to adopt.
  ///
  /// - Parameter matters: spares reading the inventories of the other environments.
  init(
    of state: RunState, _ configuration: Configuration?,
    among matters: (Environment) -> Bool = { _ in true }
  ) {
    let run = state.corrected
    self.init(
      Footprint(
        of: run.plan, run.binding, runbook: run.identity.name, inventory: run.description?.inventory
      ),
      in: run.identity.environment, configuration, runsAnsible: true, among: matters)
  }

  private init(
    _ footprint: @autoclosure () -> Footprint, in name: String?, _ configuration: Configuration?,
    runsAnsible: Bool,
    among matters: (Environment) -> Bool
  ) {
    let own = configuration?.environment(named: name)
    let all: [Environment] = configuration?.environmentsAndDrafts ?? []
    let others = all.filter {
      (own == nil || own?.inventory == nil && $0.inventory != nil) && matters($0)
    }
    (self.configuration, self.own, runsPrograms) = (configuration, own, runsAnsible)
    self.footprint = all.isEmpty ? nil : footprint()
    guard let reach = self.footprint, !reach.names.isEmpty else { return }
    for other in others {
      guard let hosts = reach.shared(with: other, runsPrograms: runsAnsible) else {
        unlisted.append(other)
        if other.inventory != nil { unknown.append(other) }
        continue
      }
      if !hosts.isEmpty { overlaps.append((other, hosts)) }
    }
  }

  /// Adds what the state knows of the environments that list no hosts.
  ///
  /// - Parameter open: called only if there are any.
  @MainActor package func recalling(from open: @MainActor () async -> (any RunStore)?) async
    -> Admission
  {
    guard !hasRecalled, !unlisted.isEmpty, let footprint, let store = await open() else {
      return self
    }
    var result = self
    (result.unlisted, result.hasRecalled) = ([], true)
    for other in unlisted {
      let recent = await other.recentHosts(in: store)
      if !recent.isEmpty { result.unknown.removeAll { $0.name == other.name } }
      let hosts = await blocking { footprint.shared(among: recent, runsPrograms: runsPrograms) }
      if hosts.isEmpty {
        result.unlisted.append(other)
      } else {
        result.overlaps.append((other, hosts))
      }
    }
    return result
  }

  /// The configuration that a later owner of the run has to read, if any.
  var file: String? {
    own == nil && overlaps.isEmpty && unknown.isEmpty ? nil : configuration?.path
  }

  /// The first time, within a year, at which work may start.
  package func nextOpening(overriding overrides: Set<Safeguard>) -> Timestamp? {
    let now: Timestamp = SystemClock.wall
    let minute: Timestamp = now + -(now.milliseconds % 60_000)
    return (0...366 * 1440).lazy.map { max(now, minute + $0 * 60_000) }.first {
      blackout(at: $0, overriding: overrides) == nil
    }
  }

  /// Nil if work may start at that time.
  package func blackout(
    at now: Timestamp = SystemClock.wall, overriding overrides: Set<Safeguard> = []
  ) -> Blackout? {
    var all: [Blackout] = [own?.blackout(at: now, overriding: overrides)].compactMap(\.self)
    let reached: [(Environment, String)] = overlaps.map { ($0, Self.words($1, of: $0)) }
    let possible: [(Environment, String)] = unknown.map {
      ($0, "the inventory of \($0.name), \($0.inventory ?? ""), can't be read")
    }
    for (other, why) in reached + possible {
      guard let closed = other.blackout(at: now, overriding: overrides) else { continue }
      all.append(Blackout(safeguards: closed.safeguards, reason: "\(why), and \(closed.reason)"))
    }
    if all.count < 2 { return all.first }
    return Blackout(
      safeguards: all.flatMap(\.safeguards).withoutRepeats,
      reason: all.map(\.reason).joined(separator: "; "))
  }

  /// Refuses to change an environment's hosts with another input or secret than the one that it sets, unless the
  /// operator has given that value.
  ///
  /// - Parameter isNew: false for a run that exists, which can't change its environment.
  package func requireValuesOfHosts(isNew: Bool) throws(CommandError) {
    guard let footprint, let runbook = footprint.runbook else { return }
    for (other, hosts) in overlaps where other.offers(runbook) {
      let input: String? = other.firstInput(unlike: footprint.plan, footprint.binding)
      guard let name = input ?? other.firstSecret(unlike: footprint.plan) else { continue }
      let way: String = isNew ? (own == nil ? "add" : "use") : "start a new run with"
      throw .usage(
        "\(Self.words(hosts, of: other)), which sets another `\(name)` than this run would use",
        help: (input == nil ? "" : "choose the value with --input \(name)=VALUE, or ")
          + "\(way) --environment \(other.name) in place of any --inventory. That takes all hosts of "
          + "\(other.name), unless you narrow it with --limit")
    }
  }

  /// The hosts that would not get the inputs and secrets of their environment, or may lack its protection.
  package var warnings: [String] {
    let strangers: [String] = overlaps.map { other, hosts in
      let remedy = own.map { "give \($0.name) an `inventory` in \($0.file)" }
      return Self.words(hosts, of: other)
        + ", but this run has \(own.map { "the settings of " + $0.name } ?? "none of its settings"): "
        + (remedy ?? "add --environment \(other.name)")
    }
    return strangers + conflicts + gaps
  }

  /// Two environments may share hosts to have different windows. With different values, a line was probably copied.
  private var conflicts: [String] {
    guard let own, let footprint, !footprint.names.isEmpty else { return [] }
    return (configuration?.environments ?? []).compactMap { other -> String? in
      guard (own.inventory == nil) == (other.inventory == nil),
        footprint.runbook.map(other.offers) ?? true,
        let value = own.firstValue(of: footprint.plan, unlike: other)
      else { return nil }
      let hosts: [String]? =
        own.inventory == other.inventory
        ? footprint.names : footprint.shared(with: other, runsPrograms: false)
      return hosts?.unlessEmpty.map {
        "\(Self.words($0, of: other)) too, which has another `\(value)`: check the `inventory` of \(own.name) in \(own.file)"
      }
    }
  }

  private var gaps: [String] {
    unlisted.compactMap { other -> String? in
      let closed = other.blackout(at: SystemClock.wall)
      if closed == nil, other.inventory == nil { return nil }
      let lack =
        other.inventory.map { "its inventory, \($0), can't be read" } ?? "it has no `inventory`"
      return "this run may reach hosts of \(other.name), since \(lack): correct \(other.file)"
        + (closed.map { "; " + $0.reason } ?? "")
    }
  }

  /// The names under which the run holds its locks in the journal, beside those of its own environment.
  @MainActor func furtherLocks(of state: RunState, in store: any RunStore)
    async throws(JournalError) -> [String]
  {
    let declared = state.declaredLockNames
    guard let configuration, !declared.isEmpty else { return [] }
    let former = try await FormerEnvironments(of: configuration).holding(
      declared, against: state, in: store)
    return (overlaps.map(\.environment.name) + former).flatMap { name in
      declared.map { $0 + "@" + name }
    }
  }

  private static func words(_ hosts: [String], of environment: Environment) -> String {
    Words.list(hosts, most: 3) + (hosts.count == 1 ? " is a host of " : " are hosts of ")
      + environment.name
  }
}

extension Admission {
  /// What keeps a run that exists from going forward now. Nothing holds up a cancel, or the rollback of the whole run.
  @MainActor static func blackout(
    of state: RunState, overriding further: Set<Safeguard>, in store: any RunStore,
    warn: (String) -> Void
  ) async -> Blackout? {
    guard !state.isEnding else { return nil }
    let overrides = state.calendarOverrides.union(further)
    switch await blocking({ amongClosed(for: state, overriding: overrides) }) {
    case .success(let listed):
      let admission = await listed.recalling { store }
      admission.gaps.forEach(warn)
      return admission.blackout(overriding: overrides)
    case .failure(let error):
      return Safeguard.calendar.filter { !overrides.contains($0) }.unlessEmpty.map {
        Blackout(
          safeguards: $0,
          reason: "the windows of \(state.identity.environment ?? "its hosts") are unknown: "
            + error.sentence(withHelp: false))
      }
    }
  }

  private static func amongClosed(for state: RunState, overriding overrides: Set<Safeguard>)
    -> Result<Admission, CommandError>
  {
    do throws(CommandError) {
      let configuration = try Configuration.of(state)
      _ = try configuration?.environment(of: state)
      return .success(
        Admission(of: state, configuration) {
          $0.blackout(at: SystemClock.wall, overriding: overrides) != nil
        })
    } catch {
      return .failure(error)
    }
  }
}
