import RunbookCore

extension MixedRollback {
  package var text: String {
    newer.map {
      "\(older) ran before a correction and \($0) after it, so the rollbacks may not fit"
    }
      ?? "\(older) ran before `shell` was edited, and would be undone with the edited one"
  }
}
