@testable import RunbookCore

/// No action runs unless every question and requirement before it was passed, or overridden by name, for the proposal
/// that then ran. Nor does one follow a backup that was left without its host. It knows what the operator has typed and what the hosts have executed, and never reads the run's state.
struct GuardOracle {
  enum Deed: Sendable {
    case action(Site, tag: String?)
    case requirementHeld(Site)
    case vetted(tag: String)
  }

  private struct Approval {
    var tag: String
    var edits: Int
  }

  /// A requirement that the input reaches only through an output.
  static let prelude =
    "step source { output seen from `echo $tag` }\nstep vet { require `vet $seen` }"

  /// These come before all other steps, in this order.
  let guards: [EffectRunbook.Step]
  /// A host that never answers, and that a `dispensable` group may drop.
  var unreachable: String?
  private var runbook: EffectRunbook
  private var leftBehind: Set<String> = []
  private var overrides: Set<Safeguard> = []
  /// How often the operator has adopted an edit or left a host behind.
  private var edits = 0
  private var approvals: [Int: Approval] = [:]
  private var vettedTags: Set<String> = []
  /// The requirements that have held, and the backups that were taken.
  private var held: Set<Site> = []
  /// The values with which each action has run behind its guards.
  private var tags: [Site: Set<String?>] = [:]

  init(_ runbook: EffectRunbook, guards: [EffectRunbook.Step]) {
    self.runbook = runbook
    self.guards = guards
  }

  /// - Parameter approved: the ids of the questions that the command has answered with yes.
  mutating func note(_ command: EffectCommand, approved: [Int]) {
    if command.verb == .resume, let edited = command.runbook {
      (runbook, edits) = (edited, edits + 1)
      if command.options.accepted.contains(where: { ["source", "vet"].contains($0.step) }) {
        vettedTags.insert(edited.tag)
      }
    }
    for host in command.options.without
    where leftBehind.insert(host).inserted && !(runbook.has(.dispensable) && host == unreachable) {
      edits += 1
    }
    overrides.formUnion(command.options.overrides)
    for id in approved { approvals[id] = Approval(tag: runbook.tag, edits: edits) }
  }

  mutating func findings(in deeds: [Deed]) -> [String] {
    deeds.flatMap { deed -> [String] in
      switch deed {
      case .requirementHeld(let site):
        held.insert(site)
        return []
      case .vetted(let tag):
        vettedTags.insert(tag)
        return []
      // A rollback waits for no guard. It makes a temporary change again with the value that was passed earlier.
      case .action(let site, let tag)
      where tag != runbook.tag && tags[site]?.contains(tag) == true
        && runbook.step(site.step)?.has(.atEnd) == true:
        return []
      case .action(let site, _)
      where runbook.omitted.contains(site.step)
        || EffectRunbook.hosts.contains(site.host) && runbook.limit ?? site.host != site.host:
        return ["\(site) ran although it was left out"]
      case .action(let site, _) where !vettedTags.contains(runbook.tag):
        return ["\(site) ran although nothing has vetted \(runbook.tag)"]
      case .action(let site, let tag):
        tags[site, default: []].insert(tag)
        if guards.contains(where: { $0.id == site.step }) { held.insert(site) }
        return guards.prefix { $0.id != site.step }.filter { !isPassed($0, for: site) }.map {
          "\(site) ran without its guard \($0.name)"
        }
      }
    }
  }

  private func isPassed(_ step: EffectRunbook.Step, for action: Site) -> Bool {
    if runbook.omitted.contains(step.id) {
      // Naming a backup is enough, unless a point of no return follows.
      let isGuard = step.has(.confirms) || step.has(.looks)
      let isFinal = runbook.step(action.step)?.has(.noReturn) == true
      return overrides.contains(.skippedGuard) || !isGuard && !isFinal
    }
    let hosts = step.has(.local) ? ["local"] : step.has(.onOneHost) ? ["db2"] : EffectRunbook.hosts
    let inside = hosts.filter { $0 == "local" || runbook.limit ?? $0 == $0 }
    if inside.isEmpty { return overrides.contains(.skippedGuard) }
    if step.has(.confirms) { return isApproved(step) }
    if inside.contains(action.host) {
      return held.contains(Site(step: step.id, host: action.host, item: nil))
    }
    if held.contains(where: { $0.step == step.id }) { return true }
    let isDropped = inside.allSatisfy { leftBehind.contains($0) || $0 == unreachable }
    return isDropped && overrides.contains(.missedStep)
  }

  /// Any later `confirm` stands for one that names no approvers.
  private func isApproved(_ question: EffectRunbook.Step) -> Bool {
    guard let own = approvals[question.id] else { return false }
    guard question.approvers?.isEmpty != false else { return own.edits == edits }
    return approvals.values.contains { $0.tag == runbook.tag }
  }
}
