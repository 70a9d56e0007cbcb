import Synchronization

@testable import RunbookCore
@testable import RunbookRehearsal

/// What the scripts of an `EffectRunbook` do to their hosts. A class, because the fleet and the trial share it.
final class ModelledHosts: Sendable {
  struct Object: Hashable, Sendable {
    var name: String
    /// Nobody else can remove it.
    var user: String?
  }

  struct World: Sendable {
    var runbook: EffectRunbook
    /// Oldest first.
    var objects: [Site: [Object]] = [:]
    var values: [Site: String] = [:]
    var files = ModelledFiles()
    var tidied: Set<Site> = []
    /// Sites whose check has not held since their last action.
    var unchecked: Set<Site> = []
    /// Where the second alternative of a `first of` has run, by the first step of the first.
    var replaced: Set<Site> = []
    /// Names for which an action has started, whether or not it made them.
    var attempted: [Site: Set<String>] = [:]
    var wrongUndos: Set<Site> = []
    /// The actions that have started without the change with `or failure` that precedes them in their block.
    var unprotected: [String] = []
    var isOpen = false
    var hasGrantedRights = false
    var leader = "db1"
    var log: [String] = []
    var deeds: [GuardOracle.Deed] = []
    var witness = ActionWitness()
    /// The steps that the operator has accepted.
    var accepted: Set<Int> = []
    fileprivate var counts: [String: Int] = [:]

    var aftermath: Aftermath {
      var all = Aftermath()
      all.changed = Set(objects.keys).union(values.keys).union(files.content.keys).filter(isChanged)
      all.unapplied = Set(files.content.keys).union(files.loaded.keys).filter {
        files.content[$0] != files.loaded[$0]
      }
      (all.unchecked, all.replaced, all.tidied, all.wrongUndos) = (
        unchecked, replaced, tidied, wrongUndos
      )
      (all.unfinished, all.surprises) = (
        witness.unfinished(in: runbook, accepted: accepted), witness.findings + unprotected
      )
      return all
    }

    func isChanged(_ site: Site) -> Bool {
      objects[site]?.isEmpty == false || values[site] ?? "start" != "start"
        || files.content[site] != nil
    }

    /// If both alternatives have failed, a resume gives the first another turn.
    fileprivate mutating func noteAction(at site: Site, tag: String?) {
      deeds.append(.action(site, tag: tag))
      guard let first = runbook.blocks.first(where: { $0.contains { $0.id == site.step } })?[0]
      else { return }
      if first.has(.orFailure), first.id != site.step, let step = runbook.step(site.step),
        isSure(first, before: step)
      {
        let sites = first.delegates(of: Site(step: first.id, host: site.host, item: site.item))
        unprotected += sites.filter { !isChanged($0) }.map {
          "the action of \(site) has started without the change of \($0)"
        }
      }
      replaced = replaced.filter {
        $0.step != first.id || $0.item != site.item || first.has(.rolling) && $0.host != site.host
      }
    }

    /// Whether the first step has to be in effect on each host on which the second acts.
    private func isSure(_ first: EffectRunbook.Step, before step: EffectRunbook.Step) -> Bool {
      let elsewhere: Set<EffectForm> = [.local, .onAny, .onLeader, .onFiltered]
      let optional: Set<EffectForm> = [
        .onOneHost, .when, .unlessExpression, .stepContinues, .parallel,
      ]
      return !first.isIdle && first.forms.isDisjoint(with: elsewhere.union(optional))
        && step.forms.isDisjoint(with: elsewhere)
        && !runbook.omitted.contains(first.id) && !accepted.contains(first.id)
    }

    /// Counts an execution, and returns its number.
    fileprivate mutating func count(_ what: String) -> Int {
      counts[what, default: 0] += 1
      return counts[what] ?? 0
    }
  }

  let world: Mutex<World>

  init(_ runbook: EffectRunbook) { world = Mutex(World(runbook: runbook)) }

