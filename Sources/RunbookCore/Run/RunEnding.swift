/// How a run ends or stops, once it has undone its changes with `rollback at end or failure`.
package enum RunEnding: Codable, Hashable, Sendable {
  case outcome(RunOutcome)
  case stop(StopReason)
}

extension StopReason {
  /// Also true if the journal may be an old copy. The run must then undo nothing, but has to say what is in effect.
  package var isTrouble: Bool {
    if case .stateUnusable = self { true } else { isSetback }
  }

  /// The run has stopped because something has gone wrong, and not to wait or because it was told to.
  package var isSetback: Bool {
    switch self {
    case .inDoubt, .denied, .drifted, .hostUnreachable: true
    case .detached, .waitingForPerson, .stateUnusable, .lockHeld, .superseded, .queued, .lacking,
      .copied, .answered,
      .rewound, .blackout, .deferred:
      false
    }
  }
}
