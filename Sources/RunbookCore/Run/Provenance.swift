/// The git commit that a run's runbook comes from.
package struct Provenance: Codable, Hashable, Sendable {
  package let commit: String
  /// The files differ from that commit.
  package let isModified: Bool

  package init(commit: String, isModified: Bool) {
    (self.commit, self.isModified) = (commit, isModified)
  }
}