  func run(_ call: SimulatedFleet.Call) -> SimulatedFleet.Result {
    world.withLock { world in
      if call.script.contains("\n") { return builtIn(call, &world) }
      let words = call.script.split(separator: " ").map {
        $0.hasPrefix("$") ? call.value(of: String($0.dropFirst())) ?? "" : String($0)
      }
      let result = run(words, call, &world)
      let user = call.user.map { " as \($0)" } ?? ""
      world.log.append(
        "\(words.joined(separator: " ")) on \(call.host)\(user): \(result.status) \(result.output)")
      if words[0] == "make" || words[0] == "ready" && result.status == 0,
        let step = Int(words[1]).flatMap(world.runbook.step)
      {
        if words[0] == "make" {
          world.noteAction(at: Site(of: step, call), tag: call.value(of: "tag"))
        } else {
          world.deeds.append(.requirementHeld(Site(of: step, call)))
        }
      }
      return result
    }
  }

  private func run(_ words: [String], _ call: SimulatedFleet.Call, _ world: inout World)
    -> SimulatedFleet.Result
  {
    func holds(_ isTrue: Bool) -> SimulatedFleet.Result { .init(status: isTrue ? 0 : 1) }
    if words[0] == ":" { return holds(true) }
    if words[0] == "echo" { return .init(output: words[1]) }
    if words[0] == "vet" {
      world.deeds.append(.vetted(tag: words[1]))
      return holds(true)
    }
    if words[0] == "leader" { return .init(output: world.leader) }
    guard let step = Int(words[1]).flatMap(world.runbook.step) else { return holds(world.isOpen) }
    let site = Site(of: step, call)
    let objects = world.objects[site] ?? []
    let object = Object(name: words.count > 2 ? words[2] : "", user: call.user)
    switch words[0] {
    case "make": return make(object, step, site, &world)
    case "has" where step.has(.file):
      return holds(world.files.content[site]?.hasPrefix(object.name) == true)
    case "has" where step.has(.value): return holds(world.values[site] == object.name)
    case "get": return .init(output: world.values[site] ?? "start")
    case "put":
      world.witness.undo(nil, as: call.user, of: step, at: site)
      world.values[site] = object.name
      return holds(true)
    case "tidy":
      world.tidied.insert(site)
      return holds(true)
    case "ready": return holds(world.count("guard \(step.id)") != 2 * step.failure.check)
    case "has": return holds(objects.contains { object.name == "any" || $0.name == object.name })
    case "newest": return .init(status: objects.isEmpty ? 1 : 0, output: objects.last?.name ?? "")
    case "healthy":
      let isThere = step.isIdle || world.isChanged(site)
      guard world.count("check \(step.id)") != step.failure.check, isThere else {
        return holds(false)
      }
      world.unchecked.remove(site)
      return holds(true)
    case "instead":
      world.replaced.insert(site)
      return holds(true)
    case "keep":
      world.witness.undo(
        step.has(.value) || object.name == "none" ? nil : object, as: call.user, of: step, at: site)
      return .init(status: Int(words[3]) ?? 2)
    default:
      // Given the default of an output, a rollback has to find by itself what a failed action has left.
      let isBlind = object.name == "none"
      if !isBlind, world.attempted[site]?.contains(object.name) != true {
        world.wrongUndos.insert(site)
      }
      world.witness.undo(isBlind ? nil : object, as: call.user, of: step, at: site)
      world.objects[site]?.removeAll { $0 == object || isBlind && $0.user == object.user }
      return holds(true)
    }
  }

