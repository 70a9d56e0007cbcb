/// Why a start that nobody attended did not happen.
///
/// It is stored as a closed run without steps. So it is listed, announced, counted and archived like any run, and the id
/// of a due time goes to either the run or this record, never to both.
package struct NotStarted: Codable, Hashable, Sendable {
  /// The raw values are stored in the journal.
  package enum Kind: String, CaseIterable, Codable, Hashable, Sendable {
    case refused, missed
  }

  package let kind: Kind
  package let reason: String
  /// The last of the due times that were missed in a row.
  package let through: Timestamp?
  /// A freeze has kept a schedule from starting, which is no failure.
  package let isPlanned: Bool

  package init(_ kind: Kind, reason: String, through: Timestamp? = nil, isPlanned: Bool = false) {
    self.isPlanned = isPlanned
    (self.kind, self.reason, self.through) = (kind, reason, through)
  }
}
