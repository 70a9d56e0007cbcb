import Synchronization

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
    var hadTrouble = false
    /// These two are as the script found them.
    var drained: Set<HostCells.Place>
    var wasStopped: Bool

    /// The end of a drain is no rollback in that sense: it also happens going forward.
    var isRollback: Bool { verb.hasPrefix("un") && verb != "undrain" }

    /// Actions and rollbacks both cause these.
    var followsOthers: Bool { verb == "reload" || verb.hasSuffix("drain") }

    fileprivate var isProbe: Bool {
      ["has", "already", "healthy", "migrated", "permits", "fits", "show", "items"].contains(verb)
    }

    /// How the name of its step begins, if it is an action or reads an output.
    var title: String? {
      ["show": "read", "items": "list"][verb]
        ?? (isProbe || verb == "reload" || verb.hasPrefix("un") ? nil : verb)
    }

    var description: String {
      ([verb, "\(place.chore)\(place.scope)"] + words + ["on", place.host]).joined(separator: " ")
        + (hasFailed ? ": fails" : "")
    }
  }

  /// Happens once, to the script that has so many before it.
  struct Trouble: Sendable {
    enum Kind: Hashable, Sendable {
      case failsAtOnce, failsAfterwards, powerCut
      /// The script itself succeeds.
      case outage(of: String)
    }

    var kind: Kind
    var countdown: Int
  }

  struct World: Sendable {
    var cells = HostCells()
    var deeds: [Deed] = []
    var trouble: Trouble?
    var hasHadTrouble = false
    var isOpen = true
    var unreachable: String?
    /// Where a file has changed that its service has yet to load.
    var owed: Set<HostCells.Place> = []
    /// A planted fault: this verb reports success and does nothing.
    var idleVerb: String?
  }

  let world = Mutex(World())

  /// - Parameter words: `VERB CHORE[/ITEM] WORD…`
  func run(_ words: [String], on host: String) -> SimulatedFleet.Result {
    let number = words[1].prefix(while: \.isNumber)
    let place = HostCells.Place(
      chore: Int(number) ?? 0, host: host, scope: String(words[1].dropFirst(number.count)))
    return world.withLock { $0.perform(words[0], Array(words.dropFirst(2)), at: place) }
  }
}

extension DependentHosts.World {
  mutating func perform(_ verb: String, _ words: [String], at place: HostCells.Place)
    -> SimulatedFleet.Result
  {
    if verb == "opened" { return .init(status: isOpen ? 0 : 1) }
    var deed = DependentHosts.Deed(
      verb: verb, words: words, place: place, drained: cells.drained,
      wasStopped: cells.isStopped(place))
    let trouble = troubleDue(for: deed)
    let before = cells.values
    var output: String? = verb == idleVerb ? "" : nil
    if trouble != .failsAtOnce, output == nil { output = cells.execute(verb, words, at: place) }
    let fails = output == nil || trouble == .failsAtOnce || trouble == .failsAfterwards
    deed.hasFailed = fails && verb != "already"
    deed.hadTrouble = trouble != nil
    deed.hasChanged = cells.values != before
    deeds.append(deed)
    if fails { return .init(status: 1) }
    // Some actions take a while, so that a correction can find them running.
    var result = SimulatedFleet.Result(
      output: output ?? "", looks: !deed.isProbe && place.chore.isMultiple(of: 4) ? 2 : 0)
    result.isCutShort = trouble == .powerCut
    return result
  }

  private mutating func troubleDue(for deed: DependentHosts.Deed) -> DependentHosts.Trouble.Kind? {
    guard let due = trouble, deed.verb != "already"
    else { return nil }
    trouble?.countdown -= 1
    guard due.countdown == 0 else { return nil }
    (trouble, hasHadTrouble) = (nil, true)
    if case .outage(let host) = due.kind { unreachable = host }
    let canLosePower = !deed.isProbe && deed.place.host != "local"
    return due.kind == .powerCut && !canLosePower ? .failsAfterwards : due.kind
  }
}
