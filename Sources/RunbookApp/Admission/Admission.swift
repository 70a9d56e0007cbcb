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
  private let configuration: Configuration?
  private let own: Environment?
  private let overlaps: [Footprint.Overlap]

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
      ServiceConfiguration.current?.content, runsAnsible: runsAnsible, among: { _ in true })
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
    let others = (configuration?.environments ?? []).filter {
      (own == nil || own?.inventory == nil && $0.inventory != nil) && matters($0)
    }
    (self.configuration, self.own) = (configuration, own)
    let footprint: Footprint? = others.isEmpty ? nil : footprint()
    overlaps = others.compactMap { footprint?.overlap(with: $0, runsAnsible: runsAnsible) }
  }

  /// The configuration that a later owner of the run has to read, if any.
  var file: String? { own == nil && overlaps.isEmpty ? nil : configuration?.path }

  /// Nil if work may start now.
  package func blackout(overriding overrides: Set<Safeguard> = []) -> Blackout? {
    let now = SystemClock.wall
    var all: [Blackout] = [own?.blackout(at: now, overriding: overrides)].compactMap(\.self)
    for overlap in overlaps {
      guard let closed = overlap.environment.blackout(at: now, overriding: overrides) else {
        continue
      }
      let why =
        overlap.hosts.map { Self.words($0, of: overlap.environment) }
        ?? "the inventory of \(overlap.environment.name), \(overlap.environment.inventory ?? ""), can't be read"
      all.append(Blackout(safeguards: closed.safeguards, reason: "\(why), and \(closed.reason)"))
    }
    if all.count < 2 { return all.first }
    return Blackout(
      safeguards: all.flatMap(\.safeguards).withoutRepeats,
      reason: all.map(\.reason).joined(separator: "; "))
  }

  /// The hosts that would not get the inputs and secrets of their environment.
  package var warnings: [String] {
    overlaps.filter { $0.environment.inventory != nil }.compactMap { overlap in
      let (other, remedy) = (
        overlap.environment, own.map { "give \($0.name) an `inventory` in \($0.file)" }
      )
      return overlap.hosts.map {
        Self.words($0, of: other)
          + ", but this run has \(own.map { "the settings of " + $0.name } ?? "none of its settings"): "
          + (remedy ?? "add --environment \(other.name)")
      }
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

extension RunState {
  /// What keeps the run from going forward now. Nothing holds up a cancel, or the rollback of the whole run.
  package func blackout(overriding further: Set<Safeguard> = [])
    -> Blackout?
  {
    guard !isEnding else { return nil }
    let overrides = calendarOverrides.union(further)
    do {
      guard let configuration = try Configuration.of(self) else { return nil }
      _ = try configuration.environment(of: self)
      return Admission(of: self, configuration) {
        $0.blackout(at: SystemClock.wall, overriding: overrides) != nil
      }.blackout(overriding: overrides)
    } catch {
      return Safeguard.calendar.filter { !overrides.contains($0) }.unlessEmpty.map {
        Blackout(
          safeguards: $0,
          reason: "the windows of \(identity.environment ?? "its hosts") are unknown: "
            + error.sentence(withHelp: false))
      }
    }
  }
}
