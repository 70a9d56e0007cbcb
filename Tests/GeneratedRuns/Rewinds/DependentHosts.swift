import Synchronization

@testable import RunbookCore
@testable import RunbookRehearsal

/// Runs the scripts of a `RewindRunbook`, and tells what they did. A class, because the fleet and the trial share it.
final class DependentHosts: Sendable {
  /// One script that has run.
  struct Deed: Sendable, CustomStringConvertible {
    var verb: String
    var words: [String]
    var place: HostCells.Place
    var hasFailed = false
    var hasChanged = false
    /// These two are as the script found them.
    var drained: Set<HostCells.Place>
    var wasStopped: Bool

    /// The end of a drain is no rollback in that sense: it also happens going forward.
    var isRollback: Bool { verb.hasPrefix("un") && verb != "undrain" }

    /// The name of its step, if it is an action or reads an output.
    var step: String? {
      let others = ["has", "healthy", "migrated", "permits", "fits"]
      let name = ["show": "read", "items": "list"][verb] ?? verb
      return verb.hasPrefix("un") || others.contains(verb) ? nil : "\(name)-\(place.chore)"
    }

    var description: String {
      ([verb, "\(place.chore)\(place.scope)"] + words + ["on", place.host]).joined(separator: " ")
        + (hasFailed ? ": fails" : "")
    }
  }

  /// Happens once, to the script that has so many before it.
  struct Trouble: Sendable {
    enum Kind: Sendable { case failsAtOnce, failsAfterwards, powerCut }

    var kind: Kind
    var countdown: Int
  }

  struct World: Sendable {
    var cells = HostCells()
    var deeds: [Deed] = []
    var trouble: Trouble?
    var hasHadTrouble = false
    /// The chores in a `first of`. A failure there would rightly lead to other hosts than a fresh run's.
    var spared: Set<Int> = []
    var isOpen = true
    /// A planted fault: this verb reports success and does nothing.
    var idleVerb: String?
  }

  let world = Mutex(World())

  func run(_ call: SimulatedFleet.Call) -> SimulatedFleet.Result {
    let lines = call.script.split(separator: "\n")
    let words = (lines.last ?? "").split(separator: " ").filter { !$0.hasPrefix("#") }.map { word in
      let definition = word == "$(chosen)" ? lines.last { $0.hasPrefix("chosen()") } : nil
      return (definition?.split(separator: " ")[3] ?? word).split(separator: "/").map {
        $0.hasPrefix("$") ? call.value(of: String($0.dropFirst())) ?? "UNSET" : String($0)
      }.joined(separator: "/")
    }
    let number = words[1].prefix(while: \.isNumber)
    let place = HostCells.Place(
      chore: Int(number) ?? 0, host: call.host == "lb" ? call.values["host"] ?? "" : call.host,
      scope: String(words[1].dropFirst(number.count)))
    return world.withLock { world in
      if words[0] == "opened" { return .init(status: world.isOpen ? 0 : 1) }
      let deed = Deed(
        verb: words[0], words: Array(words.dropFirst(2)), place: place,
        drained: world.cells.drained, wasStopped: world.cells.isStopped(place))
      return world.perform(deed, call)
    }
  }
}

extension DependentHosts.World {
  fileprivate mutating func perform(_ begun: DependentHosts.Deed, _ call: SimulatedFleet.Call)
    -> SimulatedFleet.Result
  {
    var deed = begun
    let trouble = troubleDue(for: deed, call)
    let before = cells.values
    var output: String? = deed.verb == idleVerb ? "" : nil
    if trouble != .failsAtOnce, output == nil {
      output = cells.execute(deed.verb, deed.words, at: deed.place)
    }
    let fails = output == nil || trouble != nil && trouble != .powerCut
    deed.hasFailed = fails && call.probe?.stage != .unless
    deed.hasChanged = cells.values != before
    deeds.append(deed)
    if fails { return .init(status: 1) }
    // Some actions take a while, so that a correction can find them running.
    var result = SimulatedFleet.Result(
      output: output ?? "", looks: call.probe == nil && deed.place.chore.isMultiple(of: 4) ? 2 : 0)
    result.isCutShort = trouble == .powerCut
    return result
  }

  private mutating func troubleDue(for deed: DependentHosts.Deed, _ call: SimulatedFleet.Call)
    -> DependentHosts.Trouble.Kind?
  {
    guard let due = trouble, !spared.contains(deed.place.chore), call.probe?.stage != .unless
    else { return nil }
    trouble?.countdown -= 1
    guard due.countdown == 0 else { return nil }
    (trouble, hasHadTrouble) = (nil, true)
    let canLosePower = call.probe == nil && call.host != "local"
    return due.kind == .powerCut && !canLosePower ? .failsAfterwards : due.kind
  }
}