  /// An action that catches a cancel makes its object last. Any other has made it when it fails halfway or is cut off.
  private func make(
    _ wanted: Object, _ step: EffectRunbook.Step, _ site: Site, _ world: inout World
  )
    -> SimulatedFleet.Result
  {
    let number = world.count("action \(step.id)")
    let object = Object(
      name: step.makesItsOwnName
        ? "\(step.has(.secretOutput) ? "secret" : "name")\(number)" : wanted.name, user: wanted.user
    )
    let fails = number == step.failure.action
    world.attempted[site, default: []].insert(object.name)
    world.witness.start(number, object, of: step, at: site)
    @Sendable func end() {
      self.world.withLock { $0.witness.end(number, status: fails ? 1 : 0, at: site) }
    }
    if fails, step.has(.failsAtOnce) { return .init(status: 1, effect: end) }
    world.unchecked.insert(site)
    var result = SimulatedFleet.Result(
      status: fails ? 1 : 0, output: object.name, looks: step.has(.slow) ? 3 : 0, effect: end)
    @Sendable func change(_ world: inout World) {
      if step.has(.value) {
        world.values[site] = object.name
      } else {
        world.objects[site, default: []].append(object)
      }
    }
    guard step.has(.catchesCancel) else {
      change(&world)
      return result
    }
    result.catchesCancel = true
    result.effect = { [self] in
      self.world.withLock { change(&$0) }
      end()
    }
    return result
  }

  /// The engine's own scripts, which end with the functions that they call.
  private func builtIn(_ call: SimulatedFleet.Call, _ world: inout World) -> SimulatedFleet.Result {
    // Nobody else changes the files, so no comparison finds anything.
    if call.probe != nil || call.values["reprise_handover"] != nil { return .init() }
    let script = ModelledFiles.Script(call)
    let path = call.values["reprise_path"] ?? ""
    var (status, isChanged, looks) = (0, false, 0)
    if let step = Int(path.dropFirst().prefix(while: \.isNumber)).flatMap(world.runbook.step),
      script.writes || script.undoes
    {
      let site = Site(of: step, call)
      if script.writes { world.noteAction(at: site, tag: call.value(of: "tag")) }
      let fails = script.writes && world.count("action \(step.id)") == step.failure.action
      if script.undoes {
        if step.has(.noRollback) || step.has(.noReturn) { world.wrongUndos.insert(site) }
        status = world.files.undo(site, call) ? 0 : 1
      } else if !(fails && step.has(.failsAtOnce)) {
        isChanged = world.files.write(site, call)
        if isChanged { world.unchecked.insert(site) }
      }
      if fails { status = 1 }
      if step.has(.slow), script.applied == nil { looks = 3 }
    }
    if status == 0, script.applies, world.files.isDue(call) {
      let steps = world.runbook.blocks.first { $0.contains { $0.id == script.applied } }?
        .filter { $0.id == script.applied || $0.has(.phaseApply) }
      if steps?.contains(where: { $0.has(.applyNeedsRoot) }) == true, call.user != "root",
        !world.hasGrantedRights
      {
        status = 1
      } else {
        world.files.apply(steps?.map { Site(of: $0, call) } ?? [], call)
      }
      isChanged = true
    }
    if status == 0, !isChanged, let unchanged = call.values["reprise_unchanged"].flatMap(Int.init) {
      status = unchanged
    }
    world.log.append("\(script) \(path) on \(call.host) as \(call.user ?? "-"): \(status)")
    return .init(status: status, looks: looks)
  }
}

extension Site {
  init(of step: EffectRunbook.Step, _ call: SimulatedFleet.Call) {
    let host =
      step.has(.delegated)
      ? call.values["host"] : call.host == "local" && step.has(.rolling) ? call.values["g"] : nil
    self.init(step: step.id, host: host ?? call.host, item: call.values["item"])
    if step.has(.twoDelegates) { delegate = call.values["reprise_delegate"] }
  }
}

extension EffectRunbook.Step {
  /// The site on each of the step's delegates, or else the site itself.
  func delegates(of site: Site) -> [Site] {
    guard has(.twoDelegates) else { return [site] }
    return ["lb", "lb2"].map { delegate in
      var site = site
      site.delegate = delegate
      return site
    }
  }
}
