import RunbookCore

/// How a run came to start, or why it did not.
extension ReportWords {
  package func status(of record: NotStarted) -> String {
    (record.isPlanned ? "⏸ " : "❌ ") + text(of: record.kind) + colon + " " + record.reason
  }

  package func text(of kind: NotStarted.Kind) -> String {
    switch kind {
    case .refused: self("start refused", "lancement refusé")
    case .missed: self("start missed", "lancement manqué")
    }
  }

  /// `1f0c22ab93d4, modified`
  package func text(of provenance: Provenance) -> String {
    provenance.commit.prefix(12) + (provenance.isModified ? self(", modified", ", modifié") : "")
  }
}

extension RunIdentity {
  /// A run's title, followed by its identity if other runs may have the same title and plain name.
  package func heading(_ title: String?) -> String {
    guard let title else { return description }
    return environment == nil && !name.contains("/") ? title : "\(title) (\(self))"
  }
}
