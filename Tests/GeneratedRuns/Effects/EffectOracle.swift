@testable import RunbookCore
@testable import RunbookReport

/// Compares the hosts with what a run says of itself at its end. Of the run it reads only what its closing lines name.
struct EffectOracle {
  typealias Site = ModelledHosts.Site

  private let world: ModelledHosts.World
  private let changed: StillChanged
  private let hosts: [String]

  init(_ world: ModelledHosts.World, _ state: RunState) {
    let situation = RunSituation(asJournaled: state)
    self.world = world
    changed = situation.stillChanged
    hosts = state.binding.hosts.map(\.name).filter { host in
      !situation.leftBehind.contains { $0.name == host }
    }
  }

  var afterSuccess: [String] {
    world.wrongUndos
      + world.runbook.steps.flatMap { step in
        let all = sites(of: step)
        let (replaced, wanted) = (all.filter(isReplaced), all.filter { !isReplaced($0) })
        return
          (step.has(.atEnd) ? remains(at: all) : remains(at: replaced) + missing(step, at: wanted))
          + notLoaded(step)
      }
  }

  var afterRollback: [String] {
    world.wrongUndos + world.runbook.steps.flatMap { remains(at: sites(of: $0)) + notLoaded($0) }
  }

  private func sites(of step: EffectRunbook.Step) -> [Site] {
    let items: [String?] = step.has(.items) ? EffectRunbook.items : [nil]
    return items.flatMap { item in hosts.map { Site(step: step.id, host: $0, item: item) } }
  }

  private func isReplaced(_ site: Site) -> Bool {
    let first = world.runbook.blocks.first { $0.contains { $0.id == site.step } }?[0]
    return world.replaced.contains(Site(step: first?.id ?? 0, host: site.host, item: site.item))
  }

  private func isChanged(_ site: Site) -> Bool {
    world.objects[site]?.isEmpty == false || world.files.content[site] != nil
  }

  private func isNamed(_ site: Site) -> Bool {
    let name = "/s\(site.step)"
    return changed.irreversible.contains { $0.step.hasSuffix(name) }
      || changed.tasksNotUndone.contains { $0.step.hasSuffix(name) && $0.host == site.host }
  }

  private func remains(at sites: [Site]) -> [String] {
    sites.filter { isChanged($0) && !isNamed($0) }.map { "\($0) is still changed, and not named" }
  }

  private func missing(_ step: EffectRunbook.Step, at sites: [Site]) -> [String] {
    guard step.has(.onAny) else {
      let isChecked = step.has(.check) || step.has(.within)
      return sites.filter { !isChanged($0) }.map { "\($0) lacks its change" }
        + sites.filter { isChecked && world.unchecked.contains($0) }.map {
          "\($0) is unchecked since its last action"
        }
    }
    // The one host may have been left behind since.
    let made = Set(world.objects.filter { !$0.value.isEmpty }.keys).union(world.files.content.keys)
    return Set(sites.map(\.item)).filter { item in
      !made.contains { $0.step == step.id && $0.item == item }
    }
    .map { "no host has the change of \(step.name) \($0 ?? "")" }
  }

  private func notLoaded(_ step: EffectRunbook.Step) -> [String] {
    sites(of: step).filter {
      step.isApplied && world.files.loaded[$0] != world.files.content[$0] && !isNamed($0)
    }
    .map { "\($0) is not applied" }
  }
}
