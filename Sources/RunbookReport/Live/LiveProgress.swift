import RunbookCore

/// Progress that is displayed but not in the journal, so it is lost when the process ends.
package struct LiveProgress: Sendable {
  /// A connection that is being made.
  package struct Connecting: Hashable, Sendable {
    package var since: Timestamp
    package var tries: Int
    /// Why the last try failed, and when the next one comes.
    package var reason: String?
    package var nextTry: Timestamp?
    /// When the host is given up.
    package var until: Timestamp?
  }
  package private(set) var connecting: [Target: Connecting] = [:]
  /// The last line that each task in flight printed.
  package private(set) var lastLines: [TaskID: String] = [:]
  /// Milliseconds that each step took in an earlier run.
  package var expected: [StepPath: Int]

  package init(expected: [StepPath: Int] = [:]) { self.expected = expected }

  package mutating func connecting(to host: Target, at now: Timestamp) {
    var known = connecting[host] ?? Connecting(since: now, tries: 0)
    known.tries += 1
    known.nextTry = nil
    connecting[host] = known
  }

  package mutating func failedToConnect(
    to host: Target, reason: String, after pause: Int, until: Timestamp? = nil, at now: Timestamp
  ) {
    var known = connecting[host] ?? Connecting(since: now, tries: 1)
    known.reason = reason
    known.nextTry = now + pause
    known.until = until
    connecting[host] = known
  }

  /// Stops showing the host as connecting: no task needs it at the moment.
  package mutating func notMet(_ host: Target) { connecting[host] = nil }

  package mutating func brought(_ task: TaskID, _ count: Int, of size: Int) {
    lastLines[task] = Words.copying(count, of: size)
  }

  package mutating func printed(_ task: TaskID, _ bytes: [UInt8]) {
    // Only the last line is shown, so the end of the bytes is enough.
    let end: ArraySlice<UInt8> = bytes.dropLast(ChunkJoiner.unfinished(bytes)).suffix(2048)
    let lines = ColouredText.plain(String(decoding: end, as: UTF8.self)).utf8.split { $0 == 0x0A || $0 == 0x0D }
    guard let last = lines.last(where: { $0.contains { $0 > 0x20 } }) else { return }
    lastLines[task] = Printable.line(last.prefix(400))
  }

  /// Shows `words` instead of the last line, while output is being skipped.
  package mutating func skipped(_ task: TaskID, _ words: String) { lastLines[task] = words }

  /// Drops the progress that `event` makes obsolete.
  package mutating func take(_ event: Event) {
    switch event {
    case .hostGreeted(let host, _, _, _), .hostGivenUp(let host, _, _, _), .hostNoLongerAwaited(let host): connecting[host] = nil
    case .hostAbandoned(let host, _): connecting[.host(host)] = nil
    case .taskEnded(let id, _), .rollbackTaskEnded(let id, _): lastLines[id] = nil
    case .attemptStarted(let id, _): lastLines[id] = nil
    default: break
    }
  }
}
