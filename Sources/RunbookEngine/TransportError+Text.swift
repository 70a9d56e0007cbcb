import RunbookCore

extension TransportError {
  /// Set if the error shows that the journal is outdated: describes what the host knows.
  var outdated: String? {
    switch self {
    case .stale: "has seen a newer owner of it"
    case .taken: "is owned by another copy of this journal"
    case .ended: "has recorded that it ended"
    case .unreachable, .refused, .hostKeyUnknown, .hostKeyChanged, .unsuitable, .distrusted:
      nil
    }
  }

  /// What a person can do about it, where that is known.
  package var remedy: String? {
    switch self {
    case .unreachable: nil
    case .refused(_, let remedy), .hostKeyUnknown(_, let remedy), .hostKeyChanged(_, let remedy),
      .unsuitable(_, let remedy):
      remedy
    case .distrusted:
      "check who can log in there and what its login shell prints; `reprise resume` retries"
    case .stale, .taken: "another process owns this run: reprise runs"
    case .ended: "use the newest copy of the state directory"
    }
  }

  /// What happened, in words, without the remedy.
  package var reason: String {
    switch self {
    case .unreachable(let reason): reason
    case .refused(let reason, _): reason
    case .hostKeyUnknown(let fingerprint, _): "its host key is not known: \(fingerprint)"
    case .hostKeyChanged(let fingerprint, _): "its host key has changed: \(fingerprint)"
    case .unsuitable(let reason, _): reason
    case .distrusted(let reason): "its responses can't be trusted: \(reason)"
    case .stale(let known): "a newer owner of this run exists (\(known))"
    case .taken, .ended: "it " + (outdated ?? "")
    }
  }
}
