/// A change to what a run is about to do, which an earlier approval does not cover.
package enum ProposalEdit: Codable, Hashable, Sendable {
  case inputs([String], by: String)
  /// An adoption has changed steps or hosts.
  case runbook(by: String)
  case hostLeftBehind(String, by: String)
  case file(String, wasMissing: Bool)

  /// The person's name, without the machine. Nobody knows who has changed a file.
  var editor: String? {
    switch self {
    case .inputs(_, let by), .runbook(let by), .hostLeftBehind(_, let by):
      String(by[..<(by.lastIndex(of: "@") ?? by.endIndex)])
    case .file: nil
    }
  }
}

/// The files that approvers were shown, and every edit since the run began. An approval is for the edits so far.
struct ProposalLedger: Codable, Sendable {
  private(set) var edits: [ProposalEdit] = []
  /// The latest checksum of each local file to upload; empty if it was missing.
  private(set) var files: [String: String] = [:]
  /// The run has started from a preview, which approves its files even if no question does.
  private(set) var isPreviewed: Bool = false
  /// The run has acted on this machine since it read the files, so a change may be its own work.
  var mayHaveBuilt: Bool { hasActed || hasMeasured }
  private var hasActed: Bool = false
  /// Unlike an action, this excuses no change that a later owner finds.
  private var hasMeasured: Bool = false
  /// That action is an earlier owner's, and may have ended long ago.
  private(set) var wasUnwatched: Bool = false
  /// Grows with each such action.
  private(set) var localActions: Int = 0

  mutating func add(_ edit: ProposalEdit) { edits.append(edit) }

  mutating func noteLocalAction() { (hasActed, localActions) = (true, localActions + 1) }

  mutating func noteMeasuring() { (hasMeasured, localActions) = (true, localActions + 1) }

  mutating func changeOwner() { (hasMeasured, wasUnwatched) = (false, hasActed) }

  /// Returns the files that someone else has changed.
  ///
  /// - Parameter isBuilding: an action on this machine is in flight.
  /// - Parameter doubted: files whose change no action excuses.
  mutating func read(
    _ checksums: [String: String], _ reading: FileReading, isBuilding: Bool, doubted: Set<String>
  )
    -> [String]
  {
    var changed: [String] = []
    for (path, checksum) in checksums.sorted(by: { $0.key < $1.key }) {
      guard let old = files.updateValue(checksum, forKey: path), old != checksum,
        !mayHaveBuilt || doubted.contains(path) && !old.isEmpty
      else { continue }
      edits.append(.file(path, wasMissing: old.isEmpty))
      if !old.isEmpty { changed.append(path) }
    }
    if reading == .preview { isPreviewed = true }
    if reading != .upload { (hasActed, hasMeasured, wasUnwatched) = (isBuilding, false, false) }
    return changed
  }

  mutating func adopt(_ adoption: Adoption, after plan: Plan, _ binding: Binding) {
    let inputs = binding.inputs.filter { name, old in
      adoption.binding.inputs[name].map { $0 != old } ?? false
    }
    if !inputs.isEmpty { edits.append(.inputs(inputs.keys.sorted(), by: adoption.by)) }
    if inputs.isEmpty || adoption.plan != plan || adoption.binding.hosts != binding.hosts {
      edits.append(.runbook(by: adoption.by))
    }
  }
}
