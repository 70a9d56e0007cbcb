/// An operator's decision to take a run back to an earlier place, and go forward again from there.
///
/// The changes are undone under the runbook that made them. Only then does the run take the edited one, so it can drop,
/// move or rewrite any of those steps. If `version` is corrected here, `start` and `switch` are undone, and run again:
///
///     step stop { run `stop` rollback `start` }
///     step switch { run `link "$version"` rollback `link previous` }
///     step start { run `start` rollback `stop` }
package struct Rewind: Codable, Hashable, Sendable {
  /// The starts of its `Stretch`.
  package var places: [Instance]
  /// Finished tasks that are neither undone nor run again: those without a rollback, and possible backups.
  package var kept: [TaskID]
  /// What the run follows afterwards; nil if it keeps its runbook.
  package var adoption: Adoption?
  package var by: String

  package init(places: [Instance], kept: [TaskID] = [], adoption: Adoption? = nil, by: String) {
    self.places = places
    self.kept = kept
    self.adoption = adoption
    self.by = adoption?.by ?? by
  }
}
